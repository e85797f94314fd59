// Keeps the part `data-live` current on pages that only the server renders.
import { BASE, TIMEOUT_MS, tr } from "./dom.js";

/** Limits the requests while objects change all the time. */
const PAUSE_MS = 1000;
/** Pods and graphs change without an event. The value of `data-live` can set another interval. */
const REFRESH_INTERVAL_MS = 10_000;

const content = /** @type {Element} */ (document.querySelector("[data-live]"));
const status = /** @type {Element} */ (document.querySelector(".fresh [role=status]"));
/** @type {EventSource | undefined} */
let stream;
let isLoading = false;
let isOutdated = false;
let updatedAt = new Date();

/** @param {boolean} isLive */
function showStatus(isLive) {
  const text = isLive ? tr("Live") : tr("Not live since {}", updatedAt.toLocaleTimeString("en-GB"));
  status.className = isLive ? "live" : "stale";
  if (status.textContent !== text) status.textContent = text;
}

/**
 * Returns the section of the new content that replaces the one around an element.
 * @type {(element: Element, fresh: Element) => Element | undefined}
 */
const sameSection = (element, fresh) =>
  [...fresh.querySelectorAll("section[aria-label]")].find(({ ariaLabel }) => ariaLabel === element.closest("section")?.ariaLabel);

async function load() {
  const response = await fetch(location.href, { headers: { accept: "text/html" }, redirect: "manual", signal: AbortSignal.timeout(TIMEOUT_MS) });
  // The session has ended. Loading the page renews that of a person, or shows the sign-in form.
  if (response.status === 401 || response.type === "opaqueredirect") return location.reload();
  const fresh = new DOMParser().parseFromString(await response.text(), "text/html").querySelector("[data-live]");
  if (!fresh || response.status >= 429) return showStatus(false);
  // New content would end the selection of a person who copies a value.
  const selection = getSelection();
  if (selection?.type === "Range" && content.contains(selection.anchorNode)) return showStatus(false);
  // A log scrolls from its end. New lines would move those that a person has scrolled back to.
  if ((content.querySelector(".log")?.scrollTop ?? 0) < -1) return showStatus(false);
  for (const open of content.querySelectorAll("section[aria-label] details[open]")) {
    sameSection(open, fresh)?.querySelector("details")?.setAttribute("open", "");
  }
  if (fresh.innerHTML !== content.innerHTML) {
    const focused = content.querySelector(":focus");
    const summary = focused?.matches("summary") ? sameSection(focused, fresh)?.querySelector("summary") : null;
    content.replaceChildren(...fresh.childNodes);
    const link = [...content.querySelectorAll("a")].find((other) => other.getAttribute("href") === focused?.getAttribute("href"));
    (link ?? summary ?? document.getElementById(focused?.id ?? ""))?.focus({ preventScroll: true });
  }
  updatedAt = new Date();
  showStatus(stream?.readyState !== EventSource.CLOSED);
}

async function refresh() {
  isOutdated = isLoading;
  if (isLoading) return;
  isLoading = true;
  await load().catch(() => showStatus(false));
  setTimeout(() => {
    isLoading = false;
    if (isOutdated) refresh();
  }, PAUSE_MS);
}

// Browsers limit their connections, so only a visible page has a stream.
function follow() {
  if (document.hidden) return stream?.close();
  if (!stream || stream.readyState === EventSource.CLOSED) {
    stream = new EventSource(`${BASE}api/v1/events?kinds=${content.getAttribute("data-kinds") ?? "Issue"}&journal=true&fleet=${content.hasAttribute("data-fleet")}`);
    stream.addEventListener("fleet", refresh);
    stream.addEventListener(content.getAttribute("data-event") ?? "journal", refresh);
    stream.addEventListener("error", () => showStatus(false));
  }
  refresh();
}

// A recording never changes.
if (content && status.textContent !== tr("Recording")) {
  follow();
  document.addEventListener("visibilitychange", follow);
  setInterval(follow, Number(content.getAttribute("data-live")) || REFRESH_INTERVAL_MS);
}
