// `opsdeck diagnose --web` shows the problems of a recorded cluster.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, findViolations, hydrated, openTab, PHONE, rows, SIGNED_OUT, test } from "../fixtures.ts";
import { BIN, stopServer } from "../server.ts";

test.use({ storageState: SIGNED_OUT });

const TIME = "2026-01-01T12:00:00Z";

/** Returns a pod that runs, or whose image does not exist. */
function pod(name: string, ready: boolean): object {
  const waiting = { reason: "ErrImagePull", message: "shop:9: not found" };
  const state = ready ? { running: { startedAt: TIME } } : { waiting };
  const conditions = [
    { type: "PodScheduled", status: "True" },
    { type: "Ready", status: ready ? "True" : "False", lastTransitionTime: TIME },
  ];
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace: "shop", creationTimestamp: TIME },
    spec: { nodeName: "one", containers: [{ name: "app", image: "shop:9" }] },
    status: {
      phase: ready ? "Running" : "Pending",
      conditions,
      containerStatuses: [{ name: "app", image: "shop:9", imageID: "", ready, restartCount: 0, state }],
    },
  };
}

/** Returns a recording in which the sidecar of the sample data has broken these workloads. */
function sharedChange(workloads: string[]): string {
  const seconds = (age: string) => [...age.matchAll(/(\d+)([dms])/g)].reduce((sum, [, count, unit]) => sum + Number(count) * { d: 86_400, m: 60, s: 1 }[unit!]!, 0);
  const copies = (file: string) =>
    workloads.map((workload) => {
      const [namespace, name] = workload.split("/");
      const values: Record<string, string> = { namespace: namespace!, name: name!, node: "worker", note: "" };
      return readFileSync(`../samples/shared-change/${file}`, "utf8").replace(/\$(\w+)/g, (_, key) => values[key]!);
    });
  const recording = [...copies("workload.yaml"), ...copies("log.txt")].join("");
  return recording.replace(/now-(\w+)/g, (_, age) => new Date(Date.parse(TIME) - seconds(age) * 1000).toISOString().replace(".000", ""));
}

/** Starts the dashboard on a recording, and returns the link that signs in. */
async function diagnose(objects: object[] | string): Promise<AsyncDisposable & { link: string }> {
  const directory = mkdtempSync(join(tmpdir(), "opsdeck-"));
  const file = join(directory, "recording.json");
  writeFileSync(file, typeof objects === "string" ? objects : JSON.stringify({ apiVersion: "v1", kind: "List", items: objects }));
  const child = spawn(BIN, ["diagnose", "--web", "-f", file], { stdio: ["ignore", "pipe", "ignore"] });
  const [output] = await once(child.stdout, "data");
  const link = /http:\S+/.exec(String(output))![0];
  return { link, [Symbol.asyncDispose]: () => stopServer(child, link, directory) };
}

test("healthy cluster shows what was checked", async ({ page }) => {
  await using server = await diagnose([pod("cart", true), pod("search", true)]);
  await page.goto(server.link);
  await hydrated(page);
  const diagnosis = page.getByRole("region", { name: "Diagnosis" });
  await expect(diagnosis).toContainText("No problems found.");
  await expect(diagnosis).toContainText("2 pods");
  await expect(diagnosis).toContainText("Recording recording.json");
  await expect(diagnosis).toContainText("the recording lacks them: events, nodes");
  await expect(page.getByRole("banner").getByRole("status")).toHaveText("Recording");
  expect(await findViolations(page)).toEqual([]);
});

for (const javaScriptEnabled of [true, false]) {
  test.describe(javaScriptEnabled ? "with JavaScript" : "without JavaScript", () => {
    test.use({ javaScriptEnabled });

    test("pages of a shared table have every workload", { tag: "@slow" }, async ({ page }) => {
      const workloads = Array.from({ length: 25 }, (_, index) => `${index < 13 ? "bank" : "shop"}/service-${index + 10}`);
      await using server = await diagnose(sharedChange(workloads));
      await page.goto(server.link);
      await page.locator(".urgent").getByRole("link", { name: "logship 2.0 broke 25 workloads" }).click();
      if (javaScriptEnabled) await hydrated(page);
      const table = page.getByRole("region", { name: "Workloads" });
      const names = rows(page).locator(".c-member");
      await expect(table.getByRole("heading", { level: 2 })).toHaveText("25 down");
      await expect(names).toHaveText(workloads.slice(0, 20));

      await table.getByRole("link", { name: "Next" }).click();
      await expect(names).toHaveText(workloads.slice(20));
      await expect(table.getByRole("heading", { level: 2 })).toHaveText("25 down");
      await expect(table.getByRole("link", { name: "Next" })).toHaveCount(0);

      await page.goto(page.url().replace("page=2", "page=9"));
      await table.getByRole("link", { name: "Previous" }).click();
      await expect(names).toHaveText(workloads.slice(20));

      await openTab(page, "Logs");
      const logs = page.getByRole("region", { name: "Logs" });
      await expect(logs.getByRole("listitem")).toHaveCount(20);
      await logs.getByRole("link", { name: "Next" }).click();
      await expect(logs.getByRole("listitem")).toHaveText(workloads.slice(20).map((name) => new RegExp(`${name}.*FATAL config`)));
    });
  });
}

for (const { name, viewport } of [{ name: "desktop", viewport: { width: 1360, height: 860 } }, { name: "phone", viewport: PHONE }]) {
  test.describe(name, () => {
    test.use({ viewport });

    test("incident shows cause, evidence and fix", async ({ page }) => {
      await using server = await diagnose([pod("checkout", false)]);
      await page.goto(server.link);
      await hydrated(page);
      await page.getByRole("main").getByRole("link", { name: "checkout: image not found" }).click();
      await expect(page.getByRole("heading", { level: 1 })).toHaveText("checkout: image not found");
      const cause = page.getByRole("region", { name: "Cause" });
      await expect(cause).toContainText("The image shop:9 does not exist.");
      await expect(cause).toContainText("shop:9: not found");
      await expect(cause.getByText("The image shop:9 does not exist.")).toBeInViewport({ ratio: 1 });
      await expect(cause).toContainText("0/1 ready · failing at the time of the recording");
      await expect(page.getByRole("region", { name: "Fix" }).getByRole("code").first()).toContainText("kubectl ");
      await expect(page.getByRole("region", { name: "Fix" })).toContainText("This dashboard is read-only.");
      await expect(page.getByRole("region", { name: "Fix" }).getByRole("code").last()).toHaveText("opsdeck fix -n shop");
      await openTab(page, "Evidence");
      await expect(page.getByRole("region", { name: "Evidence" })).toContainText("ErrImagePull, not ready");
      expect(await findViolations(page)).toEqual([]);
    });
  });
}
