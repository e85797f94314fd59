// Checks that apply to every page. `make test-all` runs them with the release bundle.
import { type Api, findViolations, expect, open, pages, PHONE, test } from "../fixtures.ts";

/** Returns all pages, and gives the test the usual time for each of them. */
async function allPages(api: Api) {
  const all = await pages(api);
  test.setTimeout(test.info().timeout * all.length);
  return all;
}

// The theme changes only colors and the language only texts, so two runs cover all combinations.
for (const [colorScheme, locale] of [["light", "en-GB"], ["dark", "pt-BR"]] as const) {
  test.describe(`${colorScheme}, ${locale}`, () => {
    test.use({ colorScheme, locale });

    test("pages are accessible and fit every width", async ({ page, api }) => {
      for (const { name, address } of await allPages(api)) {
        await open(page, address);
        await page.locator(".settings details").evaluateAll((all) => all.forEach((details) => details.setAttribute("open", "")));
        for (const width of [PHONE.width, 768, 820, 901, 1024, 1101, 1440]) {
          await page.setViewportSize({ width, height: 900 });
          const needed = await page.evaluate(() => document.documentElement.scrollWidth);
          expect.soft(needed, `${name} at ${width}`).toBeLessThanOrEqual(width);
        }
        expect.soft(await findViolations(page), name).toEqual([]);
      }
    });
  });
}

test("pages hydrate and have distinct titles", async ({ page, api }) => {
  const titles = new Set<string>();
  const all = await allPages(api);
  for (const { address, texts } of all) {
    await open(page, address);
    await expect(page.getByRole("main")).toContainText(texts[0]!);
    titles.add(await page.title());
    await expect(page.getByRole("heading", { level: 1 })).toHaveCount(1);
  }
  expect(titles.size, [...titles].join(", ")).toBe(all.length);
});

test.describe("without JavaScript", () => {
  test.use({ javaScriptEnabled: false });

  test("pages show their data", async ({ page, api }) => {
    for (const { name, address, texts } of await allPages(api)) {
      const response = await page.goto(address);
      expect.soft(response?.status(), name).toBe(200);
      for (const text of texts) await expect.soft(page.getByRole("main"), name).toContainText(text);
    }
  });
});
