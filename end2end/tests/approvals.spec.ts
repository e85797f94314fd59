// Approval requests: list and page.
import { address, expect, findByPrefix, linkTo, open, PHONE, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { APPROVAL, button, formToggle, KEYS, OBJECTS } from "../approval-fixtures.ts";
import { startServer } from "../server.ts";

test("approval page shows all parameters", async ({ page, api }) => {
  const pending = await api.list("approvals?state=Pending");
  expect(pending).toHaveLength(2);
  await open(page, "/approvals?state=Pending");
  for (const approval of pending) {
    await linkTo(page, address("approvals", approval)).click();
    await expect(page).toHaveURL(address("approvals", approval));
    const { actions } = await api.get(`approvals/${approval.name}?namespace=${approval.namespace}`);
    expect(actions.length).toBeGreaterThan(0);
    const main = page.getByRole("main");
    for (const { params } of actions)
      for (const [name, value] of Object.entries(params)) {
        await expect(main).toContainText(name);
        await expect(main).toContainText(String(value));
      }
    await page.goBack();
  }
});

test("expiry counts down", async ({ page, api }) => {
  const [approval] = await api.list("approvals?state=Pending");
  await page.clock.install();
  await page.clock.resume();
  await open(page, address("approvals", approval!));
  const timer = page.getByRole("timer").first();
  const before = await timer.textContent();
  // Hours are left, so the timer shows no seconds.
  await page.clock.fastForward(3_600_000);
  await expect(timer).not.toHaveText(before!);
});

test.describe("on a phone", () => {
  test.use({ viewport: PHONE, hasTouch: true, isMobile: true });

  test("buttons follow the diff", async ({ page, api }) => {
    const rollback = findByPrefix(await api.list("approvals?state=Pending"), "approval-storefront");
    await open(page, address("approvals", rollback));
    const approve = formToggle(page, "Approve as");
    await expect(approve).not.toBeInViewport();
    expect((await approve.boundingBox())!.y).toBeGreaterThan((await page.locator(".diff ins").last().boundingBox())!.y);
    await approve.tap();
    await expect(button(page, "Approve 1 action")).toBeVisible();
  });
});

test.describe("without JavaScript", () => {
  test.use({ javaScriptEnabled: false, storageState: SIGNED_OUT, expectedMessages: [/status of 401/] });

  test("rejection needs a reason", async ({ page }) => {
    await using server = await startServer({ keys: KEYS, objects: OBJECTS });
    await page.goto(server.url + APPROVAL);
    await signIn(page, "key-of-mira");
    await formToggle(page, "Reject").click();
    await button(page, "Reject fix").click();
    await expect(page.locator("input:invalid")).toBeVisible();
    await page.getByLabel("Reason").last().fill("not during the sale");
    await button(page, "Reject fix").click();
    await expect(page.getByText("The fix will not run.")).toBeVisible();
    await expect(page.getByText("“not during the sale”")).toBeVisible();
  });
});
