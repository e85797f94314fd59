// The pages of changes and workloads.
import { expect, hydrated, open, test } from "../fixtures.ts";

test("change, workload and incident are linked", async ({ page }) => {
  await open(page, "/");
  await page.getByRole("navigation", { name: "Pages" }).getByRole("link", { name: "Changes" }).click();
  const row = page.getByRole("row").filter({ hasText: "512Mi → 64Mi" });
  await expect(row.getByRole("img", { name: "change behind an incident" })).toBeVisible();
  await expect(row.getByRole("link").last()).toHaveAttribute("href", /incidents.travel.booking-api/);
  await row.getByRole("link", { name: "booking-api", exact: true }).click();
  await expect(page.getByRole("region", { name: "Pods" })).toContainText("CrashLoopBackOff");
  await page.getByRole("region", { name: "Incidents" }).getByRole("link").click();
  await expect(page).toHaveURL(/incidents.travel.booking-api/);
  await hydrated(page);
  await page.getByRole("region", { name: "Cause" }).getByRole("link").click();
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("booking-api");
});

test("filter shows the masked file", async ({ page }) => {
  await open(page, "/changes?since=24h");
  await page.locator("[data-filter=kind] summary").click();
  await page.getByLabel("Kind").fill("configmap");
  await page.keyboard.press("Enter");
  await expect(page.locator(".diff ins")).toHaveText([/cache_seconds: 30/]);
  await expect(page.locator(".diff")).toContainText("password: ***");
});

test("page reloads its content and keeps the focus", async ({ page }) => {
  await open(page, "/changes");
  const status = page.locator(".fresh [role=status]");
  await expect(status).toHaveText("Live");
  const link = page.getByRole("main").getByRole("link", { name: "booking-api", exact: true });
  await link.focus();
  const json = await (await page.request.get("/api/v1/changes")).text();
  await page.route("**/api/v1/changes?*", (route) => route.fulfill({ body: json.replaceAll("64Mi", "32Mi") }));
  await expect(page.getByRole("main")).toContainText("512Mi → 32Mi", { timeout: 30_000 });
  await expect(link).toBeFocused();

  await page.route("**/api/v1/changes?*", (route) => route.fulfill({ body: "A page of a proxy" }));
  await expect(status).toContainText("Reload failed", { timeout: 30_000 });
  await expect(link).toBeVisible();
});
