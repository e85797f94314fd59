// The checkboxes of a list: ranges with Shift, all rows of a page, and the ticked rows of other
// pages. drafts.js keeps the ticks.
import { element, tr } from "./dom.js";
import { drafts, keyOf, onUpdate, record, save } from "./drafts.js";

/** The start of a row's id in the draft. */
const ROW = "items ";

const rows = () => [.../** @type {NodeListOf<HTMLInputElement>} */ (document.querySelectorAll("input.pick"))];
/** @type {string | undefined} */
let lastClicked;

addEventListener(
  "click",
  ({ target, shiftKey }) => {
    if (!(target instanceof HTMLInputElement) || !target.matches(".pick, .pick-page")) return;
    const all = rows();
    const [end, last] = [all.indexOf(target), all.findIndex((row) => row.value === lastClicked)];
    const start = shiftKey && last >= 0 ? last : end;
    const range = end < 0 ? all : all.slice(Math.min(start, end), Math.max(start, end) + 1);
    lastClicked = target.value;
    for (const row of range) {
      row.checked = target.checked;
      record(row);
    }
    save();
  },
  { capture: true },
);

addEventListener(
  "opsdeck-saved",
  ({ target }) => {
    const all = target instanceof Element && target.querySelector("[type=checkbox][name=all]");
    if (all instanceof HTMLInputElement) all.checked = false;
  },
  { capture: true },
);

onUpdate(() => {
  const all = rows();
  const header = document.querySelector(".pick-page");
  if (header instanceof HTMLInputElement) header.checked = all.length > 0 && all.every((row) => row.checked);
  const place = document.querySelector(".other-pages");
  if (!place) return;
  const fields = drafts.get(keyOf(place.closest("form")))?.fields ?? {};
  const shown = new Set(all.map((row) => ROW + row.value));
  const others = Object.keys(fields).filter((id) => id.startsWith(ROW) && fields[id]?.value && !shown.has(id));
  const value = others.map((id) => id.slice(ROW.length)).join("&");
  if ((place.querySelector("input")?.value ?? "") === value) return;
  const label = element(`<label class="check"><input type="checkbox" name="items" checked data-derived></label>`);
  label?.querySelector("input")?.setAttribute("value", value);
  label?.append(tr("{} not on this page", others.length));
  label?.addEventListener("change", () => {
    for (const id of others) delete fields[id];
    save();
  });
  place.replaceChildren(...(value && label ? [label] : []));
});
