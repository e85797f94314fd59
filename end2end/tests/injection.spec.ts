// Hostile text in objects: HTML, scripts, links, and characters that are invisible or change the text direction.
import type { Cookie, Page } from "@playwright/test";
import { address, expect, open, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { startServer, type TestServer } from "../server.ts";

const MARKUP = `<img src=x onerror="window.pwned=1"></script><script>window.pwned=1</script><b>bold</b>`;
const LINK = "javascript:window.pwned=1";
/** The right-to-left override reverses the text after it, and the zero-width space is invisible. */
const OVERRIDE = "scale to \u202e0001\u202c rep\u200blicas";
const HOSTILE = `${MARKUP} ${LINK} ${OVERRIDE} \${7*7} {{7*7}} \u2028`;

const resource = { kind: "Deployment", name: MARKUP, namespace: "shop" };
const meta = (name: string) => ({ name, namespace: "shop", annotations: { note: HOSTILE }, labels: { app: "x" } });
const object = (kind: string, name: string, spec: object, status?: object) => ({ apiVersion: "platform.chatcli.io/v1alpha1", kind, metadata: meta(name), spec, status });
const OBJECTS = [
  object(
    "Issue",
    "hostile",
    { severity: "critical", source: "prometheus", signalType: MARKUP, resource, description: HOSTILE, riskScore: 80 },
    { state: "Contained", requiresHumanAction: true, requiredAction: HOSTILE, resolution: HOSTILE, remediationAttempts: 1, maxRemediationAttempts: 3 },
  ),
  object(
    "AIInsight",
    "hostile-insight",
    { issueRef: { name: "hostile" }, provider: MARKUP, model: LINK },
    { analysis: HOSTILE, confidence: 0.5, recommendations: [HOSTILE, LINK], suggestedActions: [{ name: MARKUP, action: "Custom", description: HOSTILE, params: { [MARKUP]: HOSTILE } }] },
  ),
  object(
    "RemediationPlan",
    "hostile-plan",
    { issueRef: { name: "hostile" }, attempt: 1, strategy: HOSTILE, actions: [{ type: "Custom", params: { command: HOSTILE } }] },
    { state: "Failed", result: HOSTILE },
  ),
  object(
    "ApprovalRequest",
    "hostile-approval",
    {
      issueRef: { name: "hostile" },
      remediationPlanRef: "hostile-plan",
      policyRef: "p",
      ruleName: HOSTILE,
      blastRadius: { affectedPods: 1, affectedServices: 1, affectedNamespaces: [MARKUP], riskLevel: "high", description: HOSTILE },
      requestedActions: [{ type: "Custom", params: { command: HOSTILE } }],
      evidence: { aiAnalysis: HOSTILE, aiConfidence: 0.5, historicalSuccessRate: 0.5, previousAttempts: 1, preflightSnapshot: HOSTILE },
      requester: HOSTILE,
      requiredApprovers: 1,
      timeoutMinutes: 30,
    },
    { state: "Pending" },
  ),
  object(
    "Instance",
    "hostile-instance",
    { provider: MARKUP, model: HOSTILE },
    { ready: false, conditions: [{ type: "ConfigValid", status: "False", reason: "Hostile", message: HOSTILE, lastTransitionTime: "2026-01-01T00:00:00Z" }] },
  ),
  object("ServiceLevelObjective", "hostile-slo", { serviceName: HOSTILE, indicator: { type: MARKUP, metricSource: "issues" }, target: { percentage: 99.9, window: HOSTILE } }),
  object("Runbook", "hostile-runbook", {
    description: HOSTILE,
    trigger: { signalType: MARKUP, severity: "high", resourceKind: MARKUP },
    steps: [{ name: HOSTILE, action: MARKUP, description: HOSTILE, params: { [OVERRIDE]: HOSTILE } }],
  }),
  object(
    "PostMortem",
    "hostile-pm",
    { issueRef: { name: MARKUP }, resource, severity: "high" },
    {
      state: MARKUP,
      summary: HOSTILE,
      rootCause: HOSTILE,
      lessonsLearned: [HOSTILE],
      timeline: [{ timestamp: "2026-01-01T00:00:00Z", type: MARKUP, detail: HOSTILE }],
      actionsExecuted: [{ action: MARKUP, params: { [OVERRIDE]: HOSTILE }, result: "failed", detail: HOSTILE, timestamp: "2026-01-01T00:00:00Z" }],
    },
  ),
  object("ClusterRegistration", "hostile-cluster", { displayName: HOSTILE, region: MARKUP, environment: "prod", tier: "critical", kubeconfigSecretRef: { name: "x" } }, { connected: true, kubernetesVersion: HOSTILE }),
  object("ApprovalPolicy", "hostile-policy", { enabled: true, rules: [{ name: HOSTILE, mode: "manual", match: { namespaces: [MARKUP, OVERRIDE] } }] }),
  object("NotificationPolicy", "hostile-channels", {
    enabled: true,
    channels: [{ name: HOSTILE, type: "webhook", config: { url: LINK, [MARKUP]: HOSTILE } }],
    rules: [{ name: HOSTILE, channels: [MARKUP] }],
  }),
  object("AuditEvent", "hostile-event", {
    eventType: MARKUP,
    severity: "info",
    actor: { type: "user", name: HOSTILE },
    resource: { kind: MARKUP, name: HOSTILE, namespace: LINK },
    details: { note: HOSTILE },
    correlationId: HOSTILE,
    timestamp: "2026-01-01T00:00:00Z",
  }),
];

const ALERT = {
  status: "firing",
  labels: { alertname: MARKUP, namespace: "shop", deployment: "hostile-alert", [OVERRIDE]: HOSTILE },
  annotations: { summary: HOSTILE, runbook_url: LINK },
  generatorURL: LINK,
};

const PAGES = [
  "/",
  "/incidents",
  "/incidents/shop/hostile",
  "/approvals",
  "/approvals/shop/hostile-approval",
  "/instances",
  "/instances/shop/hostile-instance",
  "/slos",
  "/slos/shop/hostile-slo",
  "/insights",
  "/insights/shop/hostile-insight",
  "/remediations",
  "/remediations/shop/hostile-plan",
  "/runbooks",
  "/runbooks/shop/hostile-runbook",
  "/postmortems",
  "/postmortems/shop/hostile-pm",
  "/clusters",
  "/clusters/shop/hostile-cluster",
  "/policies",
  "/policies/shop/hostile-channels?kind=notification",
  "/settings",
  "/policies/shop/hostile-policy",
  "/audit",
  "/audit/shop/hostile-event",
];

test.use({ storageState: SIGNED_OUT });

let server: TestServer | undefined;
let cookies: Cookie[] = [];
test.beforeAll(async ({ browser }) => {
  server = await startServer({ keys: "- {key: k, role: admin, name: '</script><script>window.pwned=1</script>'}\n- {key: a, role: alerts, name: prometheus}\n", objects: OBJECTS });
  expect(await server.post("a", "/alerts", { alerts: [ALERT] })).toBeLessThan(300);
  // One session for all tests saves two page loads in each.
  const page = await browser.newPage({ javaScriptEnabled: false, storageState: SIGNED_OUT });
  await page.goto(server.url);
  await signIn(page, "k");
  cookies = await page.context().cookies();
  await page.close();
});
test.afterAll(() => server?.[Symbol.asyncDispose]());

for (const javaScriptEnabled of [true, false]) {
  test.describe(javaScriptEnabled ? "with JavaScript" : "without JavaScript", () => {
    test.use({ javaScriptEnabled });

    const visit = async (page: Page, path: string) => {
      await page.context().addCookies(cookies);
      if (javaScriptEnabled) await open(page, server!.url + path);
      else await page.goto(server!.url + path);
    };
    const expectText = async (page: Page) => {
      await expect(page.locator(".rail")).toBeVisible();
      const html = await page.locator("body").innerHTML();
      expect(html).not.toMatch(/<img[^>]+onerror/);
      expect(html).not.toContain("<b>bold</b>");
      expect(await page.locator('[href^="javascript:" i], [src^="javascript:" i]').count()).toBe(0);
      expect(await page.locator("body").innerText()).not.toMatch(/[\u200b\u202a-\u202e\u2066-\u2069]/);
      if (javaScriptEnabled) expect(await page.evaluate(() => "pwned" in window)).toBe(false);
    };

    for (const path of PAGES) {
      test(`${path} shows hostile text as text`, async ({ page }) => {
        await visit(page, path);
        await expectText(page);
        if (path.includes("hostile")) await expect(page.locator("main")).toContainText("<b>bold</b>");
      });
    }

    test("an alert shows hostile text as text", async ({ page }) => {
      const response = await fetch(`${server!.url}/api/v1/incidents?cause=Alert`, { headers: { "X-API-Key": "k" } });
      const incident = address("incidents", (await response.json()).items[0]);
      for (const tab of ["changes", "evidence", "timeline", "timeline&events=all", "why", "details"]) {
        await visit(page, `${incident}?tab=${tab}`);
        await expectText(page);
      }
      await visit(page, incident);
      await expectText(page);
      await expect(page.getByRole("region", { name: "Alerts" })).toContainText("<b>bold</b>");
    });
  });
}
