// A filter keeps what is typed until it is applied, whatever the page does in the meantime.
import type { Page } from "@playwright/test";
import { expect, hydrated, open, rows, test } from "../fixtures.ts";

/** Holds the matching requests. The returned function lets them pass, once one has arrived. */
async function hold(page: Page, url: string) {
  let release!: () => void;
  const released = new Promise<void>((resolve) => (release = resolve));
  const arrived = page.waitForRequest(url);
  await page.route(url, (route) => released.then(() => route.continue()));
  return () => arrived.then(release);
}

/** Delays the `toggle` events until the returned function is called, as a busy browser does. */
async function holdToggles(page: Page) {
  await page.addInitScript(() => {
    addEventListener(
      "toggle",
      (event) => {
        if (!event.isTrusted) return;
        event.stopImmediatePropagation();
        addEventListener("idle", () => event.target!.dispatchEvent(new Event("toggle")), { once: true });
      },
      { capture: true },
    );
  });
  return () => page.evaluate(() => dispatchEvent(new Event("idle")));
}

test("a date survives the previous filter's response", async ({ page }) => {
  const releaseToggles = await holdToggles(page);
  await open(page, "/audit");
  const releaseList = await hold(page, "**/api/v1/audit?*");
  const filters = page.getByRole("group", { name: "Filters" });
  await filters.getByText("Text any").click();
  await page.getByLabel("Text", { exact: true }).fill("nonesuch");
  await page.keyboard.press("Enter");

  await filters.getByText("To any").click();
  const field = page.getByLabel("To", { exact: true });
  await field.fill("2026-01-03");
  await releaseToggles();
  await releaseList();
  await expect(rows(page)).toHaveCount(0);
  await expect(field).toHaveValue("2026-01-03");
  await page.keyboard.press("Enter");
  await expect(filters).toContainText("To 2026-01-03 23:59:59 UTC+1");
});

test("a text survives another filter", async ({ page }) => {
  await open(page, "/audit?q=fix");
  const filters = page.getByRole("group", { name: "Filters" });
  const field = page.getByLabel("Text", { exact: true });
  await filters.getByText("Text fix").click();
  await field.fill("checkout");
  await filters.getByText("Severity any").click();
  await page.getByRole("link", { name: "Critical" }).click();
  await expect(filters).toContainText("Severity Critical");
  await expect(field).toHaveValue("checkout");

  // The field follows a change of its own filter.
  await page.getByRole("link", { name: "Clear the filters" }).first().click();
  await expect(field).toHaveValue("");
  await page.goBack();
  await expect(field).toHaveValue("fix");
});

test("texts survive the hydration", async ({ page }) => {
  const release = await hold(page, "**/app_bg.wasm");
  await page.goto("/audit", { waitUntil: "domcontentloaded" });
  const [search, field] = [page.locator(".search input[name=q]:visible").first(), page.getByLabel("Text", { exact: true })];
  await search.fill("payout");
  await page.keyboard.press("Tab");
  await page.getByText("Text any").click();
  await field.fill("checkout");
  await release();
  await hydrated(page);
  await expect.soft(search).toHaveValue("payout");
  await expect(field).toHaveValue("checkout");
});
