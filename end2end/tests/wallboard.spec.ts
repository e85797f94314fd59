// The page for a team screen.
import { expect, findViolations, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { incident, KEYS, OBJECTS } from "../approval-fixtures.ts";
import { startServer } from "../server.ts";

const detected = (name: string) => ({ ...incident(name), status: { state: "Detected" } });

for (const theme of ["light", "dark"]) {
  test(`wallboard can be read from a distance, ${theme}`, async ({ page }) => {
    await page.setViewportSize({ width: 3840, height: 2160 });
    await page.goto(`/wallboard?theme=${theme}`);
    // The content must not be replaced or fade while it is checked.
    await page.route("**/wallboard?*", () => {});
    await page.evaluate(() => document.getAnimations().forEach((animation) => animation.pause()));
    const titles = page.locator(".entries b");
    await expect(titles.first()).toBeVisible();
    const fontSize = await titles.first().evaluate((title) => parseFloat(getComputedStyle(title).fontSize));
    // On a screen of 55 inches, these are 27 mm.
    expect(fontSize).toBeGreaterThanOrEqual(2160 / 25);
    expect(await page.evaluate(() => document.documentElement.scrollHeight)).toBeLessThanOrEqual(2160);
    expect(await findViolations(page)).toEqual([]);
  });
}

test("wallboard has no tiny text on a phone", async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await page.goto("/wallboard");
  const smallest = await page.evaluate(() => {
    const hasText = (element: Element) => [...element.childNodes].some((node) => node instanceof Text && node.data.trim());
    const texts = [...document.body.querySelectorAll("*")].filter((it) => hasText(it) && it.checkVisibility());
    return Math.min(...texts.map((it) => parseFloat(getComputedStyle(it).fontSize)));
  });
  expect(smallest).toBeGreaterThanOrEqual(12);
});

test.describe("with its own server", () => {
  test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of 401|ERR_FAILED/] });

  test("texts of a fix do not overlap", async ({ page }) => {
    await using server = await startServer({ keys: KEYS, objects: OBJECTS });
    await page.goto(`${server.url}/wallboard`);
    await signIn(page, "key-of-ana");
    const overlaps = await page.locator(".entries .needs").first().evaluate((entry) => {
      entry.append(Object.assign(document.createElement("p"), { className: "warn", textContent: "Has remarks" }));
      const boxes = [...entry.children].map((child) => child.getBoundingClientRect());
      const overlap = (a: DOMRect, b: DOMRect) =>
        Math.min(a.right, b.right) - Math.max(a.left, b.left) > 1 && Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 1;
      return boxes.some((box, at) => boxes.slice(0, at).some((other) => overlap(box, other)));
    });
    expect(overlaps).toBe(false);
  });

  test("wallboard shows new incidents and marks old data", async ({ page }) => {
    await using server = await startServer({ keys: KEYS, objects: [detected("api-latency")] });
    await page.clock.install();
    await page.clock.resume();
    await page.goto(`${server.url}/wallboard`);
    await signIn(page, "key-of-ana");
    const incidents = page.locator(".entries .critical");
    await expect(incidents).toHaveCount(1);
    server.importObjects([detected("api-errors")]);
    await expect(async () => {
      await page.clock.fastForward(10_000);
      await expect(incidents).toHaveCount(2, { timeout: 1_000 });
    }).toPass();

    await page.route("**/wallboard", (route) => route.abort());
    await expect(page.getByText("Out of date.")).toBeHidden();
    await page.clock.fastForward(120_000);
    await expect(page.getByText("2 min ago")).toBeVisible();
    // The clock of the test does not change the time of animations.
    await page.evaluate(() => document.getAnimations().forEach((animation) => animation.finish()));
    await expect(page.getByText("Out of date.")).toBeVisible();
    await expect(incidents).toHaveCount(2);
  });
});
