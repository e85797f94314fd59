// A form saves what it shows, and asks before it replaces something.
import type { Page } from "@playwright/test";
import { button, field, formToggle, incident, INCIDENT, KEYS, OBJECTS, openSignedIn, POST_MORTEM, result } from "../approval-fixtures.ts";
import { address, expect, hydrated, KEY, open, rows, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { startPreview, startServer } from "../server.ts";

const DAY_MS = 86_400_000;

test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of 4\d\d/] });

async function list(url: string, path: string, key: string): Promise<any[]> {
  return (await (await fetch(`${url}/api/v1/${path}`, { headers: { "X-API-Key": key } })).json()).items;
}

async function openAs(page: Page, url: string, key: string) {
  await page.goto(url);
  await signIn(page, key);
}

for (const javaScriptEnabled of [true, false])
  test.describe(javaScriptEnabled ? "with JavaScript" : "without JavaScript", () => {
    test.use({ javaScriptEnabled });
    const ready = (page: Page) => (javaScriptEnabled ? hydrated(page) : page.waitForLoadState());

    test("edited silence gets the chosen length", async ({ page }) => {
      await using server = await startServer({ keys: KEYS, objects: OBJECTS });
      expect(await server.post("key-of-mira", "/silences", { namespace: "shop", duration: "4h", reason: "Load test" })).toBeLessThan(300);
      await openAs(page, `${server.url}/silences`, "key-of-mira");
      await ready(page);
      await page.getByText("Extend", { exact: true }).click();
      await page.getByRole("link", { name: "Set the end" }).click();
      await expect(field(page, "End (")).toBeVisible();
      await page.getByRole("radio", { name: "1 week" }).check();
      await expect(field(page, "End (")).toBeHidden();
      await button(page, /^Silence/).click();
      await expect(page.getByRole("main")).toContainText("The silence is saved.");
      const silences = await list(server.url, "silences", "key-of-mira");
      expect(silences.map(({ endsAt }) => Math.round((Date.parse(endsAt) - Date.now()) / DAY_MS))).toEqual([7]);
    });

    test("unknown namespace gets a question", async ({ page }) => {
      await using preview = await startPreview();
      await openAs(page, `${preview.url}/declare`, KEY.admin);
      await ready(page);
      await field(page, "Title").fill("Charged twice");
      await field(page, "Namespace").fill("travle");
      await button(page, "Declare incident").click();
      await expect(page.getByRole("alert")).toContainText("Did you mean travel?");
      expect(await list(preview.url, "incidents?cause=Declared", KEY.admin)).toEqual([]);
      await field(page, "Continue anyway").check();
      await button(page, "Declare incident").click();
      await expect(page).toHaveURL(/\/incidents\/travle\//);
      await expect(page.getByRole("heading", { level: 1 })).toContainText("Charged twice");
    });

    test("proposal asks before it replaces a fix", async ({ page }) => {
      await using preview = await startPreview();
      await expect.poll(() => list(preview.url, "approvals?state=Pending&q=booking-api", KEY.admin)).toHaveLength(1);
      await openAs(page, `${preview.url}/workloads/travel/booking-api/scale?kind=Deployment`, KEY.admin);
      await field(page, "Replicas").fill("3");
      await button(page, "Propose fix").click();
      await field(page, "Continue anyway").check();
      await expect(field(page, "Replicas")).toHaveValue("3");
      await button(page, "Propose fix").click();
      await expect(page).toHaveURL(/\/incidents\/travel\/.*#fix$/);
    });

    test("refusal names the field by its label", async ({ page }) => {
      await using server = await startServer({ keys: KEYS });
      await openAs(page, `${server.url}/settings`, "key-of-tomasz");
      await ready(page);
      await page.getByRole("heading", { name: "API keys" }).click();
      await field(page, "Holder").fill("Ana Lima");
      await field(page, "Lifetime").fill("soon");
      await button(page, "Create key").click();
      await expect(page.getByRole("alert")).toContainText("“Lifetime”");
      await expect(field(page, "Holder")).toHaveValue("Ana Lima");
    });

    test("newer text of a colleague needs a tick", async ({ page }) => {
      await using server = await startServer({ keys: KEYS, objects: OBJECTS });
      await openAs(page, server.url + POST_MORTEM, "key-of-mira");
      await ready(page);
      await formToggle(page, "Edit text").click();
      const rootCause = page.getByRole("textbox", { name: "Root cause", exact: true });
      await rootCause.fill("a leak");
      const [{ revision }] = await list(server.url, "postmortems", "key-of-tomasz");
      const theirs = { revision, rootCause: "a bad index", impact: "no orders" };
      expect(await server.post("key-of-tomasz", "/postmortems/api-review/edit?namespace=shop", theirs)).toBe(200);
      if (javaScriptEnabled) await expect(rootCause).toBeFocused();
      else await button(page, "Save text").click();
      await expect(page.locator(".field .notice")).toContainText("a bad index");
      await expect(rootCause).toHaveValue("a leak");
      await button(page, "Save text").click();
      await expect(field(page, "Replace it with mine")).toBeFocused();

      await field(page, "Replace it with mine").check();
      await button(page, "Save text").click();
      await expect(result(page)).toContainText("Saved.");
      expect(await list(server.url, "postmortems", "key-of-mira")).toMatchObject([{ rootCause: "a leak", impact: "no orders" }]);
    });

    test("newer owner of a follow-up needs a tick", async ({ page }) => {
      await using server = await startServer({ keys: KEYS, objects: OBJECTS });
      const post = (verb: string, body: object) => server.post("key-of-tomasz", `/postmortems/api-review/${verb}?namespace=shop`, body);
      const followUp = async () => (await list(server.url, "postmortems", "key-of-mira"))[0].followUps[0];
      expect(await post("follow-ups", { text: "Add an index" })).toBe(200);
      await openAs(page, server.url + POST_MORTEM, "key-of-mira");
      await ready(page);
      await formToggle(page, "Owner and date").click();
      await page.getByRole("textbox", { name: "Owner" }).fill("Mira");
      expect(await post("update-follow-up", { id: (await followUp()).id, owner: "Tomasz" })).toBe(200);
      if (!javaScriptEnabled) await button(page, "Save").click();
      await expect(page.locator(".field .notice")).toContainText("Tomasz");
      await field(page, "Replace it with mine").check();
      await button(page, "Save").click();
      await expect.poll(followUp).toMatchObject({ owner: "Mira" });
    });

    test("other selectors keep the values and the origin", async ({ page }) => {
      await using server = await startServer({ keys: KEYS, objects: OBJECTS });
      await openAs(page, `${server.url}/silences/new?namespace=shop&workload=api&incident=shop/api-latency`, "key-of-mira");
      await ready(page);
      await page.getByRole("radio", { name: "Namespace shop" }).check();
      await page.getByRole("radio", { name: "4 hours" }).check();
      await field(page, "Reason").fill("Load test");
      await button(page, "Other selectors").click();
      await expect(field(page, "Workload")).toHaveValue("");
      await ready(page);
      await expect(page.getByRole("radio", { name: "4 hours" })).toBeChecked();
      await field(page, "Reason").press("Enter");
      await expect(page).toHaveURL(server.url + INCIDENT);
      expect(await list(server.url, "silences", "key-of-mira")).toMatchObject([{ namespace: "shop", reason: "Load test" }]);
    });

    test("question repeats the pressed button", async ({ page }) => {
      await using preview = await startPreview();
      const waiting = () => list(preview.url, "approvals?state=Pending&q=booking-api", KEY.admin);
      await expect.poll(waiting).toHaveLength(1);
      const [broken] = await list(preview.url, "incidents?resource=booking-api", KEY.admin);
      await openAs(page, `${preview.url}${address("incidents", broken)}/fix`, KEY.admin);
      await button(page, "Propose to stop it").click();
      await field(page, "Continue anyway").check();
      await button(page, "Send again").click();
      await expect.poll(waiting).toMatchObject([{ actions: [{ type: "ScaleDeployment" }] }]);
    });

    test("admin deletes a runbook", async ({ page }) => {
      await using server = await startServer({ keys: KEYS });
      const trigger = { signalType: "latency", severity: "low", resourceKind: "Deployment" };
      const runbook = { name: "restart", namespace: "shop", trigger, steps: [{ name: "Restart", action: "RestartDeployment" }] };
      expect(await server.post("key-of-tomasz", "/runbooks", runbook)).toBeLessThan(300);
      await openAs(page, `${server.url}/runbooks/shop/restart`, "key-of-tomasz");
      await ready(page);
      await formToggle(page, "Delete").click();
      await button(page, "Delete runbook").click();
      await expect(page).toHaveURL(`${server.url}/runbooks`);
      expect(await list(server.url, "runbooks", "key-of-tomasz")).toEqual([]);
    });
  });

test("refused approval stays above the next fix", async ({ page }) => {
  await using preview = await startPreview();
  await expect.poll(() => list(preview.url, "approvals?state=Pending&q=fare-search", KEY.admin)).toHaveLength(1);
  const [first] = await list(preview.url, "approvals?state=Pending&q=fare-search", KEY.admin);
  const [broken] = await list(preview.url, "incidents?q=fare-search", KEY.admin);
  await openAs(page, preview.url + address("incidents", broken), KEY.admin);
  await hydrated(page);
  await page.route("**/approve?*", async (route) => {
    const body = JSON.stringify({ actions: [{ type: "RestartDeployment", params: {} }] });
    await fetch(`${preview.url}/api/v1/incidents/${broken.name}/fixes?namespace=${broken.namespace}`, { method: "POST", headers: { "X-API-Key": KEY.operator }, body });
    // The first request takes votes until a controller has withdrawn it.
    const pending = async () => (await list(preview.url, "approvals?state=Pending&q=fare-search", KEY.admin)).map(({ name }) => name);
    await expect.poll(pending).not.toContain(first.name);
    await route.continue();
  });
  await button(page, "Approve").click();
  const card = page.getByRole("region", { name: "Fix", exact: true });
  await expect(card.getByRole("heading", { level: 2 })).toContainText("Restart");
  await expect(card.getByRole("alert")).toContainText("Not done.");
  await expect(card.getByText("That was for an earlier fix.")).toBeVisible();
});

test("cleared fix stays cleared after Back", async ({ page }) => {
  await using preview = await startPreview();
  for (const namespace of ["analytics", "messaging"])
    await expect.poll(() => list(preview.url, `approvals?state=Pending&namespace=${namespace}`, KEY.admin)).toHaveLength(2);
  const whole = (await list(preview.url, "incidents?stage=FixReady", KEY.admin)).find(({ shared }) => shared);
  await openAs(page, preview.url + address("incidents", whole), KEY.admin);
  await hydrated(page);
  await page.getByLabel("Select messaging/inbox").uncheck();
  await page.getByRole("navigation", { name: "Pages" }).getByRole("link", { name: "Workloads" }).click();
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Workloads");
  await page.goBack();
  await expect(button(page, "Approve 2 fixes")).toBeVisible();
  await page.reload();
  await hydrated(page);
  await expect(button(page, "Approve 2 fixes")).toBeVisible();
  await expect(page.getByLabel("Select messaging/inbox")).not.toBeChecked();
});

test("ticks of two pages are sent together", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: ["a", "b", "c", "d"].map((name) => incident(name)) });
  await openSignedIn(page, `${server.url}/incidents?pageSize=2`);
  await rows(page).getByRole("checkbox").first().check();
  await page.getByRole("link", { name: "Next" }).click();
  await expect(field(page, "1 not on this page")).toBeChecked();
  await rows(page).getByRole("checkbox").last().check();
  await button(page, "Acknowledge").click();
  await expect(result(page)).toContainText("2 of 2 incidents updated");
  await expect(page.getByRole("main").getByRole("checkbox", { checked: true })).toHaveCount(0);
});

