// Guarantees of every list. The lists are the pages of the navigation that have a table.
import type { Page } from "@playwright/test";
import { expect, KEY, PHONE, rows, SIGNED_OUT, test } from "../fixtures.ts";
import { startPreview } from "../server.ts";

const SEVERITIES = ["Info", "Low", "Warning", "Medium", "High", "Critical"];
const HEALTH = ["Failing", "Affected", "Silenced", "Unknown", "Rolling out", "Healthy"];
const navigation = (page: Page) => page.getByRole("navigation", { name: "Pages" }).first();
const hrefs = (links: Element[]) => links.map((link) => link.getAttribute("href")!);
const numberIn = (text: string) => Number(text.replaceAll("\u202f", "").match(/\d+(?=\D*$)/)?.[0] ?? 0);

// The server renders the same lists as the browser, and each test reads many of them.
test.use({ javaScriptEnabled: false, viewport: { width: 1440, height: 900 } });
test.slow();

let known: string[] | undefined;
const lists = async (page: Page) => (known ??= await findLists(page));

/** Returns the address of every list, with one for each kind that shares a page. */
async function findLists(page: Page): Promise<string[]> {
  await page.goto("/");
  const found = new Set<string>();
  for (const link of await navigation(page).locator(".now a, .groups a").evaluateAll(hrefs)) {
    const address = link.split("?")[0]!;
    await page.goto(address);
    if ((await page.locator("main .pager").count()) === 0) continue;
    const kinds = await page.getByRole("group", { name: "Kind" }).getByRole("link").evaluateAll(hrefs);
    for (const list of kinds.length > 0 ? kinds : [address]) found.add(list);
  }
  expect([...found]).toEqual(expect.arrayContaining(["/incidents", "/approvals", "/audit", "/workloads"]));
  return [...found];
}

const withQuery = (address: string, query: string) => address + (address.includes("?") ? "&" : "?") + query;
const total = async (page: Page) => numberIn(await page.locator(".pager nav .dim").innerText());

/** Returns what the cells of a column show in their first line, without the empty ones. */
async function column(page: Page, index: number): Promise<(string | number)[]> {
  const cells = await page.locator(`table.rows > tbody > tr > td:nth-child(${index + 1})`).evaluateAll((all) =>
    all.map((cell) => {
      const line = (cell.querySelector("summary b") ?? cell).cloneNode(true) as Element;
      for (const rest of line.querySelectorAll("p, small, .tag, .faint")) rest.remove();
      return { text: line.textContent!.trim(), time: line.querySelector("time")?.dateTime, classes: [...cell.classList] };
    }),
  );
  return cells
    .filter(({ text }) => text)
    .map(({ text, time, classes }) => {
      if (time) return classes.includes("c-age") ? -Date.parse(time) : Date.parse(time);
      if (classes.includes("c-sev")) return SEVERITIES.indexOf(text);
      if (classes.includes("w-state")) return HEALTH.indexOf(text.replace("Scaled to 0", "Healthy"));
      if (classes.includes("num") || classes.includes("w-memory")) return parseFloat(text.replace("\u2212", "-").replaceAll("\u202f", ""));
      return text.toLowerCase().normalize("NFD").replace(/\p{M}/gu, "");
    });
}

async function expectSortedColumns(page: Page, list: string, headers = "thead th") {
  await page.goto(list);
  const links = await page.locator(headers).evaluateAll((all) =>
    all.map((th) => ({ index: (th as HTMLTableCellElement).cellIndex, href: th.querySelector("a")?.getAttribute("href") })),
  );
  for (const { index, href } of links) {
    if (!href) continue;
    await page.goto(href);
    const sign = (await page.locator("th[aria-sort]").getAttribute("aria-sort")) === "ascending" ? 1 : -1;
    const shown = await column(page, index);
    expect.soft(shown, href).toEqual(shown.toSorted((a, b) => sign * (Number(a > b) - Number(a < b))));
  }
}

test("columns sort by what they show", async ({ page }) => {
  for (const list of await lists(page)) await expectSortedColumns(page, list);
});

test("translated columns sort by their translation", async ({ page }) => {
  for (const list of ["/incidents", "/approvals", "/audit"]) await expectSortedColumns(page, `${list}?lang=pt-BR`, "thead th:not(.c-sev, .num)");
});

test("Portuguese tabs agree, and headers fit", async ({ page }) => {
  await page.goto("/incidents?lang=pt-BR&stage=FixReady");
  await expect(page.locator(".list-head .tabs a")).toHaveText([/^Não resolvidos/, "Resolvidos", "Todos"]);
  const cut = await page.locator("thead th").evaluateAll((all) => all.filter((it) => it.scrollWidth > it.clientWidth).map((it) => it.textContent));
  expect(cut).toEqual([]);
});

