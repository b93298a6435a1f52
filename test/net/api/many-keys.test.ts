/**
 * If these fail, enough clients of one call make turns so long that others lose their leases, or none of those calls ends before its deadline.
 * The clock advances only with the keys that the member touches, so the speed of the host does not matter.
 */

import type { JsonObject } from "@bufbuild/protobuf";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { nextTurn } from "../../../src/base/async/next-turn.js";
import { admissionFigures } from "../../../src/core/admission/figures.js";
import { LeaseCountdowns } from "../../../src/core/lease/lease-countdowns.js";
import { KeyLeaf } from "../../../src/core/mvcc/key-index/key-leaf.js";
import { KeyTree } from "../../../src/core/mvcc/key-index/key-tree.js";
import { startServer, type TestServer } from "../../../src/embedded/test-server.js";
import { WatchResponse } from "../../../src/gen/etcdserver.js";
import type { GrpcChannel } from "../../../src/http2/client/client.js";
import type { RpcStatus } from "../../../src/http2/rpc.js";
import { processLoop } from "../../../src/loop/process-loop.js";
import type { Member } from "../../../src/member/contract.js";
import { LocalKeys } from "../../../src/member/local-keys.js";
import { MemberRequests } from "../../../src/member/requests/requests.js";
import { Block } from "../../../src/storage/leveldb/blocks/block-codec.js";
import { encodedRequest, fillStore, sampleOf, samples, spareLease } from "../../access/calls.js";
import { noDeadline, openChannel } from "../../support/clients/open-channel.js";
import { replaceMethod } from "../../support/planted/replace-method.js";
import { everyMethod } from "./every-method.js";

const keyCount = 16_000;
const callCount = 4 * admissionFigures.listsOfClientMax;
/** A slow host, on which a step of 1,000 keys takes all of `loopFigures.stepMs`. */
const touchMs = 0.01;
/** A few steps, and less than one pass over the keys. */
const turnTouchesMax = 12_000;

const base64 = (text: string): string => Buffer.from(text).toString("base64");
const [name, key, range_end] = ["a", "a/", "a0"].map(base64) as [string, string, string];
const all = { key, range_end };
const sorted = { ...all, limit: 1, sort_order: "ASCEND", sort_target: "CREATE" };
const ID = "100";

interface Flood {
  readonly request: JsonObject;
  /** "in order": early calls end long before the last ones. "together": they share the time. "never": they wait for the lock. */
  readonly ends: "in order" | "together" | "never";
  readonly calls?: number;
  readonly deletes?: true;
  /** Why the keys of one turn have no bound. */
  readonly unbounded?: string;
}

const oldCount = "the index counts in one step, and visits the keys that were created or deleted since";
const deleting = { ends: "together", calls: 1, deletes: true } as const;

const floods: readonly (readonly [method: string, variant: string, Flood])[] = [
  ["Range", "a list", { request: all, ends: "in order" }],
  ["Range", "the first of a sorted list", { request: sorted, ends: "in order" }],
  [
    "Range",
    "one key of a filtered list",
    { request: { ...all, limit: 1, min_mod_revision: 1 }, ends: "in order" },
  ],
  ["RangeStream", "a list", { request: all, ends: "in order" }],
  ["Txn", "a list", { request: { success: [{ request_range: all }] }, ends: "in order" }],
  ["Txn", "a compare", { request: { compare: [{ ...all, result: "GREATER" }] }, ends: "in order" }],
  ["KeyList", "a prefix", { request: { prefix: key, limit: 1 }, ends: "in order" }],
  // Not counted here and in a revoke: the ids of the keys of a lease are copied in one step.
  ["LeaseTimeToLive", "with keys", { request: { ID, keys: true }, ends: "in order" }],
  ["LeaseLeases", "all", { request: {}, ends: "in order" }],
  ["Leader", "a long queue", { request: { name }, ends: "in order" }],
  ["Observe", "a long queue", { request: { name }, ends: "in order" }],
  ["Hash", "all", { request: {}, ends: "in order" }],
  ["HashKV", "all", { request: {}, ends: "in order" }],
  ["Snapshot", "all", { request: {}, ends: "together" }],
  ["StandbyTake", "all", { request: {}, ends: "together" }],
  ["Watch", "the history", { request: { create_request: { ...all, start_revision: 1 } }, ends: "together" }],
  [
    "Range",
    "a count at an old revision",
    {
      request: { ...all, count_only: true, revision: 2 },
      ends: "together",
      unbounded: oldCount,
    },
  ],
  [
    "Txn",
    "a list beside a write",
    { request: { success: [{ request_put: { key: name } }, { request_range: all }] }, ends: "together" },
  ],
  ["Lock", "a long queue", { request: { name, lease: ID }, ends: "never" }],
  ["Campaign", "a long queue", { request: { name, lease: `${spareLease}` }, ends: "never" }],
  ["Txn", "a delete", { request: { success: [{ request_delete_range: all }] }, ...deleting }],
  ["DeleteRange", "all", { request: all, ...deleting }],
  [
    "DeleteRange",
    "behind a long delete",
    {
      request: all,
      ...deleting,
      calls: 2,
      unbounded: `its keys are counted at the revision before that one: ${oldCount}`,
    },
  ],
  ["LeaseRevoke", "all keys", { request: { ID }, ...deleting }],
  ["Compact", "the history", { request: { physical: true }, ...deleting }],
];

