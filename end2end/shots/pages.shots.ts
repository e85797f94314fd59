// Takes screenshots of every page. They are written to shots/ for manual review.
import { expect, hydrated, KEY, open, pages, PHONE, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { startPreview } from "../server.ts";

const DESKTOP = { width: 1440, height: 900 };
const TABLET = { width: 820, height: 1180 };
const FOLDER = "../shots";
const MANUAL_IMAGES = "../docs/images";
const README_SCREENSHOT = "../docs/screenshot.png";

test.describe.configure({ timeout: 240_000 });

test.describe(() => {
  test.use({ viewport: DESKTOP, storageState: SIGNED_OUT });

  test("pictures of the README and the manual", async ({ page }) => {
    await using preview = await startPreview();
    await page.goto(preview.url);
    await signIn(page, KEY.operator);
    await hydrated(page);
    await expect(page.getByRole("link", { name: "9 fixes wait for approval." })).toBeVisible();
    await page.screenshot({ path: README_SCREENSHOT });

    const incident = await page.getByRole("link", { name: "booking-api: out of memory" }).first().getAttribute("href");
    const tickets = await page.getByRole("link", { name: /^tickets: / }).first().getAttribute("href");
    const shared = await page.getByRole("link", { name: /broke 4 workloads/ }).first().getAttribute("href");
    const guide = {
      "shared-incident": shared,
      "unknown-cause": tickets,
      cause: `${tickets}/cause`,
      issue: `${tickets}/issue`,
      changes: "/changes",
      "dependency-logs": "/workloads/travel/numbering?tab=logs",
      restart: "/workloads/travel/numbering/restart",
      // The last one, because its fix changes the other pages.
      "code-error": await page.getByRole("link", { name: /^basket: / }).first().getAttribute("href"),
    };
    for (const [name, path] of Object.entries({ incident, silences: "/silences", analytics: "/analytics", ...guide })) {
      await open(page, `${preview.url}${path}`);
      if (name === "code-error") {
        await page.getByRole("button", { name: "Approve", exact: true }).click();
        await expect(page.getByRole("region", { name: "Next: fix the bug" })).toContainText("main", { timeout: 30_000 });
        await page.reload();
        await expect(page.locator(".touches")).toBeVisible();
      }
      if (name === "unknown-cause") {
        await page.screenshot({ path: `${MANUAL_IMAGES}/model-finding.png` });
        await page.getByRole("region", { name: "Why" }).screenshot({ path: `${MANUAL_IMAGES}/why.png` });
        await page.evaluate(() => scrollTo(0, 0));
        // That guide shows the page of an installation without a model.
        await page.locator(".model-finding").evaluate((card) => (card.style.display = "none"));
      }
      await page.screenshot({ path: `${MANUAL_IMAGES}/${name}.png` });
    }
    await open(page, `${preview.url}${guide["code-error"]}?tab=code-fix`);
    await page.screenshot({ path: `${MANUAL_IMAGES}/code-fix.png` });
  });
});

test.describe(() => {
  test.use({ viewport: DESKTOP });

  test("pictures of the manual with all samples", async ({ page, api }) => {
    const paths = {
      clusters: "/clusters",
      drills: "/drills",
      instance: (await pages(api)).find(({ name }) => name === "instance")!.address,
      settings: "/settings",
    };
    for (const [name, path] of Object.entries(paths)) {
      await open(page, path);
      await page.screenshot({ path: `${MANUAL_IMAGES}/${name}.png` });
    }
    for (const [name, title] of Object.entries({ notifications: "Notifications", keys: "API keys" })) {
      const section = page.locator(`section[aria-label="${title}"]`);
      await section.locator("summary").first().click();
      await section.screenshot({ path: `${MANUAL_IMAGES}/${name}.png` });
    }
  });
});

for (const [size, viewport] of Object.entries({ desktop: DESKTOP, tablet: TABLET, phone: PHONE })) {
  for (const theme of ["light", "dark"]) {
    test.describe(`${size}, ${theme}`, () => {
      test.use({ viewport, colorScheme: theme === "dark" ? "dark" : "light", deviceScaleFactor: size === "phone" ? 2 : 1 });

      test("every page", async ({ page, api }) => {
        for (const { name, address } of await pages(api)) {
          await open(page, address);
          await page.screenshot({ path: `${FOLDER}/${name}-${size}-${theme}.png`, fullPage: true });
        }
      });

      test("runbook editor", async ({ page, api }) => {
        const runbook = (await pages(api)).find(({ name }) => name === "runbook")!;
        await page.goto(`${runbook.address}/edit`);
        await page.screenshot({ path: `${FOLDER}/runbook-editor-${size}-${theme}.png`, fullPage: true });
      });

      test("wallboard", async ({ page }) => {
        await page.goto("/wallboard");
        await page.screenshot({ path: `${FOLDER}/wallboard-${size}-${theme}.png`, fullPage: true });
      });

      test.describe(() => {
        test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of 401/] });

        test("sign-in", async ({ page }) => {
          await open(page, "/");
          await page.screenshot({ path: `${FOLDER}/sign-in-${size}-${theme}.png`, fullPage: true });
        });
      });
    });
  }
}
