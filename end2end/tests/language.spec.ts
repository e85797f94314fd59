// English and Brazilian Portuguese.
import { readFileSync } from "node:fs";
import { expect, hydrated, open, pages, rows, test } from "../fixtures.ts";

test("the language of a link is kept", async ({ page }) => {
  await open(page, "/incidents?severity=critical&lang=pt-BR");
  await expect(page.locator("html")).toHaveAttribute("lang", "pt-BR");
  await expect(rows(page).first()).toContainText("Crítica");
  // The browser renders this page.
  await page.getByRole("link", { name: "Visão geral" }).click();
  await expect(page.getByRole("heading", { name: "Alterações e incidentes" })).toBeVisible();

  await page.reload();
  await hydrated(page);
  await page.keyboard.press("?");
  await expect(page.getByRole("dialog", { name: "Atalhos de teclado" })).toBeVisible();
  await page.keyboard.press("Escape");
  await page.locator(".who summary").click();
  await page.getByRole("link", { name: "English" }).click();
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Overview");
});

test.describe("in a Brazilian browser", () => {
  test.use({ locale: "pt-BR", javaScriptEnabled: false });

  test("all labels are translated", async ({ page, api }) => {
    test.slow();
    const translations: string[] = Object.values(JSON.parse(readFileSync("../app/locales/pt-BR.json", "utf8")));
    const addresses = [...(await pages(api)).map(({ address }) => address), "/runbooks/new", "/wallboard"];
    // The row headers of `.holders` are names of groups and keys.
    const labels = page.locator("h2, th:not(.holders [scope=row]), th a, .chip, .state, .btn, .related a:not(.mono), nav span, label, legend, .menu li a");
    const found = new Set<string>();
    for (const address of addresses) {
      await page.goto(address);
      const texts = await labels.evaluateAll((elements) =>
        elements.map((element) => [...element.childNodes].find((node) => node.nodeType === Node.TEXT_NODE)?.textContent?.trim() ?? ""),
      );
      // The heading of a drill is its `namespace/name`.
      for (const text of texts) if (!/^[a-z0-9-]+\/[a-z0-9.-]+$/.test(text)) found.add(text);
    }
    // Texts with placeholders, such as "Plano {}", are compared by their start.
    const starts = translations.filter((text) => /^\w{4}.*\{\}/.test(text)).map((text) => text.split("{}")[0]!);
    const isTranslated = (text: string) => translations.some((known) => known.trim() === text) || starts.some((start) => text.startsWith(start));
    expect(found.size).toBeGreaterThan(100);
    expect([...found].filter((text) => /^[a-z]/i.test(text) && !isTranslated(text))).toEqual([]);
  });
});