test("row that has left the list is not sent", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: ["a", "b"].map((name) => incident(name)) });
  await openSignedIn(page, `${server.url}/incidents`);
  expect(await server.post("key-of-tomasz", "/incidents/a/snooze", { duration: "1h" })).toBe(200);
  await rows(page).getByRole("checkbox").and(page.locator("[value='shop=a']")).waitFor({ state: "detached" });
  await rows(page).getByRole("checkbox").check();
  await button(page, "Acknowledge").click();
  await expect(result(page)).toContainText("1 of 1 incidents updated");
});

test("cause form returns with its saved rule", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  await openSignedIn(page, `${server.url}${INCIDENT}/cause`);
  await page.getByRole("textbox", { name: "Cause", exact: true }).fill("The key is not active");
  await field(page, "Recognize this next time").check();
  await field(page, "Text to look for").fill("unknown signing key");
  await button(page, "Save cause and rule").click();
  await expect(page.getByRole("alert")).toContainText(/advice/i);
  await field(page, "Advice").fill("Activate it.");
  await button(page, "Save cause and rule").click();
  await expect(page).toHaveURL(server.url + INCIDENT);
  await expect(page.getByRole("main")).toContainText("The key is not active");
  await expect(page.locator(".unsent")).toHaveCount(0);

  await open(page, `${server.url}${INCIDENT}/cause`);
  await expect(field(page, "Advice")).toHaveValue("Activate it.");
  await field(page, "Advice").fill("Activate it at the gateway.");
  await button(page, "Save cause and rule").click();
  await expect(page).toHaveURL(server.url + INCIDENT);
  expect(await list(server.url, "log-rules", "key-of-mira")).toMatchObject([{ advice: "Activate it at the gateway." }]);
});

test("freezes of one scope share their button", async ({ page }) => {
  await using preview = await startPreview();
  for (const [key, namespace] of [[KEY.admin, "travel"], [KEY.admin, "shop"], [KEY.operator, "travel"]] as const)
    await fetch(`${preview.url}/api/v1/fix-settings/freeze`, { method: "POST", headers: { "X-API-Key": key }, body: JSON.stringify({ namespace, reason: "Sale" }) });
  await openAs(page, `${preview.url}/settings`, KEY.admin);
  await page.getByRole("link", { name: "Freeze fixes" }).click();
  await expect(page.locator(".freeze", { hasText: "travel" })).toContainText(/preview has frozen.*preview-operator has frozen/);
  await expect(button(page, "End freeze")).toHaveCount(2);
});

test("key with a foreign character gets a message", async ({ page }) => {
  await open(page, "/");
  for (const key of ["pre\u200bview", "ключ"]) {
    await page.getByLabel("API key").fill(key);
    await page.getByRole("button", { name: "Sign in" }).click();
    await expect(page.getByRole("alert")).toContainText("a character that no key has");
  }
});
