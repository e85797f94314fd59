// Fixtures and helpers for all tests. The browser is signed in as an admin of the preview.
import { AxeBuilder } from "@axe-core/playwright";
import { test as base, expect, type BrowserContextOptions, type Page } from "@playwright/test";
import { stoppedServers } from "./server.ts";

export { expect };

export const KEY = { admin: "preview", operator: "preview-operator", viewer: "preview-viewer", team: "preview-team", colleague: "preview-colleague" };
export const SIGNED_OUT = { cookies: [], origins: [] };
export const PHONE = { width: 390, height: 844 };

type Item = Record<string, any> & { namespace: string; name: string };

/** Reads objects from the API. */
export type Api = {
  list: (path: string) => Promise<Item[]>;
  get: (path: string) => Promise<Record<string, any>>;
};

type Test = {
  /** Console messages that the test expects. */
  expectedMessages: RegExp[];
  failOnConsoleMessages: void;
  api: Api;
};
type Worker = { session: Exclude<BrowserContextOptions["storageState"], string> };

export const test = base.extend<Test, Worker>({
  expectedMessages: [[], { option: true }],

  // The console reports hydration errors, blocked scripts and missing files.
  failOnConsoleMessages: [
    async ({ page, expectedMessages }, use) => {
      const messages: string[] = [];
      stoppedServers.clear();
      // A server stops at the end of its test, while the page is still open and tries to reconnect.
      const record = (message: string) => {
        if (!stoppedServers.has(new URL(page.url()).origin)) messages.push(message);
      };
      page.on("console", (message) => record(`${message.type()}: ${message.text()}`));
      page.on("pageerror", (error) => record(`uncaught: ${error.message}`));
      await use();
      expect(messages.filter((message) => !expectedMessages.some((one) => one.test(message)))).toEqual([]);
    },
    { auto: true },
  ],

  session: [
    async ({ browser }, use, worker) => {
      const { baseURL } = worker.project.use;
      const page = await browser.newPage({ baseURL });
      await page.goto("/");
      await signIn(page, KEY.admin);
      const session = await page.context().storageState();
      await page.close();
      await use(session);
    },
    { scope: "worker" },
  ],

  storageState: ({ session }, use) => use(session),

  api: async ({ playwright, baseURL }, use) => {
    const request = await playwright.request.newContext({ baseURL, extraHTTPHeaders: { "X-API-Key": KEY.viewer }, storageState: SIGNED_OUT });
    const get = async (path: string) => {
      const response = await request.get(`/api/v1/${path}`);
      expect(response.ok(), `GET ${path}: ${response.status()}`).toBe(true);
      return response.json();
    };
    await use({
      list: async (path) => (await get(`${path}${path.includes("?") ? "&" : "?"}pageSize=100`)).items,
      get: async (path) => (await get(path)).spec,
    });
    await request.dispose();
  },
});

/** Fills in the sign-in form. */
export async function signIn(page: Page, key: string) {
  await page.getByLabel("API key").fill(key);
  await page.getByRole("button", { name: "Sign in" }).click();
  await expect(page.locator("input[name=key]")).toBeHidden();
  await page.waitForLoadState();
}

/** Opens a page and waits for hydration. */
export async function open(page: Page, address: string) {
  await page.goto(address);
  await hydrated(page);
}

export async function hydrated(page: Page) {
  const html = page.locator("html:is([data-hydrated], [data-server-only])");
  await expect(html, `${page.url()} hydrates`).toBeAttached({ timeout: 60_000 });
}

