// Actions on incidents and approval requests. Each test has its own server.
import { expect, open, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { APPROVAL, button, delay, formToggle, INCIDENT, KEYS, OBJECTS, openSignedIn, result } from "../approval-fixtures.ts";
import { startServer } from "../server.ts";

test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of (400|401|409|413|429|503)/] });

test("acknowledging moves the focus to the result", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  await openSignedIn(page, server.url + INCIDENT);
  await button(page, "Acknowledge").click();
  await expect(result(page)).toHaveText("Acknowledged.");
  await expect(result(page)).toBeFocused();
  await expect(page.getByRole("main")).toContainText("by sre-mira");
  await button(page, "Unacknowledge").click();
  await expect(result(page)).toHaveText("No longer acknowledged.");
  await expect(page).toHaveURL(server.url + INCIDENT);
});

test("incident can be snoozed and unsnoozed", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  await openSignedIn(page, server.url + INCIDENT);
  await formToggle(page, "Snooze").click();
  const duration = page.getByLabel("Duration");
  await duration.fill("tomorrow");
  await button(page, "Snooze incident").click();
  await expect(result(page)).toContainText("Not done. Invalid duration");
  await expect(duration).toHaveValue("tomorrow");
  await duration.fill("4h");
  await button(page, "Snooze incident").click();
  await expect(result(page)).toContainText("Snoozed.");
  await expect(page.getByRole("main")).toContainText(/for (4 h|3 h 59 min)/);
  await button(page, "End snooze").click();
  await expect(result(page)).toContainText("No longer snoozed.");
  await expect(button(page, "End snooze")).toBeHidden();
});

test("double click sends the form once", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  await openSignedIn(page, server.url + INCIDENT);
  let requests = 0;
  page.on("request", (request) => (requests += Number(request.url().includes("/resolve?"))));
  const release = await delay(page, "**/resolve?*");
  await expect(button(page, "Resolve incident")).toBeHidden();
  await formToggle(page, "Resolve").click();
  await expect(page.getByText("Closes the incident on Deployment api in shop.")).toBeVisible();
  await page.getByLabel("Resolution").fill("Rolled back by hand");
  await button(page, "Resolve incident").dblclick();
  await expect(button(page, "Resolve incident")).toHaveAttribute("aria-disabled", "true");
  release();
  await expect(result(page)).toHaveText("Resolved.");
  await expect(result(page)).toBeFocused();
  await expect(page.getByRole("main")).toContainText("Rolled back by hand");
  await expect(formToggle(page, "Resolve")).toBeHidden();
  expect(requests).toBe(1);
});

test("draft survives live updates", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  await openSignedIn(page, server.url + INCIDENT);
  await formToggle(page, "Resolve").click();
  const draft = page.getByLabel("Resolution");
  await draft.fill("Half a sent");
  expect(await server.post("key-of-tomasz", "/incidents/api-latency/acknowledge")).toBe(200);
  expect(await server.post("key-of-tomasz", "/incidents/api-latency/snooze", { duration: "1h" })).toBe(200);
  await expect(button(page, "End snooze")).toBeVisible();
  await expect(page.getByRole("main")).toContainText("by sre-tomasz");
  await expect(draft).toBeFocused();
  await page.keyboard.type("ence");
  await expect(draft).toHaveValue("Half a sentence");

  await formToggle(page, "Snooze again").click();
  await page.getByLabel("Duration").fill("8h");
  expect(await server.post("key-of-tomasz", "/incidents/api-latency/unacknowledge")).toBe(200);
  await expect(button(page, "Acknowledge")).toBeVisible();
  await expect(page.getByLabel("Duration")).toHaveValue("8h");
});

test("many reloads leave requests for actions", { tag: "@slow" }, async ({ page }) => {
  test.slow();
  await using server = await startServer({ keys: KEYS, objects: OBJECTS, args: ["--rate-limit-key", "60"] });
  await openSignedIn(page, server.url);
  // Each change reloads the overview, until its requests reach the limit.
  await expect(async () => {
    await server.post("key-of-tomasz", "/incidents/api-latency/snooze", { duration: "1h" });
    await expect(page.getByText("Reload failed")).toBeVisible({ timeout: 1_000 });
  }).toPass({ timeout: 45_000 });
  await open(page, server.url + INCIDENT);
  await button(page, "Acknowledge").click();
  await expect(result(page)).toContainText("Acknowledged.");
});

