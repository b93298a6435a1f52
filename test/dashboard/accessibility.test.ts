/** Runs axe-core on each page. If this fails, people with a screen reader, a keyboard or weak sight cannot use a part of the dashboard. */
import { join } from "node:path";
import axe from "axe-core";
import type { Page } from "playwright-core";
import { beforeAll, expect, test } from "vitest";
import { Mutex, openSession, Services } from "../../src/client/recipes/index.js";
import { tempPathForSuite } from "../support/vitest/fixtures.js";
import { useDashboard } from "./browser.js";
import { putAll } from "./stored-pairs.js";

const dashboard = useDashboard({
  enableDashboard: true,
  auditLog: join(tempPathForSuite("axe"), "audit.log"),
});

beforeAll(async () => {
  const client = dashboard.server.client();
  await putAll(client, {
    "app/config": '{"size":1,"name":"a","on":true}',
    "app/old": "1",
    "com.coreos.airlock/groups/default/v1/semaphore": '{"total_slots":2,"holders":["machine-7"]}',
  });
  await client.kv.put("app/config", '{"size":2,"name":"a","on":true}');
  await client.kv.delete("app/old");
  await new Mutex(await openSession(client), "jobs/nightly").lock();
  await new Services(client).register("shop", "10.0.0.7:8080");
  await client.auth.roleAdd("reader");
  await client.auth.roleGrantPermission("reader", "read", "app/", { prefix: true });
  await client.auth.userAdd("root", { noPassword: true });
  await client.auth.userGrantRole("root", "root");
  await client.limits.set({ prefix: "app/" }, { keys: 100 });
});

/** Brings up what a page shows only after some use. */
const uses: Readonly<Record<string, (page: Page) => Promise<void>>> = {
  async keys(page) {
    await page.getByRole("searchbox").fill("app/");
    await page.getByText("Delete these keys…").waitFor();
    await page.getByRole("button", { name: "app/config" }).click();
    for (const name of ["History", "Who changed it"]) await page.getByRole("button", { name }).click();
    await page.getByText("Export and import").click();
    await page.getByRole("table").waitFor();
  },
  async watch(page) {
    const changed = async () => {
      await dashboard.server.client().kv.put("seen", "1");
      return page.getByRole("table").count();
    };
    await expect.poll(changed).toBe(1);
  },
};

/** Checks the page, or its open dialog, in both schemes. */
async function violations(page: Page, where: string, scope: string): Promise<readonly string[]> {
  await expect.poll(() => page.getByText(/^(Loading|Working)…$/).count()).toBe(0);
  const found: string[] = [];
  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme });
    // Only colours differ between the schemes.
    const only = colorScheme === "dark" ? `runOnly: ["color-contrast", "link-in-text-block"]` : "";
    const results = await page.evaluate<axe.AxeResults>(
      `axe.run(${scope}, { resultTypes: ["violations"], ${only} })`,
    );
    if (colorScheme === "light") expect(results.passes.length, where).toBeGreaterThan(0);
    for (const { id, nodes } of results.violations)
      found.push(...nodes.map(({ html }) => `${where}, ${colorScheme}: ${id}: ${html}`));
  }
  return found;
}

test("axe-core finds nothing on any page of the navigation, nor in its dialogs, in either scheme", async () => {
  const page = await dashboard.open("cluster");
  await page.getByRole("heading", { name: "Overview" }).waitFor();
  await page.evaluate(axe.source);
  const links = await page.getByRole("navigation").getByRole("link").all();
  expect(links.length).toBeGreaterThan(10);
  const found: string[] = [];
  for (const link of links) {
    const [title, id] = [await link.innerText(), (await link.getAttribute("href"))!.slice(1)];
    await link.click();
    await page.getByRole("heading", { name: title, level: 1 }).waitFor();
    await uses[id]?.(page);
    found.push(...(await violations(page, title, "document")));
    const openers = page.getByRole("main").getByRole("button", { name: /…$|^Values$/ });
    for (const name of new Set(await openers.allInnerTexts())) {
      // It opens a form beside the tree.
      const isDialog = name !== "New key…";
      await openers.filter({ hasText: name }).first().click();
      await page.getByRole(isDialog ? "dialog" : "region", isDialog ? {} : { name: "New key" }).waitFor();
      found.push(...(await violations(page, `${title}, ${name}`, isDialog ? '"dialog"' : "document")));
      if (isDialog) await page.keyboard.press("Escape");
      else await page.getByRole("button", { name: "Cancel" }).click();
      await page.getByRole("dialog").waitFor({ state: "detached" });
    }
  }
  expect(found).toEqual([]);
});
