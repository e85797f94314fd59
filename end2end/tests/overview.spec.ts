// The map of the cluster, and the pages behind it.
import { expect, findViolations, hydrated, KEY, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { startPreview } from "../server.ts";

test.use({ storageState: SIGNED_OUT });

test("map follows a repair and keeps the focus", async ({ page }) => {
  await using preview = await startPreview();
  await page.goto(preview.url);
  await signIn(page, KEY.operator);
  await hydrated(page);
  await expect(page.getByRole("link", { name: "Review fix" })).toHaveCount(5);
  expect(await findViolations(page)).toEqual([]);
  const shop = page.getByRole("region", { name: "Workloads" }).getByRole("link", { name: /^shop ?:/ });
  await expect(shop).toContainText("1 affected, 9 healthy");
  await shop.focus();

  const [approvals, headers] = [`${preview.url}/api/v1/approvals`, { "X-API-Key": KEY.operator }];
  const [{ name, planHash }] = (await (await fetch(`${approvals}?q=itinerary`, { headers })).json()).items;
  await fetch(`${approvals}/${name}/approve?namespace=travel`, { method: "POST", headers, body: JSON.stringify({ approver: "ana", planHash }) });
  await expect(shop).toContainText("10 healthy", { timeout: 20_000 });
  await expect(shop).toBeFocused();

  await page.keyboard.press("Enter");
  await expect(page.locator(".workloads tbody tr")).toHaveCount(10);
  await page.getByRole("link", { name: "checkout" }).click();
  const calls = page.getByRole("region", { name: "Calls" });
  await calls.getByRole("link", { name: /itinerary/ }).click();
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("itinerary");
  await expect(calls.getByRole("link")).toHaveText([/checkout/, /partner-api/, /trip-planner/]);
  expect(await findViolations(page)).toEqual([]);
});
