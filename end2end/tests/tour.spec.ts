// The steps of docs/tutorial/tour.md. fixes.spec.ts covers the undo.
import { expect, hydrated, KEY, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { startPreview } from "../server.ts";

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

  await page.getByRole("navigation").getByRole("link", { name: "Changes" }).click();
  await expect(main).toContainText("fare-rules");
});
