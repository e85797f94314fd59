// Prints the size of the first view (brotli) and fails if it is over the limit. English pages do
// not load pt-BR.js.
import { statSync } from "node:fs";

const LIMIT_KB = 450;

const sizes = ["app_bg.wasm", "app.js", "page.js", "main.css", "pt-BR.js"].map((name) => [name, statSync(`target/site/${name}.br`).size / 1024]);
const total = sizes.reduce((sum, [, size]) => sum + size, 0);
const parts = sizes.map(([name, size]) => `${name} ${size.toFixed(1)}`);
console.log(`first view: ${total.toFixed(1)} KB of ${LIMIT_KB} KB (${parts.join(", ")})`);
if (total > LIMIT_KB) {
  console.error("The browser bundle is too large. Find what grew, or discuss a new limit.");
  process.exit(1);
}
