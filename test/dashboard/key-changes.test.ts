/** If these fail, the page of keys shows old data as current, writes twice, or loses or leaks what somebody has typed. */
import type { Page } from "playwright-core";
import { beforeEach, expect, test } from "vitest";
import { startCluster } from "../../src/embedded/testing.js";
import { numbered } from "../cli/exchange/site.js";
import { logIn, startWithUsers, useDashboard } from "./browser.js";
import { putAll, storedPairs } from "./stored-pairs.js";

const dashboard = useDashboard();
beforeEach(() => dashboard.server.reset());

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const valueField = (page: Page) => page.getByRole("textbox", { name: "Value", exact: true });

test("the tree shows what others write, also in an open folder and after its first page", async () => {
  const client = dashboard.server.client();
  await putAll(client, numbered(201));
  const page = await dashboard.open("keys");
  await button(page, "1 more…").click();
  await button(page, "0200").waitFor();
  await putAll(client, { "app/new": "1", other: "2" });
  await button(page, "new").waitFor();
  await button(page, "other").waitFor();
});

test("the error of a search during a restart clears by itself", async () => {
  await using cluster = await startCluster({ members: 1, flags: { enableDashboard: true } });
  const [member] = cluster.members;
  await putAll(member!.client(), { apple: "1", pear: "2" });
  const page = await dashboard.visit(`${member!.endpoint}/dashboard/#keys`);
  await button(page, "pear").waitFor();
  await member!.stop();
  await page.getByText("These data are old").waitFor();
  await page.getByRole("searchbox").fill("app");
  await button(page, "pear").waitFor({ state: "detached" });
  await page.locator(".tree-card").getByRole("alert").waitFor();
  await member!.start();
  await button(page, "apple").waitFor();
  await expect.poll(() => page.getByRole("alert").count()).toBe(0);
});

test("a double click saves, restores and adds once, and an unsaved edit follows a rename", async () => {
  const client = dashboard.server.client();
  await client.kv.put("a", "old");
  const page = await dashboard.open("keys/a");
  await valueField(page).fill("edited");
  await button(page, "Rename…").dblclick();
  await page.getByText("Your unsaved edit moves").waitFor();
  await page.getByLabel("New name").fill("b");
  await button(page, "Rename").dblclick();
  await page.getByRole("heading", { name: "b", exact: true }).waitFor();
  expect(await valueField(page).inputValue()).toBe("edited");
  await button(page, "Review changes").dblclick();
  expect(await storedPairs(client)).toEqual({ b: "old" });
  await button(page, "Save").dblclick();
  await page.getByText("Version 2").waitFor();
  expect(await page.getByText("Not saved").count()).toBe(0);
  await button(page, "History").click();
  await button(page, "Restore").dblclick();
  await page.getByText("Version 3").waitFor();
  await button(page, "New key…").click();
  await page.getByRole("textbox", { name: "Key", exact: true }).fill("c");
  await button(page, "Add").dblclick();
  await page.getByRole("heading", { name: "c", exact: true }).waitFor();
  expect(await page.getByRole("alert").count()).toBe(0);
  expect((await client.kv.get("", { prefix: true })).kvs.map(({ version }) => version)).toEqual([3n, 1n]);
});

test("after a logout, the next user finds neither the search nor the new key of the last one", async () => {
  await using server = await startWithUsers();
  const page = await dashboard.visit(`${server.endpoint}/dashboard/#keys`);
  await logIn(page, "root", "root's");
  await page.getByRole("searchbox").fill("merger/");
  await page.getByText("Contains", { exact: true }).click();
  await button(page, "New key…").click();
  await page.getByLabel("New value").fill("merger plan");
  await button(page, "Log out root").click();
  await page.getByRole("dialog").getByRole("button").last().click();
  await logIn(page, "root", "root's");
  await page.getByText("No key is open").waitFor();
  expect(await page.getByRole("searchbox").inputValue()).toBe("");
  expect(await page.getByLabel("Begins with").isChecked()).toBe(true);
  await button(page, "New key…").click();
  expect(await page.getByLabel("New value").inputValue()).toBe("");
});

test("an address that changes just as the page of keys appears is followed", async () => {
  await dashboard.server.client().kv.put("a", "1");
  const page = await dashboard.open("leases");
  await page.getByText("There are no leases").waitFor();
  await page.evaluate(`
    new MutationObserver((_, observer) => {
      if (document.querySelector(".browser") === null) return;
      observer.disconnect();
      history.replaceState(null, "", "#keys/a");
      dispatchEvent(new Event("hashchange"));
    }).observe(document.body, { subtree: true, childList: true });
    location.hash = "keys";
  `);
  expect(await valueField(page).inputValue()).toBe("1");
});
