// Closes menus. The field of a menu gets the focus, suggestions for namespaces, or a date picker.
// The field of a filter keeps what is typed until its value in the address changes.
import { element, getList } from "./dom.js";

const findField = (menu) => menu.querySelector(".typed input:not([type=hidden])");
const findTimeOfDay = (field) => field.form.querySelector("[type=time]");

/** The time of a date without one, so that a period includes its last day. */
const DEFAULT_TIMES = { from: "00:00:00", to: "23:59:59" };

/** Turns the field for a time into pickers. `period.rs` converts from and to the zone of the page. */
function showDatePicker(field) {
  const [, date = "", time = ""] = /^(\d{4}-\d\d-\d\d)(?: ([\d:]+))?/.exec(field.value) ?? [];
  const timeOfDay = findTimeOfDay(field);
  field.type = "date";
  field.value = date;
  timeOfDay.parentElement.hidden = false;
  timeOfDay.value = time === DEFAULT_TIMES[field.name] ? "" : time.slice(0, 5);
}

function hideDatePicker(field) {
  const text = field.value && `${field.value} ${findTimeOfDay(field).value}`;
  field.type = "text";
  field.value = text.trim();
}

async function suggestNamespaces(field) {
  const list = element('<datalist id="namespaces"></datalist>');
  list.append(...(await getList("namespaces")).map(({ name }) => new Option("", name)));
  document.body.append(list);
  field.setAttribute("list", list.id);
}

function prepareField(menu) {
  const field = findField(menu);
  if (!field) return;
  if (field.type === "date") hideDatePicker(field);
  if (!menu.open) return;
  if (findTimeOfDay(field)) showDatePicker(field);
  // Without suggestions, the field still works.
  if (field.name === "namespace" && !field.list) suggestNamespaces(field).catch(() => {});
  field.focus();
}

/** Replaces what is typed with the value of the filter in the address of the page. */
function resetField(field) {
  const hasPicker = field.type === "date";
  if (hasPicker) field.type = "text";
  field.value = field.defaultValue;
  if (hasPicker) showDatePicker(field);
}

/** Calls `action` with each matching element whose attribute has changed, before any further input. */
function observe(selector, attribute, action) {
  new MutationObserver((changes) => {
    // A render removes an attribute and sets it again, so only the earliest value counts.
    const before = new Map(changes.reverse().map(({ target, oldValue }) => [target, oldValue]));
    for (const [target, value] of before) {
      if (target.matches(selector) && target.getAttribute(attribute) !== value) action(target);
    }
  }).observe(document.documentElement, { subtree: true, attributeFilter: [attribute], attributeOldValue: true });
}

// A busy browser sends the event `toggle` after the first keys, and the picker would discard them.
observe("details.menu", "open", prepareField);
observe("form[method=get] input:not([type=hidden])", "value", resetField);

addEventListener(
  "submit",
  ({ target }) => {
    const menu = target.closest("details.menu");
    const field = menu && findField(menu);
    if (field?.type === "date") hideDatePicker(field);
    menu?.removeAttribute("open");
    target.closest(".other-acts")?.previousElementSibling.removeAttribute("open");
  },
  // Before the page reads the form.
  { capture: true },
);

/** Closes all menus except the one that contains `clicked`. */
function closeMenus(clicked = null) {
  for (const menu of document.querySelectorAll(".menu[open]")) {
    if (menu.contains(clicked)) continue;
    if (menu.contains(document.activeElement)) menu.querySelector("summary").focus();
    menu.open = false;
  }
  // The items of "More" follow their `details`, so that an open form stays visible.
  for (const more of document.querySelectorAll(".more-acts[open]")) {
    if (!more.parentElement.contains(clicked)) more.open = false;
  }
}

// The router keeps the frame, so a link to another page closes its own menu, too.
addEventListener("click", ({ target }) => closeMenus(target.closest(".rail a") ? null : target));
addEventListener("popstate", () => closeMenus());
addEventListener("keydown", ({ key }) => key === "Escape" && closeMenus());
