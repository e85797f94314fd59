// A page shows and accepts times in one zone, and its address means the same in every zone.
import type { Page } from "@playwright/test";
import { incident, KEYS, openSignedIn } from "../approval-fixtures.ts";
import { expect, open, rows, SIGNED_OUT, test } from "../fixtures.ts";
import { startServer } from "../server.ts";

const LOGS = "/workloads/travel/loyalty?kind=Deployment&tab=logs";

/** Enters the minute of the newest line as the range of the logs. */
async function selectLastMinute(page: Page, zone: string) {
  const times = page.locator("#log time");
  const minute = (await times.last().innerText()).slice(0, 5);
  await page.getByText("Range", { exact: true }).click();
  await expect(page.locator(".typed")).toContainText(`Time zone: ${zone}`);
  await page.getByLabel("From", { exact: true }).fill(minute);
  await page.getByLabel("To", { exact: true }).fill(minute);
  await page.keyboard.press("Enter");
  await expect(page).toHaveURL(/until=/);
  await expect(times.filter({ hasNotText: new RegExp(`^${minute}`) })).toHaveCount(0);
  await expect(times).not.toHaveCount(0);
  return minute;
}

test.describe("in New York", () => {
  test.use({ timezoneId: "America/New_York" });

  test("logs take the times of their lines", async ({ page }) => {
    await open(page, LOGS);
    await expect(page.locator(".log-chart .unit")).toContainText("UTC−");
    const minute = await selectLastMinute(page, "America/New_York");
    await expect(page).toHaveURL(/since=[\d-]+T[\d:]+Z&until=[\d-]+T[\d:]+\.999Z$/);
    await expect(page.getByLabel("From", { exact: true })).toHaveValue(new RegExp(` ${minute}:00 UTC−[45]$`));
  });

  test("a period spans a change of time", async ({ page }) => {
    await open(page, "/audit");
    const filters = page.getByRole("group", { name: "Filters" });
    for (const label of ["From", "To"]) {
      await filters.getByText(`${label} any`).click();
      await expect(filters.locator(".menu[open]")).toContainText("Time zone: America/New_York");
      await page.getByLabel(label, { exact: true }).fill("2026-03-08");
      await page.keyboard.press("Enter");
      await expect(filters).toContainText(`${label} 2026-03-08`);
    }
    await expect(page).toHaveURL("/audit?from=2026-03-08T05:00:00Z&to=2026-03-09T03:59:59Z");
    await expect(filters).toContainText("To 2026-03-08 23:59:59 UTC−4");
  });

  test("a typed address is in UTC", async ({ page }) => {
    await open(page, "/audit?from=2026-01-02");
    await page.getByText("From 2026-01-01 19:00:00 UTC−5").click();
    await expect(page.getByLabel("From", { exact: true })).toHaveValue("2026-01-01");
    await expect(page.getByLabel("Time of day").first()).toHaveValue("19:00");
  });
});

test.describe("with its own server", () => {
  test.use({ timezoneId: "America/New_York", storageState: SIGNED_OUT, expectedMessages: [/status of 401/] });

  test("a silence has its date's offset", async ({ page }) => {
    await using server = await startServer({ keys: KEYS, objects: [incident("first")] });
    await openSignedIn(page, `${server.url}/silences/new?namespace=shop`);
    await page.getByText("Start later").click();
    const [start, year] = [page.locator("[name=startsAt]"), new Date().getUTCFullYear() + 1];
    await start.fill(`${year}-01-15T10:00`);
    await expect(start).toHaveAccessibleName(/\(UTC−5\)/);
    // The next 1 July.
    const summer = `${new Date().getUTCMonth() < 6 ? year - 1 : year}-07-01`;
    await start.fill(`${summer}T22:00`);
    await expect(start).toHaveAccessibleName(/\(UTC−4\)/);
    expect(await start.evaluate((input) => input.scrollWidth <= input.clientWidth)).toBe(true);
    await page.locator("[name=reason]").fill("New kernel");
    await page.keyboard.press("Enter");
    const stored = async () => (await fetch(`${server.url}/api/v1/silences`, { headers: { "X-API-Key": "key-of-ana" } })).json();
    await expect.poll(stored).toMatchObject({ items: [{ startsAt: `${summer.slice(0, -1)}2T02:00:00Z` }] });
  });
});

test.describe("without JavaScript", () => {
  test.use({ timezoneId: "America/New_York", javaScriptEnabled: false });

  test("logs take times of day in UTC", async ({ page }) => {
    await page.goto(LOGS);
    await selectLastMinute(page, "UTC");
    await expect(page).toHaveURL(/latest=\d{4}-/);
  });
});

test.describe("with a server in São Paulo", () => {
  test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of 401/] });

  test("Analytics and Reports count the same days", async ({ page }) => {
    const day = new Date(Date.now() - 3 * 86_400_000).toISOString().slice(0, 10);
    const creationTimestamp = new Date(`${day}T22:30-03:00`).toISOString();
    const objects = ["shop", "edge"].map((namespace) => ({
      ...incident("late"),
      metadata: { name: "late", namespace, creationTimestamp },
      spec: { severity: "high", source: "prometheus", description: "Slow", resource: { kind: "Deployment", name: "api", namespace } },
    }));
    await using server = await startServer({ keys: KEYS, objects, args: ["--time-zone", "America/Sao_Paulo"] });
    const main = page.getByRole("main");
    const label = `${Number(day.slice(8))} ${new Date(day).toUTCString().slice(8, 11)}`;

    await openSignedIn(page, `${server.url}/analytics?namespace=shop`);
    await expect(main).toContainText("Time zone: America/Sao_Paulo");
    await expect(main.locator(`[data-value^="${label}"]`)).toHaveAttribute("data-value", /\n1 incident,/);

    await page.getByRole("link", { name: "More reports" }).click();
    await expect(main.locator(".chips > .zone")).toHaveText("Time zone: America/Sao_Paulo");
    await page.getByText("To any").click();
    await page.getByLabel("To", { exact: true }).fill(day);
    await page.keyboard.press("Enter");
    await expect(main).toContainText(`To ${day} 23:59:59 UTC−3`);
    const chart = page.getByRole("region", { name: "New incidents", exact: true });
    await expect(chart.locator("tbody td").first()).toHaveText(day);

    const count = page.getByRole("region", { name: "Summary" }).getByRole("link").first();
    await expect(count).toHaveAttribute("href", /to=.*T02:59:59Z.*namespace=shop/);
    await expect(chart.locator("a").first()).toHaveAttribute("href", new RegExp(`from=${day}T03:00:00Z.*namespace=shop`));
    await count.click();
    await expect(rows(page)).toHaveCount(1);
    // The other pages stay in the zone of the browser.
    await expect(page.getByRole("group", { name: "Filters" })).toContainText(/To [\d-]+ 0[34]:59:59 UTC\+[12]/);
  });
});
