// The check of the installation in the settings.
import { expect, findViolations, signIn, SIGNED_OUT, test } from "../fixtures.ts";
import { startServer } from "../server.ts";

const ADMIN = "key-of-the-admin";

test.use({ storageState: SIGNED_OUT, expectedMessages: [/status of 401/] });

test("admin checks the installation", async ({ page }) => {
  await using server = await startServer({ keys: `- {key: ${ADMIN}, role: admin, name: root}\n` });
  await page.goto(`${server.url}/settings`);
  await signIn(page, ADMIN);
  const section = page.getByRole("region", { name: "Check the installation" });
  for (const name of ["Check now", "Check, and notify every channel"]) {
    await section.getByRole("heading").click();
    await section.getByRole("button", { name }).click();
    await expect(section.getByText("No controller is failing.")).toBeInViewport();
    await expect(section).toContainText("gitops.secrets");
    expect(await findViolations(page, ["#doctor"])).toEqual([]);
    await page.goto(`${server.url}/settings`);
  }
});
