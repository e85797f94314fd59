import { address, expect, linkTo, findByPrefix, open, test } from "../fixtures.ts";

test("an Instance shows the messages of its conditions", async ({ page, api }) => {
  const instance = findByPrefix(await api.list("instances"), "chatcli-batch");
  await open(page, "/instances");
  await linkTo(page, address("instances", instance)).click();
  await expect(page).toHaveURL(address("instances", instance));
  const main = page.getByRole("main");
  expect(instance["conditions"]).toHaveLength(5);
  for (const { message } of instance["conditions"]) if (message) await expect(main).toContainText(message);
});

test("an unreachable Instance shows why, and how to fix it", async ({ page, api }) => {
  const instance = findByPrefix(await api.list("instances"), "chatcli-eu");
  await open(page, "/instances");
  await expect(page.getByRole("row").filter({ hasText: instance.name })).toContainText(/Unreachable.*No credential for the controller/);
  await linkTo(page, address("instances", instance)).click();
  const main = page.getByRole("main");
  await expect(main.locator(".title")).toContainText("Unreachable");
  await expect(main).toContainText("the server cannot be used.");
  await expect(main.getByText("No operator token")).toHaveCount(1);
  await expect(main.getByText("No operator token")).toBeVisible();
  await expect(main.getByText("All replicas are ready")).toBeHidden();
  await expect(main).toContainText("kubectl --namespace chatcli-eu create secret generic chatcli-eu-operator");
});

test("a healthy Instance shows its checklist", async ({ page }) => {
  await open(page, "/instances/chatcli/chatcli");
  const checklist = page.getByRole("region", { name: "Production checklist" });
  const items = checklist.getByRole("listitem");
  await expect(items.filter({ hasText: "Replicas and volume" })).toContainText("Not met");
  await expect(items.filter({ hasText: "Pinned image" })).toHaveCount(0);
  await checklist.getByText("Details").click();
  await expect(items.filter({ hasText: "Pinned image" })).toContainText("Passed");
  await expect(page.getByText("fallback.cooldownBase")).toBeHidden();
  await expect(page.locator(".chain > .Healthy")).toHaveCount(5);
  await expect(page.getByRole("main")).not.toContainText("nobody");
});
