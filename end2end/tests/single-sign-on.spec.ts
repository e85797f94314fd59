// Sign-in with a real OpenID provider, and access by namespace.
import type { Locator, Page } from "@playwright/test";
import { APPROVAL, button, field, formToggle, incident, INCIDENT, OBJECTS, result } from "../approval-fixtures.ts";
import { expect, findViolations, hydrated, open, rows, signIn, SIGNED_OUT, test as base } from "../fixtures.ts";
import { CLIENT, logIn, startProvider, type TestProvider } from "../provider.ts";
import { accountMenu, providerLink, startProxy, startReplicas } from "../replicas.ts";

const ACCOUNTS = { ana: ["sre"], bruno: ["sre"], carla: ["shop-team", "edge-readers"], dan: ["sales", "<b>all</b>"] };
const GROUPS = `
- {group: sre, role: admin}
- {group: shop-team, role: operator, namespaces: [shop, shop-*]}
- {group: edge-readers, role: viewer, namespaces: [edge]}
`;
const KEYS = `
- {key: key-of-the-screen, role: viewer, name: screen}
- {key: key-of-the-past, role: viewer, name: retired, expiresAt: "2020-01-01T00:00:00Z"}
`;
const FOREIGN = "treasury";

const incidentIn = (namespace: string) => JSON.parse(JSON.stringify(incident(`${namespace}-errors`)).replaceAll('"shop"', `"${namespace}"`));

type Site = { url: string; provider: TestProvider };

const test = base.extend<{ sessionLifetime: string; site: Site }>({
  sessionLifetime: ["1h", { option: true }],
  site: async ({ sessionLifetime }, use) => {
    await using proxy = await startProxy();
    await using provider = await startProvider(proxy.redirectUrl, ACCOUNTS);
    await using replicas = await startReplicas(proxy, {
      issuer: provider.issuer,
      client: CLIENT,
      groups: GROUPS,
      keys: KEYS,
      objects: [...OBJECTS, incidentIn("edge"), incidentIn(FOREIGN)],
      args: ["--oidc-name", "Acme ID", "--oidc-contact", "#platform", "--oidc-session-lifetime", sessionLifetime],
    });
    await use({ url: replicas.url, provider });
  },
});

test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of (400|401|403|404|409|503)|Autofocus processing was blocked/] });

async function signInAs(page: Page, address: string, account: string) {
  await page.goto(address);
  await providerLink(page).click();
  await logIn(page, account);
  await expect(page).toHaveURL(address);
}

async function approve(page: Page, reason: string) {
  await formToggle(page, "Approve as").click();
  await field(page, "Reason").fill(reason);
  await button(page, /^Approve/).click();
  await expect(result(page)).toContainText("Your approval is recorded.");
}

async function expectRefusal(page: Page, callback: string, message: string) {
  await page.goto(callback);
  await expect(page.getByRole("alert")).toContainText(message);
  expect((await page.request.get(new URL("../api/v1/whoami", callback).href)).status()).toBe(401);
}

/** Waits until Opsdeck has noticed the outage, which takes some seconds. */
async function stopProvider({ url, provider }: Site) {
  provider.isDown = true;
  const start = () => fetch(`${url}/oidc/start`, { redirect: "manual" });
  await expect.poll(async () => (await start()).status, { intervals: [500] }).toBe(503);
}

const renewal = (page: Page) => page.waitForResponse(/\/oidc\/callback/, { timeout: 30_000 });

test("sign-in returns to the link, sign-out ends it", async ({ page, site }) => {
  const link = `${site.url}/incidents?severity=critical&q=p99%20over#main`;
  await open(page, link);
  await expect(providerLink(page)).toHaveText("Sign in with Acme ID");
  expect(await findViolations(page)).toEqual([]);
  await providerLink(page).click();
  await logIn(page, "ana");
  await expect(page).toHaveURL(link);
  await expect(rows(page)).toHaveCount(3);

  await accountMenu(page).click();
  await page.getByRole("button", { name: "Sign out" }).click();
  await expect(providerLink(page)).toBeVisible();
  // The session at the provider must not bring the person back.
  await page.goto(link);
  await expect(providerLink(page)).toBeVisible();
});