test("second approval decides", async ({ page, browser }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  await openSignedIn(page, server.url + APPROVAL);
  await formToggle(page, "Approve as sre-mira").click();
  await expect(page.getByText("0 of 2 approvals so far.")).toBeVisible();
  await page.getByLabel("Reason").first().fill("seen it last week");
  await button(page, "Approve 2 actions").click();
  await expect(result(page)).toHaveText("Your approval is recorded.");
  await expect(page.getByText("You have approved this fix.")).toBeVisible();
  await expect(formToggle(page, "Reject")).toBeHidden();

  const context = await browser.newContext({ storageState: SIGNED_OUT });
  const second = await context.newPage();
  await openSignedIn(second, server.url + APPROVAL, "key-of-tomasz");
  await formToggle(second, "Approve as sre-tomasz").click();
  await expect(second.getByText("Your vote is recorded, but nothing runs the fix.")).toBeVisible();
  await button(second, "Approve 2 actions").click();
  await expect(second.getByText("Approved by sre-mira and sre-tomasz.")).toBeVisible();
  await expect(page.getByText("Approved by sre-mira and sre-tomasz.")).toBeVisible();
  await context.close();
});

test("late vote shows decision and keeps draft", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  await openSignedIn(page, server.url + APPROVAL);
  await formToggle(page, "Reject").click();
  await page.getByLabel("Reason").last().fill("not before the sale");
  // Decided by somebody else while the request is sent.
  await page.route("**/reject?*", async (route) => {
    await server.post("key-of-tomasz", "/approvals/restart-api/reject", { approver: "Tomasz" });
    await route.continue();
  });
  await button(page, "Reject fix").click();
  await expect(result(page)).toContainText("Not done. The approval was already decided by sre-tomasz at ");
  await expect(page.getByRole("heading", { name: "Not sent: Reject" })).toBeVisible();
  await expect(page.getByLabel("Reason")).toHaveValue("not before the sale");
  await expect(page.getByText("The fix will not run.")).toBeVisible();
});

test("forms work with keyboard", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  await openSignedIn(page, server.url + APPROVAL);
  const reject = formToggle(page, "Reject");
  await reject.focus();
  await page.keyboard.press("Enter");
  await page.keyboard.press("Tab");
  await expect(page.getByLabel("Reason").last()).toBeFocused();
  await page.keyboard.press("Escape");
  await expect(button(page, "Reject fix")).toBeHidden();
  await expect(reject).toBeFocused();
  await page.keyboard.press("Space");
  await page.keyboard.press("Tab");
  await page.keyboard.type("no");
  await page.keyboard.press("Tab");
  await expect(button(page, "Reject fix")).toBeFocused();
  await page.keyboard.press("Enter");
  await expect(result(page)).toHaveText("Your rejection is recorded.");
  await expect(result(page)).toBeFocused();
});

test("viewer sees required role", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  await openSignedIn(page, server.url + INCIDENT, "key-of-ana");
  await expect(page.getByText("Operators and admins may acknowledge, snooze and resolve.")).toBeVisible();
  await expect(page.locator(".acts form")).toHaveCount(0);
});

test.describe("without JavaScript", () => {
  test.use({ javaScriptEnabled: false });

  test("forms work without JavaScript", async ({ page }) => {
    await using server = await startServer({ keys: KEYS, objects: OBJECTS });
    await page.goto(server.url + INCIDENT);
    await signIn(page, "key-of-mira");
    await button(page, "Acknowledge").click();
    await expect(result(page)).toHaveText("Acknowledged.");
    await expect(page).toHaveURL(`${server.url}${INCIDENT}#outcome-incidents-api-latency`);
    await expect(result(page)).toBeInViewport();
    await page.reload();
    await expect(result(page)).toBeEmpty();

    await formToggle(page, "Snooze").click();
    const duration = page.getByLabel("Duration");
    await duration.fill("soon");
    await button(page, "Snooze incident").click();
    await expect(result(page)).toContainText("Not done. Invalid duration");
    await expect(duration).toHaveValue("soon");
    await duration.fill("1h30m");
    await button(page, "Snooze incident").click();
    await expect(result(page)).toContainText("Snoozed.");

    await formToggle(page, "Resolve").click();
    await page.getByLabel("Resolution").fill("a".repeat(300_000));
    await button(page, "Resolve incident").click();
    await expect(result(page)).toContainText("Not done. ");
    await expect(page.getByLabel("Resolution")).toHaveValue("a".repeat(300_000));

    await page.goto(server.url + APPROVAL);
    await expect(button(page, "Approve 2 actions")).toBeHidden();
    await formToggle(page, "Approve as sre-mira").click();
    await button(page, "Approve 2 actions").click();
    await expect(result(page)).toHaveText("Your approval is recorded.");
    await expect(page.getByText("You have approved this fix.")).toBeVisible();
  });
});
