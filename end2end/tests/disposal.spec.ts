// Leptos panics if a view uses a signal that it has disposed of. That can happen while a view stays
// on the page and waits for its successor, so these tests hold back the responses and use the page.
import type { Page } from "@playwright/test";
import { address, expect, hydrated, KEY, open, pages, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { startPreview } from "../server.ts";

type Controls = {
  /** Holds back all responses until `release`. */
  hold: () => void;
  /** Lets the waiting responses arrive one by one, and uses the page after each. */
  trickle: () => Promise<void>;
  release: () => void;
  /** The number of requests without a response. */
  pending: () => number;
  /** Announces a change of all objects on the event stream. */
  changeAll: () => void;
  /** Runs every periodic timer, and uses every field and form. No write reaches the server. */
  use: () => void;
  /** Follows a link that changes only the query, such as that of a column or a tab. */
  vary: () => void;
  follow: (address: string) => void;
};
declare const controls: Controls;

function installControls() {
  const { fetch, setInterval, clearInterval, EventSource } = window;
  const timers = new Map<unknown, () => void>();
  const waiting: (() => Promise<unknown>)[] = [];
  let [pending, isHolding] = [0, false];
  const streams: EventSource[] = [];
  const own: Controls = {
    hold: () => void (isHolding = true),
    trickle: async () => {
      for (const send of waiting.splice(0)) {
        await send();
        await new Promise((resolve) => setTimeout(resolve));
        own.use();
      }
    },
    release: () => {
      isHolding = false;
      for (const send of waiting.splice(0)) send();
    },
    pending: () => pending,
    changeAll: () => streams.at(-1)?.dispatchEvent(new MessageEvent("reset", { data: "{}" })),
    use: () => {
      for (const run of Array.from(timers.values())) run();
      for (const field of document.querySelectorAll<HTMLInputElement>("main :is(input:not([type=hidden]), textarea)")) {
        if (field.type === "checkbox" && field.form?.method === "post") field.click();
        else field.dispatchEvent(new Event("input", { bubbles: true }));
      }
      for (const form of document.querySelectorAll("main form[method=post]")) form.dispatchEvent(new SubmitEvent("submit", { bubbles: true }));
    },
    vary: () => {
      const { pathname, search } = location;
      const isOwn = (link: HTMLAnchorElement) => link.pathname === pathname && link.search !== search;
      const find = (part: string) => [...document.querySelectorAll<HTMLAnchorElement>(`${part} a:not([rel=external])`)].find(isOwn);
      (find("main thead") ?? find("main"))?.click();
    },
    follow: (href) => {
      const link = document.body.appendChild(Object.assign(document.createElement("a"), { href }));
      link.click();
      link.remove();
    },
  };
  Object.assign(window, {
    controls: own,
    fetch: (input: RequestInfo, options?: RequestInit) => {
      const request = new Request(input, options);
      if (request.method !== "GET" && !request.url.includes("/session")) return Promise.resolve(new Response("{}", { status: 503 }));
      pending++;
      return new Promise((resolve) => {
        const send = () => {
          const response = fetch(request).finally(() => pending--);
          resolve(response.then((it) => it.clone()));
          return response.then((it) => it.text()).catch(() => {});
        };
        if (isHolding) waiting.push(send);
        else send();
      });
    },
    setInterval: (run: () => void, delay: number) => {
      const id = setInterval(run, delay);
      timers.set(id, run);
      return id;
    },
    clearInterval: (id: number) => {
      timers.delete(id);
      clearInterval(id);
    },
    EventSource: class extends EventSource {
      constructor(url: string) {
        super(url);
        streams.push(this);
      }
    },
  });
}

/** Leaves each page for the next one while a live update is loading. */
async function walk(page: Page, addresses: string[]) {
  const pending = () => page.evaluate(() => controls.pending());
  let documents = 0;
  page.on("load", () => documents++);
  await expect(page.locator(".fresh [role=status]", { hasText: /^Live/ })).toBeAttached();
  for (const next of [...addresses, "/"])
    await test.step(`leave for ${next}`, async () => {
      await page.evaluate(() => (controls.hold(), controls.changeAll()));
      await expect.poll(pending, { intervals: [100], timeout: 30_000 }).toBeGreaterThan(0);
      await page.evaluate(() => controls.trickle());
      await page.evaluate(() => controls.vary());
      await page.evaluate(() => controls.use());
      await page.evaluate((href) => controls.follow(href), next);
      await page.evaluate(() => controls.use());
      await page.evaluate(() => controls.release());
      await expect(page).toHaveURL((url) => url.pathname === next.split("?")[0]);
      await expect.poll(pending, { intervals: [100], timeout: 30_000 }).toBe(0);
      await expect(page.locator("main .loading")).toHaveCount(0);
    });
  // A new document would start with fresh signals, and prove nothing.
  expect(documents).toBe(0);
}

test.beforeEach(({ page }) => page.addInitScript(installControls));

test("every page can be left during an update", async ({ page, api }) => {
  test.setTimeout(600_000);
  // Only the server renders an editor.
  const all = (await pages(api)).filter(({ name }) => name !== "workload-restart");
  await open(page, "/");
  await walk(page, all.map((it) => it.address));
});

test.describe("of diagnosed incidents", () => {
  test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of 401/] });

  test("list and tabs survive slow updates", async ({ page }) => {
    test.setTimeout(300_000);
    await using preview = await startPreview();
    const response = await fetch(`${preview.url}/api/v1/incidents?pageSize=100`, { headers: { "X-API-Key": KEY.admin } });
    const { items } = await response.json();
    const shared = address("incidents", items.find((it: any) => it.shared));
    const basket = address("incidents", items.find((it: any) => it.resource.name === "basket"));
    await page.goto(preview.url + shared);
    await signIn(page, KEY.admin);
    await hydrated(page);
    await expect(page.getByLabel("Select messaging/inbox")).toBeVisible({ timeout: 60_000 });
    await walk(page, ["/incidents", basket, `${basket}/logs`, `${basket}?tab=evidence`, `${shared}?tab=timeline`, shared, `${basket}/cause`]);
  });
});
