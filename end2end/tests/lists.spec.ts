// Filters, order, pages and rows of lists.
import { expect, hydrated, linkTo, open, openTab, rows, test } from "../fixtures.ts";

test("audit events can be filtered", async ({ page, api }) => {
  const failed = await api.list("audit?type=remediation_failed");
  await open(page, "/audit");
  await page.getByText("Type any").click();
  await page.getByRole("link", { name: "Fix failed" }).click();
  await expect(page).toHaveURL("/audit?type=remediation_failed");
  await expect(rows(page)).toHaveCount(failed.length);
  await expect(page.getByRole("main")).toContainText(`${failed.length} audit event`);

  await page.getByText("Severity any").click();
  await page.getByRole("link", { name: "Critical" }).click();
  await expect(page.getByRole("main")).toContainText("No audit events match the filters.");
  await page.goBack();
  await expect(rows(page)).toHaveCount(failed.length);

  await page.getByRole("link", { name: "Clear the filters" }).click();
  await expect(page).toHaveURL("/audit");
});

test("audit events can be filtered by time", async ({ page, api }) => {
  const { timestamp } = (await api.list("audit"))[0]!;
  await page.goto(`/audit?from=${timestamp}&to=${timestamp}`);
  const events = await api.list(`audit?from=${timestamp}&to=${timestamp}`);
  await expect(rows(page)).toHaveCount(events.length);
});

test.describe(() => {
  test.use({ expectedMessages: [/status of 400/] });

  test("an invalid filter is an error", async ({ page, request }) => {
    const main = page.getByRole("main");
    for (const filter of ["from=yesterday", "range=soon"]) {
      const response = await page.goto(`/audit?${filter}`);
      expect(response?.status()).toBe(400);
      await expect(main).toContainText("from is invalid");
      await expect(rows(page)).toHaveCount(0);
    }
    expect((await request.get("/api/v1/audit?from=yesterday&format=csv")).status()).toBe(400);
    await main.getByRole("link", { name: "Clear the filters" }).first().click();
    await expect(rows(page)).not.toHaveCount(0);
  });
});

test("a date is picked in local time", async ({ page }) => {
  await open(page, "/audit");
  const filters = page.getByRole("group", { name: "Filters" });
  await filters.getByText("From any").click();
  const field = page.getByLabel("From", { exact: true });
  await expect(field).toBeFocused();
  await field.fill("2026-01-02");
  await filters.getByLabel("Time of day").first().fill("12:00");
  await page.keyboard.press("Enter");
  // The tests run in Berlin.
  await expect(page).toHaveURL("/audit?from=2026-01-02T11:00:00Z");
  await expect(field).toBeHidden();
  await expect(filters).toContainText("From 2026-01-02 12:00:00 UTC+1");

  await filters.getByText("To any").click();
  await page.getByLabel("To", { exact: true }).fill("2026-01-03");
  await page.keyboard.press("Enter");
  await expect(filters).toContainText("To 2026-01-03 23:59:59 UTC+1");
});

test.describe("without JavaScript", () => {
  test.use({ javaScriptEnabled: false });

  test("rare filters are folded unless in use", async ({ page }) => {
    await page.goto("/incidents");
    const chips = page.locator(".chip:visible");
    await expect(chips).toHaveText([/^Namespace/, /^Severity/, "Filter"]);
    await chips.last().click();
    await page.getByText("From any").click();
    await page.getByLabel("From", { exact: true }).fill("2026-01-02");
    await page.keyboard.press("Enter");
    await expect(chips.nth(3)).toHaveText("From 2026-01-02 00:00:00 UTC");
    await expect(chips).toHaveCount(4);
    await expect(rows(page)).not.toHaveCount(0);
  });
});

test("the navigation counts the incidents that it links to", async ({ page }) => {
  await open(page, "/");
  const link = page.getByRole("navigation", { name: "Pages" }).first().getByRole("link", { name: /^Incidents/ });
  const count = Number((await link.innerText()).match(/\d+/)![0]);
  await link.click();
  const states = page.getByRole("group", { name: "State" });
  await expect(states.getByRole("link", { name: `Unresolved ${count}` })).toHaveAttribute("aria-current", "true");
  await expect(rows(page)).toHaveCount(count);
  await states.getByRole("link", { name: "All" }).click();
  await expect(page).toHaveURL("/incidents");
  await expect(states.getByRole("link", { name: "All" })).toHaveAttribute("aria-current", "true");
});

test("namespaces are suggested", async ({ page, api }) => {
  await open(page, "/incidents");
  await page.getByText("Namespace any").click();
  const field = page.getByLabel("Namespace");
  await expect(field).toBeFocused();
  const { namespace } = (await api.list("incidents"))[0]!;
  await expect(page.locator(`datalist option[value="${namespace}"]`)).toBeAttached();
  await expect(field).toHaveAttribute("list", "namespaces");
});

test("the link to a list can be copied", async ({ page, context }) => {
  await context.grantPermissions(["clipboard-read", "clipboard-write"]);
  await open(page, "/incidents?severity=critical");
  await page.getByRole("button", { name: "Copy link" }).click();
  await expect.poll(() => page.evaluate(() => navigator.clipboard.readText())).toBe(page.url());
});