/** No request of these names many keys. Each is called once, unless its sample would break up the cluster. */
const fewKeys =
  `Put LeaseGrant LeaseKeepAlive Unlock Proclaim Resign Alarm Status Defragment MoveLeader Downgrade
  MemberAdd MemberRemove MemberUpdate MemberList MemberPromote MemberAddPlanned MemberReplace MemberRepair MemberScale MemberForce
  AuthEnable AuthDisable AuthStatus Authenticate UserAdd UserGet UserList UserDelete UserChangePassword UserGrantRole UserRevokeRole
  RoleAdd RoleGet RoleList RoleDelete RoleGrantPermission RoleRevokePermission TimelineCheck LimitSet LimitList AuditSearch SlowRequests
  RevisionTimes MemberLoad StandbyFollow StandbyHandOver StandbyStatus StandbyPromote StandbyBegin StandbyConfirm StandbyFence StandbyTokenUser
  ClientList ClientClose BackupCheck StandbyWait Check List Health/Watch v1.ServerReflection/ServerReflectionInfo v1alpha.ServerReflection/ServerReflectionInfo`.split(
    /\s+/,
  );

/** The table of a member, and the calls that replication and reflection add to it. */
const paths = [...new Set([...everyMethod({} as Member).map(({ path }) => path), ...Object.keys(samples)])];
const pathOf = (method: string): string =>
  paths.find((path) => path.endsWith(`/${method}`)) ?? paths.find((path) => path.endsWith(`.${method}`))!;

let touches = 0;
let server: TestServer;
let channel: GrpcChannel;
const undo: (() => void)[] = [];

function count(owner: object, method: string, weight = 1): void {
  const counting = (usual: (...args: never[]) => unknown) =>
    function (this: unknown, ...args: never[]) {
      touches += weight;
      return usual.apply(this, args);
    };
  undo.push(replaceMethod(owner as never, method, counting));
}

const call = (method: string, request: JsonObject): Promise<Uint8Array> =>
  channel.unary(pathOf(method), encodedRequest(pathOf(method), request), noDeadline);

let isFull = false;
async function fill(): Promise<void> {
  if (isFull) return;
  await call("LeaseGrant", { ID, TTL: 1e6 }).catch(() => "It exists.");
  await Promise.all(fillers.map((bytes) => channel.unary(pathOf("Txn"), bytes, noDeadline)));
  // It waits for the flush.
  await call("HashKV", {});
  isFull = true;
}

const fillers = Array.from({ length: keyCount / 100 }, (_, txn) => {
  const put = (at: number) => ({ request_put: { key: base64(`a/${txn}-${at}`), lease: ID } });
  return encodedRequest(pathOf("Txn"), { success: Array.from({ length: 100 }, (_, at) => put(at)) });
});

beforeAll(async () => {
  count(KeyLeaf.prototype, "newest");
  count(KeyTree.prototype, "compare", 1 / 16);
  count(Block.prototype, "mainAt");
  count(LeaseCountdowns.prototype, "remainingMs");
  server = await startServer();
  const startedMs = performance.now();
  undo.push(replaceMethod(performance, "now", () => () => startedMs + touches * touchMs));
  channel = await openChannel(new URL(server.endpoint).host);
  await fillStore(server.client());
  const grant = encodedRequest(pathOf("LeaseGrant"), { TTL: 1e6 });
  await Promise.all(
    Array.from({ length: keyCount }, () => channel.unary(pathOf("LeaseGrant"), grant, noDeadline)),
  );
  await fill();
});

afterAll(async () => {
  for (const restore of undo) restore();
  channel.close();
  await server.stop();
});

/** Calls `ended` at the end of the call, or when `isEnough` says so of a message. */
function open(
  path: string,
  request: Uint8Array,
  isEnough: (bytes: Uint8Array) => boolean,
  ended: (status?: RpcStatus) => void,
) {
  let isOver = false;
  const end = (status?: RpcStatus): void => {
    if (!isOver) ended(status);
    isOver = true;
  };
  const onMessage = (bytes: Uint8Array) => isEnough(bytes) && end();
  const stream = channel.openStream(path, {}, { onMessage, onDrain() {}, onEnd: end });
  stream.write(request);
  stream.end();
  return stream;
}

function enoughOf(method: string): (bytes: Uint8Array) => boolean {
  let events = 0;
  if (method !== "Watch") return () => method === "Observe";
  return (bytes) => {
    events += WatchResponse.decode(bytes).events.length;
    return events >= keyCount;
  };
}

