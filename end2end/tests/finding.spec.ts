// The sample of a model's finding in the preview.
import { expect, findViolations, hydrated, KEY, PHONE, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { startPreview } from "../server.ts";

test.use({ storageState: SIGNED_OUT, viewport: PHONE, colorScheme: "dark", expectedMessages: [/status of 401/] });

test("finding is judged and leads to its fix", async ({ page, browser }) => {
  await using preview = await startPreview();
  await page.goto(`${preview.url}/incidents?resource=tickets`);
  await signIn(page, KEY.operator);
  await page.getByRole("link", { name: /^tickets: / }).first().click();
  const finding = page.getByRole("region", { name: "A model's finding" });
  await expect(finding).toContainText("Sample");
  await hydrated(page);
  expect((await finding.innerText()).match(/\p{L}\S*/gu)!.length).toBeLessThanOrEqual(80);
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(PHONE.width);
  expect(await findViolations(page, [".model-finding"])).toEqual([]);

  // A page without JavaScript presses the buttons, and the first one follows live.
  const storageState = await page.context().storageState();
  await using plain = await browser.newPage({ javaScriptEnabled: false, storageState, viewport: { width: 1440, height: 900 } });
  const press = (name: string) => plain.getByRole("button", { name }).click();
  await plain.goto(page.url());
  await press("Wrong");
  await expect(finding).toBeHidden();
  await plain.getByText("A model's finding, marked as wrong").click();
  await press("Take the verdict back");
  await press("This is the cause");
  await expect(page.getByRole("main")).toContainText("Actual cause: numbering still grants");
  await expect(page.getByText("numbering still grants").filter({ visible: true })).toHaveCount(1);
  await press("Review its fix: Restart Deployment numbering");
  await expect(plain.locator("#fix:target ins").first()).toBeVisible();
  await expect(finding.getByRole("button", { name: "Review its fix" })).toHaveCount(0);
});
