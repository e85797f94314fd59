// The tabs of a workload.
import type { Page } from "@playwright/test";
import { expect, findViolations, hydrated, KEY, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { startPreview } from "../server.ts";

test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of 401/] });

async function openTab(page: Page, url: string, tab: string) {
  await page.goto(`${url}/workloads/shop/checkout?kind=Deployment`);
  await signIn(page, KEY.operator);
  await hydrated(page);
  await page.getByRole("navigation", { name: "Workload" }).getByRole("link", { name: tab }).click();
}

test("pattern filters the lines", async ({ page }) => {
  await using preview = await startPreview();
  await openTab(page, preview.url, "Logs");
  const lines = page.locator("#log li:not(.day)");
  await expect(lines.filter({ hasText: "INFO" })).not.toHaveCount(0);
  expect(await findViolations(page)).toEqual([]);
  await page.getByRole("region", { name: "Patterns" }).getByRole("link", { name: /connection refused/ }).click();
  await expect(lines.filter({ hasNotText: "connection refused" })).toHaveCount(0);
  await expect(lines).not.toHaveCount(0);
});

test("new lines keep the typed search", async ({ page }) => {
  await using preview = await startPreview();
  await openTab(page, preview.url, "Logs");
  const [search, last] = [page.getByRole("searchbox", { name: "Search these logs" }), page.locator("#log time").last()];
  await search.fill("priced");
  await expect(last).not.toHaveText(await last.innerText(), { timeout: 30_000 });
  await expect(search).toBeFocused();
  await page.keyboard.press("Enter");
  await expect(page).toHaveURL(/search=priced/);
  await expect(page.locator("#log li").last()).toContainText("priced a basket");
});

test("event leads to its pod and that pod's log", async ({ page }) => {
  await using preview = await startPreview();
  await openTab(page, preview.url, "Events");
  await page.getByRole("link", { name: /^Pod\/checkout-/ }).first().click();
  await page.getByRole("list", { name: "State" }).getByRole("link", { name: "Logs" }).click();
  await expect(page.getByRole("region", { name: "Lines", exact: true })).toContainText("Following 1 pod");
});
