// Notification channels in the settings, on the overview and on an incident.
import type { Page } from "@playwright/test";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { KEYS, openSignedIn } from "../approval-fixtures.ts";
import { expect, findViolations, hydrated, open, openTab, PHONE, showAllEvents, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { startServer } from "../server.ts";

const ALERT_KEY = "key-of-alertmanager";
const keys = `${KEYS}- {key: ${ALERT_KEY}, role: alerts, name: alertmanager}\n`;
const LOOPBACK = ["--allowed-networks", "127.0.0.0/8"];
const SECRET = "s3cr3t-of-the-webhook";
const MARKUP = "Try <b>later</b><img src=x onerror=alert(1)>";

test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of 40[13]/] });

/** Starts a receiver whose status the test can change. It refuses with `MARKUP`. */
async function startReceiver() {
  const state = { status: 200, requests: 0 };
  const server = createServer((request, response) => {
    state.requests += 1;
    request.resume().on("end", () => response.writeHead(state.status).end(state.status === 200 ? "ok" : MARKUP));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/${SECRET}`;
  return Object.assign(state, { url, [Symbol.dispose]: () => server.close().closeAllConnections() });
}

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });

test("an alert and its deliveries appear live", async ({ page }) => {
  using receiver = await startReceiver();
  receiver.status = 503;
  await using server = await startServer({ keys, args: ["--slack-webhook-url", receiver.url, ...LOOPBACK] });
  const labels = { alertname: "HighLatency", severity: "critical", namespace: "shop", deployment: "checkout" };
  const alert = { labels, annotations: { runbook_url: "https://wiki.example/latency" }, startsAt: new Date().toISOString() };
  await openSignedIn(page, server.url);
  const main = page.getByRole("main");

  expect(await server.post(ALERT_KEY, "/alerts", { alerts: [{ ...alert, status: "firing" }] })).toBeLessThan(300);
  await expect(main).toContainText("The notification channel slack fails: 503");
  await main.getByRole("link", { name: "checkout: HighLatency" }).click();
  await hydrated(page);
  const [alerts, activity] = ["Alerts", "Activity timeline"].map((name) => page.getByRole("region", { name }));
  await expect(alerts!).toContainText("firing");
  await expect(alerts!.getByRole("link", { name: "Open the runbook" })).toHaveAttribute("href", "https://wiki.example/latency");
  await showAllEvents(page);
  await expect(activity!).toContainText("Not yet delivered to slack");
  await expect(activity!).toContainText(MARKUP);
  await expect(activity!).toContainText("next attempt after");

  receiver.status = 200;
  await expect(activity!).toContainText("Sent to slack", { timeout: 30_000 });
  expect(await findViolations(page)).toEqual([]);
  await openTab(page, "Overview");
  await server.post(ALERT_KEY, "/alerts", { alerts: [{ ...alert, status: "resolved", endsAt: new Date().toISOString() }] });
  await expect(alerts!).toContainText("ended");
  expect(await findViolations(page)).toEqual([]);
  await showAllEvents(page);
  await expect(activity!).toContainText("Incident resolved · Slack");
});

test("a key for alerts cannot sign in", async ({ page }) => {
  await using server = await startServer({ keys });
  await open(page, server.url);
  await page.getByLabel("API key").fill(ALERT_KEY);
  await button(page, "Sign in").click();
  await expect(page.getByRole("alert")).toContainText("alerts");
});

test.describe("on a phone, without JavaScript", () => {
  test.use({ viewport: PHONE, javaScriptEnabled: false });

  test("an admin enables and tests an imported policy", async ({ page }) => {
    using receiver = await startReceiver();
    const spec = { enabled: true, channels: [{ name: "hook", type: "webhook", config: { url: receiver.url } }], rules: [{ name: "all", channels: ["hook"] }] };
    const policy = { apiVersion: "platform.chatcli.io/v1alpha1", kind: "NotificationPolicy", metadata: { name: "team", namespace: "shop" }, spec };
    await using server = await startServer({ keys, objects: [policy], args: LOOPBACK });
    await page.goto(server.url);
    await signIn(page, "key-of-tomasz");
    await page.locator("p", { hasText: "nobody is told about incidents" }).getByRole("link").click();
    const section = page.getByRole("region", { name: "Notifications" });
    await expect(section.locator(".state")).toHaveText("Imported");
    await expect(button(page, "Send test")).toBeHidden();

    await button(page, "Enable policy").click();
    await button(page, "Send test").click();
    await expect(section.getByRole("status")).toContainText("has accepted the test message");
    await expect(section.getByRole("status")).toBeInViewport();
    expect(receiver.requests).toBe(1);

    receiver.status = 400;
    await button(page, "Send test").click();
    await expect(section.getByRole("status")).toContainText("was not delivered");
    await expect(section.getByRole("status")).toContainText(MARKUP);
    expect(await page.content()).not.toContain(SECRET);

    await button(page, "Disable policy").click();
    await expect(section.locator(".state")).toHaveText("Imported");
  });
});
