// The sign-in form.
import { expect, KEY, open, signIn, PHONE, SIGNED_OUT, test } from "../fixtures.ts";

// The browser logs every response with status 401.
test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of 401/] });

test("sign-in returns to the requested page", async ({ page }) => {
  const response = await page.goto("/incidents?severity=critical");
  expect(response?.status()).toBe(401);
  await signIn(page, KEY.viewer);
  await expect(page).toHaveURL("/incidents?severity=critical");
  await expect(page.getByRole("heading", { level: 1 })).toHaveText(/incidents/i);
});

test("unknown key shows an error", async ({ page }) => {
  await open(page, "/approvals");
  await page.getByLabel("API key").fill("no-such-key");
  await page.getByRole("button", { name: "Sign in" }).click();
  await expect(page.getByRole("alert")).toBeVisible();
  await expect(page).toHaveURL("/approvals");
  await signIn(page, KEY.operator);
  await expect(page.getByRole("heading", { level: 1 })).toHaveText(/approvals/i);
});

test("sign-out ends the session", async ({ page }) => {
  await open(page, "/");
  await signIn(page, KEY.admin);
  await page.locator("summary", { hasText: "account and theme" }).click();
  await page.getByRole("button", { name: "Sign out" }).click();
  await expect(page.getByLabel("API key")).toBeVisible();
  await page.goto("/incidents");
  await expect(page.getByLabel("API key")).toBeVisible();
});

test("browser does not store the key", async ({ page, context }) => {
  await page.goto("/");
  await signIn(page, KEY.admin);
  const stored = await page.evaluate(() => JSON.stringify({ ...localStorage, ...sessionStorage, cookie: document.cookie }));
  expect(stored).not.toContain(KEY.admin);
  expect(await context.cookies()).toContainEqual(expect.objectContaining({ httpOnly: true, sameSite: "Lax" }));
});

test.describe("without JavaScript", () => {
  test.use({ javaScriptEnabled: false });

  test("sign-in returns to the requested page", async ({ page }) => {
    await page.goto("/instances?ready=true");
    await signIn(page, KEY.viewer);
    await expect(page).toHaveURL("/instances?ready=true");
    await expect(page.getByRole("heading", { level: 1 })).toHaveText(/instances/i);
  });

  test("unknown key shows an error", async ({ page }) => {
    await page.goto("/");
    await page.getByLabel("API key").fill("no-such-key");
    await page.getByRole("button", { name: "Sign in" }).click();
    await expect(page.getByRole("alert")).toBeVisible();
  });
});

test("a long link fits a phone", async ({ page }) => {
  await page.setViewportSize(PHONE);
  await page.goto(`/incidents/shop/${"a".repeat(200)}?q=${"b".repeat(200)}`);
  await expect(page.getByLabel("API key")).toBeFocused();
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(PHONE.width);
});
