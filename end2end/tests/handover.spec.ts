// Handing an incident over to another person.
import { expect, SIGNED_OUT, test } from "../fixtures.ts";
import { button, field, formToggle, incident, KEYS, openSignedIn } from "../approval-fixtures.ts";
import { startServer } from "../server.ts";

test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of 401/] });

test("assignee and comments are in the timeline", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: [incident("api-latency")] });
  await openSignedIn(page, `${server.url}/incidents/shop/api-latency`);
  const main = page.getByRole("main");
  await formToggle(page, "Assign").click();
  await field(page, "Assignee").fill("Tomasz");
  await button(page, "Assign incident").click();
  await expect(main.locator(".events")).toContainText("Assigned to Tomasz by sre-mira");

  await formToggle(page, "Comment").click();
  await page.keyboard.type("The database team looks into it");
  await button(page, "Add comment").click();
  await expect(main.locator(".events")).toContainText("Comment by sre-mira");
  await expect(main.locator(".events")).toContainText("The database team looks into it");
  await expect(main.locator(".events")).not.toContainText("Acknowledged");
});
