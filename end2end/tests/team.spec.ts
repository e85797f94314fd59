// Owners, on-call and the weekly review.
import { button, formToggle, incident, KEYS, OBJECTS, openSignedIn, POST_MORTEM } from "../approval-fixtures.ts";
import { expect, hydrated, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { startServer } from "../server.ts";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of 401/] });

test("follow-up is planned and finished in review", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: OBJECTS });
  await openSignedIn(page, server.url + POST_MORTEM);
  await formToggle(page, "Add follow-up").click();
  await page.getByLabel("What has to be done").fill("Bound the cache");
  await page.getByLabel("Owner").fill("Ana");
  await page.getByLabel("Due date").fill("2020-01-31");
  await button(page, "Save follow-up").click();
  await expect(page.locator(".follow-ups")).toContainText("Ana · due 2020-01-31");

  await page.goto(`${server.url}/analytics`);
  await hydrated(page);
  const open = page.getByRole("region", { name: "Open follow-ups" });
  await formToggle(page, "Owner and date").click();
  await open.getByLabel("Owner").fill("Rui");
  await button(page, "Save").click();
  await expect(open).toContainText("Rui · due 2020-01-31 · overdue");
  await button(page, "Mark as done").click();
  await expect(open).toBeHidden();
});

test("pages name the owner and who is on call", async ({ page }, info) => {
  const event = "BEGIN:VEVENT\nDTSTART:20200101T000000Z\nDURATION:P1D\nRRULE:FREQ=DAILY\nSUMMARY:Ana Lima\nEND:VEVENT";
  await using feed = createServer((_, response) => response.end(`BEGIN:VCALENDAR\n${event}\nEND:VCALENDAR\n`)).listen(0, "127.0.0.1");
  await once(feed, "listening");
  const file = info.outputPath("on-call.yaml");
  writeFileSync(file, `calendars: [{url: "http://127.0.0.1:${(feed.address() as AddressInfo).port}"}]`);
  const owned = { ...incident("owned"), metadata: { name: "owned", namespace: "shop", labels: { "opsdeck.io/owner": "payments" } } };
  const args = ["--on-call", file, "--allowed-networks", "127.0.0.1/32"];
  await using server = await startServer({ keys: KEYS, objects: [owned, incident("other")], args });
  await openSignedIn(page, server.url);
  const main = page.getByRole("main");
  await expect(main).toContainText("Ana Lima");
  await page.goto(`${server.url}/incidents/shop/owned`);
  await expect(main).toContainText("Owner payments");
  await page.goto(`${server.url}/incidents?owner=payments`);
  await expect(main).toContainText("1–1 of 1");
  await page.goto(`${server.url}/settings#on-call`);
  await expect(page.getByRole("region", { name: "On call" }).getByText("Ana Lima")).toHaveCount(6);
});

test.describe("without JavaScript", () => {
  test.use({ javaScriptEnabled: false });

  test("follow-ups and keys are managed", async ({ page }) => {
    await using server = await startServer({ keys: "- {key: key-of-root, role: admin, name: root}\n", objects: OBJECTS });
    await page.goto(server.url + POST_MORTEM);
    await signIn(page, "key-of-root");
    await formToggle(page, "Add follow-up").click();
    await page.getByLabel("What has to be done").fill("Bound the cache");
    await page.getByLabel("Owner").fill("Ana");
    await button(page, "Save follow-up").click();
    await button(page, "Mark as done").click();
    await expect(page.locator(".follow-ups")).toContainText("Ana · done");

    await page.goto(`${server.url}/settings`);
    const keys = page.getByRole("region", { name: "API keys" });
    await keys.getByRole("heading", { name: "API keys" }).click();
    await keys.getByLabel("Holder").fill("Rui");
    await button(page, "Create key").click();
    await expect(keys.getByText(/^opsdeck_/)).toBeVisible();
    await keys.getByRole("row", { name: /^Rui/ }).getByText("Revoke…").click();
    await button(page, "Revoke now").click();
    await expect(keys.getByRole("status")).toHaveText("The key is revoked.");
  });
});
