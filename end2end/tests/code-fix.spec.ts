// The tab "Code fix" with the simulated run of the preview, and the page that starts a run.
import type { Page } from "@playwright/test";
import { expect, findViolations, hydrated, KEY, openTab, PHONE, signIn, SIGNED_OUT, tab, test } from "../fixtures.ts";
import { startPreview } from "../server.ts";

const ADDED_LINE = 'amount = coupon["cents"]';
const REPOSITORY = "https://git.example.com/acme/basket";

test.use({ storageState: SIGNED_OUT, viewport: { width: 1366, height: 768 }, expectedMessages: [/status of 4(01|09|22)/] });

const card = (page: Page) => page.locator(".code-fix");

async function openIncident(page: Page, url: string, key = KEY.operator) {
  await page.goto(`${url}/incidents?resource=basket`);
  await signIn(page, key);
  await hydrated(page);
  await page.getByRole("link", { name: /^basket: / }).first().click();
  await expect(tab(page, "Code fix")).toBeVisible();
}

test("simulated diff is discarded, and never published", async ({ page, browser }) => {
  await using preview = await startPreview();
  await openIncident(page, preview.url);
  await openTab(page, "Code fix");
  await expect(card(page).locator(".diff ins").filter({ hasText: ADDED_LINE })).toBeVisible();
  await expect(card(page)).toContainText("This run is simulated");
  await page.getByRole("link", { name: "View task" }).click();
  await expect(card(page)).toContainText("Change only files in: src, tests.");
  await page.getByRole("button", { name: "Open pull request" }).click();
  await expect(card(page).getByRole("alert")).toContainText("The preview has no Git server");
  expect(await findViolations(page)).toEqual([]);

  // A page without JavaScript presses the buttons, and the first one follows live.
  await using plain = await browser.newPage({ javaScriptEnabled: false, storageState: await page.context().storageState() });
  await plain.goto(page.url());
  await expect(card(plain)).toContainText(ADDED_LINE);
  await plain.getByRole("button", { name: "Open pull request" }).click();
  await expect(card(plain).getByRole("alert")).toContainText("The preview has no Git server");
  await plain.getByRole("button", { name: "Discard" }).click();
  for (const each of [plain, page]) {
    await expect(card(each)).toContainText("Discarded by");
    await expect(card(each).getByRole("button")).toHaveCount(0);
  }
});

test("viewer gets neither code nor buttons", async ({ page }) => {
  await using preview = await startPreview();
  await openIncident(page, preview.url, KEY.viewer);
  await openTab(page, "Code fix");
  await expect(card(page)).toContainText("Only operators can read");
  await expect(card(page).getByRole("button")).toHaveCount(0);
  expect(await (await page.request.get(page.url())).text()).not.toContain("test_fixed_amount_coupon");
});

test("long lines wrap on a phone", async ({ page }) => {
  await using preview = await startPreview();
  await page.setViewportSize(PHONE);
  await page.emulateMedia({ colorScheme: "dark" });
  await page.route(/\/code-fixes\?/, async (route) => {
    const json = await (await route.fetch()).json();
    json.spec.items[0].files[0].hunks[0].lines.push({ new: 99, text: `ok()${" ".repeat(400)}${"x".repeat(400)}` });
    await route.fulfill({ json });
  });
  await openIncident(page, preview.url);
  await openTab(page, "Code fix");
  const line = card(page).locator("code").filter({ hasText: "ok()" });
  await expect(line).toBeVisible();
  expect(await line.evaluate((code) => code.scrollWidth - code.clientWidth)).toBe(0);
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(PHONE.width);
  expect(await findViolations(page)).toEqual([]);
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

// The preview has no agent, so this test answers for the routes that need one.
test("edited draft starts a run, then a note", async ({ page }) => {
  await using preview = await startPreview();
  const agent = { repository: REPOSITORY, paths: ["src"], model: "large", maxTokens: 500_000, maxMinutes: 30 };
  const bodies: object[] = [];
  await page.route(/\/code-fixes\?/, async (route) => {
    if (route.request().method() === "POST") {
      bodies.push(route.request().postDataJSON());
      return route.fulfill({ json: { spec: {} } });
    }
    const { spec } = await (await route.fetch()).json();
    await route.fulfill({ json: { spec: { items: spec.items, agent, acceptsRequests: true } } });
  });
  await page.route(/\/api\/.*\/issue\?/, async (route) => {
    const { spec } = await (await route.fetch()).json();
    const repository = { url: REPOSITORY, public: true, labels: [], assignees: [] };
    await route.fulfill({ json: { spec: { title: spec.title, text: spec.text, repository } } });
  });
  await openIncident(page, preview.url);
  await page.locator(".more-acts > summary").click();
  await page.getByRole("link", { name: "Fix in code" }).click();
  await expect(page.locator("#issue-text")).toHaveValue(/KeyError/);
  await expect(page.getByRole("main")).toContainText("Public: anybody can read it");
  expect(await findViolations(page)).toEqual([]);
  await page.getByLabel("Title").fill("Coupons fail");
  await page.locator("#issue-text").fill("Restore fixed amounts.");
  await page.getByRole("button", { name: "Start agent" }).click();
  await expect(tab(page, "Code fix")).toHaveAttribute("aria-current", "page");

  await page.getByText("Run again with a note").click();
  await page.getByLabel("Note for the agent").fill("Keep the signature.");
  await page.getByRole("button", { name: "Start agent" }).click();
  await expect
    .poll(() => bodies)
    .toEqual([{ repository: REPOSITORY, title: "Coupons fail", text: "Restore fixed amounts." }, { note: "Keep the signature." }]);
  await page.unrouteAll({ behavior: "ignoreErrors" });
});
