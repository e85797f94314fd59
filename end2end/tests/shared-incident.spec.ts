// The incident of the preview in which one sidecar breaks four workloads in two namespaces.
import type { Page } from "@playwright/test";
import { address, expect, findViolations, hydrated, KEY, open, openTab, PHONE, rows, signIn, SIGNED_OUT, tab, test } from "../fixtures.ts";
import { startPreview } from "../server.ts";

const WHOLE = { ratio: 1 };
const TABS = ["Logs", "Changes", "Evidence", "Timeline", "Why", "Details", "Overview"];

test.use({ storageState: SIGNED_OUT, viewport: { width: 1366, height: 768 } });

const table = (page: Page) => page.getByRole("region", { name: "Workloads" });
const approve = (page: Page, name: string) => table(page).getByRole("button", { name: `Approve ${name}`, exact: true });

/** Signs in, and opens the incident from the overview once all fixes wait. Returns its URL. */
async function openShared(page: Page, url: string, key = KEY.admin) {
  const list = async (path: string, apiKey: string) => (await (await fetch(`${url}/api/v1/${path}`, { headers: { "X-API-Key": apiKey } })).json()).items;
  for (const namespace of ["analytics", "messaging"])
    await expect.poll(() => list(`approvals?state=Pending&namespace=${namespace}`, KEY.viewer)).toHaveLength(2);
  const shared = (await list("incidents?stage=FixReady", key)).find((it: any) => it.shared);
  const incident = url + address("incidents", shared);
  await page.goto(url);
  await signIn(page, key);
  await page.locator(".urgent").getByRole("link", { name: shared.description }).click();
  await expect(page).toHaveURL(incident);
  await expect(table(page)).toBeVisible();
  return incident;
}

test("admin approves all fixes together", async ({ page }) => {
  await using preview = await startPreview();
  await openShared(page, preview.url);
  await hydrated(page);
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("logship 2.0 broke 4 workloads");
  await expect(rows(page)).toHaveCount(4);
  await expect(approve(page, "3 fixes")).toBeInViewport(WHOLE);
  await expect(table(page)).toContainText("Not included: analytics/statements.");
  expect(await findViolations(page)).toEqual([]);

  await table(page).getByText("Read 1 remark first").click();
  await expect(table(page).getByText("Keep compliance informed.")).toBeVisible();
  await page.getByLabel("Include the fix of analytics/statements").check();
  await approve(page, "4 fixes").click();
  await expect(table(page)).toContainText("4 of 4 approvals recorded");
  await expect(table(page).getByRole("heading", { level: 2 })).toHaveText("4 recovered", { timeout: 30_000 });
});

test("selection works while the page loads new data", async ({ page }) => {
  await using preview = await startPreview();
  await open(page, await openShared(page, preview.url));
  // One request gets no answer, so the old table stays on the page.
  await page.route(/\/why\b/, () => {});
  const reloaded = page.waitForResponse(/\/members\b/);
  await page.getByRole("button", { name: "Acknowledge", exact: true }).click();
  await (await reloaded).finished();
  await page.getByLabel("Select messaging/inbox").uncheck();
  await approve(page, "2 fixes").click();
  await expect(table(page)).toContainText("2 of 2 approvals recorded");
});

test("keyboard selects and approves fixes", async ({ page }) => {
  await using preview = await startPreview();
  await open(page, await openShared(page, preview.url));
  for (const key of ["Tab", "Tab", "Enter", "Tab"]) await page.keyboard.press(key);
  await expect(approve(page, "3 fixes")).toBeFocused();
  await page.getByLabel("Select messaging/inbox").press("Space");
  await approve(page, "2 fixes").press("Enter");
  await expect(table(page)).toContainText("2 of 2 approvals recorded");
  await expect(page.getByLabel("Select messaging/inbox")).not.toBeChecked();
});

test("team sees and approves only its share", async ({ page }) => {
  await using preview = await startPreview();
  const incident = await openShared(page, preview.url, KEY.team);
  await hydrated(page);
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("logship 2.0 broke 2 workloads in analytics");
  await expect(rows(page)).toHaveText([/clickstream/, /statements/]);
  const tabs = ["changes", "evidence", "timeline", "timeline&events=all", "why", "details"].map((name) => `${incident}?tab=${name}`);
  const lists = ["", "incidents", "approvals", "wallboard"].map((path) => `${preview.url}/${path}`);
  for (const url of [incident, `${incident}/logs`, ...tabs, ...lists]) {
    const response = await page.request.get(url);
    expect(response.status(), url).toBe(200);
    expect(await response.text(), url).not.toMatch(/messaging|\b(digest|inbox)\b|4 workloads/);
  }
  await approve(page, "1 fix").click();
  await expect(table(page)).toContainText("1 of 1 approvals recorded");
});

test("tabs are in the URL, anchors work", async ({ page }) => {
  await using preview = await startPreview();
  const incident = await openShared(page, preview.url);
  await hydrated(page);
  await openTab(page, "Timeline");
  await expect(page).toHaveURL(`${incident}?tab=timeline`);
  await page.reload();
  await hydrated(page);
  await expect(page.getByRole("region", { name: "Outage" })).toBeVisible();
  await page.goBack();
  await expect(tab(page, "Overview")).toHaveAttribute("aria-current", "page");

  await open(page, `${incident}/logs`);
  await expect(tab(page, "Logs")).toHaveAttribute("aria-current", "page");
  await expect(page.getByRole("region", { name: "Logs" }).getByRole("link")).toHaveCount(4);
  await open(page, `${incident}#fix`);
  await expect(page.locator(".members:target")).toBeInViewport();
});

test.describe("on a phone, in the dark theme", () => {
  test.use({ viewport: PHONE, colorScheme: "dark" });

  test("every tab fits and is accessible", async ({ page }) => {
    await using preview = await startPreview();
    await openShared(page, preview.url);
    await hydrated(page);
    for (const name of TABS) {
      await openTab(page, name);
      expect.soft(await page.evaluate(() => document.documentElement.scrollWidth), name).toBe(PHONE.width);
      expect.soft(await findViolations(page, ["main"]), name).toEqual([]);
    }
  });
});

test.describe("without JavaScript", () => {
  test.use({ javaScriptEnabled: false });

  test("form approves the ticked fixes", async ({ page }) => {
    await using preview = await startPreview();
    await openShared(page, preview.url);
    for (const name of TABS) await openTab(page, name);
    await page.getByLabel("Select messaging/inbox").uncheck();
    await approve(page, "selected").click();
    await expect(table(page)).toContainText("2 of 2 approvals recorded");
  });
});
