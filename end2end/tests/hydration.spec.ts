// Pages are hydrated section by section: see app/src/hydration.rs.
import type { Page } from "@playwright/test";
import { expect, hydrated, open, test } from "../fixtures.ts";

/** Opens a page, and stops its hydration after the first section of the navigation. */
async function openPartlyHydrated(page: Page, address: string) {
  await page.addInitScript(() => {
    if (sessionStorage["stopped"]) return;
    const original = window.setTimeout;
    let pauses = 0;
    window.setTimeout = ((run: () => void, delay?: number) => {
      if (delay !== 0 || ++pauses < 3) return original(run, delay);
      sessionStorage["stopped"] = true;
      return 0;
    }) as typeof setTimeout;
  });
  await page.goto(address);
  await expect.poll(() => page.evaluate(() => sessionStorage["stopped"])).toBe("true");
  await expect(page.locator("html")).not.toHaveAttribute("data-hydrated");
}

test("link works during hydration", async ({ page }) => {
  await openPartlyHydrated(page, "/incidents");
  await page.getByRole("link", { name: "Runbooks" }).click();
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Runbooks");
  await hydrated(page);
});

test("title stays during hydration", async ({ page }) => {
  await openPartlyHydrated(page, "/incidents");
  await expect(page).toHaveTitle(/Incidents · Opsdeck$/);
});

test("previous list is not refetched", async ({ page }) => {
  await open(page, "/slos");
  await page.getByRole("link", { name: "Runbooks" }).click();
  await expect(page.getByRole("table", { name: "Runbooks" })).toBeVisible();

  const paths: string[] = [];
  page.on("request", (request) => paths.push(new URL(request.url()).pathname));
  const reloaded = page.waitForResponse(/\/api\/v1\/runbooks/);
  await page.getByRole("link", { name: "Reload" }).click();
  await reloaded;
  expect(paths).not.toContain("/api/v1/slos");
});
