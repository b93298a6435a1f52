/** If these fail, operators look for the cause of a full store in the wrong place. */
import { expect, test } from "vitest";
import { put } from "../../src/client/index.js";
import { phone, useDashboard } from "./browser.js";

const dashboard = useDashboard();

test("old values and deleted keys are in the space of their prefix, and a compaction frees them", async () => {
  await dashboard.server.reset();
  const client = dashboard.server.client();
  for (let at = 0; at < 100; at++) await client.kv.put("leaders/a", "x".repeat(10_240));
  for (let at = 0; at < 50; at++) await client.kv.put("config/a", "x".repeat(10_240));
  await client.kv.delete("config/a");
  const page = await dashboard.open("space");
  const cellsOf = async (name: string) =>
    (await page.getByRole("row", { name }).getByRole("cell").allTextContents()).slice(0, 5);
  await page.getByRole("row", { name: "leaders/" }).waitFor();
  expect(await cellsOf("leaders/")).toEqual(["leaders/", "", "1", "10 kB", "1.0 MB"]);
  expect(await cellsOf("config/")).toEqual(["config/", "", "0", "0 B", "512 kB"]);
  await page.getByText("would free about 1.5 MB").waitFor();
  // With them, the prefixes add up to what the store says.
  await page
    .getByText(/^1.5 MB$/)
    .first()
    .waitFor();

  const { header } = await client.kv.put("last", "");
  await client.kv.compact(header!.revision, { physical: true });
  await page.reload();
  await page.getByText("would free about 0 B").waitFor();
});

test("folders open one after the other, down to the page of a key, also on a phone", async () => {
  await dashboard.server.reset();
  const client = dashboard.server.client();
  for (const key of ["/registry/pods/a/1", "/registry/pods/b/1", "/registry/nodes/1"])
    await client.kv.put(key, "1");
  const page = await dashboard.open("space//registry/", phone);
  for (const name of ["/registry/pods/", "/registry/pods/a/", "/registry/pods/a/1"])
    await page.getByRole("link", { name, exact: true }).click();
  await page.getByRole("heading", { name: "/registry/pods/a/1" }).waitFor();
});

test("20,000 keys are no problem for the tree, and large values are not read", async () => {
  await dashboard.server.reset();
  const client = dashboard.server.client();
  for (let from = 0; from < 20_000; from += 100) {
    const txn = client.txn();
    await txn
      .then(...Array.from({ length: 100 }, (_, at) => put(`pods/${(from + at) % 50}/${from + at}`, "value")))
      .commit();
  }
  for (let at = 0; at < 20; at++) await client.kv.put(`images/${at}`, Buffer.alloc(500_000, "a"));
  const page = await dashboard.open("cluster");
  await page.getByRole("heading", { name: "Overview" }).waitFor();
  let bytes = 0;
  page.on("response", async (response) => {
    bytes += (await response.body().catch(() => Buffer.alloc(0))).length;
  });
  await page.keyboard.press("s");
  await page.getByRole("row", { name: "images/" }).getByText("10 MB").first().waitFor();
  await page.keyboard.press("k");
  await page.getByRole("button", { name: "pods/" }).click();
  await page.getByRole("button", { name: "49/" }).waitFor();
  expect(bytes).toBeLessThan(500_000);
});
