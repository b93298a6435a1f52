/** Whom the checks accuse. If this fails, an operator deletes the data of a good member, or a bad one serves on. */
import { expect, test } from "vitest";
import { Later } from "../../src/base/async/later.js";
import { DamageError, RefusalError } from "../../src/base/etcd/errors.js";
import { type Logger, silentLogger } from "../../src/base/logger.js";
import type { AlarmRecord } from "../../src/core/apply/alarms.js";
import type { ApplyResult } from "../../src/core/apply/result.js";
import type { PeerHash } from "../../src/core/ports/peer-rpcs.js";
import { AlarmRequest, AlarmRequest_AlarmAction, AlarmType } from "../../src/gen/etcdserver.js";
import { RpcStatus, StatusCode } from "../../src/http2/rpc.js";
import { CorruptionChecks } from "../../src/member/corruption/corruption-checks.js";
import { freshStore, put } from "../support/fakes/mvcc.js";
import { defaultTimers, type Parts } from "./fakes.js";

/** "elected": it agrees, and leads now. */
type Answer = "equal" | "other" | "older" | "behind" | "compacted" | "down" | "elected";

const revision = 3;
const compactRevision = 2;

/** Member 1 leads, and members 2, 3, … answer so. `raised`: those that have the alarm. */
function setUp(
  answers: readonly Answer[],
  isComparable = true,
  logger: Logger = silentLogger,
  raised: readonly bigint[] = [],
) {
  const { store: mvcc } = freshStore();
  mvcc.put(put("a", "1"));
  mvcc.put(put("b", "1"));
  mvcc.compact(compactRevision);
  const own = 77;
  mvcc.compactionHashes.keep({ hash: own, compactRevision, hashRevision: revision, isComparable });
  const accused = [...raised];
  const alarms = (): readonly AlarmRecord[] => accused.map((memberId) => ({ memberId, alarm: "CORRUPT" }));
  const state = { role: "leader" };
  let check = (): void => {};
  const members = [1n, ...answers.map((_, at) => BigInt(at + 2))].map((id) => ({ id }));
  const options = { ...defaultTimers, memberId: 1n, corruptCheckMs: 0, compactHashCheckMs: 60_000 };
  const deps = {
    core: {
      applied: 1,
      raft: { state },
      state: { mvcc, membership: { members: () => members }, alarms: { list: alarms } },
    },
    peers: {
      about: () => ({ isActive: true }),
      ask: async (member: bigint, question: string): Promise<PeerHash> => {
        expect(question).toBe("hash");
        const answer = answers[Number(member) - 2]!;
        if (answer === "elected") state.role = "follower";
        if (answer === "older") throw new RpcStatus(StatusCode.Unimplemented, "unknown method");
        if (answer === "down") throw new RpcStatus(StatusCode.Unavailable, "no link to the peer");
        if (answer === "behind") return { hash: undefined, compactRevision, revision: revision - 1 };
        if (answer === "compacted") return { hash: undefined, compactRevision: revision, revision };
        return { hash: answer === "other" ? own + 1 : own, compactRevision, revision };
      },
    },
    requests: {
      propose: (_field: number, body: Uint8Array) => {
        const { action, alarm, memberID } = AlarmRequest.decode(body);
        expect(alarm).toBe(AlarmType.CORRUPT);
        if (action === AlarmRequest_AlarmAction.ACTIVATE) accused.push(memberID);
        else accused.splice(accused.indexOf(memberID), 1);
        return Later.of<ApplyResult>({ kind: "alarm", alarms: [] });
      },
    },
    hashes: { keysAt: async () => mvcc.compactionHashes.at(revision) },
    clock: {
      monotonicMs: () => 0,
      every: (intervalMs: number, fire: () => void) => {
        if (intervalMs === options.compactHashCheckMs) check = fire;
        return () => {};
      },
    },
    logger,
    fail: (error: unknown) => {
      throw error;
    },
  };
  return { checks: new CorruptionChecks(options, deps as unknown as Parts), check: () => check(), accused };
}

/** The members that have the alarm after a compaction was compared. */
async function accusedBy(...scenario: Parameters<typeof setUp>): Promise<bigint[]> {
  const { checks, check, accused } = setUp(...scenario);
  checks.start();
  check();
  await new Promise(setImmediate);
  return accused;
}

const cases: readonly (readonly [string, readonly Answer[], readonly bigint[]])[] = [
  ["nobody if all agree", ["equal", "equal"], []],
  ["a follower that differs from the majority", ["equal", "other"], [3n]],
  ["the leader itself if the others agree", ["other", "other"], [1n]],
  ["a follower that lacks a committed write", ["behind", "equal"], [2n]],
  ["no single member (0) if there is no majority", ["other"], [0n]],
  ["no single member (0) if those that are down could decide", ["other", "down"], [0n]],
  [
    "no member that is down, has compacted further, or has an older version",
    ["older", "down", "compacted"],
    [],
  ],
  ["nobody if another member leads by then", ["other", "elected"], []],
  ["several members", ["equal", "other", "equal", "behind"], [3n, 5n]],
];

for (const [who, answers, accused] of cases) {
  test(`the comparison of compactions accuses ${who}`, async () => {
    expect(await accusedBy(answers)).toEqual(accused);
  });
}

test("the alarm for no single member ends when a majority names the one that is wrong, and no earlier", async () => {
  expect(await accusedBy(["equal", "other"], true, silentLogger, [0n])).toEqual([3n]);
  expect(await accusedBy(["down", "other"], true, silentLogger, [0n])).toEqual([0n]);
  expect(await accusedBy(["equal", "equal"], true, silentLogger, [0n])).toEqual([0n]);
});

test("a compaction of a store without keys is not compared, because members count its remains in two ways", async () => {
  expect(await accusedBy(["other"], false)).toEqual([]);
});

test("a check ends with its line in the log, also if a member has no hash because its compaction was interrupted", async () => {
  const lines: string[] = [];
  const logger: Logger = { ...silentLogger, info: (_caller, message) => void lines.push(message) };
  expect(await accusedBy(["equal", "compacted"], true, logger)).toEqual([]);
  expect(lines).toContain("finished compaction hash check");
});

test("at a start, only a majority proves damage, for which a self-managed member gives up its data", async () => {
  await setUp(["other", "equal"]).checks.checkAtStart();
  await expect(setUp(["other", "other"]).checks.checkAtStart()).rejects.toThrow(DamageError);
  await expect(setUp(["other", "down"]).checks.checkAtStart()).rejects.toThrow(RefusalError);
});
