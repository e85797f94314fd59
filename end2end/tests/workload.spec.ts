// The tabs of a workload.
import { expect, findViolations, hydrated, KEY, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { startPreview } from "../server.ts";

test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of 401/] });

// One test, because each start of the preview takes seconds.
test("tabs change without loading the page", async ({ page }) => {
  test.slow();
  await using preview = await startPreview();
  await page.goto(`${preview.url}/workloads/shop/checkout?kind=Deployment`);
  await signIn(page, KEY.operator);
  await hydrated(page);
  const openTab = (name: string) => page.getByRole("navigation", { name: "Workload" }).getByRole("link", { name }).click();
  const lines = page.locator("#log li:not(.day)");

  await test.step("new lines keep the typed search", async () => {
    await openTab("Logs");
    const [search, last] = [page.getByRole("searchbox", { name: "Search these logs" }), page.locator("#log time").last()];
    await search.fill("priced");
    await expect(last).not.toHaveText(await last.innerText(), { timeout: 30_000 });
    await expect(search).toBeFocused();
    await page.keyboard.press("Enter");
    await expect(page).toHaveURL(/search=priced/);
    await expect(lines.last()).toContainText("priced a basket");
  });

  await test.step("new lines keep the typed range", async () => {
    const [from, last] = [page.getByLabel("From", { exact: true }), page.locator("#log time").last()];
    await page.getByText("Range", { exact: true }).click();
    await from.fill("2026-01-02");
    await expect(last).not.toHaveText(await last.innerText(), { timeout: 30_000 });
    await expect(from).toHaveValue("2026-01-02");
    await page.keyboard.press("Escape");
  });

  await test.step("event leads to its pod and that pod's log", async () => {
    await openTab("Events");
    await page.getByRole("link", { name: /^Pod\/checkout-/ }).first().click();
    await page.getByRole("list", { name: "State" }).getByRole("link", { name: "Logs" }).click();
    await expect(page.getByRole("region", { name: "Lines", exact: true })).toContainText("Following 1 pod");
  });

  await test.step("pattern filters the lines", async () => {
    await expect(lines.filter({ hasText: "INFO" })).not.toHaveCount(0);
    expect(await findViolations(page)).toEqual([]);
    await page.getByRole("region", { name: "Patterns" }).getByRole("link", { name: /connection refused/ }).click();
    await expect(lines.filter({ hasNotText: "connection refused" })).toHaveCount(0);
    await expect(lines).not.toHaveCount(0);
  });

  await test.step("phone shows the lines first", async () => {
    await page.setViewportSize({ width: 390, height: 844 });
    const top = (selector: string) => page.locator(selector).evaluate((it) => it.getBoundingClientRect().top);
    await expect.poll(async () => (await top(".log-chart")) - (await top("#log"))).toBeGreaterThan(0);
  });
});