test("a filter takes the names of its chip", async ({ page }) => {
  for (const list of await lists(page)) {
    await page.goto(withQuery(list, "namespace=shop&namespace=travel"));
    const field = page.locator("[data-filter=namespace] input[name=namespace]");
    if ((await field.count()) === 0) continue;
    const [count, shown] = [await rows(page).count(), await field.inputValue()];
    const response = await page.goto(withQuery(list, `namespace=${shown}`));
    expect.soft([response!.status(), await rows(page).count()], list).toEqual([200, count]);
  }
});

test("an empty result offers to clear the filters", async ({ page }) => {
  for (const list of ["/incidents", "/workloads"]) {
    await page.goto(`${list}?namespace=none`);
    await expect(page.getByRole("link", { name: "Clear the filters" }).last()).toHaveAttribute("href", list);
  }
});

test("each state of a fix is a filter", async ({ page }) => {
  await page.goto("/remediations?waiting=all");
  const states = (await rows(page).locator(".c-state").allInnerTexts()).map((text) => text.trim());
  for (const state of new Set(states)) {
    await page.goto("/remediations");
    await page.locator("[data-filter=stage] summary").click();
    await page.locator("[data-filter=stage]").getByRole("link", { name: state, exact: true }).click();
    await expect(rows(page).locator(".c-state")).toHaveText(states.filter((it) => it === state));
  }
});

test("exports have the rows of all pages", async ({ page }) => {
  for (const list of await lists(page)) {
    await page.goto(withQuery(list, "pageSize=1"));
    const exports = await page.locator(".formats a").evaluateAll(hrefs);
    for (const address of exports) {
      const response = await page.request.get(address);
      expect(response.headers()["content-disposition"], address).toContain("attachment");
      const url = new URL(address, page.url());
      for (const name of ["format", "download"]) url.searchParams.delete(name);
      const { totalCount } = (await (await page.request.get(url.href)).json()).metadata;
      // One row can stand for several objects.
      expect(totalCount, address).toBeGreaterThanOrEqual(await total(page));
      const text = await response.text();
      const count = address.includes("csv") ? text.replace(/"[^"]*"/g, "").split("\r\n").length - 2 : JSON.parse(text).items.length;
      expect.soft(count, address).toBe(totalCount);
    }
  }
});

test("a page past the end leads back", async ({ page }) => {
  for (const list of await lists(page)) {
    await page.goto(withQuery(list, "page=99"));
    await expect.soft(page.getByRole("main"), list).not.toContainText(/\d–\d+ of/);
    await expect.soft(page.getByRole("link", { name: "Go to the first page" }), list).toHaveAttribute("href", list);
  }
});

test("tabs and links keep the filters", async ({ page }) => {
  for (const list of await lists(page)) {
    await page.goto(withQuery(list, "namespace=shop&pageSize=1"));
    const links = await page.locator("main :is(.list-head .tabs, .notes, thead, .pager) a").evaluateAll(hrefs);
    expect.soft(links.filter((link) => !link.includes("namespace=shop")), list).toEqual([]);
  }
});

test("clearing the filters keeps the tab", async ({ page }) => {
  for (const list of await lists(page)) {
    await page.goto(list);
    for (const tab of await page.locator(".list-head .tabs a").evaluateAll(hrefs)) {
      await page.goto(withQuery(tab, "namespace=none"));
      await expect.soft(page.getByRole("link", { name: "Clear the filters" }).first()).toHaveAttribute("href", tab);
    }
  }
});

test("the type filter offers every type", async ({ page, api }) => {
  await page.goto("/audit");
  const offered = await page.locator("[data-filter=type] a").evaluateAll(hrefs);
  for (const { eventType } of await api.list("audit")) expect.soft(offered).toContain(`/audit?type=${eventType}`);
});

test("an unreachable Instance is not ready", async ({ page }) => {
  await page.goto("/");
  const link = page.getByRole("link", { name: /Instances are not ready/ });
  const count = numberIn(await link.innerText());
  await link.click();
  await expect(rows(page)).toHaveCount(count);
  await expect(rows(page).filter({ hasText: "Unreachable" })).not.toHaveCount(0);
});

async function openPreview(page: Page) {
  const preview = await startPreview();
  const waiting = async () => (await (await page.request.get(`${preview.url}/api/v1/approvals?waiting=true`)).json()).metadata.totalCount;
  await expect.poll(waiting, { timeout: 30_000 }).toBe(9);
  await page.goto(preview.url);
  return preview;
}

