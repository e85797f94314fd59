// The runbook editor.
import type { Page } from "@playwright/test";
import { button, KEYS } from "../approval-fixtures.ts";
import { expect, findViolations, PHONE, SIGNED_OUT, signIn, test } from "../fixtures.ts";
import { BIN, startServer } from "../server.ts";
import { execFileSync } from "node:child_process";

test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of 40[0139]/] });

const EDITOR = "/runbooks/shop/rotate/edit";
const runbook = (description: string) => ({
  apiVersion: "platform.chatcli.io/v1alpha1",
  kind: "Runbook",
  metadata: { name: "rotate", namespace: "shop" },
  spec: {
    description,
    trigger: { signalType: "error_rate", severity: "high", resourceKind: "Deployment" },
    steps: [
      { name: "Rotate", action: "RotateSecret", params: { secret: "db", password: "hunter2-secret" } },
      { name: "Restart", action: "RestartDeployment" },
      { name: "Patch", action: "PatchConfig", params: { configmap: "app", motd: "one\n</textarea>two" } },
    ],
  },
});
const step = (page: Page, number: number) => page.getByRole("group", { name: `Step ${number}` });

async function openAs(page: Page, address: string, key = "key-of-mira") {
  await page.goto(address);
  await signIn(page, key);
  await page.waitForLoadState();
}

for (const javaScriptEnabled of [true, false]) {
  test.describe(javaScriptEnabled ? "with JavaScript" : "without JavaScript", () => {
    test.use({ javaScriptEnabled });

    test("a new runbook is checked and saved", async ({ page }) => {
      await using server = await startServer({ keys: KEYS });
      await openAs(page, `${server.url}/runbooks`);
      await page.getByRole("link", { name: "New runbook" }).click();
      await page.waitForURL("**/runbooks/new");
      await page.getByLabel("Name", { exact: true }).fill("scale-up");
      await page.getByLabel("Signal").selectOption("latency");
      await page.getByLabel("Severity").selectOption("high");
      await page.getByLabel("Step name").fill("More replicas");
      await page.getByLabel("Action").selectOption("ScaleDeployment");
      if (!javaScriptEnabled) await button(page, "Show parameters").click();
      await page.getByLabel("replicas", { exact: true }).fill("many");
      await button(page, "Save runbook").click();
      await expect(page.getByLabel("replicas", { exact: true })).toHaveAccessibleDescription("replicas must be a whole number.");

      await page.getByLabel("replicas", { exact: true }).fill("5");
      await button(page, "Save runbook").click();
      await page.waitForURL("**/runbooks/default/scale-up*");
      await expect(page.locator(".steps")).toContainText(/More replicas.*replicas5/);
    });
  });
}

test("editing keeps masked values and line breaks", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: [runbook("old")] });
  await openAs(page, `${server.url}/runbooks/shop/rotate`);
  await page.getByRole("link", { name: "Edit runbook" }).click();
  await expect(step(page, 1).getByLabel("Value").first()).toHaveValue("***");
  // Each button sends the whole form, so the page must be fully loaded.
  await page.waitForLoadState();
  await step(page, 2).getByRole("button", { name: "Remove step" }).click();
  await page.waitForLoadState();
  await expect(step(page, 3)).toBeHidden();
  await step(page, 2).getByRole("button", { name: "Move up" }).click();
  await expect(step(page, 1).getByLabel("Step name")).toHaveValue("Patch");
  await page.waitForLoadState();
  await button(page, "Save runbook").click();
  await expect(page.locator(".steps h3")).toHaveText([/^Patch/, /^Rotate/]);
  expect(await page.locator(".params dd").allTextContents()).toContain("one\n</textarea>two");
  expect(execFileSync(BIN, ["export", "--data-dir", server.directory]).toString()).toContain("hunter2-secret");
});

test("a change by somebody else needs confirmation", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: [runbook("old")] });
  await openAs(page, server.url + EDITOR);
  await page.getByLabel("Description").first().fill("mine");
  const update = { method: "PUT", headers: { "X-API-Key": "key-of-tomasz" }, body: JSON.stringify(runbook("theirs").spec) };
  expect((await fetch(`${server.url}/api/v1/runbooks/rotate?namespace=shop`, update)).status).toBe(200);
  await button(page, "Save runbook").click();
  await expect(page.getByRole("alert")).toContainText("Somebody else has changed this runbook");
  await expect(page.getByRole("link", { name: "Show their version" })).toHaveAttribute("href", "/runbooks/shop/rotate");
  await button(page, "Save runbook").click();
  await expect(page.locator(".lead")).toHaveText("mine");
});

test("an ended session keeps the unsent runbook", async ({ page, context }) => {
  await using server = await startServer({ keys: KEYS, objects: [runbook("old")] });
  await openAs(page, server.url + EDITOR);
  await page.getByLabel("Description").first().fill("an hour of work");
  await context.clearCookies();
  await button(page, "Save runbook").click();
  await page.getByRole("link", { name: "Sign in again" }).click();
  await signIn(page, "key-of-mira");
  await expect(page.getByLabel("Description").first()).toHaveValue("an hour of work");
});

test("leaving with unsaved changes needs confirmation", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: [runbook("old")] });
  await openAs(page, server.url + EDITOR);
  await page.getByLabel("Description").first().pressSequentially("new");
  const dialog = page.waitForEvent("dialog");
  await page.close({ runBeforeUnload: true });
  expect((await dialog).type()).toBe("beforeunload");
  await (await dialog).accept();
});

test("team starts in its namespace and its language", async ({ page }) => {
  await using server = await startServer({ keys: "- {key: key-of-shop, role: operator, name: shop, namespaces: [shop]}" });
  await openAs(page, `${server.url}/runbooks/new`, "key-of-shop");
  await page.goto(`${server.url}/runbooks/new?lang=pt-BR`);
  await expect(page.getByLabel("Namespace")).toHaveValue("shop");
  await page.getByLabel("Ação", { exact: true }).selectOption("ScaleDeployment");
  await button(page, "Salvar runbook").click();
  await expect(page.getByRole("alert")).toContainText("Informe um valor para replicas.");
});

test("viewers cannot edit", async ({ page }) => {
  await using server = await startServer({ keys: KEYS });
  await openAs(page, `${server.url}/runbooks/new`, "key-of-ana");
  await expect(page.getByRole("main")).toContainText("Operators and admins may edit runbooks.");
  const body = "name=x&namespace=shop&maxAttempts=1&signalType=latency&severity=low&step.action=RetryJob&step.name=x&button=save";
  const status = await page.evaluate(async (body) => (await fetch("", { method: "POST", body: new URLSearchParams(body) })).status, body);
  expect(status).toBe(403);
});

test("the editor is accessible on a phone", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: [runbook("old")] });
  await page.setViewportSize(PHONE);
  await openAs(page, server.url + EDITOR);
  await button(page, "Add step").click();
  await expect(step(page, 4).getByLabel("Action")).toBeFocused();
  await button(page, "Save runbook").click();
  await expect(page.getByRole("alert")).toContainText("Choose an action.");
  await page.waitForLoadState();
  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
    expect(await findViolations(page)).toEqual([]);
  }
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(PHONE.width);
});
