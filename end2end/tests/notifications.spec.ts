// Notifications about approvals and incidents for people who look at another tab.
import type { Page } from "@playwright/test";
import { expect, SIGNED_OUT, test } from "../fixtures.ts";
import { incident, KEYS, OBJECTS, OTHER, other, openSignedIn } from "../approval-fixtures.ts";
import { startServer } from "../server.ts";

test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of 401/] });

const SWITCH = "Notify me of approvals and urgent incidents";

test.beforeEach(async ({ page }) => {
  await page.addInitScript(() => {
    // Headless browsers show no notifications.
    const shown: object[] = [];
    class FakeNotification extends EventTarget {
      static get permission() {
        return localStorage.getItem("permission") ?? "default";
      }
      static async requestPermission() {
        localStorage.setItem("permission", "granted");
        return "granted";
      }
      constructor(title: string, options: object) {
        super();
        shown.push(Object.assign(this, { title, ...options }));
      }
      close() {}
    }
    const startTone = OscillatorNode.prototype.start;
    OscillatorNode.prototype.start = function (...time) {
      Object.assign(window, { played: true });
      startTone.apply(this, time);
    };
    Object.assign(window, { Notification: FakeNotification, shown });
  });
  await page.clock.install();
  await page.clock.resume();
});

/** Turns the notifications on, and leaves the tab. */
async function turnOn(page: Page, url: string) {
  await openSignedIn(page, `${url}/incidents`);
  await page.locator(".who summary").click();
  // Only objects that appear after these responses are announced.
  const lists = ["approvals", "incidents"].map((list) => page.waitForResponse(new RegExp(`/${list}\\?.*sort=-creationTimestamp`)));
  await page.getByLabel(SWITCH).check();
  await Promise.all(lists.map(async (response) => (await response).finished()));
  await page.evaluate(() => (document.hasFocus = () => false));
}

/** Waits until these are the notifications after the one that confirms the switch. */
async function expectShown(page: Page, expected: unknown[]) {
  await expect(async () => {
    await page.clock.fastForward(30_000);
    const shown = await page.evaluate(() => (window as any).shown.map(({ title, body }: any) => `${title}: ${body}`));
    expect(shown).toEqual([expect.stringMatching(/^Notifications are on/), ...expected]);
  }).toPass({ timeout: 20_000 });
}

const clickLast = (page: Page) => page.evaluate(() => (window as any).shown.at(-1).dispatchEvent(new Event("click")));

test("a new approval is announced with a link and a sound", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  await turnOn(page, server.url);

  await page.getByLabel("With a sound").check();
  server.importObjects([other]);
  // A change of this setting must not drop the new approval. It stays on, because the approval can come first.
  await page.getByLabel("With a sound").dispatchEvent("change");
  await expectShown(page, ["Approval needed: Restart Deployment, Scale Deployment for api-latency in shop"]);
  // The sound waits for the list of incidents, too.
  await expect.poll(() => page.evaluate(() => "played" in window)).toBe(true);
  await clickLast(page);
  await expect(page).toHaveURL(server.url + OTHER);

  // The setting survives a reload.
  await page.reload();
  await page.locator(".who summary").click();
  await expect(page.getByLabel(SWITCH)).toBeChecked();
});

test("urgent incidents are announced, a storm once", async ({ page }) => {
  const issue = (name: string, severity = "critical", state = "Detected", annotations = {}) => {
    const { metadata, spec, ...type } = incident(name) as Record<string, object>;
    return { ...type, metadata: { ...metadata, annotations }, spec: { ...spec, severity, description: name }, status: state ? { state } : undefined };
  };
  await using server = await startServer({ keys: KEYS, objects: [issue("past"), issue("returning", "high", "Resolved")] });
  await turnOn(page, server.url);

  const snooze = { "aiops.chatcli.io/snoozed-until": "2099-01-01T00:00:00Z" };
  server.importObjects([issue("minor", "medium"), issue("quiet", "critical", "Detected", snooze), issue("outage", "critical", "")]);
  const shown: unknown[] = ["Critical incident in shop: outage"];
  await expectShown(page, shown);
  await clickLast(page);
  await expect(page).toHaveURL(`${server.url}/incidents/shop/outage`);

  expect(await server.post("key-of-mira", "/incidents/returning/reopen", { reason: "It is back." })).toBe(200);
  shown.push("Incident of high severity in shop: returning");
  await expectShown(page, shown);

  server.importObjects(Array.from({ length: 20 }, (_, index) => issue(`storm-${index}`)));
  await expectShown(page, [...shown, expect.stringMatching(/^20 new incidents: storm-/)]);
});
