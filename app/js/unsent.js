// Shows the draft of an operation that is no longer offered, for example because another user has
// decided. components/form/unsent.rs renders the place.
import { element, tr } from "./dom.js";
import { drafts, forms, keyOf, onUpdate, save, sending } from "./drafts.js";

/** @param {import("./drafts.js").Draft} draft */
const texts = (draft) => Object.values(draft.fields).filter(({ label, value }) => label !== undefined && value);

/** @type {(key: string, draft: import("./drafts.js").Draft) => Element | string} */
function section(key, draft) {
  const view = element(`<section class="unsent"><h3></h3></section>`);
  view?.querySelector("h3")?.append(tr("Not sent: "), draft.title);
  for (const { label, value } of texts(draft)) {
    const field = element(`<label><textarea readonly rows="3"></textarea></label>`);
    field?.querySelector("textarea")?.append(String(value));
    field?.prepend(label ?? "");
    view?.append(field ?? "");
  }
  const dismiss = element(`<button class="btn" type="button"></button>`);
  dismiss?.append(tr("Dismiss"));
  dismiss?.addEventListener("click", () => {
    drafts.delete(key);
    save();
  });
  view?.append(dismiss ?? "");
  return view ?? "";
}

/** What each place shows. Writing it again would call the observer again. */
const shown = new WeakMap();

onUpdate(() => {
  const offered = new Set(forms().map(keyOf));
  const gone = [...drafts].filter(([key, draft]) => !key.includes(" ") && !offered.has(key) && !sending.has(key) && texts(draft).length > 0);
  for (const place of document.querySelectorAll(".unsent-drafts")) {
    const [start = "", end = ""] = place.getAttribute("data-paths")?.split("*") ?? [];
    const own = gone.filter(([key]) => key.startsWith(start) && key.slice(start.length).replace(/^[\w-]+/, "") === end);
    if ((shown.get(place) ?? "[]") === JSON.stringify(own)) continue;
    shown.set(place, JSON.stringify(own));
    place.replaceChildren(...own.map(([key, draft]) => section(key, draft)));
  }
});
