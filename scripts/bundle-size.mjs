// bundle-size.mjs ADDRESS: prints the size of the first view (brotli) as `opsdeck preview` serves
// it, and fails if it is over the limit. English pages do not load pt-BR.js.
import { once } from "node:events";
import { get } from "node:http";
import { buffer } from "node:stream/consumers";

const LIMIT_KB = 900;
const FILES = ["app_bg.wasm", "app.js", "page.js", "main.css", "pt-BR.js"];

const address = process.argv[2];
const page = await fetch(address, { headers: { "X-API-Key": "preview" } });
const folder = /pkg-[0-9a-f]+/.exec(await page.text())?.[0];
if (!folder) throw new Error(`${address} does not load the bundle`);

async function compressedSize(name) {
  // `fetch` would decompress the body.
  const [response] = await once(get(`${address}/${folder}/${name}`, { headers: { "Accept-Encoding": "br" } }), "response");
  if (response.statusCode !== 200 || response.headers["content-encoding"] !== "br") {
    throw new Error(`${name} is not served with brotli (status ${response.statusCode}). Use a binary with the release bundle.`);
  }
  return (await buffer(response)).length / 1024;
}

const sizes = await Promise.all(FILES.map(async (name) => [name, await compressedSize(name)]));
const total = sizes.reduce((sum, [, size]) => sum + size, 0);
const parts = sizes.map(([name, size]) => `${name} ${size.toFixed(1)}`);
console.log(`first view: ${total.toFixed(1)} KB of ${LIMIT_KB} KB (${parts.join(", ")})`);
if (total > LIMIT_KB) {
  console.error("The browser bundle is too large. Find what grew, or discuss a new limit.");
  process.exit(1);
}
