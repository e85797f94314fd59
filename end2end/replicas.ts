// Two replicas with single sign-on, behind a proxy and under a base path. Works with any provider.
import type { Page } from "@playwright/test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, request as forward } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { close, listen } from "./provider.ts";
import { importObjects, killServer, spawnServer, stoppedServers } from "./server.ts";

const BASE_PATH = "/ops";

export type Proxy = AsyncDisposable & {
  /** URL of the dashboard, with the base path. */
  url: string;
  redirectUrl: string;
  /** URLs of the replicas. */
  targets: string[];
};

export type ReplicaOptions = {
  issuer: string;
  client: { id: string; secret: string };
  /** The list of groups and the list of API keys, as YAML. */
  groups: string;
  keys: string;
  objects: object[];
  args?: string[];
};

/** Starts the proxy. It comes first, because the provider and the replicas must know its URL. */
export async function startProxy(): Promise<Proxy> {
  const targets: string[] = [];
  let requests = 0;
  const server = createServer((request, response) => {
    const { method, headers, url: path = "" } = request;
    // Every sign-in starts on one replica and ends on the other.
    const step = ["start", "callback"].findIndex((name) => path.startsWith(`${BASE_PATH}/oidc/${name}`));
    const target = targets[step >= 0 ? step : requests++ % targets.length];
    const upstream = forward(`${target}${path}`, { method, headers, agent: false }, (answer) => {
      response.writeHead(answer.statusCode ?? 502, answer.headers).flushHeaders();
      answer.pipe(response);
    });
    upstream.on("error", () => response.destroy());
    response.on("close", () => upstream.destroy());
    request.pipe(upstream);
  });
  // For browsers, this is another site than a provider on 127.0.0.1, as in production.
  const url = `http://localhost:${await listen(server)}${BASE_PATH}`;
  return { url, redirectUrl: `${url}/oidc/callback`, targets, [Symbol.asyncDispose]: () => close(server) };
}

/** Starts two servers that share one embedded store, and adds them to the proxy. */
export async function startReplicas(proxy: Proxy, options: ReplicaOptions): Promise<AsyncDisposable & { url: string }> {
  const { issuer, client, groups, keys, objects, args = [] } = options;
  const { origin } = new URL(proxy.url);
  const directory = mkdtempSync(join(tmpdir(), "opsdeck-"));
  const file = (name: string, content: string) => {
    writeFileSync(join(directory, name), content);
    return join(directory, name);
  };
  importObjects(directory, objects);
  const flags = Object.entries({
    "--source": "embedded",
    "--data-dir": directory,
    "--metrics-listen": "127.0.0.1:0",
    "--base-path": BASE_PATH,
    "--public-url": origin,
    "--api-keys-file": file("keys.yaml", keys),
    "--session-secret-file": file("session-secret", "the-secret-that-all-replicas-share"),
    "--oidc-issuer": issuer,
    "--oidc-client-id": client.id,
    "--oidc-client-secret-file": file("client-secret", client.secret),
    "--oidc-groups-file": file("groups.yaml", groups),
  });
  const started = await Promise.allSettled([1, 2].map(() => spawnServer(["serve", ...flags.flat(), ...args])));
  const replicas = started.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
  const stop = async () => {
    stoppedServers.add(origin);
    await Promise.all(replicas.map(({ child }) => killServer(child)));
    rmSync(directory, { recursive: true });
  };
  const failure = started.find((result) => result.status === "rejected");
  if (failure) {
    await stop();
    throw failure.reason;
  }
  proxy.targets.push(...replicas.map(({ url }) => url));
  return { url: proxy.url, [Symbol.asyncDispose]: stop };
}

export const providerLink = (page: Page) => page.getByRole("link", { name: /^Sign in with / });
export const accountMenu = (page: Page) => page.locator("summary", { hasText: "account and theme" });
