/** Types the two commands of docs/recover/undo.md at three members with TLS and logins, while another client keeps writing. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { connect, put } from "../../src/client/index.js";
import { jsonLines } from "../cli/history/printed.js";
import { run } from "../support/fakes/fake-host.js";
import { patienceMs } from "../support/patience.js";
import { repositoryRoot } from "../support/processes/server-binary.js";
import { type ClientFiles, SetupCluster } from "../support/processes/setup-cluster.js";

const page = readFileSync(join(repositoryRoot, "docs/recover/undo.md"), "utf8");
const [find, undo] = [...page.matchAll(/^\$ quorate (.*)$/gm)].map(([, words]) => words!);

test("two commands name a wrong delete and its user, and bring the keys back", async () => {
  await using cluster = await SetupCluster.start();
  const shop = await cluster.addApp("shop");
  const type = async ({ ca, cert, key }: ClientFiles, member: number, line: string) => {
    const environment = {
      ...{ ETCDCTL_CACERT: ca, ETCDCTL_CERT: cert, ETCDCTL_KEY: key },
      ...{ ETCDCTL_ENDPOINTS: cluster.endpoints[member]!, ETCDCTL_COMMAND_TIMEOUT: `${patienceMs}ms` },
    };
    const terminal = { stdin: "y\n", inputIsTerminal: true, errorIsTerminal: true };
    const { exitCode, out, error } = await run(line.split(" "), {
      program: "quorate",
      environment,
      ...terminal,
    });
    expect(exitCode, error).toBe(0);
    return { out: String(out), error };
  };
  const [caPem, certPem, keyPem] = [shop.ca, shop.cert, shop.key].map((path) => readFileSync(path));
  const tls = { caPem, certPem, keyPem };
  await using client = connect({ endpoints: cluster.endpoints, tls, timeouts: { callMs: patienceMs } });
  for (const folder of ["cart", "config", "coupons", "customers", "catalogue"])
    await client
      .txn()
      .then(...Array.from({ length: 103 }, (_, at) => put(`shop/${folder}/${at}`, "v")))
      .commit();
  let isOver = false;
  let orders = 0;
  const writer = (async () => {
    while (!isOver) await client.kv.put("shop/orders", String(++orders));
  })();
  // After a failed expectation, the closed client ends it.
  writer.catch(() => {});

  const hint = (await type(shop, 2, "del --prefix shop/c")).error;
  const line = /^(\d+) +\S+Z +shop at 127\.0\.0\.1:\d+ +deleted 515 keys under shop\/c$/m;
  await expect.poll(async () => (await type(cluster.root, 0, find!)).out).toMatch(line);
  const revision = line.exec((await type(cluster.root, 0, find!)).out)![1]!;
  expect(hint).toBe(`To undo this: quorate undo ${revision}\n`);
  // An application may not read the audit log. Its certificate names the user whose ranges it sees.
  const [own] = jsonLines(await type(shop, 1, "history --deleted -w json"));
  expect([own.deleted, own.user]).toEqual([515, undefined]);
  expect((await type(cluster.root, 1, `history ${revision}`)).out).toMatch(/^Revision .* shop at /);

  expect((await type(cluster.root, 0, undo!.replace("1042", revision))).out).toContain("515 created");
  isOver = true;
  await writer;
  expect((await client.kv.get("shop/c", { prefix: true, countOnly: true })).count).toBe(515n);
  expect(String((await client.kv.get("shop/orders")).kvs[0]!.value)).toBe(String(orders));
});
