// Sessions, keys and cross-origin requests.
import { createServer } from "node:http";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { expect, hydrated, open, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { startServer } from "../server.ts";

const MIRA = "- {key: key-of-mira, role: operator, name: sre-mira}\n";
const ANA = "- {key: key-of-ana, role: viewer, name: ana}\n";

const ISSUE = {
  apiVersion: "platform.chatcli.io/v1alpha1",
  kind: "Issue",
  metadata: { name: "api-latency", namespace: "shop" },
  spec: {
    severity: "critical",
    source: "prometheus",
    resource: { kind: "Deployment", name: "api", namespace: "shop" },
    description: "p99 over 2 s",
    riskScore: 80,
  },
};

test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of (401|403|404|429|503)/] });

test("removed key shows the sign-in form", async ({ page }) => {
  await using server = await startServer({ keys: MIRA, objects: [ISSUE] });
  // Blocks the live updates, which could notice the removal before the click.
  await page.route(/\/api\/v1\/(events|whoami)/, () => {});
  await open(page, `${server.url}/incidents?severity=critical`);
  await signIn(page, "key-of-mira");
  await hydrated(page);
  await server.setKeys(ANA, "key-of-mira", 401);

  await page.getByRole("link", { name: /^Overview/ }).first().click();
  await expect(page.getByLabel("API key")).toBeVisible();
  const url = page.url();

  await signIn(page, "key-of-ana");
  await expect(page).toHaveURL(url);
  await expect(page.getByRole("heading", { level: 1 })).toBeVisible();
});

test("failed sign-in keeps the typed key", async ({ page }) => {
  await using server = await startServer({ keys: MIRA, args: ["--rate-limit-host", "1"] });
  await open(page, `${server.url}/incidents`);
  const key = page.getByLabel("API key");
  const submit = page.getByRole("button", { name: "Sign in" });
  await key.fill("key-of-mirra");
  await submit.click();
  await expect(page.getByRole("alert")).toContainText("Unknown API key");
  await submit.click();
  await expect(page.getByRole("alert")).toContainText("Too many attempts");
  await expect(key).toHaveValue("key-of-mirra");
  await page.route("**/api/v1/session", (route) => route.fulfill({ status: 503, body: "" }));
  await submit.click();
  await expect(page.getByRole("alert")).toContainText("could not check the key");
  await expect(key).toHaveValue("key-of-mirra");
});

test("session cookie is persistent only on request", async ({ page, context }) => {
  await using server = await startServer({ keys: MIRA });
  const session = async () => (await context.cookies()).find(({ name }) => name === "opsdeck_session");
  await open(page, server.url);
  await signIn(page, "key-of-mira");
  expect((await session())?.expires).toBe(-1);
  await context.clearCookies();
  await open(page, server.url);
  await page.getByLabel("Stay signed in for 30 days").check();
  await signIn(page, "key-of-mira");
  expect((await session())?.expires).toBeGreaterThan(Date.now() / 1000 + 29 * 86_400);
});

test("upstream key is exchanged for a session", async ({ page }) => {
  await using server = await startServer({ keys: MIRA });
  await open(page, server.url);
  await page.evaluate(() => localStorage.setItem("chatcli_api_key", "key-of-mira"));
  await page.reload();
  await expect(page.getByLabel("API key")).toBeHidden();
  expect(await page.evaluate(() => localStorage.getItem("chatcli_api_key"))).toBeNull();
});

test("cross-origin write is rejected", async ({ page, context }) => {
  await using server = await startServer({ keys: MIRA, objects: [ISSUE] });
  await open(page, server.url);
  await signIn(page, "key-of-mira");
  await hydrated(page);

  // Another port is another origin on the same site, so the browser sends the cookie.
  const write = `${server.url}/api/v1/incidents/api-latency/acknowledge?namespace=shop`;
  const attacker = createServer((_, response) => {
    response.setHeader("Content-Type", "text/html");
    response.end(`<form method="post" action="${write}"><button>Win a prize</button></form>`);
  }).listen(0, "127.0.0.1");
  await once(attacker, "listening");
  const attackerPage = await context.newPage();
  await attackerPage.goto(`http://127.0.0.1:${(attacker.address() as AddressInfo).port}/`);

  // The Cross-Origin-Resource-Policy header hides the response from the script.
  const sent = attackerPage.evaluate((address) => fetch(address, { method: "POST", mode: "no-cors", credentials: "include" }), write);
  await expect(sent).rejects.toThrow("Failed to fetch");
  await attackerPage.getByRole("button").click();
  // Without the cookie, the status would be 401.
  await expect(attackerPage.locator("body")).toContainText('"code":403');
  attacker.close();

  const response = await page.request.get(`${server.url}/api/v1/incidents/api-latency?namespace=shop`);
  expect((await response.json()).spec.acknowledged).toBeNull();
});

test("dev mode is announced on every page", async ({ page }) => {
  await using server = await startServer({ keys: "[]", objects: [ISSUE], env: { CHATCLI_OPERATOR_DEV_MODE: "true" } });
  for (const path of ["/", "/incidents", "/incidents/shop/api-latency", "/approvals", "/instances", "/no-such-page"]) {
    await page.goto(`${server.url}${path}`);
    await expect(page.getByText("everyone who can reach this page is an admin")).toBeVisible();
  }
});
