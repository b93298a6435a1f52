/** `snapshot save` of a large store over a connection that breaks: what has arrived is not sent again. */
import { stat, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { afterAll, beforeEach, expect, test } from "vitest";
import { connect } from "../../src/client/index.js";
import { startProxy } from "../client/breaking-proxy.js";
import { run } from "../support/fakes/fake-host.js";
import { TestProcess } from "../support/processes/child-process.js";
import { requireOurBinary } from "../support/processes/server-binary.js";
import { forAllTests, tempDirForAllTests } from "../support/vitest/fixtures.js";
import { startQuorate } from "./one-quorate.js";

const values = 24;
const valueBytes = 1_000_000;
const halfBytes = (values * valueBytes) / 2;

const member = forAllTests(startQuorate);
const client = forAllTests(() => connect({ endpoints: [member.endpoint] }));
const proxy = forAllTests(() => startProxy(member.endpoint));
const directory = tempDirForAllTests("snapshot-save");
beforeEach(async () => {
  for (let key = 0; key < values; key++) await client.kv.put(`k${key}`, Buffer.alloc(valueBytes, key));
});
afterAll(async () => {
  proxy?.stop();
  await client?.close();
  await member?.stop();
});

const command = (path: string) => ["snapshot", "save", path, `--endpoints=${proxy.endpoint}`];

/** Checks the SHA-256 and all pages. */
async function revisionIn(path: string): Promise<bigint> {
  const status = await run(["snapshot", "status", path, "-w", "json"], { program: "etcdutl" });
  const restored = await run(["snapshot", "restore", path, "--data-dir", `${path}.restored`], {
    program: "etcdutl",
  });
  expect([status.exitCode, restored.exitCode]).toEqual([0, 0]);
  return BigInt(JSON.parse(status.out.toString()).revision);
}

/** What is written after the break is not in the file, and what is compacted still is. */
async function writeAndCompact(): Promise<bigint> {
  const { header } = await client.kv.put("later", "x");
  await client.kv.compact(header!.revision, { physical: true });
  return header!.revision;
}

test("the command waits for the member and goes on with the same file", async () => {
  const path = join(directory.path, "waited.db");
  const before = proxy.sentBytes;
  let later: Promise<bigint> | undefined;
  proxy.pauseAfter(halfBytes);
  const saved = await run(command(path), {
    onError: (text) => {
      if (!text.includes("broke off")) return;
      later ??= writeAndCompact().finally(() => proxy.resume());
    },
  });
  expect(saved.exitCode, saved.error).toBe(0);
  expect(await revisionIn(path)).toBe((await later)! - 1n);
  const { size } = await stat(path);
  expect(proxy.sentBytes - before).toBeLessThan(size + halfBytes / 2);
});

test("a command that was killed is gone on with by the next one for the same file", async () => {
  const path = join(directory.path, "killed.db");
  const before = proxy.sentBytes;
  proxy.pauseAfter(halfBytes);
  const etcdctl = join(dirname(requireOurBinary().path), "etcdctl");
  const killed = new TestProcess(etcdctl, command(path));
  await killed.stderr.waitFor("a broken connection", (line) => line.includes("broke off"));
  await killed.kill();
  const later = await writeAndCompact();
  proxy.resume();
  const saved = await run(command(path));
  expect(saved.exitCode, saved.error).toBe(0);
  expect(await revisionIn(path)).toBe(later - 1n);
  const { size } = await stat(path);
  expect(proxy.sentBytes - before).toBeLessThan(size + halfBytes / 2);
});

test("a part of a file that the member does not know is replaced", async () => {
  const path = join(directory.path, "old.db");
  await writeFile(`${path}.part`, Buffer.alloc(halfBytes, "old"));
  const saved = await run(command(path));
  expect(saved.exitCode, saved.error).toBe(0);
  const { header } = await client.kv.get("k0");
  expect(await revisionIn(path)).toBe(header!.revision);
});
