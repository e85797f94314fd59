// The search box and the search dialog.
import { expect, KEY, open, PHONE, SIGNED_OUT, signIn, test } from "../fixtures.ts";
import { startPreview } from "../server.ts";
import type { Page } from "@playwright/test";

const results = (page: Page) => page.getByRole("list", { name: "Results" }).getByRole("link");
const POD = "booking-api-7c9d6f5b48-x2m4q";

const paths = (links: Element[]) => links.map((link) => (link as HTMLAnchorElement).pathname);

test("box and dialog find the same things", async ({ page, api }) => {
  const [incident] = await api.list("incidents?resource=booking-api&open=true");
  const workload = "/workloads/travel/booking-api?kind=Deployment";
  const expected = {
    "travel/booking-api": workload,
    "deploy/booking-api": workload,
    [`po/${POD}`]: `${workload}&tab=yaml&object=Pod/${POD}`,
    "no/worker-eu-01": "/nodes/worker-eu-01",
    [incident!["number"]]: `/incidents/travel/${incident!.name}`,
    reports: "/analytics/reports",
  };
  await open(page, "/workloads");
  for (const [text, first] of Object.entries(expected)) {
    await page.keyboard.press("/");
    await page.keyboard.type(text);
    await page.keyboard.press("Enter");
    await expect(page).toHaveURL(`/search?q=${text}`);
    await expect(results(page).first()).toHaveAttribute("href", first);
    await page.getByRole("heading", { level: 1 }).click();

    await page.keyboard.press("Control+k");
    await page.getByRole("combobox").fill(text);
    await expect(page.locator("a[role=option]")).toHaveText(await results(page).allTextContents());
    await page.keyboard.press("Escape");
    await expect(page.locator("dialog")).toHaveCount(0);
  }
});

test("search finds each page of the navigation", async ({ page }) => {
  await open(page, "/search");
  const linked = await page.locator(".rail nav a").evaluateAll(paths);
  expect(await results(page).evaluateAll(paths)).toEqual(expect.arrayContaining(linked));
});

test("part of a name filters the workloads", async ({ page }) => {
  await open(page, "/workloads?name=Booking");
  await expect(page.getByRole("table", { name: "Workloads" }).locator(".w-name b")).toHaveText(["booking-api"]);
});

test.describe("on a phone without JavaScript", () => {
  test.use({ javaScriptEnabled: false, viewport: PHONE, storageState: SIGNED_OUT, expectedMessages: [/status of 401/] });

  test("search keeps to a key's namespaces", async ({ page }) => {
    const search = async (text: string) => {
      await page.getByRole("searchbox").fill(text);
      await page.keyboard.press("Enter");
      await expect(page).toHaveURL(`${server.url}/search?${new URLSearchParams({ q: text })}`);
    };
    await using server = await startPreview();
    await page.goto(server.url);
    await signIn(page, KEY.team);
    await page.getByRole("link", { name: "Search", exact: true }).click();
    for (const foreign of ["travel/", "deploy/booking-api", POD, "node/"]) {
      await search(foreign);
      await expect(page.getByRole("main")).toContainText("Nothing found.");
    }
    await search("pod/clickstream");
    await results(page).first().click();
    await expect(page.getByRole("heading", { level: 1 })).toHaveText("clickstream");
  });
});

// The dialog reads the API itself, so it must treat text as the pages do.
test("search replaces invisible characters", async ({ page }) => {
  const text = "a\u3164b\u034fc\u2028d\u202ee\u{e0041}f ação ❤\ufe0f";
  const shown = "a\ufffdb\ufffdc\ufffdd\ufffde\ufffdf ação ❤\ufe0f";
  const items = [{ display: { label: text, detail: text, category: "" }, href: "/incidents/shop/hostile" }];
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
