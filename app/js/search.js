// The dialog with the results of the search page, and the actions of the current page.
import { BASE, element, getList, press, tr, visible } from "./dom.js";

const MAX_RESULTS = 50;

/** Removes case and accents. */
const normalize = (text) => text.toLowerCase().normalize("NFD").replace(/\p{M}/gu, "");

/** Opens the dialog. `commands` are functions by label. */
export function openSearch(commands) {
  const dialog = element(`
    <dialog class="palette" aria-label="${tr("Search")}">
      <input type="text" role="combobox" aria-label="${tr("Search objects, pages and actions")}" aria-expanded="true"
        aria-controls="palette-results" aria-autocomplete="list" autocomplete="off" spellcheck="false"
        placeholder="${tr("Search objects, pages and actions")}">
      <div id="palette-results" role="listbox" aria-label="${tr("Results")}"></div>
      <p role="status"></p>
    </dialog>`);
  const [input, list, status] = dialog.children;
  const actions = [...findActions(), ...Object.entries(commands).map(([label, run]) => ({ label, kind: tr("Action"), run }))];
  let search = new AbortController();
  let results = Promise.resolve();

  function show(entries, message) {
    list.replaceChildren(...entries.map((entry, index) => option(entry, index)));
    select(0);
    status.textContent = message;
  }

  function option({ label, kind, detail = "", href, rel = "", run }, index) {
    const option = element(`<${href ? "a" : "button"} role="option" tabindex="-1"><b></b> <span></span> <i></i></${href ? "a" : "button"}>`);
    option.id = `palette-${index}`;
    if (href) Object.assign(option, { href, rel });
    const [title, text, type] = option.children;
    title.textContent = label;
    text.textContent = detail;
    type.textContent = kind;
    option.addEventListener("click", () => {
      dialog.close();
      run?.();
    });
    return option;
  }

  function select(index) {
    const options = list.children;
    const selected = options[(index + options.length) % options.length];
    for (const option of options) option.ariaSelected = String(option === selected);
    selected?.scrollIntoView({ block: "nearest" });
    input.setAttribute("aria-activedescendant", selected?.id ?? "");
  }

  async function update() {
    search.abort();
    search = new AbortController();
    const { signal } = search;
    const words = normalize(input.value).split(/\s+/).filter(Boolean);
    const matches = actions.filter(({ label }) => words.every((word) => normalize(label).includes(word)));
    if (words.length === 0) show(matches, "");
    try {
      const query = new URLSearchParams({ q: input.value, limit: MAX_RESULTS, dashboard: true, lang: document.documentElement.lang });
      const found = (await getList(`search?${query}`, { signal })).map(describe);
      signal.throwIfAborted();
      // An action whose name starts with the text is more likely than an object that contains it.
      const isPrefix = ({ label }) => normalize(label).startsWith(words[0] ?? "");
      const entries = [...matches.filter(isPrefix), ...found, ...matches.filter((match) => !isPrefix(match))];
      show(entries, entries.length > 0 ? "" : tr("Nothing found."));
    } catch {
      if (!signal.aborted) show(matches, tr("The search failed. Objects and pages are missing."));
    }
  }

  input.addEventListener("input", () => (results = update()));
  input.addEventListener("keydown", async (event) => {
    const selected = [...list.children].findIndex((option) => option.ariaSelected === "true");
    if (event.key === "ArrowDown") select(selected + 1);
    else if (event.key === "ArrowUp") select(selected - 1);
    else if (event.key === "Enter" && !event.isComposing) {
      event.preventDefault();
      // Opens the result for the whole text, even if the user types faster than the server responds.
      await results;
      list.querySelector("[aria-selected=true]")?.click();
      return;
    } else return;
    event.preventDefault();
  });
  dialog.addEventListener("click", (event) => event.target === dialog && dialog.close());
  dialog.addEventListener("close", () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
  update();
}

function describe({ href, display: { label, detail, category, external } }) {
  return { label: visible(label), detail: visible(detail), kind: visible(category), href: BASE + href.slice(1), rel: external ? "external" : "" };
}

/** Returns the visible operations of the page, and the settings in the user menu. */
function findActions() {
  const operations = [...document.querySelectorAll("main .acts :is(summary, button, a.btn)")].filter((button) => button.checkVisibility() || button.matches(".other-acts summary"));
  const settings = document.querySelectorAll(".who .fold :is(a, button)");
  return [...operations, ...settings].map((button) => {
    const group = button.closest("[role=group]")?.ariaLabel;
    const label = [group, button.textContent.trim()].filter(Boolean).join(": ");
    return { label, kind: tr("Action"), run: () => press(button) };
  });
}
