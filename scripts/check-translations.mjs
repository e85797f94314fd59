// Fails if a text that the code translates has no translation, or if the placeholders differ.
// Also fails if the server has a translation that no code uses, as after a rewording.
// end2end/tests/language.spec.ts checks the labels that come from constants.
import { readFileSync, readdirSync } from "node:fs";

const FILE = "app/locales/pt-BR.json";

const translations = JSON.parse(readFileSync(FILE, "utf8"));
const sources = readdirSync("app", { recursive: true }).filter((name) => /\.(rs|js)$/.test(name));
const calls = sources.flatMap((name) => [...readFileSync(`app/${name}`, "utf8").matchAll(/\btr(?:_format!)?\(\s*"([^"]*)"/g)]);
const placeholders = (text) => text.split("{}").length;

for (const text of new Set(calls.map((call) => call[1]))) {
  if (text in translations && placeholders(text) === placeholders(translations[text])) continue;
  console.error(`${FILE}: add a translation of "${text}" with the same number of {}`);
  process.exitCode = 1;
}

// The keys of the server have a capital first letter.
const SERVER_FILE = "server/locales/pt-BR.json";
const STORED_FILE = "server/locales/pt-BR.stored.json";
const [ofServer, ofStored] = [SERVER_FILE, STORED_FILE].map((file) => JSON.parse(readFileSync(file, "utf8")));
const known = { ...translations, ...ofStored, ...ofServer };
const PHRASES = /\b(?:phrase!|Evidence::new)\(\s*"((?:[^"\\]|\\.)*)"/gs;
const PHRASED_TYPES = /\bPhrased, thiserror::Error\)\].*?(?:\n\}|\);)\n/gs;
const ERRORS = /#\[error\(\s*"((?:[^"\\]|\\.)*)"/gs;
const LITERALS = /r(#*)"(.*?)"\1|'(?:\\.|[^\\'])'|"((?:[^"\\]|\\.)*)"/gs;
// The rules also have constant sentences. Only the terminal shows those about tables and bare logs.
const SENTENCES = /"([A-Z](?:[^"\\\n]|\\.)* \S*\.)"/gs;
const HAS_SENTENCES = /^crates\/diagnosis\/|^crates\/(api|domain)\/.*\/(why|no_fix|skipped)\.rs$/;
const TERMINAL_ONLY = /^crates\/diagnosis\/src\/excerpts\/(ends|log|rows)\.rs$/;

const capitalized = (text) => text.replace(/^./, (first) => first.toUpperCase());
const keyOf = (literal) => capitalized(literal.replace(/\\\n\s*|\\(?=")/g, "").replaceAll("\\n", "\n").replace(/\{[^}]*\}/g, "{}"));
const paths = ["crates", "server/src"].flatMap((root) => readdirSync(root, { recursive: true }).map((name) => `${root}/${name}`));
const used = new Set();
for (const path of paths.filter((path) => /\/src\/.*\.rs$/.test(path) && !/\/tests(\/|\.rs$)/.test(path))) {
  const [code] = readFileSync(path, "utf8").replace(/^ *\/\/.*/gm, "").split("mod tests {");
  for (const [, , raw, literal] of code.matchAll(LITERALS)) used.add(keyOf(raw ?? literal ?? ""));
  if (TERMINAL_ONLY.test(path)) continue;
  const errors = (code.match(PHRASED_TYPES) ?? []).join("").matchAll(ERRORS);
  const sentences = HAS_SENTENCES.test(path) ? code.matchAll(SENTENCES) : [];
  for (const [, literal] of [...code.matchAll(PHRASES), ...errors, ...sentences]) {
    const key = keyOf(literal);
    if (!/[a-z]/.test(key) || (key in known && placeholders(key) === placeholders(known[key]))) continue;
    console.error(`${SERVER_FILE}: add a translation of "${key}" with the same number of {}`);
    process.exitCode = 1;
  }
}
for (const key of Object.keys(ofServer)) {
  if (used.has(capitalized(key))) continue;
  console.error(`${SERVER_FILE}: no code has "${key}". Delete it, or move it to ${STORED_FILE} if objects store it`);
  process.exitCode = 1;
}