test("two people complete a quorum", async ({ page, context, browser, site }) => {
  await signInAs(page, site.url + APPROVAL, "ana");
  await hydrated(page);
  await approve(page, "first");

  // A new session is still the same person.
  await context.clearCookies();
  await signInAs(page, site.url + APPROVAL, "ana");
  await expect(page.getByText("You have approved this fix.")).toBeVisible();
  const secondVote = await page.evaluate(async (url) => {
    const body = JSON.stringify({ approver: "somebody else", reason: "again" });
    const response = await fetch(url, { method: "POST", headers: { "Content-Type": "application/json" }, body });
    return response.json();
  }, `${site.url}/api/v1/approvals/restart-api/approve?namespace=shop`);
  expect(secondVote).toMatchObject({ code: 409, reason: "already_voted" });

  await using withoutScripts = await browser.newContext({ javaScriptEnabled: false });
  const second = await withoutScripts.newPage();
  await signInAs(second, site.url + APPROVAL, "bruno");
  await approve(second, "second");

  await expect(page.locator(".decide > header")).toContainText("Approved");
  await page.goto(`${site.url}/audit`);
  for (const name of ["ana@example.test", "bruno@example.test"]) await expect(rows(page).filter({ hasText: name })).not.toHaveCount(0);
});

test("person without a role is told whom to ask", async ({ page, site }) => {
  await page.goto(site.url + INCIDENT);
  await providerLink(page).click();
  await logIn(page, "dan");
  const alert = page.getByRole("alert");
  await expect(alert).toContainText("dan@example.test has no role in Opsdeck.");
  await expect(alert.getByRole("listitem")).toContainText(["<b>all</b>"]);
  await expect(alert.getByRole("listitem")).toContainText(["sales"]);
  await expect(alert).toContainText("Ask #platform for access.");
  expect(await findViolations(page)).toEqual([]);

  await page.getByRole("link", { name: "Use another account" }).click();
  await logIn(page, "ana");
  await expect(page).toHaveURL(site.url + INCIDENT);
  await expect(accountMenu(page)).toContainText("ana@example.test");
});

test.describe("without JavaScript", () => {
  test.use({ javaScriptEnabled: false });

  test("replayed and foreign states are refused", async ({ page, context, browser, site }) => {
    await page.goto(`${site.url}/`);
    await providerLink(page).click();
    const pendingCookies = await context.cookies();
    const used = page.waitForRequest(/\/oidc\/callback/);
    await logIn(page, "ana");
    await expect(accountMenu(page)).toBeVisible();

    // Another browser has a sign-in of its own, and gets a state and a code that are still valid.
    await using otherContext = await browser.newContext({ javaScriptEnabled: false });
    const other = await otherContext.newPage();
    await other.goto(`${site.url}/oidc/start`);
    const redirect = async (url: string) => (await page.request.get(url, { maxRedirects: 0 })).headers()["location"]!;
    const unused = await redirect(await redirect(`${site.url}/oidc/start`));
    expect(unused).toContain("code=");
    await expectRefusal(other, unused, "This sign-in is no longer valid.");

    const replay = (await used).url();
    expect((await page.goto(replay))?.status()).toBe(400);
    // With a copy of the cookies, the provider refuses the used code.
    await otherContext.addCookies(pendingCookies);
    await expectRefusal(other, replay, "The sign-in with Acme ID has failed.");
  });

  test("key works while the provider is down", async ({ page, site }) => {
    await stopProvider(site);
    await page.goto(site.url + INCIDENT);
    await providerLink(page).click();
    await expect(page.getByRole("alert")).toContainText("Sign-in with Acme ID is unavailable.");
    await signIn(page, "key-of-the-screen");
    await expect(page).toHaveURL(site.url + INCIDENT);
    await expect(accountMenu(page)).toContainText("screen");
  });
});

test("team sees and changes only its namespaces", async ({ page, site }) => {
  await signInAs(page, `${site.url}/`, "carla");
  await hydrated(page);
  const main = page.getByRole("main");
  await expect(main).toContainText("only your namespaces: edge, shop, shop-*");
  await accountMenu(page).click();
  await expect(page.locator(".roles li")).toHaveText(["operator shop, shop-*", "viewer edge"]);
  expect(await findViolations(page, [".who"])).toEqual([]);

  const lists = ["approvals", "audit", "instances", "slos", "insights", "remediations", "runbooks", "postmortems", "clusters", "policies"];
  for (const path of ["", "incidents", "analytics", "settings", "wallboard", "runbooks/new", ...lists]) {
    const response = await page.request.get(`${site.url}/${path}`);
    expect(response.status(), path).toBe(200);
    expect(await response.text(), path).not.toMatch(new RegExp(`${FOREIGN}|Could not (show|be loaded)`));
  }

  await page.goto(`${site.url}/incidents`);
  await expect(rows(page)).toHaveCount(2);
  await expect(rows(page).getByRole("checkbox")).toHaveAccessibleName("Select api-latency");
  await page.goto(`${site.url}/incidents/edge/edge-errors`);
  await expect(main).toContainText("with read-only access to edge");
  await page.goto(`${site.url}/incidents/${FOREIGN}/${FOREIGN}-errors`);
  await expect(main).toContainText("outside your namespaces");
  await page.goto(site.url + INCIDENT);
  await button(page, "Acknowledge").click();
  await expect(result(page)).toContainText("Acknowledged.");
});

