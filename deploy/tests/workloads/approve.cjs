// approve.cjs URL: signs in with the key in $KEY, prints the fix of an incident, and approves it.
const { expect, withPage } = require("./browser.cjs");

async function approve(page) {
  const card = page.getByRole("region", { name: "Fix", exact: true });
  const button = card.locator("summary", { hasText: /^Approve\s*$/ });
  await button.waitFor();
  await page.locator("html[data-hydrated]").waitFor({ state: "attached" });
  console.log(await card.innerText());
  await button.click();
  // The fix of an agent needs a confirmation.
  await card.getByRole("button", { name: "Yes, approve" }).click();
  await expect(card.locator("> header .state")).toHaveText(/Approved|Applying|Verifying|Fixed/);
}

void withPage(process.argv[2], approve);