/** Returns all accessibility violations. */
export async function findViolations(page: Page, within: string[] = ["html"]): Promise<string[]> {
  const axe = within.reduce((axe, part) => axe.include(part), new AxeBuilder({ page }));
  // By default, axe describes every node that passes, and opens another tab for the sake of frames.
  const { violations } = await axe.options({ resultTypes: ["violations"] }).setLegacyMode().analyze();
  return violations.flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html}: ${node.failureSummary}`));
}

/** Returns the address of every page, and texts that its data must contain. */
export async function pages(api: Api): Promise<{ name: string; address: string; texts: string[] }[]> {
  const incidents = await api.list("incidents?chaos=false&snoozed=false");
  const approvals = await api.list("approvals");
  const pending = approvals.filter(({ state, expired }) => state === "Pending" && !expired);
  // One sample request outlives its incident.
  const approvalsWithIncident = approvals.filter(({ issue }) => issue !== null);
  const instances = await api.list("instances");
  const incident = findByPrefix(incidents, "payout-worker-memory-");
  const [slos, insights, plans, runbooks, postMortems, clusters, events] = await Promise.all(
    ["slos", "aiinsights", "remediations", "runbooks", "postmortems", "clusters", "audit"].map((list) => api.list(list)),
  );
  const [approvalPolicies, notifications, escalations, slas] = await Promise.all(
    ["approval", "notification", "escalation", "sla"].map((kind) => api.list(`policies/${kind}`)),
  );
  const slo = findByPrefix(slos!, "storefront-availability");
  const insight = insights!.find(({ analysis, recommendations }) => analysis && recommendations)!;
  const plan = plans!.find(({ state }) => state === "Failed")!;
  const runbook = runbooks!.find(({ steps }) => steps.length > 1)!;
  const postMortem = postMortems!.find(({ lessonsLearned }) => lessonsLearned)!;
  const cluster = findByPrefix(clusters!, "prod-eu-central");
  const instance = findByPrefix(instances, "chatcli-eu");
  const names = (items: Item[]) => items.map(({ name }) => name);
  const all = [
    { name: "overview", address: "/", texts: ["booking-api: out of memory", "Fix ready"] },
    { name: "incidents", address: "/incidents", texts: incidents.map(({ name, causeSummary }) => causeSummary?.slice(0, 40) || name) },
    { name: "incident", address: address("incidents", incident), texts: [incident["description"], "sre-main/pager", "sla-high"] },
    { name: "approvals", address: "/approvals", texts: approvalsWithIncident.map(({ issue, issueTitle }) => issueTitle ?? issue.name) },
    { name: "approval", address: address("approvals", pending[0]!), texts: [pending[0]!["rule"]] },
    { name: "changes", address: "/changes?since=24h", texts: ["memory limit 512Mi → 64Mi", "cache_seconds: 300", "helm"] },
    { name: "silences", address: "/silences", texts: ["Silenced problems stay visible"] },
    { name: "new-silence", address: "/silences/new?namespace=shop", texts: ["Namespace shop"] },
    { name: "cause", address: `${address("incidents", incident)}/cause`, texts: ["Recognize this next time"] },
    { name: "issue", address: `${address("incidents", incident)}/issue`, texts: ["You can copy the text instead."] },
    { name: "code-fix", address: `${address("incidents", incident)}?tab=code-fix`, texts: ["No coding agent has worked on this incident."] },
    { name: "fix-in-code", address: `${address("incidents", incident)}/code-fix`, texts: ["No coding agent is set up."] },
    { name: "declare", address: "/declare", texts: ["Declare an incident"] },
    { name: "drills", address: "/drills", texts: names(await api.list("drills")) },
    { name: "workloads", address: "/workloads", texts: names(await api.list("workloads")) },
    { name: "workload", address: "/workloads/travel/booking-api?kind=Deployment", texts: ["booking-api-7c9d6f5b48-x2m4q", "512Mi → 64Mi"] },
    { name: "workload-logs", address: "/workloads/travel/loyalty?kind=Deployment&tab=logs", texts: ["password authentication failed", "Patterns"] },
    { name: "workload-events", address: "/workloads/travel/booking-api?kind=Deployment&tab=events", texts: ["BackOff"] },
    { name: "workload-revisions", address: "/workloads/travel/booking-api?kind=Deployment&tab=revisions", texts: ["512Mi → 64Mi"] },
    { name: "workload-yaml", address: "/workloads/travel/booking-api?kind=Deployment&tab=yaml", texts: ["memory: 64Mi"] },
    { name: "workload-restart", address: "/workloads/travel/booking-api/restart?kind=Deployment", texts: ["Propose fix"] },
    { name: "node", address: "/nodes/worker-eu-01", texts: ["Conditions", "Ready"] },
    { name: "analytics", address: "/analytics", texts: ["Pages at night", "Noisiest workloads"] },
    { name: "reports", address: "/analytics/reports", texts: ["Most affected resources"] },
    { name: "search", address: "/search?q=booking", texts: ["booking-api: out of memory"] },
    { name: "settings", address: "/settings", texts: [...names(approvalPolicies!), ...names(notifications!), "/api/v1/alerts"] },
    { name: "instances", address: "/instances", texts: names(instances) },
    { name: "instance", address: address("instances", instance), texts: [failedCondition(instance).message] },
    { name: "slos", address: "/slos", texts: names(slos!) },
    { name: "slo", address: address("slos", slo), texts: [slo["service"]] },
    { name: "insights", address: "/insights", texts: names(insights!) },
    { name: "insight", address: address("insights", insight), texts: [insight["recommendations"][0]] },
    { name: "remediations", address: "/remediations?waiting=all", texts: plans!.map(({ title, name }) => title ?? name) },
    { name: "remediation", address: address("remediations", plan), texts: [plan["result"]] },
    { name: "runbooks", address: "/runbooks", texts: names(runbooks!) },
    { name: "runbook", address: address("runbooks", runbook), texts: runbook["steps"].map(({ name }: Item) => name) },
    { name: "post-mortems", address: "/postmortems", texts: postMortems!.map(({ title }) => title) },
    { name: "post-mortem", address: address("postmortems", postMortem), texts: [postMortem["rootCause"], ...postMortem["lessonsLearned"]] },
    { name: "clusters", address: "/clusters", texts: names(clusters!) },
    { name: "cluster", address: address("clusters", cluster), texts: [cluster["displayName"], cluster["version"]] },
    { name: "audit", address: "/audit", texts: names(events!.slice(0, 50)) },
    { name: "event", address: address("audit", events![0]!), texts: [events![0]!.name] },
    { name: "approval-policies", address: "/policies", texts: names(approvalPolicies!) },
    { name: "approval-policy", address: address("policies", approvalPolicies![0]!), texts: ruleNames(approvalPolicies![0]!) },
    { name: "notification-policies", address: "/policies?kind=notification", texts: names(notifications!) },
    { name: "notification-policy", address: `${address("policies", notifications![0]!)}?kind=notification`, texts: ruleNames(notifications![0]!) },
    { name: "escalation-policies", address: "/policies?kind=escalation", texts: names(escalations!) },
    { name: "escalation-policy", address: `${address("policies", escalations![0]!)}?kind=escalation`, texts: escalations![0]!["spec"].levels.map(({ name }: Item) => name) },
    { name: "slas", address: "/policies?kind=sla", texts: names(slas!) },
    { name: "sla", address: `${address("policies", slas![0]!)}?kind=sla`, texts: [slas![0]!["spec"].resolutionTime] },
  ];
  // Every page contains the empty text, so a missing field would pass any check.
  const incomplete = all.filter(({ texts }) => texts.length === 0 || texts.some((text: unknown) => !text));
  expect(incomplete, "pages whose sample data lacks a field").toEqual([]);
  return all;
}

function ruleNames(policy: Item): string[] {
  return policy["spec"].rules.map(({ name }: Item) => name);
}

export function failedCondition(instance: Item): Record<string, string> {
  return instance["conditions"].find(({ status }: { status: string }) => status !== "True");
}

/** Finds a link in the content of the page. */
export function linkTo(page: Page, address: string) {
  return page.getByRole("main").locator(`a[href="${address}"]`).first();
}

/** Finds the rows of a table, without the header. */
export function rows(page: Page) {
  return page.getByRole("row").filter({ has: page.getByRole("cell") });
}

export function findByPrefix(items: Item[], prefix: string): Item {
  const found = items.find(({ name }) => name.startsWith(prefix));
  expect(found, `an object with the prefix ${prefix}`).toBeDefined();
  return found!;
}

export function address(list: string, { namespace, name }: Item): string {
  return `/${list}/${namespace}/${name}`;
}

/** Finds a tab of the page of an incident. */
export function tab(page: Page, name: string) {
  return page.getByRole("navigation", { name: "Incident", exact: true }).getByRole("link", { name, exact: true });
}

export async function openTab(page: Page, name: string) {
  await tab(page, name).click();
  await expect(tab(page, name)).toHaveAttribute("aria-current", "page");
}

/** Opens the timeline of a diagnosed incident with all its events. */
export async function showAllEvents(page: Page) {
  await openTab(page, "Timeline");
  await page.getByRole("link", { name: "Show all events" }).click();
  await expect(page.getByRole("region", { name: "Activity timeline" })).toBeVisible();
}
