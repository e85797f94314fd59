// The card with the fix of an incident. Each test has its own preview, which simulates the cluster.
import type { Page } from "@playwright/test";
import { expect, findViolations, hydrated, KEY, PHONE, showAllEvents, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { killServer, spawnServer, stoppedServers } from "../server.ts";

const BROKEN_IMAGE = "fare-search:5.41.0";
const GOOD_IMAGE = "fare-search:5.14.0";

test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of (400|409|422)/] });

/** Starts a preview, and shows its overview once the fixes are proposed. */
async function openPreview(page: Page, samples = "own") {
  const { child, url } = await spawnServer(["preview", "--samples", samples, "--rate-limit-key", "100000"]);
  const stop = async () => {
    stoppedServers.add(url);
    await killServer(child);
  };
  const preview = { url, [Symbol.asyncDispose]: stop };
  try {
    const headers = { "X-API-Key": KEY.operator };
    const pending = async (query: string) => (await (await fetch(`${url}/api/v1/approvals?${query}&state=Pending`, { headers })).json()).items;
    await expect.poll(() => pending("q=fare-search")).toHaveLength(1);
    await page.goto(url);
    await signIn(page, KEY.operator);
    return preview;
  } catch (error) {
    await stop();
    throw error;
  }
}

const card = (page: Page) => page.getByRole("region", { name: "Fix", exact: true });
const state = (page: Page) => card(page).locator("> header .state");
const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });

async function openIncident(page: Page) {
  await page.goto(new URL("/incidents?q=fare-search", page.url()).href);
  await page.getByRole("link", { name: "fare-search: image not found" }).click();
  await expect(card(page)).toBeVisible();
}

test("fix goes from proposal to undo, live", async ({ page, context }) => {
  await using preview = await openPreview(page);
  await hydrated(page);
  await openIncident(page);
  await hydrated(page);
  await expect(card(page)).toContainText("Simulated");
  await expect(card(page).locator("del")).toContainText(BROKEN_IMAGE);
  expect(await findViolations(page)).toEqual([]);
  const incident = page.url();
  const stage = page.locator(".title .state");
  await expect(stage).toHaveText("Fix ready");

  await button(page, "Approve").click();
  await expect(state(page)).toHaveText("Verifying");
  await expect(state(page)).toHaveText("Fixed", { timeout: 30_000 });
  await expect(card(page).locator("ins")).toContainText(GOOD_IMAGE);
  await expect(stage).toHaveText("Resolved");
  const graph = page.getByRole("region", { name: "Graph" });
  await expect(graph.locator(".marks")).toContainText("Fix");
  await expect(graph).toContainText("1 at the end");

  await page.getByRole("link", { name: "Open post-mortem", exact: true }).click();
  await expect(page.getByRole("link", { name: "Copy as Markdown" })).toBeVisible();
  await expect(page.getByRole("list", { name: "Path" })).toContainText(BROKEN_IMAGE);
  await expect(graph.locator(".marks")).toContainText("Fix");
  await context.grantPermissions(["clipboard-read", "clipboard-write"], { origin: preview.url });
  await page.getByRole("link", { name: "Copy as Markdown" }).click();
  await expect(page.getByRole("link", { name: "Copied" })).toBeVisible();
  expect(await page.evaluate(() => navigator.clipboard.readText())).toMatch(/## Cause[^]*5\.41\.0[^]*## Fixes\n\n- success: Roll back/);

  const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("link", { name: "Download" }).click()]);
  expect(download.suggestedFilename()).toMatch(/^pm-.+\.md$/);

  await page.goto(incident.split("#")[0]!);
  await hydrated(page);
  await button(page, "Undo").click();
  await expect(state(page)).toHaveText("Fix ready");
  await expect(card(page).locator("ins").first()).toContainText(BROKEN_IMAGE);
  await button(page, "Approve").click();
  await expect(card(page)).toContainText("was undone.");
  await showAllEvents(page);
  await expect(page.locator(".events")).toContainText(/Fix completed: Roll back[^]+Fix undone: Roll back/);
  await expect(page.locator(".events")).toContainText("Fix completed: Undo: Roll back");
});

test("approval page keeps the approved diff", async ({ page }) => {
  await using preview = await openPreview(page, "all");
  await page.goto(`${preview.url}/approvals?state=Pending`);
  await hydrated(page);
  await page.getByRole("link", { name: "Roll back storefront-web" }).click();
  await page.getByText("Approve as").click();
  await page.getByRole("button", { name: /^Approve \d/ }).click();
  await expect(page.getByText("The fix is running.")).toBeVisible({ timeout: 30_000 });
  await expect(page.locator(".diff")).toContainText("storefront-web:4.11.3");
  await expect(page.getByText("--to-revision=48")).toBeVisible();
  await page.getByRole("navigation").getByRole("link", { name: "Approvals" }).click();
  await page.getByRole("link", { name: "Decided" }).click();
  await expect(page.getByRole("row").filter({ hasText: "Roll back storefront-web" }).first()).toContainText("Approved by");
});

