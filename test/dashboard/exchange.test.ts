/** If these fail, the dashboard's export or import follows other rules than the commands do. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { beforeEach, expect, test } from "vitest";
import { readPairs } from "../../src/base/exchange/reader.js";
import { linesOf, numbered } from "../cli/exchange/site.js";
import { textAt } from "../embedded/text-at.js";
import { run } from "../support/fakes/fake-host.js";
import { tempPathForTest } from "../support/vitest/fixtures.js";
import { useDashboard } from "./browser.js";
import { putAll, storedPairs } from "./stored-pairs.js";

const dashboard = useDashboard();
beforeEach(() => dashboard.server.reset());

async function openExchange() {
  const page = await dashboard.open("keys");
  await page.getByText("Export and import").click();
  const click = (name: string) => page.getByRole("button", { name }).click();
  return {
    page,
    click,
    async save(button: string): Promise<Buffer> {
      const [download] = await Promise.all([page.waitForEvent("download"), click(button)]);
      return readFileSync(await download.path());
    },
    choose: (file: Buffer | string) =>
      page
        .getByLabel("Import a file")
        .setInputFiles({ name: "keys", mimeType: "text/plain", buffer: Buffer.from(file) }),
  };
}

test("an export is that of the command, and no file of either brings back a key that had a lease", async () => {
  const client = dashboard.server.client();
  const long = "1\n2".repeat(100);
  await client.kv.put("a", long);
  await client.kv.put("b", Buffer.from([0xff]));
  await client.kv.put("lock", "", { lease: (await client.leases.grant(600)).ID });
  const { page, click, save, choose } = await openExchange();
  const command = await run(["export", "", `--endpoints=${dashboard.server.endpoint}`], {
    program: "quorate",
  });
  expect(await save("Export these keys")).toEqual(command.out);
  const table = await save("For a spreadsheet");
  await page.getByText("Saved 2 keys, and left out 1 key with a lease").waitFor();
  expect(String(table)).not.toContain("lock");
  const output = join(await tempPathForTest("export"), "keys.csv");
  await run(["export", "", `--output=${output}`, `--endpoints=${dashboard.server.endpoint}`], {
    program: "quorate",
  });
  await dashboard.server.reset();
  for (const file of [command.out, readFileSync(output)]) {
    await choose(file);
    await page.getByText("leaves out 1 key that had a lease").waitFor();
    await click("Cancel");
  }
  await choose(gzipSync(table));
  await page.getByText("None of them exists yet").waitFor();
  await click("Write 2 keys");
  await page.getByText("Wrote 2 keys").waitFor();
  const { kvs } = await client.kv.get("", { prefix: true });
  expect(kvs.map(({ key, value }) => [`${key}`, [...value]])).toEqual([
    ["a", [...Buffer.from(long)]],
    ["b", [0xff]],
  ]);
});

test("an ambiguous file is read as the user says, and a key keeps the lease that it has", async () => {
  const client = dashboard.server.client();
  const { ID: lease } = await client.leases.grant(600);
  await client.kv.put("lock", "held", { lease });
  const { page, click, choose } = await openExchange();
  await choose(`key,value\n${btoa("a")},${btoa("1")}\n${btoa("lock")},\n`);
  await click("They are base64");
  await page.getByText("leaves out 1 key with a lease in the cluster").waitFor();
  await click("Write 1 key");
  await page.getByText("Wrote 1 key").waitFor();
  expect(await textAt(client, "a")).toBe("1");
  expect((await client.kv.get("lock")).kvs[0]!.lease).toBe(lease);
});

test("an export has the listed keys and no others, and only that of a prefix lets an import delete", async () => {
  const client = dashboard.server.client();
  // More than the member lists in one answer.
  const many = numbered(1_100);
  await putAll(client, { ...many, "web/APP": "1", "web/APP/x": "2", "secret/key": "3" });
  const { page, save } = await openExchange();
  const quorate = (words: readonly string[], stdin: Buffer) =>
    run([...words, `--endpoints=${dashboard.server.endpoint}`], { program: "quorate", stdin: String(stdin) });
  for (const [kind, text, listed, keys] of [
    ["Begins with", "web/", "2 keys,", ["web/APP", "web/APP/x"]],
    ["Contains", "app", "1,102 keys,", [...Object.keys(many), "web/APP", "web/APP/x"]],
    ["Exactly", "web/APP", /^web\/APP$/, ["web/APP"]],
  ] as const) {
    await page.getByRole("searchbox").fill(text);
    await page.getByText(kind, { exact: true }).click();
    if (kind === "Exactly") await page.getByText("Order").waitFor({ state: "detached" });
    await page.getByText(listed).first().waitFor();
    for (const button of ["Export these keys", "For a spreadsheet"]) {
      const file = await save(button);
      expect(readPairs(file).map(({ key }) => Buffer.from(key).toString())).toEqual(keys);
      const { error } = await quorate(["import", "--prefix=web/", "--delete", "--dry-run"], file);
      expect(error.includes("needs a complete input"), kind).toBe(kind !== "Begins with");
    }
  }
});

test("an import writes nothing if a value is too large, and overwrites no later write", async () => {
  const client = dashboard.server.client();
  const { page, click, choose } = await openExchange();
  await choose(linesOf({ ...numbered(200), z: "x".repeat(1_600_000) }));
  await click("Write 201 keys");
  await page.getByText("Wrote 0 of 201 keys. Line 201: z (1600000 bytes) does not fit").waitFor();
  await click("Cancel");
  await choose(linesOf(numbered(200)));
  await page.getByText("None of them exists yet").waitFor();
  await client.kv.put("app/0100", "theirs");
  await click("Write 200 keys");
  await page.getByText("Wrote 199 keys").waitFor();
  await page.getByRole("figure", { name: "Not written" }).getByText("app/0100").waitFor();
  expect(await textAt(client, "app/0100")).toBe("theirs");
});

test("an import that is stopped says how far it got, and can continue", async () => {
  const client = dashboard.server.client();
  const { page, click, choose } = await openExchange();
  await choose(linesOf(numbered(2_000)));
  await page.getByText("None of them exists yet").waitFor();
  const stopped = Promise.withResolvers<void>();
  let writes = 0;
  await page.context().route("**/v3/kv/txn", async (route) => {
    if (++writes > 4) await stopped.promise;
    await route.continue();
  });
  await click("Write 2,000 keys");
  await page.getByText(/^Wrote \d+ of 2,000 keys/).waitFor();
  await click("Stop");
  stopped.resolve();
  const text = await page.getByText("Stopped after").innerText();
  const stored = Object.keys(await storedPairs(client)).length;
  // Four answers let at most eight more transactions begin.
  expect(stored).toBeLessThanOrEqual(12 * 128);
  expect(text).toBe(`Stopped after ${stored.toLocaleString("en")} of 2,000 keys.`);
  await click("Write 2,000 keys");
  await page.getByText("Wrote 2,000 keys").waitFor();
  expect(await storedPairs(client)).toEqual(numbered(2_000));
});

test("a file that is chosen while another is compared is not taken for that one", async () => {
  const { page, choose } = await openExchange();
  const chosen = Promise.withResolvers<void>();
  await page.route("**/v3/kv/*", (route) => chosen.promise.then(() => route.continue()));
  await choose(linesOf({ first: "1" }));
  await page.getByRole("button", { name: "Stop" }).waitFor();
  const field = page.getByLabel("Import a file");
  expect(await field.isDisabled()).toBe(true);
  await field.setInputFiles({ name: "second", mimeType: "text/plain", buffer: Buffer.from("") });
  chosen.resolve();
  await page.getByRole("dialog").getByText("The file is keys.").waitFor();
});
