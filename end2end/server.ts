// Starts a separate server with an embedded store for one test.
import { expect } from "@playwright/test";
import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export const BIN = process.env["OPSDECK_BIN"] ?? "../target/debug/opsdeck";

const STARTED = /server started address=(\S+) /;

/** URLs of the servers that the current test has stopped. */
export const stoppedServers = new Set<string>();

export type TestServer = AsyncDisposable & {
  url: string;
  /** Folder of the embedded store. */
  directory: string;
  /** Replaces the API keys, and waits until `key` gets `status`. */
  setKeys: (yaml: string, key: string, status: number) => Promise<void>;
  /** Adds or replaces objects from another process. */
  importObjects: (objects: object[]) => void;
  /** Sends a write to the API and returns the status. */
  post: (key: string, path: string, body?: object) => Promise<number>;
};

/** Starts the binary on a free port, and waits until it is ready. */
export async function spawnServer(args: string[], env?: Record<string, string>) {
  // Port 0 avoids a race with other processes for a free port. RUST_LOG could hide the address.
  const child = spawn(BIN, [...args, "--listen", "127.0.0.1:0"], {
    stdio: ["ignore", "ignore", "pipe"],
    env: { ...process.env, RUST_LOG: undefined, ...env, OPSDECK_LOG: "text" },
  });
  let log = "";
  child.stderr.on("data", (chunk) => (log += chunk));
  try {
    await expect.poll(() => log, { timeout: 50_000, intervals: [50] }).toMatch(STARTED);
    const url = `http://${STARTED.exec(log)![1]}`;
    await expect(async () => expect((await fetch(`${url}/readyz`)).ok).toBe(true)).toPass({ timeout: 30_000, intervals: [50] });
    return { child, url };
  } catch (error) {
    await killServer(child);
    throw error;
  }
}

/** Starts the preview of `make run`. */
export async function startPreview() {
  const { child, url } = await spawnServer(["preview", "--samples", "own"]);
  const stop = async () => {
    stoppedServers.add(url);
    await killServer(child);
  };
  return { url, [Symbol.asyncDispose]: stop };
}

/** Ends a server at once. After SIGTERM, it would drain its connections for seconds. */
export async function killServer(child: ChildProcess) {
  if (child.kill("SIGKILL")) await once(child, "exit");
}

/** Adds or replaces objects in the embedded store of a folder. */
export function importObjects(directory: string, items: object[]) {
  const input = JSON.stringify({ apiVersion: "v1", kind: "List", items });
  execFileSync(BIN, ["import", "--data-dir", directory, "-f", "-"], { input });
}

type ServerOptions = { keys: string; objects?: object[]; args?: string[]; env?: Record<string, string> };

export async function startServer({ keys, objects = [], args = [], env }: ServerOptions): Promise<TestServer> {
  const directory = mkdtempSync(join(tmpdir(), "opsdeck-"));
  const file = join(directory, "keys.yaml");
  writeFileSync(file, keys);
  if (objects.length > 0) importObjects(directory, objects);
  const { child, url } = await spawnServer(
    ["serve", "--source", "embedded", "--data-dir", directory, "--api-keys-file", file, "--metrics-listen", "127.0.0.1:0", ...args],
    env,
  );
  return {
    url,
    directory,
    setKeys: async (yaml, key, status) => {
      // The server must not read a partly written file.
      writeFileSync(`${file}.new`, yaml);
      renameSync(`${file}.new`, file);
      const request = () => fetch(`${url}/api/v1/whoami`, { headers: { "X-API-Key": key } });
      await expect(async () => expect((await request()).status).toBe(status)).toPass({ timeout: 20_000, intervals: [100] });
    },
    importObjects: (items) => importObjects(directory, items),
    post: async (key, path, body = {}) => {
      const headers = { "X-API-Key": key };
      const response = await fetch(`${url}/api/v1${path}`, { method: "POST", headers, body: JSON.stringify(body) });
      return response.status;
    },
    [Symbol.asyncDispose]: () => stopServer(child, url, directory),
  };
}

/** Stops a server and removes its files. */
export async function stopServer(child: ChildProcess, url: string, directory: string) {
  stoppedServers.add(new URL(url).origin);
  await killServer(child);
  rmSync(directory, { recursive: true });
}