test("settings show provider, groups and keys", async ({ page, site }) => {
  await signInAs(page, `${site.url}/settings`, "ana");
  const access = page.getByRole("region", { name: "Access" });
  await access.getByRole("heading", { name: "Access" }).click();
  await expect(access).toContainText(site.provider.issuer);
  await expect(access).toContainText(`${site.url}/oidc/callback`);
  await expect(access.getByRole("row", { name: "shop-team operator shop, shop-*" })).toBeVisible();
  await page.getByRole("heading", { name: "API keys" }).click();
  await expect(page.getByRole("row", { name: /^retired viewer whole cluster Expired/ })).toBeVisible();
  expect(await page.content()).not.toMatch(new RegExp(`key-of-the|${CLIENT.secret}`));
  expect(await findViolations(page, ["#access"])).toEqual([]);
});

test.describe("with short sessions", () => {
  test.use({ sessionLifetime: "5s" });

  test("renewal keeps the draft, until the person is removed", async ({ page, site }) => {
    await page.clock.install();
    await signInAs(page, site.url + INCIDENT, "ana");
    await page.locator(".fresh [role=status]", { hasText: /^Live/ }).waitFor({ state: "attached" });
    await formToggle(page, "Comment").click();
    await field(page, "Comment").fill("half a thought");
    // The page waits while the person types.
    await expect(page.getByText("Not live since")).toBeVisible({ timeout: 20_000 });
    await expect(field(page, "Comment")).toBeFocused();
    await Promise.all([renewal(page), page.clock.fastForward(20_000)]);
    await expect(page.getByText("Not live since")).toBeHidden();
    await expect(field(page, "Comment")).toBeFocused();
    await expect(field(page, "Comment")).toHaveValue("half a thought");

    site.provider.accounts.delete("ana");
    await expect(page.getByRole("alert")).toContainText("ana@example.test has no role", { timeout: 20_000 });
  });

  test("wallboard renews itself, also after an outage", async ({ page, context, site }) => {
    await page.clock.install();
    await signInAs(page, `${site.url}/wallboard`, "carla");
    const coverage = page.getByText("Only these namespaces: edge, shop, shop-*");
    const advanceUntilVisible = (element: Locator) =>
      expect(async () => {
        await page.clock.fastForward(30_000);
        await expect(element).toBeVisible({ timeout: 1_000 });
      }).toPass();
    await expect(coverage).toBeVisible();
    await expect(page.getByText("Session expires")).toBeHidden();

    await stopProvider(site);
    await advanceUntilVisible(page.getByText("Sign-in with Acme ID is unavailable."));
    site.provider.isDown = false;
    await advanceUntilVisible(coverage);

    // The session at the provider ends.
    await context.clearCookies({ domain: "127.0.0.1" });
    await advanceUntilVisible(page.getByText("Your session has expired."));
  });
});

test("renewal keeps the selection and never loops", async ({ page, site }) => {
  await signInAs(page, `${site.url}/incidents`, "ana");
  await hydrated(page);
  const row = page.getByLabel("Select api-latency");
  await row.check();
  await field(page, "Resolution").fill("restarted");
  // The server renders pages, but refuses this fix.
  await page.route("**/api/v1/incidents?*", (route) => route.fulfill({ status: 401, json: {} }));
  const reloadData = () => page.getByRole("link", { name: "Reload" }).click();
  await Promise.all([page.waitForEvent("load"), reloadData()]);
  await hydrated(page);
  await expect(row).toBeChecked();
  await expect(field(page, "Resolution")).toHaveValue("restarted");
  await reloadData();
  await expect(providerLink(page)).toBeVisible();
});

test("editor has its text after a sign-in", async ({ page, context, site }) => {
  await signInAs(page, `${site.url}/runbooks/new`, "carla");
  await expect(page.getByText("You may create runbooks in shop, shop-*.")).toBeVisible();
  await field(page, "Description").first().fill("a long text");
  await context.clearCookies({ domain: "localhost" });
  await button(page, "Add step").click();
  await page.getByRole("link", { name: "Sign in again" }).click();
  await providerLink(page).click();
  await expect(field(page, "Description").first()).toHaveValue("a long text");
});
