// Keeps what is typed or ticked in each form of components/form.rs, for this tab and this user.
// The page shows a draft whenever its form appears: after a live update, Back, a reload, a lost
// server or an expired session. A draft ends when its form is saved or cancelled.
import { BASE, element, tr } from "./dom.js";

/**
 * @typedef {HTMLInputElement | HTMLTextAreaElement | HTMLSelectElement} Control
 * @typedef {object} Entry
 * @property {string | boolean} value
 * @property {string} [label] Only free text has one.
 * @property {string} [original] The stored text when the user began to change it.
 * @typedef {object} Draft
 * @property {Record<string, Entry>} fields
 * @property {string} title The name of the operation.
 * @property {string} [posted] All fields of an editor, whose buttons add and remove fields.
 */

const main = document.getElementById("main");
const STORAGE_KEY = `opsdeck_forms ${BASE} ${main?.dataset["user"]}`;

/** By the `data-form` of their form. */
export const drafts = new Map(load());
/** The forms that wait for their answer. */
export const sending = new Set();
/** @type {(() => void)[]} */
const listeners = [];
/** @type {{ key: string, control: Control } | undefined} */
let focused;
let isShowing = false;

/** @returns {[string, Draft][]} */
function load() {
  try {
    return JSON.parse(sessionStorage.getItem(STORAGE_KEY) ?? "[]");
  } catch {
    return [];
  }
}

function store() {
  try {
    if (drafts.size > 0) sessionStorage.setItem(STORAGE_KEY, JSON.stringify([...drafts]));
    else sessionStorage.removeItem(STORAGE_KEY);
  } catch {
    // Without storage, the drafts last as long as the page.
  }
}

/** Stores the drafts, and shows them. */
export function save() {
  store();
  update();
}

/** Calls a function whenever the drafts or the page have changed. */
export function onUpdate(/** @type {() => void} */ listener) {
  listeners.push(listener);
  listener();
}

export const keyOf = (/** @type {HTMLFormElement | null} */ form) => form?.getAttribute("data-form") ?? "";
export const forms = () => [...document.forms].filter(keyOf);
export const isEditor = (/** @type {HTMLFormElement} */ form) => form.getAttribute("action") === "#";

/**
 * @param {unknown} target
 * @returns {target is Control}
 */
function isControl(target) {
  return target instanceof Element && target.matches(":is(input:not([type=hidden]), textarea, select)[name]:not([data-derived])");
}

/**
 * @param {Control} control
 * @returns {control is HTMLInputElement & { type: "checkbox" | "radio" }}
 */
function isChoice(control) {
  return ["checkbox", "radio"].includes(control.type);
}

const controls = (/** @type {HTMLFormElement} */ form) => (isEditor(form) ? [] : [...form.elements].filter(isControl));
const idOf = (/** @type {Control} */ control) => (control.type === "checkbox" ? `${control.name} ${control.value}` : control.name);

/** @param {Control} control */
function defaultOf(control) {
  if (control instanceof HTMLSelectElement) return ([...control.options].find((it) => it.defaultSelected) ?? control.options[0])?.value ?? "";
  return isChoice(control) ? control.defaultChecked : control.defaultValue;
}

const stateOf = (/** @type {Control} */ control) => (isChoice(control) ? control.checked : control.value);

/** @param {Control} control */
function originalOf(control) {
  const field = control.form?.elements.namedItem(`original.${control.name}`);
  return field instanceof HTMLInputElement ? field.value : undefined;
}

/** Adds the state of a control to the draft of its form. */
export function record(/** @type {Control} */ control) {
  const [key, id] = [keyOf(control.form), idOf(control)];
  if (!control.form || !key || isEditor(control.form)) return;
  const draft = drafts.get(key) ?? { fields: {}, title: control.closest(".act")?.querySelector("summary")?.textContent ?? "" };
  const isText = ["text", "textarea"].includes(control.type);
  draft.fields[id] = {
    value: control.type === "radio" ? control.value : stateOf(control),
    label: isText && !control.hasAttribute("list") ? (control.labels?.[0]?.textContent ?? control.ariaLabel ?? "") : undefined,
    original: draft.fields[id]?.original ?? originalOf(control),
  };
  // A text that is as before must not hide a newer one.
  if (isText && control.value === (draft.fields[id].original ?? defaultOf(control))) delete draft.fields[id];
  drafts.set(key, draft);
}

/** Tells the views of the bundle about a value that the user has not just entered. */
function announce(/** @type {Control} */ control) {
  if (control.type === "radio" && !stateOf(control)) return;
  isShowing = true;
  for (const type of ["input", "change"]) control.dispatchEvent(new Event(type, { bubbles: true }));
  isShowing = false;
}

/** @type {(control: Control, state: string | boolean) => void} */
function show(control, state) {
  if (stateOf(control) === state) return;
  if (isChoice(control)) control.checked = state === true;
  else control.value = String(state);
  // A closed section must not hide a value that the form would send.
  const section = control.closest("form details");
  if (state && section instanceof HTMLDetailsElement) section.open = true;
  announce(control);
}

