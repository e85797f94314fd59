// The browser of the scripts in this directory.
const { chromium, expect } = require("@playwright/test");

const TIMEOUT = 120_000;

/** Opens `url`, signs in with the key in $KEY, and passes the page to `use`. */
async function withPage(url, use) {
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ["--disable-gpu"] });
  const page = await browser.newPage({ locale: "en-GB" });
  try {
    page.setDefaultTimeout(TIMEOUT);
    await page.goto(url);
    await page.getByLabel("API key").fill(process.env.KEY);
    await page.getByRole("button", { name: "Sign in" }).click();
    await page.getByRole("region", { name: "Fix", exact: true }).waitFor();
    await use(page);
  } catch (error) {
    console.error(await page.locator("body").innerText());
    throw error;
  } finally {
    await browser.close();
  }
}

module.exports = { withPage, expect: expect.configure({ timeout: TIMEOUT }) };
