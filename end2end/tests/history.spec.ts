// The history of an incident: its Timeline tab, its post-mortem, and the undo after its end.
import type { Page } from "@playwright/test";
import { address, expect, findViolations, hydrated, KEY, open, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { startPreview } from "../server.ts";

test.use({ storageState: SIGNED_OUT });

async function api(url: string, path: string, body?: object) {
  const headers = { "X-API-Key": KEY.admin, "Content-Type": "application/json" };
  const response = await fetch(`${url}/api/v1/${path}`, body ? { method: "POST", headers, body: JSON.stringify(body) } : { headers });
  return response.json();
}

async function enter(page: Page, url: string, path: string) {
  await page.goto(url);
  await signIn(page, KEY.admin);
  await expect(page.locator(".urgent")).toBeVisible();
  await open(page, url + path);
}

test("timeline has each action of a person", async ({ page }) => {
  await using preview = await startPreview();
  const [incident] = (await api(preview.url, "incidents?resource=booking-api")).items;
  await enter(page, preview.url, `${address("incidents", incident)}?tab=timeline`);
  const actions = { acknowledge: {}, assign: { assignee: "Tomasz" }, comment: { text: "Looking" }, snooze: { duration: "2h" } };
  for (const [verb, body] of Object.entries({ ...actions, resolve: { resolution: "Restarted" }, reopen: { reason: "It is back" } }))
    await api(preview.url, `incidents/${incident.name}/${verb}`, body);
  await expect(page.locator(".events li", { hasText: " by preview" })).toHaveText([
    /Acknowledged by preview/,
    /Assigned to Tomasz by preview/,
    /Comment by preview\s*Looking/,
    /Snoozed until .* by preview/,
    /Resolved by preview\s*Restarted/,
    /Reopened by preview\s*It is back/,
  ]);
  expect(await findViolations(page)).toEqual([]);
});

test("post-mortem has the fixes of all workloads, and an undo is offered", async ({ page }) => {
  test.slow();
  await using preview = await startPreview();
  const shared = (await api(preview.url, "incidents?pageSize=100")).items.find((it: any) => it.shared);
  const fixes = async () => (await api(preview.url, `incidents/${shared.name}/members`)).spec.items.map((it: any) => it.fix);
  const states = async () => (await fixes()).map((fix: any) => fix?.state);
  await expect.poll(states).toEqual(Array(4).fill("WaitingForApproval"));
  const items = (await fixes()).map(({ namespace, approval }: any) => ({ namespace, name: approval.name, planHash: approval.planHash }));
  await api(preview.url, "approvals/bulk", { items, approver: "Ana" });
  await expect.poll(states, { timeout: 40_000 }).toEqual(Array(4).fill("Fixed"));
  await api(preview.url, `incidents/${shared.name}/resolve`, {});

  await enter(page, preview.url, address("incidents", shared));
  await page.getByRole("link", { name: "Open post-mortem" }).click();
  await expect(page.locator(".prose")).toContainText("Fix: Roll back logship in digest to 1.9. Approved by preview.");
  for (const step of ["Fix approved by preview: ", "Fix applied: "]) await expect(page.locator(".events li", { hasText: step })).toHaveCount(4);

  await open(page, preview.url + address("incidents", shared));
  await page.getByRole("link", { name: "Roll back logship in digest to 1.9" }).click();
  await hydrated(page);
  await page.getByRole("button", { name: "Undo", exact: true }).click();
  await page.getByRole("link", { name: "Review the undo" }).click();
  await expect(page.getByRole("heading", { level: 1 })).toContainText("Undo: Roll back logship in digest");
  await expect(page.getByRole("link", { name: shared.description })).toBeVisible();
  await expect(page.getByRole("region", { name: "Fix" })).toContainText("logship:2.0");
  await page.getByRole("button", { name: "Approve", exact: true }).click();
  await expect(page.locator(".events")).toContainText("Fix approved by preview: Undo:");
});
