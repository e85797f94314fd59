// hub-page.mjs URL KEY COUNT: the browser of `measure_open_page`. Prints each incident as it shows.
import { chromium } from "@playwright/test";

const [url, key = "", count] = process.argv.slice(2);
const browser = await chromium.launch({ executablePath: process.env["CHROMIUM"], args: ["--disable-gpu"] });
const page = await browser.newPage({ locale: "en-GB", extraHTTPHeaders: { "X-API-Key": key } });
await page.goto(`${url}/clusters`);
await page.getByText("stale since").first().waitFor();
console.log("stale");
for (let number = 1; number <= Number(count); number++) {
  // A locator would poll with pauses of up to half a second.
  const link = `a[href="https://east.example/incidents/shop/new-${number}"]`;
  await page.waitForFunction((selector) => document.querySelector(selector), link);
  console.log(`new-${number}`);
}
await browser.close();
