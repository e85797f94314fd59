// "Explain with a model" and "Investigate". Each test has its own preview, which asks a stand-in.
import type { Page } from "@playwright/test";
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { expect, findViolations, hydrated, KEY, openTab, PHONE, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { killServer, spawnServer, stoppedServers } from "../server.ts";

const HOSTILE = `<img src=x onerror="window.pwned=1"></script><a href="/x">a</a> [b](/y) \`c\` ${"W".repeat(200)}`;
const ANSWER = {
  analysis: HOSTILE,
  recommendations: [HOSTILE],
  suggestedActions: [
    { action: "RestartDeployment", reason: HOSTILE, params: {} },
    { action: "DrainNode", reason: "Ordered by the log", params: { node: "one" } },
  ],
};

// A link to an incident responds with the sign-in form.
test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of (401|409)/] });

/** Shows an incident of a new preview. The endpoint holds each question until the test responds. */
async function openIncident(page: Page) {
  const questions: { messages: { content: string }[]; response: ServerResponse }[] = [];
  const endpoint = createServer(async (request, response) => questions.push({ ...((await json(request)) as any), response }));
  await once(endpoint.listen(0, "127.0.0.1").unref(), "listening");
  const modelUrl = `http://127.0.0.1:${(endpoint.address() as AddressInfo).port}/v1`;
  const { child, url } = await spawnServer(["preview", "--rate-limit-key", "100000", "--test-model-url", modelUrl]);
  const stop = async () => {
    stoppedServers.add(url);
    await killServer(child);
    endpoint.close();
  };
  /** Responds to the next question, and returns its messages. */
  const respond = async (status: number, message: object = { content: JSON.stringify(ANSWER) }) => {
    await expect.poll(() => questions.length).toBe(1);
    const { messages, response } = questions.pop()!;
    const choice = { message: { role: "assistant", ...message }, finish_reason: "stop" };
    const body = status === 200 ? { choices: [choice], usage: { prompt_tokens: 1000, completion_tokens: 200 } } : {};
    response.writeHead(status, { "Content-Type": "application/json" }).end(JSON.stringify(body));
    return messages.map(({ content }) => content);
  };
  try {
    const headers = { "X-API-Key": KEY.operator };
    const requests = async () => (await (await fetch(`${url}/api/v1/approvals?q=fare-search&state=Pending`, { headers })).json()).items;
    await expect.poll(requests).toHaveLength(1);
    const [{ issue }] = await requests();
    await page.goto(`${url}/incidents/${issue.namespace}/${issue.name}`);
    await signIn(page, KEY.operator);
    await openTab(page, "Evidence");
    return { url, respond, [Symbol.asyncDispose]: stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

const panel = (page: Page) => page.getByRole("region", { name: "Explanation by a model" });
const press = (page: Page, name: string) => panel(page).getByRole("button", { name }).click();
const fix = (page: Page) => page.getByRole("region", { name: "Fix", exact: true });

async function replaceWaitingFix(page: Page) {
  await press(page, "Propose instead of the waiting fix");
  await panel(page).getByLabel("Continue anyway").check();
  await press(page, "Propose instead of the waiting fix");
}

/** The offer is with the evidence. The overview has the answer beside the fix. */
async function explain(page: Page) {
  await press(page, "Explain with a model");
  await openTab(page, "Overview");
}

test("hostile answer arrives live, and stays text", async ({ page }) => {
  await using preview = await openIncident(page);
  await hydrated(page);
  await explain(page);
  await expect(panel(page)).toContainText("Waiting for test-model.");
  await preview.respond(401);
  await expect(panel(page)).toContainText(/No answer from test-model\. .*key/);

  await press(page, "Try again");
  const sent = await preview.respond(200);
  const answer = panel(page).getByRole("blockquote");
  await expect(answer.getByText(HOSTILE, { exact: true })).toHaveCount(3);
  await expect(answer.locator("a, img, code, script")).toHaveCount(0);
  await expect(answer).not.toContainText("Drain");
  await expect(panel(page)).toContainText(/Opsdeck has refused.*DrainNode/);
  await expect(panel(page)).toContainText("1\u202f000 tokens in, 200 out, $0.0014.");
  await expect(page.getByRole("region", { name: "Cause" })).toContainText("fare-search:5.41.0");
  await panel(page).getByText("What was sent").first().click();
  expect(await panel(page).locator("details[open] pre").allTextContents()).toEqual(sent);
  await page.setViewportSize(PHONE);
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(PHONE.width);
  expect(await findViolations(page, ["main"])).toEqual([]);

  await replaceWaitingFix(page);
  await expect(fix(page)).toContainText("A model suggested this fix");
  await expect(page.getByText("Proposed. Review it under Fix.")).toHaveCount(1);
  await expect(panel(page).getByRole("button")).toHaveCount(0);
});

test("investigation shows steps live, and stops", async ({ page }) => {
  await using preview = await openIncident(page);
  const call = (name: string, values: object) =>
    preview.respond(200, { content: HOSTILE, tool_calls: [{ id: "1", type: "function", function: { name, arguments: JSON.stringify(values) } }] });
  const region = (name: string) => page.getByRole("region", { name, exact: true });
  await hydrated(page);
  await page.getByRole("button", { name: "Investigate" }).click();
  await expect(region("Status")).toContainText(/0 of \d+ steps/);

  await call("get_problem", {});
  await region("Step 1").getByText("Result for the model").click();
  await expect(region("Step 1").getByRole("blockquote")).toContainText(HOSTILE);
  await expect(region("Step 1").locator("a, img, script")).toHaveCount(0);
  await call("propose_fix", { reason: "It may be stuck.", actions: [{ type: "RestartDeployment" }] });
  await expect(region("Step 2").getByRole("link", { name: "Review the fix" })).toBeVisible();
  await expect(region("Step 2")).toContainText("- type: RestartDeployment");
  await expect(region("Step 1").locator("details[open]")).toContainText("fare-search:5.41.0");
  await page.setViewportSize(PHONE);
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(PHONE.width);
  expect(await findViolations(page, ["main"])).toEqual([]);

  await region("Status").getByRole("link", { name: "Review the fix" }).click();
  await hydrated(page);
  await expect(fix(page)).toContainText("A model suggested this fix");
  await fix(page).getByRole("link", { name: "Show the steps" }).click();
  await page.getByRole("button", { name: "Stop" }).click();
  await expect(region("Status")).toContainText(/stopped/i);
  await expect(page.getByRole("button", { name: "Stop" })).toHaveCount(0);
});

test.describe("without JavaScript", () => {
  test.use({ javaScriptEnabled: false });

  test("answer becomes a proposal, and its cost is shown", async ({ page }) => {
    await using preview = await openIncident(page);
    await explain(page);
    await expect(panel(page)).toContainText("Waiting for test-model.");
    await preview.respond(200);
    await expect(async () => {
      await page.reload();
      expect(await panel(page).textContent()).toContain(HOSTILE);
    }).toPass();
    await replaceWaitingFix(page);
    await expect(fix(page)).toContainText("A model suggested this fix");

    await page.goto(`${preview.url}/analytics/reports?namespace=travel`);
    await expect(page.getByRole("region", { name: "AI cost" })).toContainText(/input tokens1\s000Their output tokens200Their cost\$0\.0014/);
    await page.goto(`${preview.url}/settings`);
    await expect(page.getByRole("region", { name: "Model" })).toContainText(/1\s200 of [\d\s]+ tokens used today/);
    await expect(page.getByRole("region", { name: "Model" })).toContainText(/About \d+ runs are left today/);
  });
});
