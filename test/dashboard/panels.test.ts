import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { Election, Mutex, openSession } from "../../src/client/recipes/index.js";
import { phone, useDashboard } from "./browser.js";

const dashboard = useDashboard();

test("a lease is revoked after a look at the keys that are deleted with it", async () => {
  const client = dashboard.server.client();
  const { ID: lease } = await client.leases.grant(600);
  await client.kv.put("kept", "1", { lease });
  const page = await dashboard.open("leases", phone);
  await page.getByRole("cell", { name: /(9 min|10 min).* of 10 min/ }).waitFor();
  await page.getByRole("button", { name: "Revoke…" }).click();
  const question = page.getByRole("dialog");
  await question.getByText("1 key is deleted").waitFor();
  await question.getByText("kept").waitFor();
  // Nobody renews this lease, and the page cannot know that.
  expect(await question.innerText()).toMatch(/expires in (9|10) min.* unless a program renews it/);
  expect(await question.innerText()).not.toContain("still renews");
  await question.getByRole("button", { name: "Keep the lease" }).click();
  expect((await client.kv.get("kept")).kvs).toHaveLength(1);
  await page.getByRole("button", { name: "Revoke…" }).click();
  await question.getByRole("button", { name: "Revoke and delete 1 key" }).click();
  await page.getByText("There are no leases").waitFor();
  expect((await client.kv.get("kept")).kvs).toEqual([]);
});

test("locks, elections and reboot slots show who has them and who waits", async () => {
  const client = dashboard.server.client();
  const [first, second] = await Promise.all([openSession(client), openSession(client)]);
  const held = await new Mutex(first, "jobs/nightly").lock();
  const waiting = new Mutex(second, "jobs/nightly").lock();
  await new Election(client, "leader").campaign(first, "machine-1");
  const semaphore = JSON.stringify({ total_slots: 2, holders: ["machine-7"] });
  await client.kv.put("com.coreos.airlock/groups/default/v1/semaphore", semaphore);
  const page = await dashboard.open("locks");
  const row = (name: string) => page.getByRole("row", { name });
  const [holder, waiter] = [first, second].map((session) => session.lease.toString(16));
  await row("jobs/nightly").getByText(`lease ${waiter}`).waitFor();
  expect(await row("jobs/nightly").getByRole("cell").allTextContents()).toEqual([
    "jobs/nightly",
    `lease ${holder}`,
    `lease ${waiter}`,
    "Release…",
  ]);
  expect(await row("leader").textContent()).toContain("machine-1");
  expect(await row("Reboots of default").textContent()).toContain("machine-7 (1 of 2)");
  await held.unlock();
  await (await waiting).unlock();
  await Promise.all([first.close(), second.close()]);
});

test("a backup is saved", async () => {
  const page = await dashboard.open("operations");
  const downloading = page.waitForEvent("download");
  await page.getByRole("button", { name: "Download a backup" }).click();
  const file = readFileSync(await (await downloading).path());
  // The magic number of bbolt's first page.
  expect(file.readUInt32LE(16)).toBe(0xed0cdaed);
  await page.getByRole("button", { name: "Defragment" }).click();
  await page.getByText("Defragmented").waitFor();
});

test("a compaction says how many changes are lost, and can keep the last ones", async () => {
  await dashboard.server.reset();
  const client = dashboard.server.client();
  for (let round = 0; round < 11; round++)
    await Promise.all(Array.from({ length: 100 }, (_, at) => client.kv.put("a", String(at))));
  const revision = Number((await client.kv.get("a")).header!.revision);
  const page = await dashboard.open("operations");
  await page.getByRole("button", { name: "Compact…" }).click();
  const question = page.getByRole("dialog");
  expect(await page.evaluate("document.activeElement.textContent")).toBe("Keep all history");
  await question.getByText("The last 1,000 changes").click();
  await question.getByText(/^\d+ of 1,\d+ changes are lost$/).waitFor();
  await question.getByRole("button", { name: /^Remove \d+ changes$/ }).click();
  await page.getByText(`the history begins at revision ${revision - 1_000}`).waitFor();
  await expect(client.kv.get("a", { revision: revision - 1_001 })).rejects.toThrow("compacted");
  expect((await client.kv.get("a", { revision: revision - 1_000 })).kvs).toHaveLength(1);

  await page.getByRole("button", { name: "Compact…" }).click();
  await question.getByText("No history").click();
  await question.getByRole("button", { name: "Remove 1,000 changes" }).click();
  await page.getByText(`the history begins at revision ${revision} now`).waitFor();
  await expect(client.kv.get("a", { revision: revision - 1 })).rejects.toThrow("compacted");
});
