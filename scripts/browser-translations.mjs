// browser-translations.mjs FOLDER: prints the script with the translations for the bundle in FOLDER.
// It leaves out the texts of the pages that only the server renders.
import { readFileSync, readdirSync } from "node:fs";

/** A shorter text can also be a value of the API, which pages translate without containing it. */
const MIN_OMITTED_LENGTH = 20;

/** @param {string} folder */
function sources(folder) {
  const names = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((name) => /\.(rs|js)$/.test(name) && !name.includes("tests/"));
  return names.map((name) => readFileSync(`${folder}/${name}`, "utf8")).join("\n");
}

const bundle = readFileSync(`${process.argv[2]}/app_bg.wasm`);
const pages = sources("app/src");
const scriptsAndApi = ["app/js", "crates", "server"].map(sources).join("\n");
/** @param {string} text */
const isServerOnly = (text) =>
  text.length >= MIN_OMITTED_LENGTH && pages.includes(`"${text}"`) && !bundle.includes(text) && !scriptsAndApi.includes(text);

const all = Object.entries(JSON.parse(readFileSync("app/locales/pt-BR.json", "utf8")));
const needed = Object.fromEntries(all.filter(([text, translation]) => text !== translation && !isServerOnly(text)));
// A JSON text, because both Rust and JavaScript parse it.
console.log(`globalThis.translations=${JSON.stringify(JSON.stringify(needed))}`);
