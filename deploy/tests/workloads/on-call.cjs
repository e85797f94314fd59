// on-call.cjs WEB WORKER: answers the questions of an on-call engineer from these incident pages.
const { expect, withPage } = require("./browser.cjs");

const [web, worker] = process.argv.slice(2);

async function answer(page) {
  const region = (name) => page.getByRole("region", { name, exact: true });
  const click = (name) => page.getByRole("link", { name, exact: true }).first().click();
  const openTab = (of, name) => page.getByRole("navigation", { name: of, exact: true }).getByRole("link", { name, exact: true }).click();
  const clickFrom = async (incident, name) => {
    await page.goto(incident);
    await click(name);
  };

  // Are users affected, and since when?
  await expect(region("Cause")).toContainText("0/1 ready · failing for");
  await expect(region("Graph")).toContainText(/Ready replicas.*Change \d+:\d+/);

  // Has this happened before, and what fixed it?
  await openTab("Incident", "Details");
  await expect(region("Earlier incidents")).toContainText(/Roll back|MODE/);

  // What else has changed in the last hour?
  await openTab("Incident", "Changes");
  await click("All changes");
  await expect(page.getByRole("main")).toContainText("BANNER");

  // What depends on this?
  await clickFrom(web, "web");
  await expect(region("Calls").locator("> div", { hasText: "Called by" })).toContainText("front");

  // And the other clusters? The member is this cluster, whose incidents are listed only once.
  await clickFrom(web, "Clusters");
  await expect(page.getByRole("row", { name: /^Healthy east/ })).toBeVisible();
  await expect(page.getByRole("row", { name: "Deployment web in on-call" })).toContainText("hub");

  // No fix is proposed: what now?
  await page.goto(worker);
  await expect(region("Fix")).toContainText(/Check the configuration.*Propose a fix/s);

  // What do the logs say, now and before the restart?
  const log = page.getByLabel("Log lines");
  await openTab("Incident", "Logs");
  await expect(log).toContainText("signing in with ***");
  await page.getByLabel("Lines with").fill("round");
  await page.keyboard.press("Enter");
  await expect(log).not.toContainText("signing in");
  // innerText would lack the lines that the browser has not rendered.
  const last = Number((await log.textContent()).match(/(?<=round )\d+/g).at(-1));
  await expect(log).toContainText(`round ${last + 3}`);
  await clickFrom(web, "web");
  await openTab("Workload", "Logs");
  await click("Previous container");
  await expect(log).toContainText(/FATAL\s*unknown mode trial/);
}

void withPage(web, answer);
