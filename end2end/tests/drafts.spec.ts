// Text that was typed into a form but not sent.
import { expect, hydrated, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { APPROVAL, button, delay, field, formToggle, INCIDENT, KEYS, OBJECTS, openSignedIn, plan, POST_MORTEM, request, result } from "../approval-fixtures.ts";
import { startServer } from "../server.ts";
import type { Page } from "@playwright/test";

const WITHOUT_MIRA = "\n- {key: key-of-tomasz, role: admin, name: sre-tomasz}\n";

test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of (401|404|409|422|503)/] });

const notSent = (page: Page, what: string) => page.getByRole("heading", { name: `Not sent: ${what}` });

test("decided request shows the unsent reason", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  await openSignedIn(page, server.url + APPROVAL);
  await formToggle(page, "Reject").click();
  await field(page, "Reason").fill("not before <the> sale");
  expect(await server.post("key-of-tomasz", "/approvals/restart-api/reject", { approver: "Tomasz" })).toBe(200);
  await expect(notSent(page, "Reject")).toBeVisible();
  await expect(field(page, "Reason")).toHaveValue("not before <the> sale");
  await expect(field(page, "Reason")).not.toBeEditable();
  await expect(page.locator(".acts form")).toHaveCount(0);

  await page.reload();
  await hydrated(page);
  await expect(field(page, "Reason")).toHaveValue("not before <the> sale");
  await page.getByRole("button", { name: "Dismiss" }).click();
  await expect(notSent(page, "Reject")).toBeHidden();
  await page.reload();
  await hydrated(page);
  await expect(notSent(page, "Reject")).toBeHidden();
});

test("closed post-mortem shows the unsent notes", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  await openSignedIn(page, server.url + POST_MORTEM);
  await formToggle(page, "Close").click();
  await field(page, "Notes").fill("add an alert");
  expect(await server.post("key-of-tomasz", "/postmortems/api-review/close?namespace=shop", { reviewer: "Tomasz" })).toBe(200);
  await expect(notSent(page, "Close")).toBeVisible();
  await expect(field(page, "Notes")).toHaveValue("add an alert");
});

test("other edit of another user is kept", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  await openSignedIn(page, server.url + POST_MORTEM);
  await formToggle(page, "Edit text").click();
  await field(page, "Root cause").fill("a leak");
  expect(await server.post("key-of-tomasz", "/postmortems/api-review/follow-ups?namespace=shop", { text: "add an alert" })).toBe(200);
  await expect(page.locator(".prose li", { hasText: "add an alert" })).toBeVisible();
  await button(page, "Save text").click();
  await expect(result(page)).toContainText("Saved.");
  await expect(page.locator(".prose .pre", { hasText: "a leak" })).toBeVisible();
  await expect(page.locator(".prose li", { hasText: "add an alert" })).toBeVisible();
});

for (const [status, message] of [
  [409, "somebody else has changed it"],
  [422, "reason is too long"],
  [503, "the store is unavailable"],
] as const)
  test(`response ${status} keeps the text in the form`, async ({ page }) => {
    await using server = await startServer({ keys: KEYS, objects: OBJECTS });
    await openSignedIn(page, server.url + APPROVAL);
    await formToggle(page, "Reject").click();
    await field(page, "Reason").fill("not before the sale");
    await page.route("**/reject?*", (route) => route.fulfill({ status, json: { message } }));
    await button(page, "Reject fix").click();
    await expect(result(page)).toContainText("Not done. ");
    await expect(field(page, "Reason")).toHaveValue("not before the sale");
    await page.unroute("**/reject?*");
    await button(page, "Reject fix").click();
    await expect(result(page)).toContainText("Your rejection is recorded.");
    await expect(page.getByRole("main")).toContainText("“not before the sale”");
  });

test("text typed while sending is kept", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  await openSignedIn(page, server.url + APPROVAL);
  await formToggle(page, "Reject").click();
  await field(page, "Reason").fill("not before the sale");
  const release = await delay(page, "**/reject?*");
  await button(page, "Reject fix").click();
  await expect(result(page)).toContainText("Sending…");
  await field(page, "Reason").fill("not before the sale, ask Ana");
  release();
  await expect(result(page)).toContainText("Your rejection is recorded.");
  await expect(page.getByRole("main")).toContainText("“not before the sale”");
  await expect(field(page, "Reason")).toHaveValue("not before the sale, ask Ana");
});

test("error message stays after another operation succeeds", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  await openSignedIn(page, server.url + INCIDENT);
  const release = await delay(page, "**/acknowledge?*");
  await page.route("**/resolve?*", (route) => route.fulfill({ status: 503, json: { message: "the store is unavailable" } }));
  await button(page, "Acknowledge").click();
  await formToggle(page, "Resolve").click();
  await field(page, "Resolution").fill("Rolled back");
  await button(page, "Resolve incident").click();
  await expect(result(page)).toContainText("Not done. The store is unavailable.");
  await field(page, "Resolution").focus();
  release();
  await expect(button(page, "Unacknowledge")).toBeVisible();
  await expect(result(page)).toContainText("Not done. The store is unavailable.");
  await expect(field(page, "Resolution")).toBeFocused();
});

