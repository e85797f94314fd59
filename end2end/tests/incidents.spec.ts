// The list of incidents and the page of one incident.
import { address, expect, hydrated, linkTo, findByPrefix, open, openTab, rows, test } from "../fixtures.ts";

test("Back returns to the filtered list", async ({ page, api }) => {
  const critical = await api.list("incidents?severity=critical");
  const incident = findByPrefix(critical, "node-local-dns-");
  await open(page, "/incidents");
  const filters = page.getByRole("group", { name: "Filters" });
  await filters.getByText(/^Severity/).click();
  await filters.getByRole("link", { name: "Critical" }).click();
  await expect(page).toHaveURL("/incidents?severity=critical");
  await expect(rows(page)).toHaveCount(critical.length);

  await linkTo(page, address("incidents", incident)).click();
  await expect(page).toHaveURL(address("incidents", incident));
  await expect(page.getByRole("main")).toContainText(incident["description"]);

  await page.goBack();
  await expect(page).toHaveURL("/incidents?severity=critical");
  await expect(filters).toContainText("Severity Critical");
  await expect(rows(page)).toHaveCount(critical.length);
});

test("a search can be shared by its address", async ({ page, api, context }) => {
  const incidents = await api.list("incidents?q=payout");
  await open(page, "/incidents");
  await page.getByRole("searchbox", { name: "Search incidents" }).fill("payout");
  await page.keyboard.press("Enter");
  await page.getByRole("link", { name: "Filter the list of incidents by this text" }).click();
  await expect(page).toHaveURL("/incidents?q=payout");
  const otherPage = await context.newPage();
  await otherPage.goto(page.url());
  await hydrated(otherPage);
  for (const { name } of incidents) await expect(otherPage.getByRole("main")).toContainText(name);
});

test("times are local, with UTC on hover", async ({ page, api }) => {
  const [incident] = await api.list("incidents");
  await open(page, `${address("incidents", incident!)}?tab=details`);
  const time = page.getByRole("main").locator(".moment time").first();
  await expect(time).toHaveText(/ UTC\+[12]$/);
  await expect(time).toHaveAttribute("title", / UTC\)$/);
});

test("an incident shows all plans with their parameters", async ({ page, api }) => {
  const incident = findByPrefix(await api.list("incidents?namespace=edge"), "edge-proxy-certificate-");
  const plans = await api.list(`remediations?namespace=${incident.namespace}&issue=${incident.name}`);
  expect(plans).toHaveLength(2);
  await open(page, address("incidents", incident));
  const main = page.getByRole("main");
  for (const plan of plans)
    for (const action of plan["actions"] ?? [])
      for (const value of Object.values(action.params ?? {})) await expect(main).toContainText(String(value));
  await expect(page.getByRole("heading", { name: "Timeline" })).toBeVisible();
});

test("an incident is found by number and title", async ({ page }) => {
  await open(page, "/incidents?q=INC-1051-shop");
  await expect(rows(page)).toHaveText([/INC-1051-shop/]);
  await open(page, "/incidents?q=Latency+on+transcoder");
  await expect(rows(page)).toHaveText([/Latency on transcoder/]);
});

test.describe("without JavaScript", () => {
  test.use({ javaScriptEnabled: false });

  test("evidence has the alerts of an incident", async ({ page, api }) => {
    await page.goto(address("incidents", findByPrefix(await api.list("incidents"), "payout-worker-memory-")));
    await openTab(page, "Evidence");
    await expect(page.getByRole("region", { name: "Alerts" })).toContainText("PayoutBacklog");
  });
});
