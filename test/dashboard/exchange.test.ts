/** If these fail, the dashboard's export or import follows other rules than the commands do. */
import { readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { beforeEach, expect, test } from "vitest";
import { linesOf, numbered } from "../cli/exchange/site.js";
import { textAt } from "../embedded/text-at.js";
import { run } from "../support/fakes/fake-host.js";
import { useDashboard } from "./browser.js";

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

test("an export is that of the command, and its table brings back no key that had a lease", async () => {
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
  await dashboard.server.reset();
  await choose(gzipSync(table));
  await page.getByText("None of them exists yet").waitFor();
  await page.getByText("leaves out 1 key that had a lease").waitFor();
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

test("an import that stops says how far it got, and overwrites no later write", async () => {
  const client = dashboard.server.client();
  const { page, click, choose } = await openExchange();
  await choose(linesOf({ ...numbered(101), z: "x".repeat(1_600_000) }));
  await click("Write 102 keys");
  await page.getByText("Wrote 0 of 102 keys: etcdserver: request is too large").waitFor();
  await choose(linesOf(numbered(101)));
  await page.getByText("None of them exists yet").waitFor();
  await client.kv.put("app/0100", "theirs");
  await click("Write 101 keys");
  await page.getByText("Wrote 100 of 101 keys: somebody has changed a key").waitFor();
  expect(await textAt(client, "app/0100")).toBe("theirs");
});
