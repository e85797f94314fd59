// `opsdeck login` with a real OpenID provider, two replicas and a base path.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { OBJECTS } from "../approval-fixtures.ts";
import { expect, SIGNED_OUT, test } from "../fixtures.ts";
import { CLIENT, logIn, startProvider } from "../provider.ts";
import { startProxy, startReplicas } from "../replicas.ts";
import { BIN } from "../server.ts";

test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of 404|ERR_CONNECTION/] });

test("person signs in, approves and signs out", async ({ page }, info) => {
  await using proxy = await startProxy();
  await using provider = await startProvider(proxy.redirectUrl, { ana: ["sre"] });
  const access = { groups: "[{group: sre, role: operator}]", keys: "[{key: unused, role: viewer}]" };
  await using site = await startReplicas(proxy, { issuer: provider.issuer, client: CLIENT, objects: OBJECTS, ...access });
  const file = info.outputPath(".local/state/opsdeck/logins.json");
  const otherUrl = `${proxy.targets[0]}/ops`;

  function start(line: string, env = {}) {
    const child = spawn(BIN, line.split(" "), { env: { HOME: info.outputPath(), ...env }, timeout: info.timeout });
    let output = "";
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => (output += chunk));
    return { output: () => output, result: once(child, "close").then(([status]) => `${status} ${output}`) };
  }
  const run = (line: string, env = {}) => start(line, env).result;

  async function signIn(server: string) {
    const command = start(`login --no-browser --server ${server}`);
    await expect.poll(command.output).toMatch(/open \S+\n/);
    const link = new URL(/open (\S+)/.exec(command.output())![1]!);
    expect((await fetch(`http://127.0.0.1:${link.searchParams.get("port")}/?state=other&code=a`)).status).toBe(400);
    await page.goto(link.href);
    await logIn(page, "ana");
    await expect(page.getByText("You can close this tab.")).toBeVisible();
    return command.result;
  }

  // That URL sends the browser on to the public one, and must not get its code.
  expect(await signIn(otherUrl)).toMatch(/^2 .*Set --server to the public URL/s);
  expect(existsSync(file)).toBe(false);
  expect(await signIn(site.url)).toMatch(/^0 .*as ana@example.test \(operator\)/s);
  expect(statSync(file).mode & 0o777).toBe(0o600);

  expect(await run("approve api-latency --yes -o json")).toMatch(/^0 .*ana@example.test \(api-key: person:/s);
  expect(await run(`incidents --server ${otherUrl}`)).toMatch(/^2 .*not signed in/);
  expect(await run("incidents", { OPSDECK_API_KEY: "unused" })).toMatch(/^2 .*needs --server/);

  const copy = readFileSync(file);
  expect(await run("logout")).toMatch(/^0 .*Signed out/s);
  expect(await run("incidents")).toMatch(/^2 .*not signed in/);
  writeFileSync(file, copy);
  await expect.poll(() => run("incidents")).toMatch(/^2 .*the session has ended/);
});
