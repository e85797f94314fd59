// Replaces the content of the wallboard every ten seconds. If this fails, the old content stays and
// its age grows. After 30 seconds, wallboard.css marks it as out of date.
const REFRESH_INTERVAL_MS = 10_000;
const localTime = new Intl.DateTimeFormat("en-GB", { timeStyle: "long" });
let receivedAt = Date.now();

function formatAge(seconds) {
  if (seconds < 60) return `${Math.floor(seconds)} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  return `${Math.floor(seconds / 3600)} h`;
}

// Shows the time of the data in local time, and its age.
function showAge() {
  const time = document.getElementById("data-time");
  const seconds = Number(time.dataset.age) + (Date.now() - receivedAt) / 1000;
  time.textContent = `${localTime.format(new Date(time.dateTime))}, ${time.dataset.ago.replace("{}", formatAge(Math.max(0, seconds)))}`;
}

const stylesheet = (page) => page.querySelector("link[rel=stylesheet]").getAttribute("href");

async function refresh() {
  const response = await fetch(location.href, { redirect: "manual", signal: AbortSignal.timeout(REFRESH_INTERVAL_MS) });
  // The session has ended. Loading the page renews that of a person, or shows the sign-in form.
  if (response.status === 401 || response.type === "opaqueredirect") return location.reload();
  const page = new DOMParser().parseFromString(await response.text(), "text/html");
  // Ignore errors of the server and of proxies.
  if (!page.body.matches(".wallboard")) return;
  // The server was updated.
  if (stylesheet(page) !== stylesheet(document)) return location.reload();
  document.body.replaceWith(page.body);
  receivedAt = Date.now();
  showAge();
}

showAge();
setInterval(showAge, 1000);
// Without a response, the next interval tries again.
setInterval(() => refresh().catch(() => {}), REFRESH_INTERVAL_MS);
