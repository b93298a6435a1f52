/**
 * Bugs that a test build of the server has (build.ts), so that a run with faults shows whether its checkers find them. Most
 * of the simulator's bugs work on real members too. The others stand here.
 *
 * Some bugs show for milliseconds only, so their load and faults aim at that moment. Others corrupt one member, and the next snapshot
 * hides the damage. These run with faults that let no member lag, while a client reads new keys at all members.
 */

import { setTimeout as delay } from "node:timers/promises";
import type { LeaseCountdowns } from "../../../src/core/lease/lease-countdowns.js";
import type { ReplicatedState } from "../../../src/core/member/replicated-state.js";
import {
  type RangeRequest,
  type RequestOp,
  SortTarget,
  type TxnRequest,
} from "../../../src/core/mvcc/requests.js";
import type { DurableLog, LogAppend } from "../../../src/core/ports/durable-log.js";
import { type PlantedBug, plantedBugs, sabotageOf } from "../../../test/support/planted/planted-bugs.js";
import type { Sabotage } from "../../../test/support/planted/sabotage.js";

/** What a bug can change in a real member: what it can in the simulator, and the state that all members replicate. */
export interface ServerSabotage extends Sabotage {
  /** Called at the start of the member `name`, and after each snapshot that it has installed. */
  state(state: ReplicatedState, name: string): void;
}

const serverSabotages = {
  /** A write counts as durable before it reaches the file (a disk that lies). What a kill leaves shows it. */
  "log-written-late": {
    log: (log) => {
      writeLate(log);
      return log;
    },
  },

  /** Some transactions lose their last put. */
  "transaction-applied-in-part": {
    state: (state) =>
      eachTransaction(state, (request, revision) =>
        revision % 3 === 0 ? { ...request, success: withoutLastPut(request.success) } : request,
      ),
  },

  /** Some transactions succeed although a condition does not hold. */
  "condition-ignored": {
    state: (state) =>
      eachTransaction(state, (request, revision) =>
        revision % 5 === 0 ? { ...request, compares: [] } : request,
      ),
  },

  /** Some puts are answered with the revision of the write before them. */
  "revision-given-twice": {
    state: ({ mvcc }) => {
      const put = mvcc.put.bind(mvcc);
      mvcc.put = (request) => {
        const result = put(request);
        return result.revision % 20 === 0 ? { ...result, revision: result.revision - 1 } : result;
      };
    },
  },

  /** Lease ids have 8 bits, so that a free one soon comes again. */
  "lease-id-given-twice": {
    state: ({ leases }) => {
      const grant = leases.grant.bind(leases);
      leases.grant = (id, ttlSeconds) => {
        const short = (id % 256n) + 1n;
        return grant(leases.exists(short) ? id : short, ttlSeconds);
      };
    },
  },

  /** Ranges come in the order of their keys. Locks then go to the lowest key and not to the first. */
  "sort-order-ignored": {
    state: (state) => {
      const { mvcc } = state;
      const openRange = mvcc.openRange.bind(mvcc);
      mvcc.openRange = (request) => openRange(unsorted(request));
      eachTransaction(state, (request) => ({
        ...request,
        success: request.success.map((op) =>
          op.kind === "range" ? { ...op, request: unsorted(op.request) } : op,
        ),
      }));
    },
  },

  /** The leader counts a quarter of the time that a lease has. */
  "lease-ends-early": {
    state: ({ leases }) => {
      const countdowns = leases.countdowns as unknown as {
        count(countdown: Parameters<LeaseCountdowns["begin"]>[0]["countdown"], durationMs: number): void;
      };
      const count = countdowns.count.bind(countdowns);
      countdowns.count = (countdown, durationMs) => count(countdown, Math.ceil(durationMs / 4));
    },
  },

  /** One member applies a put with another value. */
  "value-changed-on-one-member": {
    state: (state, name) => {
      if (name.endsWith("1")) changeSomeValues(state);
    },
  },

  /** A standby does the same. */
  "value-changed-on-standby": {
    state: (state) => {
      if (process.argv.includes("--standby-of")) changeSomeValues(state);
    },
  },
} satisfies Readonly<Record<string, Partial<ServerSabotage>>>;

export type ServerBug = PlantedBug | keyof typeof serverSabotages;

export const serverBugs = [...plantedBugs, ...Object.keys(serverSabotages)] as readonly ServerBug[];

export function serverSabotageOf(bug: ServerBug): ServerSabotage {
  const state = (): void => {};
  return isOwn(bug)
    ? { ...sabotageOf(undefined), state, ...serverSabotages[bug] }
    : { ...sabotageOf(bug), state };
}

function isOwn(bug: ServerBug): bug is keyof typeof serverSabotages {
  return Object.hasOwn(serverSabotages, bug);
}

const lateMs = 1_000;

/** Writes everything `lateMs` later, in the same order. */
function writeLate(log: DurableLog): void {
  const append = log.append.bind(log);
  const release = log.release.bind(log);
  let waiting: LogAppend[] = [];
  let written = Promise.resolve();
  log.append = (appends) => {
    // The member reuses the memory of entries that are durable.
    const copies = appends.map((one) => ({
      ...one,
      entries: one.entries.map((entry) => ({ ...entry, data: entry.data.slice() })),
    }));
    if (waiting.push(...copies) > copies.length) return undefined;
    written = written.then(async () => {
      await delay(lateMs);
      const due = waiting;
      waiting = [];
      await append(due, { mustSync: false });
    });
    return undefined;
  };
  log.release = () => written.then(release);
}

function changeSomeValues({ mvcc }: ReplicatedState): void {
  const put = mvcc.put.bind(mvcc);
  mvcc.put = (request) =>
    put(mvcc.revision % 50 === 0 ? { ...request, value: request.value.map((byte) => byte ^ 1) } : request);
}

function eachTransaction(
  { mvcc }: ReplicatedState,
  change: (request: TxnRequest, revision: number) => TxnRequest,
): void {
  const txn = mvcc.txnInSteps.bind(mvcc);
  mvcc.txnInSteps = (request, check) => txn(change(request, mvcc.revision), check);
}

function unsorted(request: RangeRequest): RangeRequest {
  return { ...request, sortTarget: SortTarget.Key };
}

function withoutLastPut(ops: readonly RequestOp[]): readonly RequestOp[] {
  const puts = ops.filter(({ kind }) => kind === "put");
  return puts.length < 2 ? ops : ops.filter((op) => op !== puts.at(-1));
}
