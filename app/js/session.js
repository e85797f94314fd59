// Renews the expired session of a person. Loading the page again sends the browser to the OpenID
// provider and back, and this script then restores the place at which the user was.
import { BASE } from "./dom.js";

/** The page is not reloaded while the user has worked in a form within this time. */
const FORM_IDLE_MS = 20_000;
const IDLE_CHECK_INTERVAL_MS = 250;
const WALLBOARD_RETRY_INTERVAL_MS = 30_000;
const PLACE = `opsdeck_place ${BASE}`;

/** @type {(selector: string) => HTMLInputElement | null} */
const field = (selector) => document.querySelector(selector);
const caller = () => field("[name=caller]")?.value;

let busyUntil = 0;
for (const type of ["input", "keydown", "pointerdown"]) {
  addEventListener(type, ({ target, isTrusted }) => {
    // Restoring a draft sends an event too, although nobody is typing.
    if (!isTrusted) return;
    const isInForm = target instanceof Element && target.closest("form, .act, .check");
    busyUntil = isInForm ? Date.now() + FORM_IDLE_MS : 0;
  });
}

// app/src/base/session.rs sends this event. drafts.js keeps the texts and ticks.
addEventListener("opsdeck-renew-session", function renew() {
  if (Date.now() < busyUntil) {
    setTimeout(renew, IDLE_CHECK_INTERVAL_MS);
    return;
  }
  const place = {
    page: location.href,
    caller: caller(),
    top: scrollY,
    form: document.querySelector(".act[open]")?.id,
  };
  sessionStorage.setItem(PLACE, JSON.stringify(place));
  location.reload();
});

/** Returns the place before a renewal and forgets it. Browsers can refuse access to the storage. */
function takePlace() {
  try {
    const place = JSON.parse(sessionStorage.getItem(PLACE) ?? "null");
    sessionStorage.removeItem(PLACE);
    return place;
  } catch {
    return null;
  }
}

/** Restores the open form and the scroll position after a renewal. */
export function restorePlace() {
  const place = takePlace();
  // Another person may have signed in at the provider.
  if (place?.page !== location.href || place.caller !== caller()) return;
  const form = place.form && document.getElementById(place.form);
  if (form) {
    form.open = true;
    form.querySelector("input:not([type=hidden]), select, textarea")?.focus();
  }
  scrollTo({ top: place.top, behavior: "instant" });
}

// The server never sees the fragment of the link that was opened.
addEventListener("click", ({ target }) => {
  if (!(target instanceof HTMLAnchorElement && target.matches(".provider") && location.hash)) return;
  const url = new URL(target.href);
  url.searchParams.set("next", url.searchParams.get("next")?.split("#")[0] + location.hash);
  target.href = url.href;
});

// Nobody stands by a wallboard to try again when the provider is back.
const wallboard = field("[name=next][data-retry]")?.value;
if (wallboard) setInterval(() => field("#key")?.value || location.replace(wallboard), WALLBOARD_RETRY_INTERVAL_MS);
