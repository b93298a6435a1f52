/** A member of ours takes over the snapshot of an etcd leader, and an etcd member that of ours. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { connect } from "../../../src/client/index.js";
import type { SnapshotMessage } from "../../../src/core/raft/message.js";
import { encodeMessage } from "../../../src/core/raft/message-codec.js";
import { emptyConfState } from "../../../src/core/raft/types.js";
import { decodeMemberJson, encodeUint64 } from "../../../src/storage/etcd/etcd-schema.js";
import { receiveEtcdSnapshot } from "../../../src/storage/etcd/receive-etcd-snapshot.js";
import { openEtcdSnapshot } from "../../../src/storage/etcd/send-etcd-snapshot.js";
import { positionOf } from "../../../src/storage/etcd/snapshot-position.js";
import { run } from "../../support/made-once.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { findProgram } from "../../support/processes/server-binary.js";
import { deps, openIn } from "../../support/store-fixture.js";
import { makeTempDir } from "../../support/temp-dir.js";
import { type EtcdRelease, etcdOf, etcdReleases, goTool } from "../../support/tools/go-tools.js";
import { leaveOut } from "../../support/vitest/leave-out.js";
import { fileBytes, readDatabase } from "./database-file.js";
import { addUsers, fill } from "./moved-content.js";

const releases = Object.keys(etcdReleases) as EtcdRelease[];
const titleOf = (release: EtcdRelease): string => `nothing of etcd ${release} is lost on the way in and out`;

/** The database of a stopped etcd with data of every kind, a learner, and a member that was removed. */
async function databaseOf(release: EtcdRelease): Promise<Buffer> {
  const etcd = await etcdOf(release);
  if ("missing" in etcd) throw new Error(etcd.missing);
  await using cluster = await ProcessCluster.start(etcd, { count: 1 });
  const [member] = cluster.members;
  await using client = connect({ endpoints: cluster.endpoints });
  await fill(client);
  const etcdctl = await goTool("etcdctl");
  const control = (...args: string[]) => run(etcdctl, ["--endpoints", member!.endpoint, ...args], ".");
  const added = await control("member", "add", "gone", "--learner", "--peer-urls=http://127.0.0.1:1");
  await control("member", "remove", /Member +([0-9a-f]+) added/.exec(added)![1]!);
  await control("member", "add", "stays", "--learner", "--peer-urls=http://127.0.0.1:2");
  await addUsers(etcdctl, member!.endpoint);
  await member!.stop();
  return await readFile(join(member!.plan.dataDir, "member/snap/db"));
}

/** What the leader would say with it. */
function messageOf(database: Buffer): SnapshotMessage {
  const members = readDatabase(database).members!.map(([, json]) => decodeMemberJson(json));
  const idsOf = (isLearner: boolean) =>
    members.filter((one) => one.isLearner === isLearner).map(({ id }) => id);
  const confState = { ...emptyConfState, voters: idsOf(false), learners: idsOf(true) };
  const metadata = { ...positionOf(fileBytes(database)).applied, confState };
  const snapshot = { data: Buffer.from("{}"), metadata };
  return { type: "MsgSnap", from: 1n, to: 2n, term: metadata.term, snapshot };
}

async function* bodyOf(database: Buffer, message: SnapshotMessage): AsyncGenerator<Uint8Array> {
  const encoded = encodeMessage(message);
  const body = Buffer.concat([encodeUint64(encoded.length), encoded, database]);
  for (let at = 0; at < body.length; at += 4_099) yield body.subarray(at, at + 4_099);
}

/** Throws unless etcd's own program finds the same in both files, and restores the first one. */
async function expectReadable(
  release: EtcdRelease,
  written: Buffer,
  original: Buffer,
  directory: string,
): Promise<void> {
  const etcdutl = await goTool(etcdReleases[release].etcdutl);
  const files = { written: `${directory}.written`, original: `${directory}.original` };
  await writeFile(files.written, written);
  await writeFile(files.original, original);
  const statusOf = async (file: string) => {
    const status = await run(etcdutl, ["snapshot", "status", file, "-w", "json"], ".");
    // Only ours has no free pages.
    return { ...JSON.parse(status), totalSize: undefined };
  };
  expect(await statusOf(files.written)).toEqual(await statusOf(files.original));
  // 3.5 has no such command, and that of 3.6 fails if a key has a lease.
  if (release === "3.7") {
    const hashOf = (file: string) => run(etcdutl, ["hashkv", file, "-w", "json"], ".");
    expect(await hashOf(files.written)).toBe(await hashOf(files.original));
  }
  const target = ["--data-dir", `${directory}.restored`, "--skip-hash-check"];
  await run(etcdutl, ["snapshot", "restore", files.written, ...target], ".");
}

describe.concurrent("a snapshot between members of both kinds", () => {
  if (findProgram("go") === undefined) {
    leaveOut(releases.map(titleOf), "go is not in PATH");
    return;
  }
  for (const release of releases) {
    test(titleOf(release), async () => {
      const database = await databaseOf(release);
      const sent = messageOf(database);
      await using parent = await makeTempDir("revision-store");
      const directory = join(parent.path, "store");
      const { message, snapshot } = await receiveEtcdSnapshot(directory, bodyOf(database, sent), deps);
      expect(message.snapshot.metadata).toEqual(sent.snapshot.metadata);
      await snapshot.install();
      const store = await openIn(directory);
      const view = await store.openView();
      const chunks = await Array.fromAsync((await openEtcdSnapshot(message, view)).chunks());
      const [, ...pages] = chunks;
      const written = Buffer.concat(pages);
      expect(readDatabase(written)).toEqual(readDatabase(database));
      await expectReadable(release, written, database, directory);
      await view.close();
      await store.close();
    });
  }
});
