// Playwright starts `opsdeck preview` on a free port and stops it after the tests.
import { defineConfig } from "@playwright/test";
import { BIN, freePort } from "./server.ts";

// Workers also load this file. They inherit the variable, so that all use the same port.
const port = (process.env["OPSDECK_TEST_PORT"] ??= await freePort());
const baseURL = `http://127.0.0.1:${port}`;

export default defineConfig({
  outputDir: "test-results",
  // A test that passes only after a retry has found a bug.
  retries: 0,
  forbidOnly: !!process.env["CI"],
  fullyParallel: true,
  workers: 2,
  // Two browsers and their servers share two cores.
  timeout: 60_000,
  expect: { timeout: 10_000 },
  reporter: [["list"]],
  use: {
    baseURL,
    locale: "en-GB",
    timezoneId: "Europe/Berlin",
    viewport: { width: 1360, height: 860 },
    trace: { mode: "retain-on-failure", screenshots: false },
    launchOptions: {
      executablePath: process.env["CHROMIUM"] ?? "/usr/bin/chromium",
      args: [
        "--no-sandbox",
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
    { name: "tests", testDir: "tests" },
    { name: "shots", testDir: "shots", testMatch: "*.shots.ts" },
  ],
  webServer: {
    command: `"${BIN}" preview --no-simulation --listen 127.0.0.1:${port} --rate-limit-key 100000`,
    url: `${baseURL}/readyz`,
    timeout: 30_000,
    env: { RUST_LOG: "warn" },
    stderr: "pipe",
  },
});
