/** A cluster that moves to another one loses no key and no change on the way. */
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ExitCode } from "../../src/cli/failure.js";
import { connect, del, put, type QuorateClient } from "../../src/client/index.js";
import type { RealEtcd } from "../client/real-etcd.js";
import { run } from "../support/fakes/fake-host.js";
import { TestProcess } from "../support/processes/child-process.js";
import { repositoryRoot } from "../support/processes/server-binary.js";
import { startQuorate } from "./one-quorate.js";

let servers: readonly RealEtcd[] = [];
let source: QuorateClient;
let destination: QuorateClient;
beforeAll(async () => {
  servers = await Promise.all([startQuorate(), startQuorate()]);
  [source, destination] = servers.map(({ endpoint }) => connect({ endpoints: [endpoint] })) as [
    QuorateClient,
    QuorateClient,
  ];
});
afterAll(async () => {
  await Promise.all([source.close(), destination.close()]);
  await Promise.all(servers.map((server) => server.stop()));
});

/** Starts the command. It runs until it is killed. */
function mirror(...flags: readonly string[]): TestProcess {
  const [from, to] = servers.map(({ endpoint }) => endpoint) as [string, string];
  const args = ["make-mirror", "--endpoints", from, "--dial-timeout=20s", ...flags, to];
  return new TestProcess(join(repositoryRoot, "bin/etcdctl"), args);
}

/** Waits for a key at the destination, and returns all keys with this prefix. */
async function arrived(key: string, prefix: string): Promise<Record<string, string>> {
  const watcher = destination.watch(key, { startRevision: 1 });
  for await (const _ of watcher) break;
  const { kvs } = await destination.kv.get(prefix, { prefix: true });
  return Object.fromEntries(kvs.map((kv) => [String(kv.key), String(kv.value)]));
}

test("keys and later changes arrive under the other prefix, more than one page of them", async () => {
  const names = Array.from({ length: 205 }, (_, at) => `old/${String(at).padStart(3, "0")}`);
  await Promise.all(names.map((name) => source.kv.put(name, name)));
  await source.kv.put("other", "stays");
  const command = mirror("--prefix=old/", "--dest-prefix=new/", "--max-txn-ops=2");
  await arrived("new/204", "new/");
  await source.txn().then(put("old/000", "changed"), del("old/001"), put("old/x", "x")).commit();
  await source.kv.put("old/end", "");
  const expected = new Map(names.map((name) => [name.replace("old/", "new/"), name]));
  expected.set("new/000", "changed").set("new/x", "x").set("new/end", "").delete("new/001");
  expect(await arrived("new/end", "new/")).toEqual(Object.fromEntries(expected));
  expect((await destination.kv.get("other")).kvs).toEqual([]);
  await command.kill();
});

test("the first copy also reaches a destination that accepts fewer operations", async () => {
  const names = Array.from({ length: 400 }, (_, at) => `many/${String(at).padStart(3, "0")}`);
  await Promise.all(names.map((name) => source.kv.put(name, name)));
  const command = mirror("--prefix=many/", "--max-txn-ops=1000");
  expect(Object.values(await arrived("many/399", "many/"))).toEqual(names);
  await command.kill();
});

test("with a revision, only changes from there on arrive", async () => {
  await source.kv.put("late/1", "1");
  const { header } = await source.kv.put("late/2", "2");
  const command = mirror("--prefix=late/", "--no-dest-prefix", `--rev=${header!.revision}`);
  await source.kv.put("late/3", "3");
  await arrived("3", "3");
  expect((await destination.kv.get("1", { rangeEnd: "4" })).kvs.map(({ value }) => String(value))).toEqual([
    "2",
    "3",
  ]);
  await command.kill();
});

test("two wishes for the prefix are refused", async () => {
  const { exitCode, error } = await run([
    "make-mirror",
    "--dest-prefix=a",
    "--no-dest-prefix",
    "127.0.0.1:1",
  ]);
  expect({ exitCode, error }).toMatchObject({
    exitCode: ExitCode.BadArguments,
    error: expect.stringContaining("cannot be set at the same time"),
  });
});

test.each([
  ["source", () => ["--endpoints=127.0.0.1:1", servers[1]!.endpoint]],
  ["destination", () => [`--endpoints=${servers[0]!.endpoint}`, "127.0.0.1:1"]],
])("it says why it waits for the %s", async (_, sides) => {
  await using command = new TestProcess(join(repositoryRoot, "bin/etcdctl"), ["make-mirror", ...sides()]);
  const line = await command.stderr.waitFor("a report", (text) => text.startsWith("Waiting for a member"));
  expect(line).toContain("nothing listens at 127.0.0.1:1");
});
