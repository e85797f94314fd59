// The steps of docs/tutorial/tour.md.
// crates/cli/tests/it/operations.rs covers those in the terminal.
import { expect, findViolations, hydrated, KEY, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { startPreview } from "../server.ts";

const words = (text: string) => text.match(/\p{L}\S*/gu)!.length;

test.use({ storageState: SIGNED_OUT });

test("tour leads from overview to resolved incident", async ({ page }) => {
  await using preview = await startPreview();
  await page.goto(preview.url);
  await signIn(page, KEY.admin);
  await hydrated(page);
  const main = page.getByRole("main");
  await main.getByRole("link", { name: "booking-api: out of memory" }).first().click();
  await hydrated(page);
  await expect(page.getByRole("region", { name: "Graph" })).toContainText("Ready replicas");
  await expect(main).toContainText("needs more memory than its limit");
  await expect(main).toContainText("memory limit 512Mi → 64Mi");

  await page.getByRole("button", { name: "Approve", exact: true }).click();
  await expect(page.locator(".title .state")).toHaveText("Resolved", { timeout: 30_000 });
  await expect(page.getByRole("button", { name: "Undo", exact: true })).toBeVisible();

  await page.getByRole("navigation", { name: "Pages" }).getByRole("link", { name: "Changes" }).click();
  await expect(main).toContainText("fare-rules");
});

test("tour keeps the stack trace after the rollback", async ({ page, browser }) => {
  await using preview = await startPreview();
  await page.goto(preview.url);
  await signIn(page, KEY.admin);
  await hydrated(page);
  await page.getByRole("main").getByRole("link", { name: /^basket: / }).first().click();
  const [trace, commits] = ["Stack trace", "Commits"].map((name) => page.getByRole("region", { name }));
  await expect(trace.locator(".failing")).toContainText('amount = subtotal * coupon["percent"] // 100');
  await expect(commits.locator(".touches")).toContainText("Simplify coupon discounts");
  await page.getByRole("button", { name: "Approve", exact: true }).click();
  await expect(page.locator(".title .state")).toHaveText("Resolved", { timeout: 30_000 });
  await expect(trace).toContainText("deleted");
  await expect(trace).toContainText("src/basket/pricing.py:8");
  await expect(page.getByRole("region", { name: "Next: fix the bug" })).toContainText("still on main");
  expect(await findViolations(page)).toEqual([]);
  await page.getByRole("link", { name: "View code fix" }).click();
  await expect(page.getByRole("region", { name: "Code fix" })).toContainText("The agent changed 2 files");
  await page.goBack();
  await trace.getByRole("link", { name: "Raw" }).click();
  await expect(trace).toContainText("Traceback (most recent call last):");

  for (const key of [KEY.operator, KEY.viewer]) {
    await using context = await browser.newContext({ javaScriptEnabled: false, extraHTTPHeaders: { "X-API-Key": key } });
    const plain = await context.newPage();
    await plain.goto(page.url().split("?")[0]);
    await expect(plain.getByRole("region", { name: "Stack trace" })).toContainText("/app/basket/pricing.py:8");
    const link = plain.getByRole("link", { name: "Show the commits and the source" });
    await expect(link).toHaveCount(key === KEY.viewer ? 0 : 1);
    await (key === KEY.viewer ? plain.goto(`${plain.url()}?code=true`) : link.click());
    await expect(plain.getByText("Simplify coupon discounts")).toHaveCount(key === KEY.viewer ? 0 : 1);
  }
});

test("tour solves the unknown cause", { tag: "@slow" }, async ({ page }) => {
  test.slow();
  await using preview = await startPreview();
  await page.goto(preview.url);
  await signIn(page, KEY.admin);
  await hydrated(page);
  const main = page.getByRole("main");
  await main.getByRole("link", { name: /^tickets: / }).first().click();
  await expect(page.getByRole("region", { name: "What is new" })).toContainText("the airline expects series 42");
  await expect(page.getByRole("region", { name: "Checked" })).toContainText("5 days old");
  // The finding has its own limit in finding.spec.ts.
  const finding = await page.getByRole("region", { name: "A model's finding" }).innerText();
  expect(words(await main.innerText()) - words(finding)).toBeLessThanOrEqual(200);
  // The preview of every-page.spec.ts has no unknown cause.
  expect(await findViolations(page)).toEqual([]);

  await page.getByRole("region", { name: "Calls" }).getByRole("link", { name: /numbering/ }).click();
  await expect(page.getByRole("heading", { level: 1 })).toContainText("numbering");
  await main.getByRole("link", { name: "Logs", exact: true }).click();
  await expect(main).toContainText("it is loaded at the next start");
  await main.getByRole("link", { name: "Restart", exact: true }).click();
  await expect(page.getByRole("radio", { name: /^tickets: / })).toBeChecked();
  await page.getByRole("button", { name: "Propose fix" }).click();
  await hydrated(page);
  await expect(page.locator("#fix ins").first()).toBeVisible();
  await page.getByRole("button", { name: "Approve", exact: true }).click();
  await expect(page.locator(".title .state")).toHaveText("Resolved", { timeout: 30_000 });
});

test("tour fixes the shared incident as a team", async ({ page }) => {
  await using preview = await startPreview();
  // The page selects only the fixes that wait when it opens.
  const pending = () => fetch(`${preview.url}/api/v1/approvals?state=Pending&namespace=analytics`, { headers: { "X-API-Key": KEY.viewer } });
  await expect.poll(async () => (await (await pending()).json()).items).toHaveLength(2);
  await page.goto(preview.url);
  await signIn(page, KEY.team);
  await hydrated(page);
  await page.locator(".urgent").getByRole("link", { name: "logship 2.0 broke 2 workloads in analytics" }).click();
  const table = page.getByRole("region", { name: "Workloads" });
  await expect(table).toContainText("Not included: statements.");
  await table.getByText("Read 1 remark first").click();
  await page.getByLabel("Include the fix of statements").check();
  await table.getByRole("button", { name: "Approve 2 fixes" }).click();
  await expect(table.getByRole("heading", { level: 2 })).toHaveText("2 recovered", { timeout: 30_000 });
});
