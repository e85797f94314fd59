// The dialog that searches objects, pages and actions.
import { BASE, element, getList, press, tr, visible } from "./dom.js";
import { label as labelOf } from "./hydrate.js";

const MAX_RESULTS = 12;

/** The kinds whose title is a code name, and the function for its label. */
const CODE_TITLES = { ApprovalRequest: "actionLabel", AuditEvent: "eventLabel" };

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
  const pages = findPages();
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
    const matches = [...actions, ...pages, ...settings()].filter(({ label, detail = "" }) =>
      words.every((word) => normalize(`${label} ${detail}`).includes(word)),
    );
    if (words.length === 0) return show(matches, "");
    try {
      const query = new URLSearchParams({ q: input.value, limit: MAX_RESULTS, group: "incident", workloads: true });
      const found = await getList(`search?${query}`, { signal });
      const objects = await Promise.all(found.map((result) => describe(result, pages)));
      signal.throwIfAborted();
      const count = matches.length + objects.length;
      // A page or action whose name starts with the text is more likely than an object that contains it.
      // Not so a task of the settings, because "api" is also a common name of workloads.
      const isPrefix = ({ label, kind }) => kind !== tr("Settings") && normalize(label).startsWith(words[0]);
      show([...matches.filter(isPrefix), ...objects, ...matches.filter((match) => !isPrefix(match))], count ? "" : tr("Nothing found."));
    } catch {
      if (!signal.aborted) show(matches, tr("The search failed. Objects are missing."));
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

/** @param {string} title A diagnosed incident has the title `NAME: TITLE OF THE CAUSE`. */
function translateTitle(title) {
  return title.replace(/: (.*)/, (_, cause) => `: ${tr(cause)}`);
}

async function describe({ kind, title, name, namespace, stateLabel, href }, pages) {
  const url = BASE + href.slice(1);
  // A workload or a node is known by its name, so the name is not repeated.
  if (kind === "Node" || href.startsWith("/workloads/")) {
    return { label: visible(name), kind: tr(kind), detail: visible([namespace, tr(stateLabel)].filter(Boolean).join(" · ")), href: url };
  }
  const list = pages.find((page) => url.startsWith(`${page.href.split("?")[0]}/`))?.label;
  const detail = [kind !== "AuditEvent" && name, namespace, stateLabel && tr(stateLabel)].filter(Boolean).join(" · ");
  const label = kind in CODE_TITLES && title !== name ? await labelOf(CODE_TITLES[kind], title) : translateTitle(title);
  return { label: visible(label), kind: list, detail: visible(detail), href: url };
}

/** Returns the links of the navigation. On phones, some are in the page twice. */
function findPages() {
  const links = [...document.querySelectorAll(".rail nav a, .rail .foot a")];
  const pages = links.map((link) => ({ label: (link.querySelector("span") ?? link).textContent, kind: tr("Page"), href: link.href, rel: link.rel }));
  return [...new Map(pages.map((page) => [page.href, page])).values()];
}

/** Returns the tasks of the settings. The ids are those of `SECTIONS` in settings.rs. */
function settings() {
  return [
    ["fixes", tr("Freeze fixes")],
    ["fixes", tr("End freeze")],
    ["notifications", tr("Notifications"), "Slack, Teams, PagerDuty, Opsgenie"],
    ["alerts", tr("Alerts"), "Alertmanager, Grafana"],
    ["doctor", tr("Check the installation"), "doctor"],
    ["metrics", tr("Metrics"), "Prometheus"],
    ["on-call", tr("On call")],
    ["log-rules", tr("Log rules")],
    ["links", tr("Issues and links"), "GitHub, GitLab, Gitea, Grafana, Argo CD"],
    ["approval-rules", tr("Approval rules")],
    ["model", tr("Model"), "LLM"],
    ["agents", tr("Agents"), "MCP"],
    ["keys", tr("API keys")],
    ["access", tr("Single sign-on"), "SSO, OIDC"],
    ["retention", tr("Retention")],
    ["cluster", tr("Cluster and permissions"), "RBAC"],
    ["controllers", tr("Controllers")],
  ].map(([id, label, detail]) => ({ label, detail, kind: tr("Settings"), href: `${BASE}settings#${id}`, rel: "external" }));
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
