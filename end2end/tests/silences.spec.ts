// The tasks with which a team tells Opsdeck what it knows. Each takes at most three steps.
import { expect, hydrated, open, PHONE, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { button, field, formToggle, incident, INCIDENT, KEYS, openSignedIn } from "../approval-fixtures.ts";
import { startServer } from "../server.ts";
import type { Page } from "@playwright/test";

test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of (400|401)/] });

const start = () => startServer({ keys: KEYS, objects: [incident("api-latency"), incident("api-next")] });

const group = (page: Page, name: string) => page.getByRole("region", { name, exact: true });
const submit = (page: Page) => button(page, /^Silence/);

test("phone silences a namespace with three taps and a reason", async ({ page }) => {
  await using server = await start();
  await page.setViewportSize(PHONE);
  await openSignedIn(page, server.url + INCIDENT);
  await page.getByRole("main").getByRole("link", { name: "Silence", exact: true }).click();
  await hydrated(page);
  await expect(submit(page)).toBeInViewport({ ratio: 1 });
  await page.getByRole("radio", { name: /^Namespace shop/ }).check();
  await field(page, "Reason").fill("Load test");
  await submit(page).click();
  await expect(page).toHaveURL(server.url + INCIDENT);
  await expect(page.getByRole("main")).toContainText("Silenced for");

  await open(page, `${server.url}/silences`);
  const active = group(page, "Active");
  await expect(active).toContainText(/Namespace shop.*Load test.*2 open incidents/);
  await active.getByText("Extend", { exact: true }).click();
  await button(page, "4 hours").click();
  await expect(active).toContainText(/(4 h \d+ min|5 h) left/);
  await button(page, "End now").click();
  await expect(group(page, "Ended").getByRole("link", { name: "Repeat" })).toBeVisible();
});

test("false alarm is dismissed and silenced", async ({ page }) => {
  await using server = await start();
  await openSignedIn(page, server.url + INCIDENT);
  await formToggle(page, "Not an incident").click();
  await field(page, "Why it is a false alarm").fill("Nightly backup");
  await button(page, "Dismiss").click();
  await expect(page.getByRole("main")).toContainText("Dismissed by sre-mira");
  await button(page, "Silence it for 7 days").click();
  await expect(group(page, "Active")).toContainText(/api.*Nightly backup/);
});

test("corrected diagnosis shows on the next incident", async ({ page }) => {
  await using server = await start();
  await openSignedIn(page, server.url + INCIDENT);
  await page.locator(".more-acts > summary").click();
  await formToggle(page, "Correct").click();
  await field(page, "Actual severity").selectOption("low");
  await field(page, "Actual cause").fill("Expired license");
  await button(page, "Save correction").click();
  await expect(page.getByRole("main")).toContainText("Severity: low instead of critical");
  await open(page, `${server.url}/incidents/shop/api-next`);
  await expect(page.getByRole("main")).toContainText(/corrected an earlier incident.*Expired license/);
});

test("maintenance is planned and called off", async ({ page }) => {
  await using server = await start();
  await openSignedIn(page, `${server.url}/silences/new`);
  await field(page, "Namespace").fill("shop");
  await page.getByText("Start later").click();
  await page.getByRole("radio", { name: "Until" }).check();
  await field(page, "Start (").fill("2099-01-01T22:00");
  await expect(page.getByRole("main")).toContainText("Matches 2 open incidents");
  await field(page, "End (").fill("2099-01-01T02:00");
  await field(page, "Reason").fill("Database upgrade");
  await submit(page).click();
  await expect(page.getByRole("alert")).toContainText("Not done.");
  await field(page, "End (").fill("2099-01-02T02:00");
  await submit(page).click();
  await expect(group(page, "Planned")).toContainText(/Database upgrade.*for 4 h/);
  await button(page, "Cancel").click();
  await expect(page.getByRole("main")).toContainText("No active or planned silences.");
});

test("incident is declared from the list", async ({ page }) => {
  await using server = await start();
  await openSignedIn(page, `${server.url}/incidents`);
  await page.getByRole("link", { name: "Declare an incident" }).click();
  await field(page, "Title").fill("Charged twice");
  await field(page, "Namespace").fill("shop");
  await button(page, "Declare incident").click();
  await expect(page.getByRole("heading", { level: 1 })).toContainText("Charged twice");
});

test.describe("without JavaScript", () => {
  test.use({ javaScriptEnabled: false });

  test("forms of a team work", async ({ page }) => {
    await using server = await start();
    const main = page.getByRole("main");
    await page.goto(server.url + INCIDENT);
    await signIn(page, "key-of-mira");
    await page.locator(".more-acts > summary").click();
    await formToggle(page, "Correct").click();
    await field(page, "Actual severity").selectOption("low");
    await button(page, "Save correction").click();
    await expect(main).toContainText("Severity: low instead of critical");
    await formToggle(page, "Not an incident").click();
    await field(page, "Why it is a false alarm").fill("Nightly backup");
    await button(page, "Dismiss").click();
    await button(page, "Silence it for 7 days").click();
    await button(page, "End now").click();

    await page.getByRole("link", { name: "New silence" }).click();
    await field(page, "Namespace").fill("shop");
    await page.getByRole("radio", { name: "4 hours" }).check();
    await field(page, "Reason").fill("Load test");
    await button(page, "Show matches").click();
    await expect(main).toContainText("Matches 1 open incident");
    await submit(page).click();
    await expect(group(page, "Active")).toContainText("Load test");

    await page.goto(`${server.url}/declare`);
    await field(page, "Title").fill("Charged twice");
    await field(page, "Namespace").fill("No Name");
    await button(page, "Declare incident").click();
    await expect(page.getByRole("alert")).toContainText("Invalid namespace");
    await field(page, "Namespace").fill("shop");
    await button(page, "Declare incident").click();
    await expect(page.getByRole("heading", { level: 1 })).toContainText("Charged twice");
  });
});