test.describe("with a shared incident", () => {
  test.use({ storageState: SIGNED_OUT, extraHTTPHeaders: { "X-API-Key": KEY.operator } });

  test("one thing has one count", async ({ page }) => {
    await using preview = await openPreview(page);
    for (const [name, onOverview] of [[/^Incidents/, /^\d+ incidents$/], [/^Approvals/, /wait for approval/]] as const) {
      await page.goto(preview.url);
      const badge = navigation(page).getByRole("link", { name });
      const count = numberIn(await badge.innerText());
      expect(numberIn(await page.getByRole("link", { name: onOverview }).innerText())).toBe(count);
      await badge.click();
      await expect(page.locator(".list-head .tabs [aria-current] .count")).toHaveText(String(count));
    }
    await page.setExtraHTTPHeaders({ "X-API-Key": KEY.viewer });
    await page.reload();
    await expect(navigation(page).getByRole("link", { name: /^Approvals/ })).toHaveText("Approvals");
  });

  test("counts of Reports lead to as many incidents", async ({ page }) => {
    await using preview = await openPreview(page);
    for (const query of ["", "namespace=messaging"]) {
      await page.goto(`${preview.url}/analytics/reports?${query}`);
      const counts = await page.locator("main :is(dd, td) > a[href^='/incidents']").evaluateAll((all) =>
        all.map((link) => [link.getAttribute("href")!, (link.closest("td")?.nextElementSibling ?? link).textContent!]),
      );
      expect(counts.length).toBeGreaterThan(3);
      for (const [list, count] of counts) {
        await page.goto(preview.url + list!);
        await expect.soft(rows(page), list).toHaveCount(parseInt(count!));
      }
    }
  });

  test("an incident has one row of approvals", async ({ page }) => {
    await using preview = await openPreview(page);
    await page.goto(`${preview.url}/approvals?waiting=true`);
    await expect(page.getByRole("main")).toContainText("9 fixes for 6 incidents");
    await expect(rows(page).locator(".c-sev")).toHaveText(["Critical", "Critical", "Critical", "High", "Medium", "Medium"]);
    const shared = rows(page).filter({ hasText: "logship" });
    await expect(shared).toContainText(/Roll back 4 workloads to logship 1.9.*Read first.*4 fixes: clickstream, digest, inbox, statements/);
    await shared.getByRole("link", { name: "Review" }).click();
    await expect(page.getByRole("heading", { level: 1 })).toHaveText("logship 2.0 broke 4 workloads");
    await page.goto(`${preview.url}/approvals?waiting=true&pageSize=2`);
    expect(await total(page)).toBe(6);
  });

  test("filters accept the names that pages show", async ({ page }) => {
    await using preview = await openPreview(page);
    const open = (path: string, query: Record<string, string>) => page.goto(`${preview.url}${path}?${new URLSearchParams(query)}`);
    await open("/approvals", { waiting: "true" });
    const incidents = await rows(page).locator(".c-for").evaluateAll((all) => all.map((cell) => [...cell.children].map((line) => line.textContent!.split(" · ")[0]!)));
    for (const path of ["/approvals", "/remediations", "/audit"])
      for (const issue of [...incidents.slice(0, 3).flat(), "booking-api", "digest"]) {
        await open(path, path === "/remediations" ? { issue, waiting: "all" } : { issue });
        expect.soft(await rows(page).count(), page.url()).toBeGreaterThan(0);
      }
    await open("/audit", { resource: "booking-api" });
    await expect(rows(page).first()).toContainText("booking-api");
    for (const query of [{ namespace: "messaging" }, { owner: "data" }, { resource: "inbox" }] as Record<string, string>[]) {
      await open("/incidents", query);
      await expect.soft(rows(page).filter({ hasText: "logship 2.0" }), page.url()).toHaveCount(1);
    }
  });

  test("a freeze is found by its namespace", async ({ page }) => {
    await using preview = await openPreview(page);
    const response = await page.request.post(`${preview.url}/api/v1/fix-settings/freeze`, { data: { namespace: "travel", reason: "sale" } });
    expect(response.status()).toBe(200);
    await page.goto(`${preview.url}/audit?namespace=travel&type=fixes_frozen`);
    await expect(rows(page).locator(".c-for")).toHaveText("travelNamespace");
  });

  test("rows have two lines, or are cards", async ({ page }) => {
    await using preview = await openPreview(page);
    for (const list of ["/incidents", "/approvals", "/remediations?waiting=all", "/postmortems", "/audit"]) {
      await page.goto(preview.url + list);
      const heights = await rows(page).evaluateAll((all) => all.map((row) => row.clientHeight));
      expect.soft(Math.max(...heights), list).toBeLessThan(56);
    }
    await page.setViewportSize(PHONE);
    await page.goto(`${preview.url}/incidents?q=booking-api`);
    await expect(rows(page).first()).toHaveText(/^\s*Critical\s+booking-api: out of memory\s+Fix ready\s+\d+\smin\s*$/, { useInnerText: true });
  });

  test("the first runbook can be written", async ({ page }) => {
    await using preview = await openPreview(page);
    await expect(page).toHaveURL(`${preview.url}/`);
    await navigation(page).getByRole("link", { name: "Fixes" }).click();
    await expect(page.getByRole("link", { name: "New runbook" })).toHaveAttribute("href", "/runbooks/new");
  });
});
