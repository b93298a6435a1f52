/** If this fails, a store with automatic compaction grows until it refuses writes. */
import { beforeEach, expect, test } from "vitest";
import { Later } from "../../src/base/async/later.js";
import { type StoreError, storeError } from "../../src/base/etcd/errors.js";
import { type Logger, silentLogger } from "../../src/base/logger.js";
import { RequestField } from "../../src/core/apply/raft-request.js";
import { decodeCompactionRequest } from "../../src/core/mvcc/codec.js";
import { Gaps } from "../../src/core/mvcc/gaps.js";
import type { AutoCompaction } from "../../src/member/settings.js";
import { autoCompact } from "../../src/member/upkeep/auto-compaction.js";
import type { Parts } from "./fakes.js";

const byRevision: AutoCompaction = { mode: "revision", revisions: 100 };
const byTime: AutoCompaction = { mode: "periodic", retentionMs: 2_000 };

let nowMs: number;
let revision: number;
let leader: bigint;
/** The error of each proposed compaction; undefined: it succeeds. */
let refusal: StoreError | Error | undefined;
let proposed: number[];
let lines: unknown[];
let failures: unknown[];
let timer: { readonly delayMs: number; readonly fire: () => void } | undefined;

beforeEach(() => {
  nowMs = 0;
  revision = 500;
  leader = 7n;
  refusal = undefined;
  proposed = [];
  lines = [];
  failures = [];
  timer = undefined;
});

function start(config: AutoCompaction): () => void {
  const requests = {
    propose: (field: number, body: Uint8Array) => {
      expect(field).toBe(RequestField.Compaction);
      proposed.push(decodeCompactionRequest(body).revision);
      const answer = new Later<never>();
      if (refusal === undefined) answer.resolve({ kind: "compaction", revision } as never);
      else answer.reject(refusal);
      return answer;
    },
  };
  const clock: Parts["clock"] = {
    nowMs: () => nowMs,
    monotonicMs: () => nowMs,
    every: (delayMs, fire) => {
      timer = { delayMs, fire };
      return () => {
        timer = undefined;
      };
    },
    after: () => expect.unreachable(),
  };
  const addLine: Logger["info"] = (_caller, message, fields) => lines.push([message, fields]);
  const logger: Logger = { ...silentLogger, info: addLine, warn: addLine };
  return autoCompact(config, {
    core: {
      get state() {
        return { mvcc: { revision, gaps: new Gaps() }, replication: { isReadOnly: false } };
      },
      raft: {
        get state() {
          return { role: leader === 7n ? "leader" : "follower" };
        },
      },
    },
    requests,
    clock,
    logger,
    fail: (error: unknown) => failures.push(error),
  } as unknown as Parts);
}

/** Lets the time pass until the next look, and waits for its work. */
async function look(): Promise<void> {
  const { delayMs, fire } = timer!;
  nowMs += delayMs;
  fire();
  await new Promise(setImmediate);
}

test("a leader proposes compactions, and logs them with etcd's messages", async () => {
  start(byRevision);
  expect(proposed).toEqual([]);
  await look();
  expect(nowMs).toBe(300_000);
  expect(proposed).toEqual([400]);
  const fields = { revision: 400, "revision-compaction-retention": 100 };
  expect(lines).toEqual([
    ["starting auto revision compaction", fields],
    ["completed auto revision compaction", { ...fields, took: "0.000ms" }],
  ]);
  await look();
  expect(proposed).toEqual([400]);
});

test("a follower compacts nothing, but knows the history when it becomes leader", async () => {
  leader = 8n;
  start(byTime);
  for (let count = 0; count < 30; count++) {
    revision++;
    await look();
  }
  expect([proposed, lines]).toEqual([[], []]);
  leader = 7n;
  await look();
  expect(proposed).toEqual([520]);
  expect(lines[0]).toEqual(["starting auto periodic compaction", { revision: 520, "compact-period": "2s" }]);
});

test("a compaction that a client or another member made counts as done", async () => {
  refusal = storeError("Compacted");
  start(byRevision);
  await look();
  await look();
  expect(proposed).toEqual([400]);
  expect(lines).toContainEqual(["completed auto revision compaction", expect.anything()]);
});

test("a failed compaction is logged and tried again", async () => {
  refusal = storeError("Timeout");
  start(byRevision);
  await look();
  expect(lines[1]).toEqual([
    "failed auto revision compaction",
    { revision: 400, "revision-compaction-retention": 100, "retry-interval": "5m0s", error: "Timeout" },
  ]);
  await look();
  expect([proposed, failures]).toEqual([[400, 400], []]);
});

test("an unexpected error stops the member", async () => {
  refusal = new TypeError("a bug");
  start(byRevision);
  await look();
  expect(failures).toEqual([refusal]);
});

test("automatic compaction stops with the member, also during a compaction", async () => {
  start(byRevision)();
  expect(timer).toBeUndefined();
  refusal = storeError("Stopped");
  const stop = start(byRevision);
  timer!.fire();
  stop();
  await new Promise(setImmediate);
  expect([timer, lines.length]).toEqual([undefined, 1]);
});

test("nothing is compacted if automatic compaction is off", () => {
  start({ mode: "off" });
  expect(timer).toBeUndefined();
});
