// API keys in the settings.
import { expect, findViolations, hydrated, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { startServer } from "../server.ts";

const ADMIN = "key-of-the-admin";

test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of 40[19]/] });

test("admin creates a key and revokes it", async ({ page, request }) => {
  await using server = await startServer({ keys: `- {key: ${ADMIN}, role: admin, name: root}\n` });
  await page.goto(`${server.url}/settings`);
  await signIn(page, ADMIN);
  await hydrated(page);
  const section = page.getByRole("region", { name: "API keys" });
  await section.getByRole("heading", { name: "API keys" }).click();
  await section.getByLabel("Holder").fill("Ana Lima");
  await section.getByLabel("Namespaces").fill("shop, edge-*");
  await section.getByRole("button", { name: "Create key" }).click();

  await expect(section.getByRole("status")).toBeInViewport();
  await expect(section.getByRole("button", { name: /^Copy/ }).first()).toBeVisible();
  const key = await section.getByText(/^opsdeck_/).innerText();
  const status = async () => (await request.get(`${server.url}/api/v1/incidents`, { headers: { "X-API-Key": key } })).status();
  expect(await status()).toBe(200);
  await expect(section.getByRole("row", { name: /^Ana Lima created by root viewer shop, edge-\*/ })).toBeVisible();
  expect(await findViolations(page, ["#keys"])).toEqual([]);

  await page.getByRole("navigation").getByRole("link", { name: "Audit" }).click();
  await expect(section).toBeHidden();
  await expect(page.getByRole("row", { name: /Ana Lima/ })).toContainText("created");
  await page.getByRole("navigation").getByRole("link", { name: "Settings" }).click();
  await section.getByRole("heading", { name: "API keys" }).click();
  await expect(section).not.toContainText(key);

  const revoke = async (name: RegExp) => {
    await section.getByRole("row", { name }).getByText("Revoke…").click();
    await section.getByRole("row", { name }).getByRole("button", { name: "Revoke now" }).click();
  };
  await revoke(/^root/);
  await expect(section.getByRole("alert")).toContainText("last admin key");
  expect(await page.content()).not.toContain(key);
  await revoke(/^Ana/);
  await expect(section.getByRole("status")).toHaveText("The key is revoked.");
  expect(await status()).toBe(401);
});

test("admin creates a key with two grants", async ({ page }) => {
  await using server = await startServer({ keys: `- {key: ${ADMIN}, role: admin, name: root}\n` });
  await page.goto(`${server.url}/settings`);
  await signIn(page, ADMIN);
  await hydrated(page);
  const section = page.getByRole("region", { name: "API keys" });
  await section.getByRole("heading", { name: "API keys" }).click();
  await section.getByLabel("Holder").fill("Bo");
  await section.getByLabel("Role").selectOption("operator");
  await section.getByLabel("Namespaces").fill("shop");
  await section.getByLabel("Everywhere else").selectOption("commenter");
  await section.getByRole("button", { name: "Create key" }).click();
  await expect(section.getByRole("row", { name: /^Bo .* operator shop commenter whole cluster/ })).toBeVisible();
  expect(await findViolations(page, ["#keys"])).toEqual([]);
});
