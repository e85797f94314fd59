// The graph of an incident.
import { address, type Api, expect, findByPrefix, findViolations, open, test } from "../fixtures.ts";

async function incident(api: Api, prefix: string): Promise<string> {
  return address("incidents", findByPrefix(await api.list("incidents?namespace=travel"), prefix));
}

for (const colorScheme of ["light", "dark"] as const) {
  test.describe(`on a small phone, ${colorScheme}`, () => {
    test.use({ viewport: { width: 360, height: 740 }, colorScheme });

    test("graph fits and has its numbers", async ({ page, api }) => {
      await open(page, await incident(api, "booking-api"));
      const graph = page.getByRole("region", { name: "Graph" });
      await expect(graph).toContainText("Ready replicas 1 before, 0 at worst");
      await expect(graph).toContainText("Memory 182 MiB before, 63 MiB at worst");
      await expect(graph.locator(".marks")).toContainText("Change");
      await expect(graph.locator("path.values")).toHaveCount(3);
      await expect(graph.locator("path.values").first()).toBeVisible();
      await expect(graph.locator(".plot:visible")).toContainText(/Change .*\d+:\d+.*200 MiB.*Total limit 64 MiB/);
      await graph.getByRole("link", { name: "Restarts" }).click();
      await expect(page).toHaveURL(/graph=restarts/);
      await expect(graph.locator(".plot:visible")).toHaveAccessibleName(/^Restarts/);
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(360);
      expect(await findViolations(page)).toEqual([]);
    });
  });
}

test.describe("in Portuguese, without JavaScript", () => {
  test.use({ locale: "pt-BR", javaScriptEnabled: false });

  test("server renders the graph", async ({ page, api }) => {
    await page.goto(await incident(api, "booking-api"));
    const graph = page.getByRole("region", { name: "Gráfico" });
    await expect(graph).toContainText("Réplicas prontas 1 antes, 0 no pior momento");
    await expect(graph.locator("path.values").first()).toBeVisible();
  });
});

test("pointer shows the value of its time", async ({ page, api }) => {
  await open(page, await incident(api, "booking-api"));
  const plot = page.locator(".plot:visible > [data-series]");
  await plot.hover({ position: { x: 30, y: 30 } });
  await expect(page.locator(".readout")).toHaveText(/^\d\d:\d\d:\d\d\s+booking-api: 182 MiB$/);
  await expect(page.locator(".crosshair")).toBeVisible();
  await page.getByRole("heading", { level: 1 }).hover();
  await expect(page.locator(".readout")).toHaveCount(0);
});

test("incident without signals has no graph", async ({ page, api }) => {
  await open(page, await incident(api, "itinerary"));
  await expect(page.getByRole("region", { name: "Cause" })).toBeVisible();
  await expect(page.getByRole("region", { name: "Graph" })).toHaveCount(0);
});
