// The search dialog reads the API itself, so it must treat text as the pages do.
import { expect, open, test } from "../fixtures.ts";

test("search replaces invisible characters", async ({ page }) => {
  const text = "a\u3164b\u034fc\u2028d\u202ee\u{e0041}f ação ❤\ufe0f";
  const shown = "a\ufffdb\ufffdc\ufffdd\ufffde\ufffdf ação ❤\ufe0f";
  const items = [{ title: text, name: text, href: "/incidents/shop/hostile" }];
  await page.route("**/api/v1/search?*", (route) => route.fulfill({ json: { items } }));

  await open(page, "/");
  await page.keyboard.press("Control+k");
  const dialog = page.getByRole("dialog", { name: "Search" });
  await dialog.getByRole("combobox").fill("hostile");

  const result = dialog.locator('[href$="/incidents/shop/hostile"]');
  // `toHaveText` would turn U+2028 into a space.
  await expect(result.locator("b")).toHaveJSProperty("textContent", shown);
  await expect(result.locator("span")).toHaveJSProperty("textContent", shown);
});

test("search finds incidents once, and settings", async ({ page }) => {
  await open(page, "/");
  await page.keyboard.press("Control+k");
  const dialog = page.getByRole("dialog", { name: "Search" });
  await dialog.getByRole("combobox").fill("booking");
  await expect(dialog.getByRole("option")).toHaveText([/^booking-api: out of memory/, /^booking-api travel · Failing Deployment/]);

  await dialog.getByRole("combobox").fill("freeze");
  await dialog.getByRole("option", { name: /^Freeze fixes/ }).click();
  await expect(page).toHaveURL(/settings#fixes$/);
  await page.waitForLoadState();
  const keys = page.getByRole("table", { name: "API keys" });
  await expect(keys).toBeHidden();

  await page.keyboard.press("Control+k");
  await dialog.getByRole("combobox").fill("api keys");
  await dialog.getByRole("option", { name: /^API keys/ }).click();
  await expect(keys).toBeVisible();
});
