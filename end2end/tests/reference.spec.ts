// The API reference page, /docs/api.
import { findViolations, expect, PHONE, SIGNED_OUT, test } from "../fixtures.ts";

test.use({ storageState: SIGNED_OUT });

for (const theme of ["light", "dark"]) {
  test(`reference page is accessible, ${theme}`, async ({ page }) => {
    await page.goto(`/docs/api?theme=${theme}`);
    for (const name of ["incidents", "approvals", "schemas"]) await page.getByRole("heading", { name, exact: true }).click();
    // Checks one element of each type, because checking all would take minutes.
    expect(await findViolations(page, ["header", "nav", "#list_incidents", "#approve_approval", "#schema-VoteBody"])).toEqual([]);
  });
}

test("links lead to operations and schemas", async ({ page }) => {
  await page.goto("/docs/api");
  await page.getByRole("navigation").getByRole("link", { name: "Approve a request" }).click();
  const operation = page.locator("#approve_approval");
  await expect(operation).toBeInViewport();
  await expect(operation).toContainText("Role: operator");
  await operation.getByRole("link", { name: "VoteBody" }).click();
  await expect(page.locator("#schema-VoteBody")).toBeInViewport();
});

test.describe("on a phone without JavaScript", () => {
  test.use({ viewport: PHONE, javaScriptEnabled: false });

  test("page fits the screen", async ({ page }) => {
    const statuses: number[] = [];
    page.on("response", (response) => {
      if (response.url().endsWith(".css")) statuses.push(response.status());
    });
    await page.goto("/docs/api");
    expect(statuses).toEqual([200, 200]);
    await page.getByRole("heading", { level: 2 }).first().click();
    await expect(page.locator("#list_incidents")).toBeVisible();
    const box = await page.locator("#list_incidents").boundingBox();
    expect(box!.x + box!.width).toBeLessThanOrEqual(PHONE.width);
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(PHONE.width);
    await expect(page.getByRole("heading", { level: 1 })).toHaveText("REST API");
  });

  test("short words stay whole", async ({ page }) => {
    await page.goto("/docs/api");
    const broken = await page.evaluate(() => {
      for (const section of document.querySelectorAll("details")) section.open = true;
      const [texts, range, found] = [document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), new Range(), [] as string[]];
      while (texts.nextNode())
        for (const { 0: word, index } of texts.currentNode.textContent!.matchAll(/\b(default|boolean|integer)\b/g)) {
          range.setStart(texts.currentNode, index);
          range.setEnd(texts.currentNode, index + word.length);
          if (range.getClientRects().length > 1) found.push(word);
        }
      return found;
    });
    expect(broken).toEqual([]);
  });
});