/** Returns the touches in the longest turn, in all, and until the end of each call. */
async function flood(method: string, { request, ends, calls = ends === "together" ? 4 : callCount }: Flood) {
  const path = pathOf(method);
  const bytes = encodedRequest(path, request);
  const before = touches;
  const endedAt: number[] = [];
  const failures: string[] = [];
  const ended = (status?: RpcStatus): void => {
    endedAt.push(touches - before);
    if (status?.code) failures.push(status.message);
  };
  const streams = Array.from({ length: calls }, () => open(path, bytes, enoughOf(method), ended));
  let longestTurn = 0;
  while (endedAt.length < calls && (ends !== "never" || touches - before < calls * keyCount)) {
    const from = touches;
    await nextTurn();
    longestTurn = Math.max(longestTurn, touches - from);
  }
  expect(failures).toEqual([]);
  for (const stream of streams) stream.cancel();
  return { longestTurn, total: touches - before, endedAt };
}

test("each call is flooded, or said to touch few keys", () => {
  const known = new Set([...floods.map(([method]) => method), ...fewKeys].map(pathOf));
  expect([...known].sort()).toEqual(paths.toSorted());
});

test("those calls touch few keys", async () => {
  for (const path of fewKeys.map(pathOf).filter((path) => !sampleOf(path).isStopped)) {
    const before = touches;
    await new Promise((ended) => open(path, encodedRequest(path), () => true, ended));
    expect(touches - before, path).toBeLessThan(100);
  }
});

test.each(floods)("a flood of %s: %s", async (method, _variant, row) => {
  const { ends, unbounded, deletes } = row;
  await fill();
  const newest = async () => ({ revision: String((await server.client().kv.put("z", "")).header!.revision) });
  const request = { ...row.request, ...(method === "Compact" && (await newest())) };
  isFull = !deletes;
  const { longestTurn, total, endedAt } = await flood(method, { ...row, request });
  expect(total, "the test sees the work").toBeGreaterThanOrEqual(keyCount);
  if (unbounded === undefined) expect(longestTurn).toBeLessThan(turnTouchesMax);
  else expect(longestTurn, unbounded).toBeGreaterThanOrEqual(turnTouchesMax);
  if (ends === "in order") expect(endedAt[0]).toBeLessThan(total / 2);
});

/** Whether `request` would wait for the lists of its client. */
async function isLong(method: string, request: JsonObject): Promise<boolean | undefined> {
  const admitList = vi.spyOn(LocalKeys.prototype, "admitList");
  onTestFinished(() => admitList.mockRestore());
  await call(method, request);
  return admitList.mock.calls[0]![2]!();
}

const few = { key: base64("few/"), range_end: base64("few0") };
const fewKey = (at: number) => ({ key: base64(`few/${at}`) });
const forty = <Item>(make: (at: number) => Item): Item[] => Array.from({ length: 40 }, (_, at) => make(at));

test.each<[string, JsonObject]>([
  ["Range", { ...sorted, ...few }],
  ["Txn", { success: forty((at) => ({ request_range: fewKey(at) })) }],
  ["Leader", { name: base64("few") }],
  ["LeaseTimeToLive", { ID: `${spareLease}`, keys: true }],
])("%s of a few dozen keys passes the lists of its client", async (method, request) => {
  await call("Txn", { success: forty((at) => ({ request_put: { ...fewKey(at), lease: `${spareLease}` } })) });
  expect(await isLong(method, request)).toBe(false);
});

test("a list is as long as it was at its revision", async () => {
  await call("Txn", { success: forty((at) => ({ request_put: fewKey(at) })) });
  const revision = String((await server.client().kv.put("z", "")).header!.revision);
  await call("DeleteRange", few);
  expect(await isLong("Range", { ...few, revision })).toBe(true);
});

const lists = floods.filter(([method, , { ends }]) => ends === "in order" && !method.startsWith("Hash"));

test.each(lists)("%s (%s) is checked again after its wait", async (method, _variant, { request }) => {
  await fill();
  const root = server.client({ auth: { user: "root", password: "secret" } });
  await server.client().auth.userAdd("root", { password: "secret" });
  await server.client().auth.userGrantRole("root", "root");
  const admitList = vi.spyOn(LocalKeys.prototype, "admitList");
  const linearize = vi.spyOn(MemberRequests.prototype, "linearize");
  let linearized = 0;
  admitList.mockImplementationOnce(async (_caller, read) => {
    linearized = linearize.mock.calls.length;
    await server.client().auth.enable();
    return read();
  });
  onTestFinished(async () => {
    admitList.mockRestore();
    linearize.mockRestore();
    await root.auth.disable();
    await server.client().auth.userDelete("root");
  });
  const path = pathOf(method);
  const status = await new Promise<RpcStatus | undefined>((ended) =>
    open(path, encodedRequest(path, request), () => true, ended),
  );
  expect(status?.message).toContain("user name is empty");
  // These two read local state.
  expect(linearized > 0).toBe(method !== "KeyList" && method !== "LeaseLeases");
});

test("the member tells the loop while a write is in flight, so that long work gives way only then", async () => {
  using noteWrites = vi.spyOn(processLoop, "noteWrites");
  await call("Put", { key });
  expect(noteWrites).toHaveBeenCalledWith(true);
  expect(noteWrites).toHaveBeenLastCalledWith(false);
});
