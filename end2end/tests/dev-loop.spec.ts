// Runs `make dev` in a copy of the checkout, and edits its sources.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { join } from "node:path";
import { expect, hydrated, KEY, signIn, SIGNED_OUT, test } from "../fixtures.ts";

const BUILD = { timeout: 30 * 60_000 };
const REBUILD = { timeout: 5 * 60_000 };

// The compiled dependencies come along, so that only the crates of the workspace are built.
const COPY = `set -euo pipefail
  git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -x -C "$0"
  mkdir "$0/target" && cd "$CARGO_TARGET_DIR"
  find . \\( -name incremental -o -name '*opsdeck*' \\) -prune -o -type f \\( -path './debug/*' -o -path '*/wasm-dev/*' \\) \\
    -print0 | xargs -0 cp -a --parents -t "$0/target"`;

async function freePorts(count: number) {
  const servers = Array.from({ length: count }, () => createServer().listen(0, "127.0.0.1"));
  await Promise.all(servers.map((server) => once(server, "listening")));
  const ports = servers.map((server) => String((server.address() as AddressInfo).port));
  await Promise.all(servers.map((server) => once(server.close(), "close")));
  return ports;
}

function replaceIn(file: string, text: string, replacement: string) {
  const content = readFileSync(file, "utf8");
  expect(content).toContain(text);
  writeFileSync(file, content.replaceAll(text, replacement));
}

const responds = (url: string) => fetch(url).then(({ ok }) => ok, () => false);

async function startLoop() {
  // Below the checkout, Cargo would add the flags of both configurations. /tmp can be too small.
  const folder = mkdtempSync(join(process.env["OPSDECK_CACHE"]!, "dev-loop-"));
  execFileSync("bash", ["-c", COPY, folder], { cwd: ".." });
  const [port, previewPort] = await freePorts(2);
  replaceIn(join(folder, "Trunk.toml"), "= 8086", `= ${port}`);
  replaceIn(join(folder, "Trunk.toml"), ":8087", `:${previewPort}`);
  const env = { ...process.env, ARGS: undefined, MAKEFLAGS: undefined, CARGO_TARGET_DIR: undefined };
  const make = spawn("make", ["dev"], { cwd: folder, env, stdio: ["ignore", "pipe", "pipe"] });
  let output = "";
  for (const stream of [make.stdout, make.stderr]) {
    stream.on("data", (chunk) => (output += chunk)).pipe(process.stderr);
  }
  return {
    folder,
    make,
    url: `http://127.0.0.1:${port}`,
    previewUrl: `http://127.0.0.1:${previewPort}/trunk/readyz`,
    previewStarts: () => output.split("Starting the preview").length - 1,
    [Symbol.asyncDispose]: async () => {
      if (make.kill()) await once(make, "exit");
      rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}

// An open page loses its event stream while the preview restarts.
test.use({ storageState: SIGNED_OUT, expectedMessages: [/The build has failed|ERR_INCOMPLETE_CHUNKED_ENCODING|status of 500/] });

test("edits reach the open page, which hydrates", async ({ page }) => {
  test.setTimeout(BUILD.timeout + 3 * REBUILD.timeout);
  await using loop = await startLoop();
  const frame = join(loop.folder, "app/src/components/frame.rs");

  await test.step("Trunk's address shows the dashboard", async () => {
    // After a failed build, Trunk listens too, and responds with an error.
    const isListening = () => fetch(loop.url).then(() => true, () => false);
    await expect.poll(async () => loop.make.exitCode !== null || (await isListening()), BUILD).toBe(true);
    expect(await responds(loop.previewUrl)).toBe(true);
    await page.goto(loop.url);
    await signIn(page, KEY.admin);
    await hydrated(page);
  });

  await test.step("a style changes without a new preview", async () => {
    const reference = () => fetch(`${loop.url}/trunk/docs/api`).then((response) => response.text());
    await reference();
    appendFileSync(join(loop.folder, "style/base.css"), "body { --edited: yes; }\n");
    await expect(page.locator("body")).toHaveCSS("--edited", "yes", REBUILD);
    await hydrated(page);
    expect(loop.previewStarts()).toBe(1);
    expect(await reference()).toContain(await page.locator("link[rel=stylesheet]").getAttribute("href"));
  });

  await test.step("a compile error leaves the preview running", async () => {
    const failure = page.waitForEvent("console", { ...REBUILD, predicate: (message) => message.text().includes("build has failed") });
    replaceIn(frame, '<main id="main"', '<button on:click=undefined_name>"Edited"</button><main id="main"');
    await failure;
    expect(await responds(loop.previewUrl)).toBe(true);
  });

  await test.step("the server renders a new element, and the bundle handles its event", async () => {
    replaceIn(frame, "undefined_name", '|_| document().set_title("Clicked")');
    const button = page.getByRole("button", { name: "Edited" });
    await expect(button).toBeAttached(REBUILD);
    await hydrated(page);
    await button.dispatchEvent("click");
    await expect(page).toHaveTitle("Clicked");
  });

  await test.step("the preview exits with Trunk", async () => {
    await page.goto("about:blank");
    loop.make.kill();
    await expect.poll(() => responds(loop.previewUrl)).toBe(false);
  });
});
