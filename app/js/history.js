// Keeps the place in a page after Back. Browsers restore the scroll position as soon as the address
// changes, but the router has to load the content first.

const LOAD_TIMEOUT_MS = 10_000;

/** The last link that was followed on each page, and its distance from the top of the window. */
const followed = new Map();
let observer;
let timer;

addEventListener(
  "click",
  ({ target }) => {
    observer?.disconnect();
    const link = target.closest?.("main a[href]");
    if (link) followed.set(location.href, { href: link.getAttribute("href"), top: link.getBoundingClientRect().top });
  },
  // Before the router replaces the page.
  { capture: true },
);

addEventListener("popstate", () => {
  observer?.disconnect();
  const last = followed.get(location.href);
  if (!last) return;
  const restore = () => {
    const link = document.querySelector(`main a[href="${CSS.escape(last.href)}"]`);
    if (!link) return;
    observer.disconnect();
    // Rows may have been added above the link since.
    scrollBy({ top: link.getBoundingClientRect().top - last.top, behavior: "instant" });
    link.focus({ preventScroll: true });
  };
  observer = new MutationObserver(restore);
  observer.observe(document.body, { childList: true, subtree: true });
  clearTimeout(timer);
  timer = setTimeout(() => observer.disconnect(), LOAD_TIMEOUT_MS);
});
