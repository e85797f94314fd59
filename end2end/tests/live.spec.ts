// Live updates.
import { createServer, connect, type AddressInfo, type Socket } from "node:net";
import { once } from "node:events";
import type { Page } from "@playwright/test";
import { expect, linkTo, open, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { OBJECTS, other } from "../approval-fixtures.ts";
import { startServer, type TestServer } from "../server.ts";

const KEYS = "- {key: mira, role: admin, name: sre-mira}\n- {key: bot, role: operator, name: bot}\n";

function incident(name: string, riskScore: number, created = "2026-11-30T08:00:00Z") {
  return {
    apiVersion: "platform.chatcli.io/v1alpha1",
    kind: "Issue",
    metadata: { name, namespace: "shop", creationTimestamp: created },
    spec: { severity: "high", source: "watcher", description: "out of memory", riskScore, resource: { kind: "Deployment", name: "checkout", namespace: "shop" } },
    status: { state: "Detected", detectedAt: created },
  };
}

/** Writes as another user. */
async function write(server: TestServer, path: string, body?: object) {
  const response = await fetch(`${server.url}/api/v1${path}`, { method: "POST", headers: { "X-API-Key": "bot" }, body: JSON.stringify(body ?? {}) });
  expect(response.status, await response.text()).toBe(200);
}

/** Starts a TCP proxy that can be interrupted. */
async function startProxy(target: string) {
  const sockets = new Set<Socket>();
  let isInterrupted = false;
  const proxy = createServer((client) => {
    if (isInterrupted) return client.destroy();
    const server = connect(Number(new URL(target).port), "127.0.0.1");
    for (const [socket, other] of [[client, server], [server, client]] as const) {
      sockets.add(socket);
      socket.on("error", () => other.destroy());
      socket.on("close", () => { sockets.delete(socket); other.destroy(); });
      socket.pipe(other);
    }
  }).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  return {
    url: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`,
    interrupt: () => { isInterrupted = true; sockets.forEach((socket) => socket.destroy()); },
    restore: () => { isInterrupted = false; },
    /** Stops all open connections without closing them. Refuses new ones until `restore`. */
    freeze: () => { isInterrupted = true; sockets.forEach((socket) => socket.unpipe().pause()); },
    [Symbol.dispose]: () => { sockets.forEach((socket) => socket.destroy()); proxy.close(); },
  };
}

/** Finds the status that a page shows while its event stream is open. */
const live = (page: Page) => page.getByRole("status").filter({ hasText: /^Live/ });

// The browser logs the 401 response of the first page.
test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of 401/] });

test.describe("an open page", () => {
  test("shows changes of other users", async ({ page }) => {
    await using server = await startServer({ keys: KEYS, objects: [incident("checkout-oom", 70), incident("cart-latency", 40)] });
    await page.goto(`${server.url}/incidents`);
    await signIn(page, "mira");
    await expect(live(page)).toBeVisible();
    await page.evaluate(() => Object.assign(window, { loadedOnce: true }));

    await write(server, "/incidents/checkout-oom/acknowledge");
    const row = page.getByRole("row").filter({ hasText: "checkout-oom" });
    await expect(row).toContainText("Acknowledged by bot");

    await write(server, "/incidents/cart-latency/snooze", { duration: "1h" });
    await expect(page.getByRole("row").filter({ hasText: "cart-latency" })).toHaveCount(0);
    expect(await page.evaluate(() => "loadedOnce" in window)).toBe(true);
  });

  test("does not move its rows", async ({ page }) => {
    const objects = [incident("a", 70), incident("b", 60), incident("c", 50)];
    await using server = await startServer({ keys: KEYS, objects });
    await page.goto(`${server.url}/incidents?sort=-riskScore`);
    await signIn(page, "mira");
    await expect(live(page)).toBeVisible();
    const positionOf = async (name: string) => (await linkTo(page, `/incidents/shop/${name}`).boundingBox())?.y;
    const before = await positionOf("c");

    server.importObjects([incident("new", 90)]);
    const show = page.getByRole("button", { name: "1 new incident" });
    await expect(show).toBeVisible();
    await write(server, "/incidents/b/snooze", { duration: "1h" });
    await expect(page.getByText("No longer in this list")).toBeVisible();
    expect(await positionOf("c")).toBe(before);

    await show.click();
    await expect(linkTo(page, "/incidents/shop/new")).toBeVisible();
    await expect(show).toBeHidden();
    await expect(page.getByText("No longer in this list")).toBeHidden();
  });

  test("keeps the focus on a link when rows move", async ({ page }) => {
    await using server = await startServer({ keys: KEYS, objects: [incident("checkout-oom", 70), incident("cart-latency", 40)] });
    await page.goto(`${server.url}/incidents?sort=-riskScore`);
    await signIn(page, "mira");
    await expect(live(page)).toBeVisible();
    const link = linkTo(page, "/incidents/shop/cart-latency");
    await link.focus();
    await write(server, "/incidents/checkout-oom/snooze", { duration: "1h" });
    await expect(page.getByRole("row").filter({ hasText: "checkout-oom" })).toHaveCount(0);
    await expect(link).toBeFocused();
  });

  test("shows new approvals in its tab while it is hidden", async ({ page }) => {
    await using server = await startServer({ keys: KEYS, objects: OBJECTS });
    await page.clock.install();
    await page.clock.resume();
    await page.goto(`${server.url}/incidents`);
    await signIn(page, "mira");
    await expect(live(page)).toBeVisible();
    await expect(page).toHaveTitle("(1) Incidents · Opsdeck");
    await expect(page.locator("link[rel=icon]")).toHaveAttribute("href", "/favicon-pending.svg");
    await page.evaluate(() => {
      Object.defineProperty(document, "hidden", { get: () => true });
      document.dispatchEvent(new Event("visibilitychange", { bubbles: true }));
    });
    await expect(live(page)).toBeHidden();

    server.importObjects([other]);
    await expect(async () => {
      await page.clock.fastForward(60_000);
      await expect(page).toHaveTitle("(2) Incidents · Opsdeck", { timeout: 1_000 });
    }).toPass();
  });

  test.describe("without connection", () => {
    test.use({ expectedMessages: [/ERR_|Failed to load resource/] });

    test("shows when it was last live", { tag: "@slow" }, async ({ page }) => {
      await using server = await startServer({ keys: KEYS, objects: [incident("checkout-oom", 70)] });
      using proxy = await startProxy(server.url);
      await page.goto(`${proxy.url}/incidents/shop/checkout-oom`);
      await signIn(page, "mira");
      await expect(live(page)).toBeVisible();

      proxy.interrupt();
      await expect(page.getByRole("status").filter({ hasText: "Not live since" })).toBeVisible();
      await write(server, "/incidents/checkout-oom/acknowledge");
      await expect(page.getByText("Acknowledged by bot")).toHaveCount(0);

      proxy.restore();
      await expect(live(page)).toBeVisible({ timeout: 15_000 });
      await expect(page.getByText(/bot/).first()).toBeVisible();
    });

    test("reconnects when its connections no longer respond", { tag: "@slow" }, async ({ page }) => {
      test.slow();
      await using server = await startServer({ keys: KEYS, objects: [incident("checkout-oom", 70)] });
      using proxy = await startProxy(server.url);
      await page.goto(`${proxy.url}/incidents/shop/checkout-oom`);
      await signIn(page, "mira");
      await expect(live(page)).toBeVisible();

      proxy.freeze();
      await write(server, "/incidents/checkout-oom/acknowledge");
      // The page waits 18 seconds for a heartbeat, and 10 seconds for a response.
      await expect(page.getByRole("status").filter({ hasText: "Not live since" })).toBeVisible({ timeout: 30_000 });
      proxy.restore();
      await expect(live(page)).toBeVisible({ timeout: 30_000 });
      await expect(page.getByText(/bot/).first()).toBeVisible({ timeout: 30_000 });
    });
  });

  test("shows the sign-in form when its key is removed", async ({ page }) => {
    await using server = await startServer({ keys: KEYS, objects: [incident("checkout-oom", 70)] });
    await page.goto(`${server.url}/incidents`);
    await signIn(page, "mira");
    await expect(live(page)).toBeVisible();
    await server.setKeys("- {key: bot, role: operator, name: bot}\n", "mira", 401);
    await expect(page.getByLabel("API key")).toBeVisible({ timeout: 15_000 });
  });

  test.describe("of the preview", () => {
    test("becomes live", async ({ page }) => {
      await open(page, "/");
      await signIn(page, "preview");
      await expect(live(page)).toBeVisible();
    });
  });
});

test("an event of the fleet refreshes the clusters", async ({ page }) => {
  // Without the periodic refresh, only the event can cause a request.
  await page.addInitScript(() => Object.assign(window, { setInterval: () => 0 }));
  const refresh = page.waitForResponse(/\/api\/v1\/fleet\/incidents/);
  await page.route(/\/events\?.*fleet=true/, (route) => route.fulfill({ contentType: "text/event-stream", body: "event: fleet\ndata: {}\n\n" }));
  await open(page, "/clusters");
  await signIn(page, "preview");
  expect((await refresh).ok()).toBe(true);
});