/** Shows a text that somebody has saved since the user began. The form needs a tick to replace it. */
function showNewer(/** @type {Control} */ control, /** @type {Entry | undefined} */ entry) {
  const [place, stored] = [control.closest(".field")?.querySelector(".newer"), originalOf(control)];
  if (entry?.original === undefined || entry.original === stored) {
    if (place?.firstChild) place.replaceChildren();
    return;
  }
  if (!place || place.querySelector("pre")?.textContent === stored) return;
  const notice = element(`<div class="notice bad" role="alert"><p></p><pre class="quote"></pre><label class="check"><input type="checkbox" required></label></div>`);
  notice?.querySelector("p")?.append(tr("Somebody else has saved this meanwhile:"));
  notice?.querySelector("pre")?.append(stored ?? "");
  notice?.querySelector("label")?.append(tr("Replace it with mine"));
  place.replaceChildren(notice ?? "");
}

/** Moves the focus from a field that a live update has removed to its successor. */
function keepFocus(/** @type {string} */ key, /** @type {Control} */ control) {
  const old = focused?.control;
  if (!old || old.isConnected || focused?.key !== key || idOf(old) !== idOf(control) || old.value !== control.value) return;
  if (document.activeElement !== document.body) return;
  control.focus({ preventScroll: true });
  if (old instanceof HTMLSelectElement || control instanceof HTMLSelectElement || old.selectionStart === null) return;
  control.setSelectionRange(old.selectionStart, old.selectionEnd);
}

function update() {
  for (const form of forms()) {
    const key = keyOf(form);
    const fields = drafts.get(key)?.fields ?? {};
    for (const control of controls(form)) {
      const entry = fields[idOf(control)];
      if (entry) show(control, control.type === "radio" ? entry.value === control.value : entry.value);
      // A list uses the checkbox of one row again for another row.
      else if (control.type === "checkbox") show(control, defaultOf(control));
      showNewer(control, entry);
      keepFocus(key, control);
    }
    const hasText = Object.values(fields).some(({ label, value }) => label !== undefined && value);
    form.toggleAttribute("data-draft", hasText);
  }
  for (const listener of listeners) listener();
}

/** Ends a draft. A cleared checkbox stays cleared, because its fix was left out on purpose. */
function discard(/** @type {string} */ key) {
  const { fields = {}, title = "" } = drafts.get(key) ?? {};
  const cleared = Object.entries(fields).filter(([, { value }]) => value === false);
  if (cleared.length > 0) drafts.set(key, { title, fields: Object.fromEntries(cleared) });
  else drafts.delete(key);
  const changed = forms().flatMap((form) => (keyOf(form) === key ? controls(form) : []));
  for (const control of changed) if (idOf(control) in fields) show(control, defaultOf(control));
  save();
}

/** Repeats the changes that the bundle has missed before the hydration. */
export function announceDrafts() {
  for (const control of forms().flatMap(controls)) if (stateOf(control) !== defaultOf(control)) announce(control);
}

addEventListener(
  "input",
  ({ target }) => {
    if (isShowing || !isControl(target)) return;
    record(target);
    save();
  },
  { capture: true },
);

addEventListener("focusin", ({ target }) => {
  focused = isControl(target) ? { key: keyOf(target.form), control: target } : undefined;
});

addEventListener("click", ({ target }) => {
  const form = target instanceof Element && target.closest("a[data-discard]")?.closest("form");
  if (form && drafts.delete(keyOf(form))) store();
}, { capture: true });

addEventListener(
  "submit",
  ({ target: form, submitter }) => {
    if (!(form instanceof HTMLFormElement)) return;
    const key = keyOf(form);
    if (submitter?.hasAttribute("formmethod")) {
      // The URL of the next page gets the values, which the browser has yet to read from the form.
      drafts.delete(key);
      store();
      return;
    }
    if (form.getAttribute("action")?.endsWith("/session/end")) drafts.clear();
    const sent = JSON.stringify(drafts.get(key));
    const answered = new AbortController();
    const finish = (/** @type {Event} */ { type }) => {
      answered.abort();
      sending.delete(key);
      // Text that was typed while the form was being sent stays.
      if (type === "opsdeck-saved" && JSON.stringify(drafts.get(key)) === sent) discard(key);
      update();
    };
    for (const type of ["opsdeck-saved", "opsdeck-refused"]) form.addEventListener(type, finish, { signal: answered.signal });
    sending.add(key);
    save();
  },
  { capture: true },
);

// The user may have typed before this script was loaded.
for (const control of forms().flatMap(controls)) {
  if (stateOf(control) !== defaultOf(control) && (control.type !== "radio" || stateOf(control))) record(control);
}
// Before the hydration, the server answers a form, and names its path after a success.
for (const key of drafts.keys()) if (key.split(" ")[0] === main?.dataset["saved"]) discard(key);
save();
new MutationObserver(update).observe(document.documentElement, { childList: true, subtree: true, attributeFilter: ["value", "data-form"] });
