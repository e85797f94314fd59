// "I know the cause", and the rule that it saves.
import { expect, hydrated, open, SIGNED_OUT, test } from "../fixtures.ts";
import { button, incident, INCIDENT, KEYS, openSignedIn } from "../approval-fixtures.ts";
import { startServer } from "../server.ts";

test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of (400|401|403|404|503)/] });

test("saved rule is in the settings until it is deleted", async ({ page }) => {
  await using server = await startServer({ keys: KEYS, objects: [incident("api-latency")] });
  await openSignedIn(page, `${server.url}${INCIDENT}/cause`);
  const main = page.getByRole("main");
  await page.getByRole("textbox", { name: "Cause", exact: true }).fill("The key is not active");
  await page.getByRole("textbox", { name: /^Advice/ }).fill("Activate it at the gateway.");
  await page.getByRole("checkbox", { name: "Recognize this next time" }).check();
  await page.getByRole("textbox", { name: "Text to look for" }).fill("unknown signing key");
  await button(page, "Count again").click();
  await expect(main).toContainText("Matches no line");
  await hydrated(page);
  await button(page, "Save cause and rule").click();
  await expect(page).toHaveURL(server.url + INCIDENT);
  await expect(main).toContainText("The key is not active");

  await open(page, `${server.url}/settings#log-rules`);
  const rules = page.getByRole("region", { name: "Log rules", exact: true });
  await expect(rules.getByRole("row", { name: /The key is not active/ })).toContainText("unknown signing key");
  await rules.getByText("Delete…").click();
  await button(page, "Delete now").click();
  await expect(rules).toContainText("Nobody has saved a rule yet.");
});