test("queue and list lead to one page", async ({ page }) => {
  await using preview = await openPreview(page, "all");
  await page.goto(`${preview.url}/approvals`);
  const queue = page.getByRole("table", { name: "Approvals" });
  await expect(queue.locator("tbody tr").first()).toContainText(/Critical.*Review/);
  const address = (await queue.getByRole("link", { name: "Roll back fare-search" }).getAttribute("href"))!;
  await page.goto(`${preview.url}/remediations?waiting=all`);
  await hydrated(page);
  const link = page.getByRole("link", { name: /^Roll back.*fare-search/ });
  const response = await page.request.get(preview.url + (await link.getAttribute("href")), { maxRedirects: 0 });
  expect([response.status(), response.headers()["location"]]).toEqual([302, address]);
  await link.click();
  await expect(page).toHaveURL(preview.url + address);
  await expect(page).toHaveTitle(/Roll back fare-search/);
  await expect(card(page).locator("ins")).toContainText(GOOD_IMAGE);
  await page.getByLabel("Reason for the approval").fill("The tag has a typo");
  await button(page, "Approve").click();
  await expect(state(page)).toHaveText(/Verifying|Fixed/);
  await expect(page.locator(".vote-list")).toContainText("The tag has a typo");
});

test("changed values replace the proposal", async ({ page }) => {
  await using preview = await openPreview(page);
  await page.goto(preview.url);
  await openIncident(page);
  await card(page).getByText("Details and alternatives").click();
  await page.getByRole("link", { name: "Change values" }).click();
  await expect(page.locator("[name='param.toRevision']")).toHaveValue("30");
  await page.getByLabel("Action", { exact: true }).selectOption("ScaleDeployment");
  const replicas = page.locator("[name='param.replicas']");
  await expect(replicas).toHaveValue("1");
  await expect(page.locator("option[value=DrainNode]")).toHaveCount(0);
  await replicas.fill("many");
  await page.getByLabel("Why it should help").fill("More <capacity>");
  await button(page, "Propose fix").click();
  await expect(replicas).toHaveAttribute("aria-invalid", "true");
  await expect(page.getByRole("alert").getByRole("paragraph")).toHaveText("Not done. Correct the marked fields.");
  await expect(replicas).toHaveValue("many");
  await expect(page.getByLabel("Why it should help")).toHaveValue("More <capacity>");
  expect(await findViolations(page)).toEqual([]);

  await replicas.fill("3");
  await button(page, "Propose fix").click();
  await expect(page.getByRole("alert")).toContainText("This proposal withdraws the waiting fix “Roll back fare-search");
  await page.getByLabel("Continue anyway").check();
  await button(page, "Propose fix").click();
  await expect(card(page).locator("ins").first()).toContainText("replicas: 3");
  await expect(card(page)).toContainText("More <capacity>");
});

test.describe("on a phone, without JavaScript", () => {
  test.use({ viewport: PHONE, javaScriptEnabled: false });

  test("freeze holds back an approved fix", async ({ page }) => {
    await using preview = await openPreview(page);
    await page.getByText("More", { exact: true }).click();
    await page.getByRole("navigation", { name: "Pages" }).getByRole("link", { name: "Settings" }).click();
    await page.getByRole("link", { name: "Freeze fixes" }).click();
    await page.locator("#fixes").getByLabel("Namespace").fill("Not a name");
    await page.getByLabel("Reason").fill("Summer sale");
    await button(page, "Freeze fixes").click();
    await expect(page.getByRole("alert")).toContainText("Not done.");
    await page.locator("#fixes").getByLabel("Namespace").fill("travel");
    await button(page, "Freeze fixes").click();

    await page.goto(preview.url);
    await expect(page.getByRole("main")).toContainText("has frozen the fixes in travel. Summer sale");
    await openIncident(page);
    const incident = page.url();
    await expect(card(page)).toContainText("Summer sale");
    await button(page, "Approve").click();
    const expectState = (text: RegExp) =>
      expect(async () => {
        await page.goto(incident.split("#")[0]!);
        await expect(state(page)).toHaveText(text, { timeout: 500 });
      }).toPass({ timeout: 30_000 });
    await expectState(/Approved/);

    await card(page).getByRole("link", { name: "Settings" }).click();
    await button(page, "End freeze").click();
    await expectState(/Verifying|Fixed/);
  });
});
