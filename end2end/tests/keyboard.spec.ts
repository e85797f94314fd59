// Keyboard shortcuts and the search over everything.
import { address, expect, findByPrefix, findViolations, open, rows, SIGNED_OUT, test } from "../fixtures.ts";
import { incident, KEYS, openSignedIn } from "../approval-fixtures.ts";
import { startServer } from "../server.ts";

test("six keys open an object", async ({ page }) => {
  await open(page, "/");
  for (const key of ["Control+k", "p", "a", "y", "o", "Enter"]) await page.keyboard.press(key);
  await expect(page).toHaveURL(/\/incidents\/payments\/payout-worker-/);
  await expect(page.getByRole("dialog")).toHaveCount(0);
});

test("search finds objects, pages and actions", async ({ page, api }) => {
  const incident = findByPrefix(await api.list("incidents"), "payout-worker-memory-");
  await open(page, address("incidents", incident));
  await page.keyboard.press("Control+k");
  const search = page.getByRole("dialog", { name: "Search" });
  const field = search.getByRole("combobox");
  await expect(field).toBeFocused();
  expect(await findViolations(page, ["dialog"])).toEqual([]);

  await field.fill("runb");
  await expect(search.getByRole("option").first()).toContainText("Runbooks");
  await field.fill(incident.name);
  await expect(search.getByRole("option", { selected: true })).toContainText(incident.name);
  await expect(search.getByRole("option", { selected: true })).toContainText("Incidents");
  await field.fill("no such thing");
  await expect(search.getByRole("status")).toHaveText("Nothing found.");
  await field.fill("theme dark");
  await page.keyboard.press("Enter");
  await expect(search).toHaveCount(0);
  await expect(page.locator("html")).toHaveAttribute("data-theme", "dark");

  await page.keyboard.press("Control+k");
  await page.keyboard.press("Escape");
  await expect(search).toHaveCount(0);
});

test("search shows words instead of code names", async ({ page, api }) => {
  const approval = (await api.list("approvals")).find(({ action }) => action === "RollbackDeployment")!;
  const [event] = await api.list("audit?type=issue_created");
  await open(page, "/");
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox").fill(approval.name);
  await expect(page.getByRole("option", { name: /^Roll back Deployment/ }).first()).toBeVisible();
  await page.getByRole("combobox").fill(event!.name);
  await expect(page.getByRole("option", { name: /^Incident created/ }).first()).toBeVisible();
});

test("rows can be opened and returned to", async ({ page }) => {
  await page.setViewportSize({ width: 1360, height: 400 });
  await open(page, "/incidents");
  for (let row = 0; row < 9; row++) await page.keyboard.press("j");
  await page.keyboard.press("k");
  const link = rows(page).nth(7).getByRole("link").first();
  await expect(link).toBeFocused();
  const href = await link.getAttribute("href");
  const scrolled = await page.evaluate(() => scrollY);
  expect(scrolled).toBeGreaterThan(0);

  await page.keyboard.press("Enter");
  await expect(page).toHaveURL(href!);
  await page.goBack();
  await expect(link).toBeFocused();
  await expect.poll(() => page.evaluate(() => scrollY)).toBe(scrolled);
});

test("shortcuts do nothing while the user types", async ({ page }) => {
  await open(page, "/incidents");
  await page.keyboard.press("/");
  const field = page.getByRole("searchbox", { name: "Search incidents" });
  await expect(field).toBeFocused();
  await page.keyboard.type("jkxas?");
  await expect(field).toHaveValue("jkxas?");
  await expect(page.getByRole("dialog")).toHaveCount(0);
});

test("shortcuts of one key can be turned off", async ({ page }) => {
  await open(page, "/incidents");
  await page.keyboard.press("?");
  const help = page.getByRole("dialog", { name: "Keyboard shortcuts" });
  await expect(help).toContainText("Acknowledge");
  expect(await findViolations(page, ["dialog"])).toEqual([]);
  await help.getByLabel("Shortcuts of one key").uncheck();
  await help.getByRole("button", { name: "Close" }).click();
  await page.keyboard.press("j");
  await expect(rows(page).first().getByRole("link").first()).not.toBeFocused();
});

test.describe("with its own server", () => {
  test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of 401/] });
  const objects = ["a", "b", "c"].map((name) => ({ ...incident(name), status: { state: "Detected" } }));

  test("selected rows are acknowledged and snoozed", async ({ page }) => {
    await using server = await startServer({ keys: KEYS, objects });
    await openSignedIn(page, `${server.url}/incidents`);
    await page.keyboard.press("j");
    await page.keyboard.press("a");
    const acknowledged = rows(page).filter({ hasText: "Acknowledged by sre-mira" });
    await expect(acknowledged).toHaveCount(1);
    await expect(acknowledged.getByRole("link").first()).toBeFocused();

    await page.keyboard.press("x");
    await page.keyboard.press("j");
    await page.keyboard.press("j");
    await page.keyboard.press("Shift+X");
    await expect(rows(page).getByRole("checkbox", { checked: true })).toHaveCount(3);
    await page.keyboard.press("s");
    await expect(page.getByLabel("Snooze for")).toBeFocused();
  });

  test("an incident is acknowledged and snoozed", async ({ page }) => {
    await using server = await startServer({ keys: KEYS, objects });
    await openSignedIn(page, `${server.url}/incidents/shop/a`);
    await page.keyboard.press("a");
    await expect(page.getByRole("main")).toContainText("Acknowledged by sre-mira");
    await page.keyboard.press("s");
    const duration = page.getByRole("main").getByLabel(/^Duration/);
    await expect(duration).toBeFocused();
    await duration.fill("2 h");
    await page.keyboard.press("Enter");
    await expect(page.getByRole("main")).toContainText("Snoozed.");
  });
});

test("search without a response times out", async ({ page }) => {
  await open(page, "/");
  await page.route("**/api/v1/search?*", () => {});
  await page.keyboard.press("Control+k");
  await page.keyboard.type("x");
  await expect(page.getByRole("dialog")).toContainText("The search failed.", { timeout: 20_000 });
});
