// What each form of each page guarantees. No write reaches the server, which the tests share.
import type { Locator, Page, Route } from "@playwright/test";
import { type Api, expect, hydrated, open, pages, test } from "../fixtures.ts";

const TEXTS = ":is(input[type=text], textarea):not([readonly])";
const TYPED = "typed <by> me";

test.use({ expectedMessages: [/status of 4\d\d|ERR_FAILED/] });
test.setTimeout(300_000);

/** Returns one page for each kind of form with a field for text. */
async function allForms(page: Page, api: Api) {
  const addresses = (await pages(api)).map(({ address }) => address);
  const waiting = (await api.list("incidents?stage=FixReady")).find(({ shared }) => !shared)!;
  const incident = `/incidents/${waiting.namespace}/${waiting.name}`;
  const found = new Map<string, { address: string; key: string }>();
  for (const address of [...addresses, incident, `${incident}/fix`, "/runbooks/new"]) {
    const html = await (await page.request.get(address)).text();
    const forms = await page.evaluate(
      ([text, texts]) =>
        [...new DOMParser().parseFromString(text!, "text/html").querySelectorAll("main form[method=post]")].map((form) => ({
          key: form.getAttribute("data-form"),
          act: form.querySelector("[name=act]")?.getAttribute("value") ?? "",
          fields: [...form.querySelectorAll(texts!)].map((field) => field.getAttribute("name")).join(),
        })),
      [html, TEXTS],
    );
    expect(forms.filter(({ key }) => !key), `forms of ${address} that are no PostForm`).toEqual([]);
    for (const { key, act, fields } of forms) {
      const kind = `${act.split("?")[0]!.split("/").at(-1)} ${fields}`;
      if (fields && !found.has(kind)) found.set(kind, { address, key: key! });
    }
  }
  expect(found.size).toBeGreaterThan(20);
  return found;
}

/** Opens the sections around a form, and selects a row for a form that needs one. */
async function reveal(page: Page, form: Locator) {
  await form.evaluate((element) => {
    element.closest(".more-menu")?.querySelector(".more-acts")?.setAttribute("open", "");
    for (let section = element.closest("details"); section; section = section.parentElement!.closest("details")) section.open = true;
  });
  if (await form.locator(".picked").count()) await page.locator("input.pick").first().check();
}

async function expectMarks(form: Locator) {
  const unmarked = await form.locator(":is(input, select, textarea)[required]:not([type=radio])").evaluateAll((fields) =>
    fields.flatMap((field) => {
      const caption = field.closest(".field")?.firstElementChild;
      // The bar of a selection has no labels, and only one of its buttons needs the text.
      return field.closest(".bulk") || (caption && getComputedStyle(caption, "::after").content.includes("*")) ? [] : [field.outerHTML];
    }),
  );
  expect(unmarked).toEqual([]);
}

const isWrite = (route: Route) => route.request().method() !== "GET" && !route.request().postData()?.includes("button=restore");

const FAILURES: [string, (route: Route) => Promise<void>][] = [
  ["Too many requests", (route) => route.fulfill({ status: 429, body: "slow down" })],
  ["did not respond", (route) => route.abort()],
];

test("every form keeps its text, and its refusal", async ({ page, api }) => {
  page.on("dialog", (dialog) => dialog.accept());
  await open(page, "/");
  let fail = FAILURES[0]![1];
  await page.route(/^(?!.*\/(pkg-|events))/, (route) => (isWrite(route) ? fail(route) : route.fallback()));

  for (const [kind, { address, key }] of await allForms(page, api))
    await test.step(`${kind} on ${address}`, async () => {
      await open(page, address);
      const form = page.locator(`form[data-form=${JSON.stringify(key)}]`);
      await reveal(page, form);
      await expectMarks(form);
      const texts = await form.locator(TEXTS).locator("visible=true").all();
      for (const text of texts) await text.fill(TYPED);
      for (const menu of await form.locator("select[required]:not([name$=action])").all()) await menu.selectOption({ index: 1 });

      const main = page.getByRole("main");
      for (const [message, failure] of FAILURES) {
        fail = failure;
        await form.locator("button.btn[type=submit]:not([formmethod], [formnovalidate], .parameters *, fieldset *)").first().click();
        await expect(main).toContainText(message);
      }
      const reload = page.locator(".fresh").getByRole("link", { name: "Reload" });
      if (!(await page.locator("[data-server-only]").count())) await Promise.all([page.waitForResponse(/\/api\/v1\//), reload.click()]);
      await expect(main).toContainText("did not respond");
      for (const text of texts) await expect(text).toHaveValue(TYPED);

      await page.goto("/docs/api");
      await page.goBack();
      await hydrated(page);
      await expect(form.locator(TEXTS).first()).toHaveValue(TYPED);
      await page.evaluate(() => sessionStorage.clear());
    });
});
