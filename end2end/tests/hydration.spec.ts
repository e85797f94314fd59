// Pages are hydrated section by section: see app/src/base/hydration.rs.
import type { Page } from "@playwright/test";
import { expect, hydrated, KEY, open, openTab, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { startPreview } from "../server.ts";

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

test("links to all kinds of pages load no document", async ({ page }) => {
  await open(page, "/settings");
  let documents = 0;
  page.on("load", () => documents++);
  const heading = page.getByRole("heading", { level: 1 });
  for (const name of ["Clusters", "Drills", "Analytics", "Settings", "Incidents"]) {
    await page.getByRole("navigation", { name: "Pages" }).getByRole("link", { name }).click();
    await expect(heading).toHaveText(name);
  }
  await page.getByRole("link", { name: "booking-api: out of memory" }).click();
  await expect(heading).toHaveText("booking-api: out of memory");
  const incident = page.url();
  await openTab(page, "Logs");
  await expect(page).toHaveURL(`${incident}/logs`);
  await openTab(page, "Overview");
  await page.getByRole("region", { name: "Cause" }).getByRole("link", { name: "booking-api" }).click();
  await page.getByRole("navigation", { name: "Workload" }).getByRole("link", { name: "Logs" }).click();
  await expect(page).toHaveURL(/\/workloads\/travel\/booking-api.*tab=logs/);
  expect(documents).toBe(0);
  await open(page, `${incident}/logs`);
  documents = 0;
  await expect(page.getByRole("region", { name: "Log lines" })).toBeVisible();
  await page.waitForRequest(/\/api\/v1\/incidents\/[^/]+\/logs/);
  await page.getByRole("link", { name: "Stop following" }).click();
  await expect(page.getByRole("link", { name: "Follow", exact: true })).toBeVisible();
  await expect(page).toHaveTitle(/booking-api: out of memory/);
  expect(documents).toBe(0);
  await open(page, page.url());
  await expect(page.getByRole("region", { name: "Log lines" })).toBeVisible();
});

test.describe("after a refused form", () => {
  test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of 40[01]/] });

  test("page hydrates at its own address", async ({ page }) => {
    await using preview = await startPreview();
    await page.goto(`${preview.url}/settings`);
    await signIn(page, KEY.admin);
    await hydrated(page);
    await page.getByRole("link", { name: "Freeze fixes" }).click();
    await page.locator("#fixes").getByLabel("Namespace").fill("Not a name");
    await page.locator("#fixes").getByLabel("Reason").fill("Summer sale");
    await page.getByRole("button", { name: "Freeze fixes" }).click();
    await expect(page.getByRole("alert")).toContainText("Not done.");
    await hydrated(page);
    await expect(page).toHaveURL(/\/settings#/);
  });
});

// During a rollout, a browser would otherwise keep the file of another version for a year.
test("bundle is served only under its hash", async ({ page }) => {
  await open(page, "/incidents");
  const styles = (await page.locator("link[rel=stylesheet]").getAttribute("href"))!;
  expect((await page.request.get(styles)).status()).toBe(200);
  expect((await page.request.get(styles.replace("/pkg-", "/pkg-0"))).status()).toBe(404);
});
