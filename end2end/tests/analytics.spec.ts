import { incident, KEYS, openSignedIn } from "../approval-fixtures.ts";
import { expect, open, SIGNED_OUT, test } from "../fixtures.ts";
import { startServer } from "../server.ts";
import type { Page } from "@playwright/test";

const section = (page: Page, name: string) => page.getByRole("region", { name, exact: true });
const fact = (page: Page, name: string, label: string) =>
  section(page, name).locator("dt").filter({ hasText: new RegExp(`^${label}$`) }).locator("+ dd");

test("figures follow the period and the owner", async ({ page, api }) => {
  const incidents = page.getByRole("list", { name: "Figures" }).locator("strong").first();
  const expectIncidents = async (query: string) =>
    expect(incidents).toHaveText(String((await api.get(`analytics/review?${query}`))["periods"][0].figures.incidents));
  await open(page, "/analytics");
  await expectIncidents("");
  await page.getByRole("link", { name: "30 d" }).click();
  await expect(page).toHaveURL("/analytics?days=30");
  await expectIncidents("days=30");
  await section(page, "Incidents and pages").locator("[data-value]").last().hover();
  await expect(page.locator(".readout")).toContainText(/\d+ incidents?, \d+ pages? sent/);
  await open(page, "/analytics?owner=nobody");
  await expect(incidents).toHaveText("0");
  await page.getByRole("link", { name: "More reports" }).click();
  await expect(section(page, "Summary")).toBeVisible();
});

test("reports show the numbers of the API", async ({ page, api }) => {
  const summary = await api.get("analytics/summary");
  await open(page, "/analytics/reports");
  await expect(fact(page, "Summary", "Incidents")).toHaveText(String(summary["totalIssues"]));
  const compliance = await api.get("analytics/compliance");
  await expect(fact(page, "Compliance", "Approvals")).toHaveText(String(compliance["ApprovalMetrics"]["TotalRequests"]));
  const resources = await api.list("analytics/top-resources");
  await expect(section(page, "Most affected resources").locator("tbody tr")).toHaveCount(resources.length);
  await fact(page, "Summary", "Contained").getByRole("link").click();
  await expect(page).toHaveURL(/\/incidents\?.*state=Contained/);
  await expect(page.getByRole("main").locator("tbody tr")).toHaveCount(summary["containedIssues"]);
});

test("reports can be filtered by time and namespace", async ({ page, api }) => {
  const all = await api.get("analytics/summary");
  const shop = await api.get("analytics/summary?namespace=shop");
  expect(shop["totalIssues"]).toBeLessThan(all["totalIssues"]);
  await open(page, "/analytics/reports");
  await page.getByText("Namespace any").click();
  await page.getByRole("combobox", { name: "Namespace" }).fill("shop");
  await page.getByRole("button", { name: "Apply" }).locator("visible=true").click();
  await expect(page).toHaveURL("/analytics/reports?namespace=shop");
  await expect(fact(page, "Summary", "Incidents")).toHaveText(String(shop["totalIssues"]));

  await page.getByText("Time any").click();
  await page.getByRole("link", { name: "last hour" }).click();
  await expect(page).toHaveURL("/analytics/reports?namespace=shop&range=1h");
  const from = new Date(Date.now() - 3_600_000).toISOString();
  const lastHour = await api.get(`analytics/summary?namespace=shop&from=${from}`);
  await expect(fact(page, "Summary", "Incidents")).toHaveText(String(lastHour["totalIssues"]));
});

test("new incidents can be grouped by week", async ({ page, api }) => {
  const weeks = await api.list("analytics/trends?groupBy=week");
  await open(page, "/analytics/reports?groupBy=week");
  await section(page, "New incidents").getByText("Show as table").click();
  const cells = section(page, "New incidents").locator("tbody tr td");
  await expect(cells.nth(1)).toHaveText(String(weeks.at(-1)!["total"]));
  expect(new Date(await cells.first().innerText()).getUTCDay(), "weeks start on Monday").toBe(1);
});

test("menus close without the bundle", async ({ page }) => {
  await open(page, "/analytics/reports");
  for (const close of [() => page.keyboard.press("Escape"), () => page.getByRole("heading", { level: 1 }).click()]) {
    await page.getByText("Time any").click();
    await expect(page.getByRole("link", { name: "last hour" })).toBeVisible();
    await close();
    await expect(page.getByRole("link", { name: "last hour" })).toBeHidden();
  }
});

test.describe("with changes", () => {
  test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of 401/] });

  test("live update keeps an open table", async ({ page }) => {
    await using server = await startServer({ keys: KEYS, objects: [incident("first")] });
    await openSignedIn(page, `${server.url}/analytics/reports`);
    const toggle = section(page, "New incidents").getByText("Show as table");
    await toggle.click();
    server.importObjects([incident("second")]);
    await expect(fact(page, "Summary", "Incidents")).toHaveText("2");
    await expect(section(page, "New incidents").getByRole("table")).toBeVisible();
    await expect(toggle).toBeFocused();
  });
});
