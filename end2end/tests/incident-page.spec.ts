// The first screen of an incident, and the way to its approval.
import type { Page } from "@playwright/test";
import { address, expect, hydrated, KEY, open, PHONE, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { startPreview } from "../server.ts";

const WHOLE = { ratio: 1 };
const overflowing = (all: Element[]) => all.filter((it) => it.scrollWidth > it.clientWidth).map((it) => it.className);
const MAX_WORDS = 200;

test.use({ storageState: SIGNED_OUT, viewport: { width: 1440, height: 900 } });

const approve = (page: Page) => page.getByRole("button", { name: "Approve", exact: true });

/** Signs in, and returns the addresses of the incidents whose fix waits. Shared ones come last. */
async function withFixes(page: Page, url: string): Promise<string[]> {
  await page.goto(url);
  await signIn(page, KEY.operator);
  const incidents = async () => (await (await page.request.get(`${url}/api/v1/incidents?stage=FixReady&sort=need`)).json()).items;
  await expect.poll(async () => (await incidents()).length).toBeGreaterThan(2);
  const all = (await incidents()).toSorted((a: any, b: any) => Number(!!a.shared) - Number(!!b.shared));
  return all.map((incident: any) => url + address("incidents", incident));
}

test("incident fits one screen and 200 words", async ({ page }) => {
  await using preview = await startPreview();
  for (const incident of await withFixes(page, preview.url)) {
    await page.goto(incident);
    // Remarks come before the decision at any length, so the limits are for the rest of the page.
    await page.locator(".briefing, .remarks").evaluateAll((parts) => {
      for (const part of parts) part.style.display = "none";
    });
    const words = (await page.getByRole("main").innerText()).split(/\s+/).filter((word) => /\p{L}/u.test(word));
    expect(words.length, words.join(" ")).toBeLessThanOrEqual(MAX_WORDS);
    await expect(page.getByRole("list", { name: "Path" })).toBeInViewport(WHOLE);
    await expect(page.locator("#decision .btn").first(), incident).toBeInViewport(WHOLE);
    expect(await page.locator(".incident .panel:visible").evaluateAll(overflowing), incident).toEqual([]);
  }
});

test("five keys approve a fix", async ({ page }) => {
  await using preview = await startPreview();
  await open(page, (await withFixes(page, preview.url))[0]!);
  for (const key of ["Tab", "Tab", "Enter", "Tab"]) await page.keyboard.press(key);
  await expect(approve(page)).toBeFocused();
  await expect(page.locator("#fix ins").first()).toBeInViewport(WHOLE);
  await page.getByRole("main").focus();
  await page.keyboard.press("f");
  await page.keyboard.press("Enter");
  await expect(page.locator("#fix")).toContainText("Your approval is recorded.");
});

test("phone shows the diff before Approve", async ({ page }) => {
  await using preview = await startPreview();
  await page.setViewportSize(PHONE);
  await page.goto((await withFixes(page, preview.url))[0]!);
  await hydrated(page);
  const review = page.getByRole("link", { name: "Review fix" });
  await expect(review).toBeInViewport(WHOLE);
  await expect(approve(page)).not.toBeInViewport();
  await review.click();
  for (const part of [page.locator("#fix ins").first(), approve(page)]) await expect(part).toBeInViewport(WHOLE);

  const resolve = page.getByText("Resolve", { exact: true });
  await expect(resolve).toBeHidden();
  await page.getByRole("main").getByText("More", { exact: true }).click();
  await resolve.click();
  await page.getByRole("button", { name: "Resolve incident" }).click();
  await expect(page.locator(".title .state")).toHaveText("Resolved");
});
