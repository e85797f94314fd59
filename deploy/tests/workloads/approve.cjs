// approve.cjs URL: signs in with the key in $KEY, prints the fix of an incident, and approves it.
const { chromium, expect } = require("@playwright/test");

const TIMEOUT = 120_000;

async function approve(page) {
  await page.goto(process.argv[2]);
  await page.getByLabel("API key").fill(process.env.KEY);
  await page.getByRole("button", { name: "Sign in" }).click();

  const card = page.getByRole("region", { name: "Fix", exact: true });
  const button = card.locator("summary", { hasText: /^Approve\s*$/ });
  await button.waitFor();
  await page.locator("html[data-hydrated]").waitFor({ state: "attached" });
  console.log(await card.innerText());
  await button.click();
  // The fix of an agent needs a confirmation.
  await card.getByRole("button", { name: "Yes, approve" }).click();
  await expect(card.locator("> header .state")).toHaveText(/Approved|Applying|Verifying|Fixed/, { timeout: TIMEOUT });
}

async function main() {
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ["--disable-gpu"] });
  try {
    const page = await browser.newPage({ locale: "en-GB" });
    page.setDefaultTimeout(TIMEOUT);
    await approve(page);
  } finally {
    await browser.close();
  }
}

void main();
