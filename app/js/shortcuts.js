// Keyboard shortcuts.
import { element, press, tr } from "./dom.js";
import { openSearch } from "./search.js";

const DISABLED = "opsdeck_shortcuts_off";

/** Shortcuts of one key, which do not work while the user types. */
const KEYS = {
  "/": [tr("Search"), focusSearch],
  j: [tr("Next row"), () => moveFocus(1)],
  k: [tr("Previous row"), () => moveFocus(-1)],
  x: [tr("Select the row; with Shift, also the rows since the last selected one"), selectRow],
  a: [tr("Acknowledge the incident or the selected rows"), acknowledge],
  s: [tr("Snooze the incident or the selected rows"), snooze],
  f: [tr("Skip to the decision"), () => find("#decision .btn")?.focus()],
  "?": [tr("Show the keyboard shortcuts"), showHelp],
};

const find = (selector) => document.querySelector(selector);
const focusedRow = () => document.activeElement.closest("main tbody tr");

/** A narrow window has no box in the top bar, and gets the dialog. */
function focusSearch() {
  const box = [...document.querySelectorAll(".search input[name=q]")].find((field) => field.checkVisibility());
  if (!box) return showSearch();
  box.focus();
  box.select();
}

function showSearch() {
  // The sign-in page has no navigation.
  if (find(".rail")) openSearch({ [tr("Keyboard shortcuts")]: showHelp });
}

function moveFocus(step) {
  const rows = [...document.querySelectorAll("main tbody tr")];
  const index = rows.indexOf(focusedRow());
  const row = rows[index < 0 ? 0 : index + step];
  row?.querySelector("a, summary")?.focus();
}

function selectRow({ shiftKey }) {
  const checkbox = focusedRow()?.querySelector(".pick");
  checkbox?.dispatchEvent(new MouseEvent("click", { bubbles: true, cancelable: true, shiftKey }));
}

/** Returns a control for the selected rows. Without a selection, it selects the focused row. */
function findBulkControl(selector) {
  // A key that means "this row" must not act on rows out of sight.
  if (!find(".pick:checked") && !find(".list .bulk input:checked")) selectRow({ shiftKey: false });
  return find(".pick:checked") && find(`.list .bulk ${selector}`);
}

function acknowledge() {
  const button = find('main form[data-form*="/acknowledge?"] button') ?? findBulkControl("[value=acknowledge]");
  // The focus stays on the row.
  button?.click();
}

function snooze() {
  const button = find('main details[id^="snooze-"] > summary');
  if (button) press(button);
  else findBulkControl("select")?.focus();
}

function showHelp() {
  const dialog = element(`
    <dialog class="help" aria-labelledby="shortcuts">
      <h2 id="shortcuts">${tr("Keyboard shortcuts")}</h2>
      <table><tbody><tr><th scope="row"><kbd>Ctrl</kbd> <kbd>K</kbd></th><td>${tr("Search everything")}</td></tr></tbody></table>
      <label class="check"><input type="checkbox"> ${tr("Shortcuts of one key")}</label>
      <form method="dialog"><button class="btn">${tr("Close")}</button></form>
    </dialog>`);
  for (const [key, [label]] of Object.entries(KEYS)) {
    const row = element("<table><tr><th scope='row'><kbd></kbd></th><td></td></tr></table>").querySelector("tr");
    row.querySelector("kbd").textContent = key;
    row.querySelector("td").textContent = label;
    dialog.querySelector("tbody").append(row);
  }
  // People who use speech input need a way to turn them off (WCAG 2.1.4).
  const checkbox = dialog.querySelector("input");
  checkbox.checked = !localStorage.getItem(DISABLED);
  checkbox.addEventListener("change", () => {
    if (checkbox.checked) localStorage.removeItem(DISABLED);
    else localStorage.setItem(DISABLED, "true");
  });
  dialog.addEventListener("close", () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
}

addEventListener("keydown", (event) => {
  if (find("dialog[open]") || event.isComposing) return;
  if ((event.ctrlKey || event.metaKey) && event.key.toLowerCase() === "k") {
    event.preventDefault();
    showSearch();
    return;
  }
  // Text for an open form must not start an action, even if its field has no focus yet.
  const isTyping = event.target.matches?.("input:not([type=checkbox]), select, textarea, .act[open] *");
  if (isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
  const shortcut = KEYS[event.key.toLowerCase()];
  if (!shortcut || (localStorage.getItem(DISABLED) && event.key !== "?")) return;
  event.preventDefault();
  shortcut[1](event);
});
