// Loads the WebAssembly bundle after the first paint, so that it never delays the content.
import { BASE } from "./dom.js";
import { announceDrafts } from "./drafts.js";
import { restorePlace } from "./session.js";

/** Returns the bundle, or nothing after a network error. The page also works without it. */
async function loadBundle() {
  try {
    const app = await import(new URL("app.js", import.meta.url));
    await app.default({ module_or_path: fetch(new URL("app_bg.wasm", import.meta.url), { priority: "low" }) });
    return app;
  } catch (error) {
    // Network errors have this type. Leaving the page during the download causes one.
    if (!(error instanceof TypeError)) throw error;
  }
}

let loading;
const bundle = () => (loading ??= loadBundle());

/** Returns the words of the pages for a value of the API. `kind` is a function of labels.rs. */
export const label = async (kind, value) => (await bundle())?.[kind](value) ?? value;

async function hydrate() {
  const app = await bundle();
  if (!app) return;

  // The response to a form has the URL of the form. The router needs that of the rendered page.
  const rendered = document.getElementById("main")?.dataset.page;
  if (rendered && location.origin + location.pathname === `${BASE}act`) history.replaceState(null, "", rendered + location.hash);

  // The router must not navigate before the whole page is hydrated. Until then, links and forms load
  // a new page, as without JavaScript. These listeners run before those of the bundle.
  const hydration = new AbortController();
  const { signal } = hydration;
  const hideFromBundle = (event) => event.stopImmediatePropagation();
  addEventListener("click", hideFromBundle, { signal });
  addEventListener("submit", hideFromBundle, { signal, capture: true });
  const page = () => location.pathname + location.search;
  const initialPage = page();
  addEventListener("popstate", () => page() !== initialPage && location.reload(), { signal });
  // Leptos empties the title at the start, and sets it only after the last section.
  const title = document.title;
  const keepTitle = new MutationObserver(() => (document.title ||= title));
  keepTitle.observe(document.querySelector("title"), { childList: true });
  await app.hydrate();
  keepTitle.disconnect();
  hydration.abort();
  announceDrafts();
  restorePlace();
  // The browser tests wait for this attribute.
  document.documentElement.setAttribute("data-hydrated", "");
}

// Only the server renders the editors.
if (!document.documentElement.hasAttribute("data-server-only")) {
  // Browsers do not paint hidden tabs.
  if (document.hidden) hydrate();
  else requestAnimationFrame(() => setTimeout(hydrate));
}