test("the time zone can be switched", async ({ page }) => {
  await open(page, "/incidents");
  await rows(page).first().getByRole("link").first().click();
  await openTab(page, "Details");
  const time = page.getByRole("main").locator(".moment time").first();
  await expect(time).toHaveText(/ UTC\+[12]$/);
  await page.locator(".who summary").click();
  await page.getByRole("group", { name: "Time zone" }).getByRole("button", { name: "UTC" }).click();
  await expect(time).toHaveText(/ UTC$/);
  await page.reload();
  await hydrated(page);
  await expect(time).toHaveText(/ UTC$/);
});

test("the audit log has pages", async ({ page, api }) => {
  const events = await api.list("audit");
  await open(page, "/audit?pageSize=10");
  await expect(rows(page)).toHaveCount(10);
  await expect(page.getByRole("main")).toContainText(events[0]!.name);
  await page.getByRole("link", { name: "Next" }).click();
  await expect(page).toHaveURL("/audit?pageSize=10&page=2");
  await expect(page.getByRole("main")).toContainText(events[10]!.name);
  await page.getByRole("link", { name: "Previous" }).click();
  await expect(page).toHaveURL("/audit?pageSize=10");
});

test("open event details survive a refresh", async ({ page, api }) => {
  const events = await api.list("audit?type=approval_approved");
  const event = events[0]!;
  await open(page, "/audit?type=approval_approved");
  const row = rows(page).first();
  await expect(row.getByText(event.name)).toBeHidden();
  await row.locator("summary").click();
  await expect(row.getByText(event.name)).toBeVisible();

  const response = page.waitForResponse(/\/api\/v1\/audit/);
  await page.getByRole("link", { name: "Reload" }).click();
  await response;
  await expect(row.getByText(event.name)).toBeVisible();
  await expect(rows(page).nth(1).locator("dl")).toBeHidden();

  await row.getByRole("link", { name: event["resourceName"], exact: true }).click();
  await expect(page).toHaveURL(`/approvals/${event["resourceNamespace"]}/${event["resourceName"]}`);
});

test("each kind of policy has a tab", async ({ page, api }) => {
  await open(page, "/policies");
  const labels = { notification: "Notification policies", escalation: "Escalation policies", sla: "SLAs" };
  for (const [kind, label] of Object.entries(labels)) {
    const policies = await api.list(`policies/${kind}`);
    const tab = page.getByRole("group", { name: "Kind" }).getByRole("link", { name: `${label} ${policies.length}` });
    await tab.click();
    await expect(page).toHaveURL(`/policies?kind=${kind}`);
    await expect(tab).toHaveAttribute("aria-current", "true");
    await expect(rows(page)).toHaveCount(policies.length);
    const { namespace, name } = policies[0]!;
    await linkTo(page, `/policies/${namespace}/${name}?kind=${kind}`).click();
    await expect(page.getByRole("heading", { level: 1 })).toHaveText(name);
    await page.getByRole("main").getByRole("link", { name: label }).click();
    await expect(page).toHaveURL(`/policies?kind=${kind}`);
  }
});

test("the default order can be restored", async ({ page, api }) => {
  await open(page, "/remediations");
  await page.getByRole("link", { name: "Attempt" }).click();
  await expect(page).toHaveURL("/remediations?sort=-attempt");
  const highest = Math.max(...(await api.list("remediations")).map(({ attempt }) => attempt));
  await expect(rows(page).first()).toContainText(`${highest}`);
  await page.getByRole("main").getByRole("link", { name: "Use the default order" }).click();
  await expect(page).toHaveURL("/remediations");
});

test("an incident links to its related objects", async ({ page, api }) => {
  const postMortem = (await api.list("postmortems"))[0]!;
  const { namespace, issueRef } = postMortem;
  const plan = (await api.list(`remediations?issue=${issueRef}`))[0]!;
  const insight = (await api.list(`aiinsights?issue=${issueRef}`))[0]!;
  for (const [list, { name, title }] of Object.entries({ postmortems: postMortem, remediations: plan, insights: insight })) {
    await open(page, `/incidents/${namespace}/${issueRef}`);
    await linkTo(page, `/${list}/${namespace}/${name}`).click();
    // A fix has the page of its approval.
    const heading = list === "remediations" ? "Change resources of checkout-api" : (title ?? name);
    await expect(page.getByRole("heading", { level: 1 })).toHaveText(heading);
  }
});

test.describe("on a phone", () => {
  test.use({ viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true });

  test("the menu closes after navigation", async ({ page }) => {
    await open(page, "/");
    const more = page.getByText("More", { exact: true });
    await more.click();
    await page.getByRole("link", { name: "Runbooks" }).click();
    await expect(page.getByRole("heading", { level: 1 })).toHaveText("Runbooks");
    await expect(page.getByRole("navigation", { name: "Pages" }).first().getByRole("link", { name: "Runbooks" })).toBeHidden();
    await more.click();
    await page.getByRole("link", { name: "Audit" }).click();
    await expect(page.getByRole("heading", { level: 1 })).toHaveText("Audit");
  });
});