test("text typed before hydration replaces the draft", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  await openSignedIn(page, server.url + INCIDENT);
  await formToggle(page, "Snooze").click();
  await field(page, "Duration").fill("8h");
  await formToggle(page, "Resolve").click();
  await field(page, "Resolution").fill("Rolled back");
  const release = await delay(page, "**/app.js");
  await page.reload({ waitUntil: "commit" });
  await formToggle(page, "Resolve").click();
  await field(page, "Resolution").fill("Rolled forward");
  release();
  await hydrated(page);
  await expect(page.locator("input[name=duration]")).toHaveValue("8h");
  await expect(page.locator("textarea[name=resolution]")).toHaveValue("Rolled forward");
  await page.reload();
  await hydrated(page);
  await expect(page.locator("textarea[name=resolution]")).toHaveValue("Rolled forward");
});

test("changed plan closes the form and keeps the reason", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  await openSignedIn(page, server.url + APPROVAL);
  await formToggle(page, "Approve as sre-mira").click();
  await field(page, "Reason").fill("five is fine");
  server.importObjects([plan("50"), request("50")]);
  await expect(button(page, "Approve 2 actions")).toBeHidden();
  await formToggle(page, "Approve as sre-mira").click();
  await expect(field(page, "Reason")).toHaveValue("five is fine");
  await button(page, "Approve 2 actions").click();
  await expect(result(page)).toContainText("Your approval is recorded.");
});

test("failed reload keeps the text", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  await openSignedIn(page, server.url + APPROVAL);
  await formToggle(page, "Reject").click();
  await field(page, "Reason").fill("not before the sale");
  const url = "**/api/v1/approvals/restart-api?*";
  const reload = page.getByRole("link", { name: "Reload" });
  await page.route(url, (route) => route.fulfill({ status: 503, json: { message: "the store is unavailable" } }));
  await reload.click();
  await expect(page.getByText("Reload failed")).toBeVisible();
  await expect(field(page, "Reason")).toHaveValue("not before the sale");
  await page.unroute(url);

  await page.route(url, (route) => route.fulfill({ status: 404, json: { message: "not found" } }));
  await reload.click();
  await expect(page.getByRole("alert")).toContainText("Could not show this approval");
  await expect(notSent(page, "Reject")).toBeVisible();
  await expect(field(page, "Reason")).toHaveValue("not before the sale");
  await page.unroute(url);
  await reload.click();
  await expect(page.locator("details [name=reason]").last()).toHaveValue("not before the sale");
});

test("expired session keeps the text", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  await openSignedIn(page, server.url + APPROVAL);
  await formToggle(page, "Reject").click();
  await field(page, "Reason").fill("not before the sale");
  await server.setKeys(WITHOUT_MIRA, "key-of-mira", 401);
  await page.getByLabel("API key").waitFor();
  await server.setKeys(KEYS, "key-of-mira", 200);
  await signIn(page, "key-of-mira");
  await hydrated(page);
  await expect(page).toHaveURL(server.url + APPROVAL);
  await formToggle(page, "Reject").click();
  await expect(field(page, "Reason")).toHaveValue("not before the sale");
  await button(page, "Reject fix").click();
  await expect(result(page)).toContainText("Your rejection is recorded.");
});

test("draft belongs to one user and ends with sign-out", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  const resolution = page.locator("textarea[name=resolution]");
  await openSignedIn(page, server.url + INCIDENT);
  await formToggle(page, "Resolve").click();
  await resolution.fill("Rolled back");
  await page.context().clearCookies();
  await openSignedIn(page, server.url + INCIDENT, "key-of-tomasz");
  await expect(resolution).toHaveValue("");

  await page.context().clearCookies();
  await openSignedIn(page, server.url + INCIDENT);
  await expect(resolution).toHaveValue("Rolled back");
  await page.locator(".menu.who > summary").click();
  await page.getByRole("button", { name: "Sign out" }).click();
  await expect(page.getByLabel("API key")).toBeVisible();
  await openSignedIn(page, server.url + INCIDENT);
  await expect(resolution).toHaveValue("");
});

test.describe("without JavaScript", () => {
  test.use({ javaScriptEnabled: false });

  test("expired session shows the typed text", async ({ page }) => {
    await using server = await startServer({ keys: KEYS, objects: OBJECTS });
    await page.goto(server.url + APPROVAL);
    await signIn(page, "key-of-mira");
    await formToggle(page, "Reject").click();
    await field(page, "Reason").fill("</textarea><b>not</b> before the sale");
    await page.context().clearCookies();
    await button(page, "Reject fix").click();
    await expect(page.getByRole("heading", { name: "Not sent: the session has ended" })).toBeVisible();
    await expect(field(page, "Reason")).toHaveValue("</textarea><b>not</b> before the sale");
    await expect(page.locator(".unsent b")).toHaveCount(0);
    await signIn(page, "key-of-mira");
    await expect(page).toHaveURL(server.url + APPROVAL);
  });

  test("decided request shows the unsent reason", async ({ page }) => {
    await using server = await startServer({ keys: KEYS, objects: OBJECTS });
    await page.goto(server.url + APPROVAL);
    await signIn(page, "key-of-mira");
    await formToggle(page, "Reject").click();
    await field(page, "Reason").fill("not before the sale");
    expect(await server.post("key-of-tomasz", "/approvals/restart-api/reject", { approver: "Tomasz" })).toBe(200);
    await button(page, "Reject fix").click();
    await expect(result(page)).toContainText("Not done. The approval was already decided by sre-tomasz at ");
    await expect(field(page, "Reason")).toHaveValue("not before the sale");
    await page.getByRole("link", { name: "Dismiss" }).click();
    await expect(notSent(page, "your text")).toBeHidden();
  });
});
