/** If these fail, the dashboard deletes more than it has shown, or its undo has weaker guarantees than the command. */
import { join } from "node:path";
import type { Page } from "playwright-core";
import { beforeEach, expect, test } from "vitest";
import { numbered } from "../cli/exchange/site.js";
import { tempPathForSuite } from "../support/vitest/fixtures.js";
import { logIn, startWithUsers, useDashboard } from "./browser.js";
import { putAll, storedPairs } from "./stored-pairs.js";

const dashboard = useDashboard({
  enableDashboard: true,
  auditLog: join(tempPathForSuite("history"), "audit.log"),
});
beforeEach(() => dashboard.server.reset());

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const inRow = (page: Page, row: string, name: string) =>
  page.getByRole("row", { name: row }).first().getByRole("button", { name });

test("a prefix is deleted only as it was counted, and the deletion can be undone", async () => {
  const client = dashboard.server.client();
  await putAll(client, { "app/a": "1", "app/b": "2", apple: "3" });
  await client.kv.put("app/lock", "", { lease: (await client.leases.grant(600)).ID });
  const page = await dashboard.open("keys");
  await button(page, "apple").waitFor();
  expect(await button(page, "Delete these keys…").count()).toBe(0);
  await page.getByRole("searchbox").fill("app/");
  await button(page, "Delete these keys…").click();
  await page.getByText("Some have a lease").waitFor();
  await client.kv.put("app/new", "4");
  await button(page, "Delete 3 keys").dblclick();
  await page.getByText("Nothing was deleted").waitFor();
  expect(Object.keys(await storedPairs(client))).toHaveLength(5);
  await button(page, "Delete 4 keys").click();
  await page.getByText("Deleted 4 keys in revision").waitFor();
  expect(await storedPairs(client)).toEqual({ apple: "3" });
  await button(page, "Undo…").click();
  await button(page, "Undo").click();
  await page.getByText("Wrote 3 keys").waitFor();
  expect(await storedPairs(client)).toEqual({ "app/a": "1", "app/b": "2", "app/new": "4", apple: "3" });
});

test("an undo names and leaves the keys that have changed since, also during its question, and can be undone", async () => {
  const client = dashboard.server.client();
  await putAll(client, numbered(300, "old"));
  await client.kv.put("app/lock", "", { lease: (await client.leases.grant(600)).ID });
  await client.kv.delete("app/", { prefix: true });
  await client.kv.put("app/0000", "newer");
  const page = await dashboard.open("history");
  const deletion = "deleted 301 keys under app/ (1 with a lease)";
  await page.getByRole("row", { name: deletion }).getByText("somebody without a name at 127.0.0.1").waitFor();
  await inRow(page, deletion, "Values").click();
  await page.getByRole("dialog").getByText("- old").first().waitFor();
  await page.keyboard.press("Escape");
  await inRow(page, deletion, "Undo…").click();
  await page.getByText("The undo will create 299 keys under app/0").waitFor();
  await page.getByRole("figure", { name: "changed since" }).getByText("app/0000").waitFor();
  await page.getByRole("figure", { name: "lease" }).getByText("app/lock").waitFor();
  await client.kv.put("app/0001", "newer");
  await client.kv.put("app/0002", "came and went");
  await client.kv.delete("app/0002");
  await button(page, "Undo").dblclick();
  await page.getByText("297 created, 0 changed, 0 deleted, in several transactions").waitFor();
  expect(await page.getByRole("figure", { name: "Not written" }).innerText()).toMatch(
    /app\/0001\napp\/0002$/,
  );
  const newer = { "app/0000": "newer", "app/0001": "newer" };
  expect(await storedPairs(client)).toEqual({ ...numbered(300, "old"), ...newer, "app/0002": undefined });
  await button(page, "Undo this…").click();
  await button(page, "Undo").click();
  await page.getByText("297 deleted").waitFor();
  expect(await storedPairs(client)).toEqual(newer);
});

test("the list is narrowed and continued, and behind a compaction the page names the commands", async () => {
  const client = dashboard.server.client();
  await client.kv.compact((await client.kv.put("earlier", "1")).header!.revision);
  await client.kv.put("shop/a", "1");
  const { revision } = (await client.kv.delete("shop/a")).header!;
  for (let at = 0; at < 20; at++) await client.kv.put("noise", String(at));
  const page = await dashboard.open("history");
  await button(page, "Show older changes").click();
  await page.getByRole("cell", { name: "created shop/a" }).waitFor();
  await page.getByLabel("Only deletions").check();
  await page.getByRole("searchbox").fill("shop/");
  await page.getByRole("cell", { name: "created shop/a" }).waitFor({ state: "detached" });
  await page.getByText("quorate history --prefix -- shop/").waitFor();
  await client.kv.compact(revision + 1n);
  await inRow(page, "deleted shop/a", "Undo…").click();
  await page.getByText(`If it has backups, run: quorate undo ${revision} --prefix -- shop/`).waitFor();
  expect(await button(page, "Undo").isDisabled()).toBe(true);
  await page.keyboard.press("Escape");
  await page.getByText(`The history before revision ${revision + 2n} is compacted`).waitFor();
});

test("a restricted user sees and undoes only its own keys, and gets no button that cannot work", async () => {
  await using server = await startWithUsers();
  const root = server.client({ auth: { user: "root", password: "root's" } });
  await root.auth.roleGrantPermission("reader", "readwrite", "own/", { prefix: true });
  await putAll(root, { "own/a": "1", "secret/a": "2" });
  await root.kv.delete("", { prefix: true });
  await root.kv.put("public/b", "3");
  const page = await dashboard.visit(`${server.endpoint}/dashboard/#history`);
  await logIn(page, "ann", "ann's");
  await inRow(page, "deleted 2 keys", "Undo…").click();
  await page.getByText("The undo will create own/a").waitFor();
  await button(page, "Undo").click();
  await page.getByText("Wrote 1 key").waitFor();
  expect(await storedPairs(root)).toEqual({ "own/a": "1", "public/b": "3" });
  expect(await inRow(page, "created public/b", "Undo…").count()).toBe(0);
  expect(await page.innerText("main")).not.toContain("secret");

  for (const [address, text, buttons] of [
    [
      "keys/public/b",
      "You may not write this key",
      ["New key…", "own/…", "public/…", "Text", "JSON", "Hex", "History", "Copy…"],
    ],
    ["keys/secret/a", "You may not read this key", ["New key…", "own/…", "public/…"]],
    ["watch", "keys that you may not read", ["Pause", "own/…", "public/…"]],
    ["users", "read and write own/…", []],
    ["audit", "Only users with the role root", []],
    ["clients", "Only users with the role root may see", []],
  ] as const) {
    await page.goto(`${server.endpoint}/dashboard/#${address}`);
    await page.getByText(text).waitFor();
    expect(await page.getByRole("main").getByRole("button").allInnerTexts(), address).toEqual(buttons);
    expect(await page.getByRole("alert").count(), address).toBe(0);
  }
});
