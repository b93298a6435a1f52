/** If these fail, `history` and `undo` take other writes than the cluster's from its backups, or take a hole in them for "no change". */
import "../../support/vitest/own-modules.js";
import { cp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { utf8Bytes, utf8Text } from "../../../src/base/bytes.js";
import { prefixSpan } from "../../../src/base/collections/key-interval.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import type { ArchivedChanges } from "../../../src/cli/history/archived-changes.js";
import { askBackupLocation } from "../../../src/cli/history/backup-location.js";
import { findBackups, type WantedBackups } from "../../../src/cli/history/find-backups.js";
import type { CliHost } from "../../../src/cli/host.js";
import { GrpcCode, unsentError } from "../../../src/client/errors.js";
import type { QuorateClient } from "../../../src/client/index.js";
import { branch, type History, locate, newTimeline } from "../../../src/core/timelines/timelines.js";
import {
  CompactionRequest,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  TxnRequest,
} from "../../../src/gen/etcdserver.js";
import { HandOver, PlaceEntry, StandbyEntry } from "../../../src/gen/quorate.js";
import { tempPath } from "../../extensions/backups/bucket-cluster.js";
import { ArchivedMember } from "../../support/fakes/archived-member.js";
import { tempDirForEachTest } from "../../support/vitest/fixtures.js";

const scratch = tempDirForEachTest("scratch");
let said: string;
let member: ArchivedMember;
beforeEach(async () => {
  said = "";
  member = await started(await tempPath(), "a");
});
afterEach(async () => {
  vi.unstubAllEnvs();
  expect(await readdir(scratch.path)).toEqual([]);
});

async function started(directory: string, timeline: string): Promise<ArchivedMember> {
  const one = await ArchivedMember.start(directory);
  onTestFinished(() => one.archiver.stop());
  step({ $case: "came", value: { history: timeline, endpoints: [] } }, one);
  return one;
}

function step(step: StandbyEntry["step"], one = member): void {
  one.apply("Standby", StandbyEntry.encode({ step }).finish());
}

const putOf = (key: string, value: string) =>
  newMessage(PutRequest, { key: utf8Bytes(key), value: utf8Bytes(value) });
const put = (key: string, value: string, one = member) =>
  one.apply("Put", PutRequest.encode(putOf(key, value)).finish());
const del = (prefix: string) =>
  member.apply(
    "DeleteRange",
    DeleteRangeRequest.encode(newMessage(DeleteRangeRequest, prefixSpan(utf8Bytes(prefix)))).finish(),
  );
const compact = () =>
  member.apply(
    "Compaction",
    CompactionRequest.encode(newMessage(CompactionRequest, { revision: BigInt(member.revision) })).finish(),
  );

async function snapshot(one = member): Promise<void> {
  await one.snapshot();
  await one.archiver.flush();
}

interface Cluster extends Partial<WantedBackups> {
  readonly history?: History;
  readonly client?: object;
}

/** The backups of a cluster that has compacted everything. By default, that is `member`. */
function open({ history, client, ...wanted }: Cluster = {}) {
  vi.stubEnv("TMPDIR", scratch.path);
  const own = history ?? { timelines: member.state.standby.timelines, revision: member.revision };
  const usual = {
    kv: { get: async () => {} },
    timelines: { check: async (position: Parameters<typeof locate>[0]) => locate(position, own) },
  };
  const error = (text: string): void => {
    said += text;
  };
  return findBackups(
    { location: member.directory, identityFile: "", last: BigInt(own.revision), patienceMs: 0, ...wanted },
    {
      client: { ...usual, ...client } as unknown as QuorateClient,
      host: { error } as CliHost,
    },
  );
}

function partsOf(source: ArchivedChanges, from: number, to = member.revision) {
  return Array.fromAsync(source.changes([prefixSpan(utf8Bytes("k"))], BigInt(from), BigInt(to)));
}

/** Each change as "revision key before>after". */
async function read(...wanted: Parameters<typeof partsOf>): Promise<string[]> {
  const text = (pair?: { value: Uint8Array }) => (pair === undefined ? "-" : utf8Text(pair.value));
  return (await partsOf(...wanted)).flatMap(({ revision, changes }) =>
    changes.map(({ key, before, after }) => `${revision} ${utf8Text(key)} ${text(before)}>${text(after)}`),
  );
}

/** What a listing goes through: "first-last" for each run, and the text of each hole. */
async function runsOf(source: ArchivedChanges, from = 1n): Promise<string[]> {
  const found: string[] = [];
  for await (const run of source.runsBack(from, ({ message }) => found.push(message)))
    found.push(run.join("-"));
  return found;
}

/** Three backups, each after a compaction. They begin at the revisions 1, 4 and 6. */
async function threeDays(): Promise<void> {
  await snapshot();
  put("k1", "a");
  put("k2", "b");
  put("other", "c");
  compact();
  await snapshot();
  put("k1", "d");
  compact();
  del("k");
  await snapshot();
  put("k2", "e");
  compact();
  await member.archiver.flush();
}
const allChanges = ["2 k1 ->a", "3 k2 ->b", "5 k1 a>d", "6 k1 d>-", "6 k2 b>-", "7 k2 ->e"];

async function segmentOf(day: number): Promise<string> {
  return (await member.archive.backups(member.nowMs))[day]!.segments[0]!.path;
}

test("compacted changes come with their previous values, and an earlier snapshot is opened only when needed", async () => {
  await threeDays();
  await using source = await open();
  expect(said).toBe("");
  expect(await read(source, 7)).toEqual(allChanges.slice(5));
  expect(await read(source, 6, 6)).toEqual(allChanges.slice(3, 5));
  expect(await read(source, 5, 7)).toEqual(allChanges.slice(2));
  expect(said.match(/revision \d/g)).toEqual(["revision 6", "revision 4"]);
  expect(await read(source, 2)).toEqual(allChanges);
  expect((await readdir(scratch.path)).length).toBe(2);
  expect([await runsOf(source), await runsOf(source, 6n)]).toEqual([
    ["7-7", "5-6", "2-4"],
    ["7-7", "6-6"],
  ]);
  const parts = await partsOf(source, 2, 5);
  expect(parts[2]!.changes[0]!.before).toMatchObject({ modRevision: 2n, version: 1n, lease: 0n });
});

test("a revision has the archive's time, unless that is rough", async () => {
  await snapshot();
  const times: number[] = [];
  for (const value of ["a", "b"]) {
    await member.rest();
    put("k", value);
    times.push(member.nowMs);
  }
  member.nowMs += 30_000;
  put("k", "c");
  await member.archiver.flush();
  await using source = await open();
  expect((await partsOf(source, 2)).map(({ timeMs }) => timeMs)).toEqual([...times, undefined]);
});

test("a transaction that failed for a compaction fails in the replay too", async () => {
  await snapshot();
  put("k", "a");
  put("k", "b");
  compact();
  const range = newMessage(RangeRequest, { key: utf8Bytes("k"), revision: 2n });
  const success: TxnRequest["success"] = [
    { request: { $case: "requestRange", value: range } },
    { request: { $case: "requestPut", value: putOf("k", "never") } },
  ];
  member.apply("Txn", TxnRequest.encode(newMessage(TxnRequest, { success })).finish());
  put("k", "c");
  await member.archiver.flush();
  await using source = await open();
  expect(await read(source, 2)).toEqual(["2 k ->a", "3 k a>b", "4 k b>c"]);
});

test("a large revision comes in bounded parts", async () => {
  member.requestMs = 0;
  for (let at = 0; at < 2_500; at++) put(`k${at}`, `${at}`);
  await snapshot();
  del("k");
  await member.archiver.flush();
  await using source = await open();
  const parts = await partsOf(source, member.revision);
  expect(parts.map(({ changes }) => changes.length)).toEqual([1_000, 1_000, 500]);
  const changes = parts.flatMap((part) => part.changes);
  expect(new Set(changes.map(({ key }) => utf8Text(key))).size).toBe(2_500);
  expect(changes.every(({ key, before }) => utf8Text(key) === `k${utf8Text(before!.value)}`)).toBe(true);
});

test.each([
  ["lost", (path: string) => rm(path), /lack revision 5: /],
  [
    "damaged",
    async (path: string) =>
      writeFile(path, (await readFile(path, "latin1")).replace("k1\x12\x01d", "k1\x12\x01x"), "latin1"),
    /lack revision 5: .*\.log/,
  ],
])(
  "a %s segment is named as a hole, and the next snapshot has what it had not compacted",
  async (_, spoil, text) => {
    await threeDays();
    await spoil(await segmentOf(1));
    await using source = await open();
    await expect(read(source, 2)).rejects.toThrow(text);
    expect(await read(source, 2, 4)).toEqual(allChanges.slice(0, 2));
    expect(await read(source, 6)).toEqual(allChanges.slice(3));
    expect(await runsOf(source)).toEqual(["7-7", "6-6", expect.stringMatching(text), "2-4"]);
  },
);

test("a damaged snapshot is named", async () => {
  await threeDays();
  const path = (await member.archive.backups(member.nowMs))[1]!.snapshot!;
  await writeFile(path, (await readFile(path, "latin1")).replace("other", "OTHER"), "latin1");
  await using source = await open();
  await expect(read(source, 5)).rejects.toThrow(`${path}: `);
});

test("the oldest snapshot gives its own history, without times, and says what is older", async () => {
  put("k", "a");
  put("k", "b");
  compact();
  put("k", "c");
  await snapshot();
  await using source = await open();
  expect(await read(source, 4)).toEqual(["4 k b>c"]);
  expect((await partsOf(source, 4))[0]).not.toHaveProperty("timeMs");
  await expect(read(source, 3)).rejects.toThrow("lack the revisions 2 to 3: they begin after that");
});

test("a compaction that is ahead of the archive is waited for, and then named", async () => {
  await threeDays();
  const copy = await tempPath();
  await cp(member.directory, copy, { recursive: true });
  put("k3", "f");
  await member.archiver.flush();
  await using behind = await open({ location: copy });
  await expect(read(behind, 7)).rejects.toThrow("lack revision 8: they end before that");
  const waiting = open({ location: copy, patienceMs: 600_000 });
  await expect.poll(() => said).toContain("to reach revision 8");
  await cp(member.directory, copy, { recursive: true });
  await using source = await waiting;
  expect(await read(source, 8)).toEqual(["8 k3 ->f"]);
});

test("backups of another cluster are not read, although they have the same ids and revisions", async () => {
  await threeDays();
  const other = await started(member.directory, "other");
  other.nowMs = member.nowMs;
  await snapshot(other);
  for (let count = 0; count < 9; count++) put("k1", "foreign", other);
  await other.archiver.flush();
  await using source = await open();
  expect(await read(source, 2)).toEqual(allChanges);
  const history = { timelines: [newTimeline("third")], revision: 7 };
  await expect(open({ history })).rejects.toThrow("has no backup that is known to be of this cluster");
});

test("writes that a restore has given up do not stand in for the later ones with their revisions", async () => {
  await threeDays();
  const timelines = branch({ timelines: [newTimeline("a")], revision: 5 }, newTimeline("restored"), 0);
  await using source = await open({ history: { timelines, revision: 7 } });
  expect(await read(source, 2, 5)).toEqual(allChanges.slice(0, 3));
  await expect(read(source, 5)).rejects.toThrow("lack the revisions 6 to 7");
});

test("the revisions that a failover skips are no hole", async () => {
  await threeDays();
  step({ $case: "handOver", value: newMessage(HandOver, { successors: ["http://b"], isFinal: true }) });
  const value = { history: "b", firstRevision: 1_000n, isPractice: false };
  member.apply("Place", PlaceEntry.encode({ step: { $case: "promotion", value } }).finish());
  put("k2", "f");
  Object.assign(member, { id: "0123456789abcdef" });
  await snapshot();
  put("k2", "g");
  await member.archiver.flush();
  await using source = await open();
  expect(await read(source, 7)).toEqual(["7 k2 ->e", "1001 k2 e>f", "1002 k2 f>g"]);
  expect(await runsOf(source, 7n)).toEqual(["1002-1002", "1001-1001", "7-7"]);
});

const refusal = (code: GrpcCode) => () => Promise.reject(unsentError(code, "refused"));

test("keys that the cluster keeps from the caller are not read from the backups", async () => {
  await threeDays();
  const get = vi.fn(refusal(GrpcCode.PermissionDenied));
  await using source = await open({ client: { kv: { get } } });
  await expect(read(source, 2)).rejects.toThrow("refused");
  expect(get).toHaveBeenCalledWith(utf8Bytes("k"), expect.objectContaining({ rangeEnd: utf8Bytes("l") }));
  expect(said).toBe("");
});

test("each reason for having no backups is named", async () => {
  const asking = (checkBackups: (options: { endpoint?: string }) => Promise<object>) =>
    askBackupLocation({ maintenance: { checkBackups } } as unknown as QuorateClient, ["x", "y"]);
  await expect(asking(async () => ({ location: "" }))).rejects.toThrow("the cluster saves no backups");
  await expect(asking(refusal(GrpcCode.PermissionDenied))).rejects.toThrow("tells only root");
  await expect(asking(refusal(GrpcCode.Unimplemented))).rejects.toThrow("etcd has no continuous backups");
  const none = join(member.directory, "none");
  expect(await asking(async ({ endpoint }) => ({ location: endpoint === "y" ? none : "" }))).toBe(none);
  await expect(open({ location: none })).rejects.toThrow(
    `directory ${none}, which this host does not have. Run this command on a host that has them`,
  );
  await expect(open()).rejects.toThrow("has no backups. Run this command on a host that has them");
});
