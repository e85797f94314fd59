import { defineConfig } from "@playwright/test";
import { availableParallelism } from "node:os";

const EVERY_PAGE = "every-page.spec.ts";
const DEV_LOOP = "dev-loop.spec.ts";
// A browser test takes seconds of CPU time, so `make test` runs only these files, without
// their tests marked `@slow`. They cover sessions, hostile text, hydration, live updates, and the
// path from an incident to its fix.
const CORE = [
  "agents",
  "approvals",
  "authentication",
  "diagnosis",
  "hydration",
  "incident-page",
  "incidents",
  "injection",
  "live",
  "login",
  "operations",
  "sign-in",
  "tour",
  "user-switch",
];
// Playwright matches against the path, the title and the tags, joined by spaces.
const IS_CORE = new RegExp(`/(${CORE.join("|")})\\.spec\\.ts (?!.*@slow)`);

export default defineConfig({
  globalSetup: "./global-setup.ts",
  outputDir: "test-results",
  // A test that passes only after a retry has found a bug.
  retries: 0,
  // A forgotten `test.only` would let the stage pass without the other tests. Select with ARGS.
  forbidOnly: true,
  fullyParallel: true,
  // Each worker keeps a browser and a server busy.
  workers: Math.max(1, Math.floor(availableParallelism() / 2)),
  timeout: 60_000,
  expect: { timeout: 10_000 },
  reporter: [["list"]],
  use: {
    // Each worker loads this file again, after the global setup has set the variable.
    baseURL: process.env["OPSDECK_TEST_URL"],
    locale: "en-GB",
    timezoneId: "Europe/Berlin",
    viewport: { width: 1360, height: 860 },
    // With snapshots, every test would save a copy of the bundle. `--trace on` records them.
    trace: { mode: "retain-on-failure", screenshots: false, snapshots: false },
    screenshot: "only-on-failure",
    launchOptions: {
      executablePath: process.env["CHROMIUM"] ?? "/usr/bin/chromium",
      args: [
        "--disable-gpu",
        "--disable-quic",
        "--no-first-run",
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync",
      ],
    },
  },
  projects: [
    { name: "core", testDir: "tests", grep: IS_CORE },
    { name: "slow", testDir: "tests", testIgnore: [EVERY_PAGE, DEV_LOOP], grepInvert: IS_CORE },
    { name: "every-page", testDir: "tests", testMatch: EVERY_PAGE },
    { name: "dev-loop", testDir: "tests", testMatch: DEV_LOOP },
    { name: "shots", testDir: "shots", testMatch: "*.shots.ts" },
  ],
});
