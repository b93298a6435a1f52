/**
 * Clients that read and write. Each sends a request to a member, waits for the answer or gives up, and sends the next one.
 * Answers are compared with the history at once, if possible. Their order in time is checked at the end. Clients that watch
 * are in watch-clients.ts, those with leases in lease-clients.ts.
 */

import { bytesToLatin1, latin1ToBytes } from "../../../src/base/bytes.js";
import { DamageError, isStoreError, StoreError, storeError } from "../../../src/base/etcd/errors.js";
import { RequestField } from "../../../src/core/apply/raft-request.js";
import type { Caller } from "../../../src/core/auth/caller.js";
import { decodeKeyValue } from "../../../src/core/mvcc/key-value.js";
import type { RangeResult } from "../../../src/core/mvcc/range/range-result.js";
import { type RangeRequest, wholeRange } from "../../../src/core/mvcc/requests.js";
import type { WaitingWrites } from "../../../src/member/requests/waiting-writes.js";
import { Dice } from "../../support/dice.js";
import { type ClientChecks, checkRead, type OpenWrite } from "../checks/client-checks.js";
import type { UserChecks } from "../checks/user-checks.js";
import type { ClusterContext } from "../machine/machines.js";
import type { MemberProcess } from "../machine/member-process.js";
import type { Running } from "../machine/process.js";
import { encodeCompaction, encodeDelete, encodePut, encodeTxn, type TxnOp } from "./requests.js";

export interface ClientDeps extends ClusterContext {
  readonly checks: ClientChecks;
  readonly users: UserChecks;
  readonly processes: () => readonly MemberProcess[];
}

type Kind = "put" | "delete" | "deleteRange" | "txn" | "read" | "localRead" | "pastRead" | "compaction";

const mix: readonly (readonly [Kind, number])[] = [
  ["put", 48],
  ["delete", 8],
  ["deleteRange", 2],
  ["txn", 12],
  ["read", 17],
  ["localRead", 7],
  ["pastRead", 4],
  ["compaction", 2],
];
const mixTotal = mix.reduce((sum, [, weight]) => sum + weight, 0);
/** Time that a request or an answer needs to arrive. */
const hopUs = 150;

export class SimulatedClient {
  private readonly dice: Dice;
  private requests = 0;
  private stopped = false;
  /** The last known mod revision of each key. Transactions compare it. */
  private readonly seen = new Map<string, number>();

  constructor(
    readonly name: string,
    /** Its name at the members while authentication is on. */
    private readonly user: string,
    private readonly deps: ClientDeps,
  ) {
    this.dice = Dice.of(deps.options.seed, `client ${name}`);
  }

  start(): void {
    this.deps.scheduler.after(this.dice.exponential(200_000), undefined, () => this.next());
  }

  /** Sends no further requests. */
  stop(): void {
    this.stopped = true;
  }

  private next(): void {
    if (this.stopped) return;
    const processes = this.deps.processes().filter(({ running }) => running !== undefined);
    if (processes.length === 0) this.pause();
    else this.ask(this.dice.pick(processes), this.kind());
  }

  private pause(): void {
    const { scheduler, options } = this.deps;
    // Sometimes the next request follows immediately.
    const meanUs = this.dice.chance(0.3) ? hopUs : options.thinkMs * 1_000;
    scheduler.after(this.dice.exponential(meanUs), undefined, () => this.next());
  }

  private kind(): Kind {
    let at = this.dice.below(mixTotal);
    for (const [kind, weight] of mix) {
      if (at < weight)
        return kind === "compaction" && !this.deps.options.faults.has("compaction") ? "put" : kind;
      at -= weight;
    }
    return "put";
  }

  private ask(process: MemberProcess, kind: Kind): void {
    const { scheduler } = this.deps;
    this.requests++;
    const operation = { over: false };
    // The timeout of the client. After it, the outcome of the request is unknown.
    scheduler.after(this.dice.between(500_000, 6_000_000), undefined, () => this.done(operation));
    const startedAt = this.deps.checks.begin();
    scheduler.after(hopUs, process, () => {
      const { running } = process;
      if (running === undefined) return;
      const answered = (): void => scheduler.after(hopUs, undefined, () => this.done(operation));
      const isStill = (): boolean => !operation.over;
      if (kind === "read" || kind === "localRead" || kind === "pastRead") {
        this.read(kind, process, running, { startedAt, answered, isStill });
      } else this.write(kind, process, running, { startedAt, answered, isStill });
    });
  }

  private done(operation: { over: boolean }): void {
    if (operation.over) return;
    operation.over = true;
    this.pause();
  }

  private write(kind: Kind, process: MemberProcess, running: Running, asked: Asked): void {
    const { checks, coverage, trace } = this.deps;
    const request = this.encode(kind, running);
    if (running.core.raft.state.leader === 0n) coverage.hit("write/waited for a leader");
    else if (running.core.raft.state.role !== "leader") coverage.hit("write/forwarded");
    let open: OpenWrite | undefined;
    const call = {
      get cancelled() {
        return !asked.isStill();
      },
    };
    const proposed = (id: bigint): void => {
      checks.mayCancel(id, call, running.driver);
      open = checks.proposed(id, asked.startedAt, request.text);
    };
    const { field, body } = request;
    const result = attempt(() => {
      const caller = this.admitted(() => running.services.admitWrite(field, body, this.user));
      return withProposal(running, proposed, () =>
        running.requests.propose(field, body, { ...caller, call }),
      );
    });
    if (trace.verbose) trace.detail(`${this.name} -> ${process.name} ${request.text}`);
    result.then(
      (answer) => {
        if (!process.alive) return;
        // Ignore the answer if the client has given up.
        if (asked.isStill() && open !== undefined) checks.answered(open, answer);
        if (trace.verbose) trace.detail(`${this.name} <- ${process.name} answer to ${request.text}`);
        asked.answered();
      },
      (error: unknown) => {
        if (asked.isStill() && open !== undefined) checks.answered(open, expected(error));
        asked.answered();
      },
    );
  }

  private read(kind: Kind, process: MemberProcess, running: Running, asked: Asked): void {
    const { checks, coverage, history, trace, users } = this.deps;
    const request = this.rangeRequest(kind, running);
    if (kind === "read" && running.core.raft.state.leader === 0n) coverage.hit("read/waited for a leader");
    const ready = attempt(async () => {
      const caller = this.admitted(() => running.services.admitRead(request, this.user));
      if (kind === "read") await running.requests.linearize(caller);
      return caller;
    });
    ready
      .then((caller) => {
        if (!process.alive) return;
        const outcome = rangeOutcome(process, running, request, caller);
        checkRead(process.name, request, outcome, { history, coverage });
        if (isStoreError(outcome, "AuthOldRevision")) coverage.hit("users/changed during a read");
        if (!(outcome instanceof StoreError)) {
          users.read(process.name, caller.identity, request, running.core.applied);
          if (kind === "read" && asked.isStill())
            checks.read(outcome.revision, asked.startedAt, process.name);
          this.remember(outcome);
        }
        if (trace.verbose)
          trace.detail(`${this.name} <- ${process.name} read of ${bytesToLatin1(request.key)}`);
        asked.answered();
      })
      .catch((error: unknown) => {
        expected(error);
        asked.answered();
      });
  }

  private admitted(admit: () => Caller): Caller {
    try {
      return admit();
    } catch (error) {
      expected(error);
      this.deps.coverage.hit("users/refused at the door");
      throw error;
    }
  }

  private rangeRequest(kind: Kind, running: Running): RangeRequest {
    const { mvcc } = running.core.state;
    const isAll = this.dice.chance(0.3);
    const past = kind === "pastRead" ? 1 + this.dice.below(mvcc.revision) : 0;
    return {
      ...wholeRange,
      key: latin1ToBytes(isAll ? "k" : this.key()),
      rangeEnd: latin1ToBytes(isAll ? "l" : ""),
      revision: past,
      serializable: kind !== "read",
    };
  }

  private encode(kind: Kind, running: Running): { field: RequestField; body: Uint8Array; text: string } {
    const key = this.key();
    switch (kind) {
      case "delete":
        return { field: RequestField.DeleteRange, body: encodeDelete(key, ""), text: `delete ${key}` };
      case "deleteRange":
        return { field: RequestField.DeleteRange, body: encodeDelete(key, "l"), text: `delete ${key} to l` };
      case "compaction": {
        const { revision } = running.core.state.mvcc;
        const at = this.dice.chance(0.5) ? revision : 1 + this.dice.below(revision);
        return { field: RequestField.Compaction, body: encodeCompaction(at), text: `compact ${at}` };
      }
      case "txn":
        return { field: RequestField.Txn, body: this.txn(key), text: `txn on ${key}` };
      default: {
        const value = this.value();
        const body = encodePut(key, value, { prevKv: this.dice.chance(0.2), lease: 0n });
        return { field: RequestField.Put, body, text: `put ${key} ${bytesToLatin1(value.subarray(0, 16))}` };
      }
    }
  }

  private txn(key: string): Uint8Array {
    const put = (to: string): TxnOp => ({ kind: "put", key: to, value: this.value() });
    const other = this.key();
    const compare = { key, modRevision: this.seen.get(key) ?? 0 };
    const success: TxnOp[] = [put(key)];
    if (other !== key) success.push(this.dice.chance(0.5) ? put(other) : { kind: "delete", key: other });
    return encodeTxn({ compare, success, failure: [{ kind: "range", key }] });
  }

  private key(): string {
    return `k${this.dice.below(this.deps.options.keys)}`;
  }

  /** A unique value. Some are larger than a few disk sectors. */
  private value(): Uint8Array {
    const text = `${this.name}-${this.requests}-${this.dice.below(1_000_000)}`;
    const size = this.dice.chance(0.1) ? this.dice.below(2_500) : this.dice.below(100);
    return latin1ToBytes(text.padEnd(size, "."));
  }

  private remember({ kvs }: RangeResult): void {
    for (const pair of kvs) {
      const { key, modRevision } = decodeKeyValue(pair);
      this.seen.set(bytesToLatin1(key), modRevision);
    }
  }
}

interface Asked {
  readonly startedAt: number;
  readonly answered: () => void;
  readonly isStill: () => boolean;
}

/** Runs `call`, and reports the id of the request that it proposes. The proposal must be made synchronously. */
export function withProposal<Value>(
  { requests }: Running,
  proposed: (id: bigint) => void,
  call: () => Value,
): Value {
  // A request may wait for admission, so the core need not get it in this call.
  const { writes } = requests as unknown as { readonly writes: WaitingWrites };
  const { add } = writes;
  writes.add = (proposal) => {
    add.call(writes, proposal);
    if (proposal.data !== undefined) proposed(proposal.id);
  };
  try {
    return call();
  } finally {
    writes.add = add;
  }
}

/** Converts an exception to a rejection, because requests can be refused in both ways. */
export function attempt<Value>(call: () => PromiseLike<Value>): Promise<Value> {
  try {
    return Promise.resolve(call());
  } catch (error) {
    return Promise.reject(error);
  }
}

function rangeOutcome(
  { machine }: MemberProcess,
  running: Running,
  request: RangeRequest,
  caller: Caller,
): RangeResult | StoreError {
  try {
    const cursor = running.member.keys.openRange(request, caller);
    const kvs: Uint8Array[] = [];
    while (!cursor.nextInto({ take: (pair) => void kvs.push(pair) }));
    return { kvs, more: cursor.more, count: cursor.count, revision: cursor.revision };
  } catch (error) {
    // A client gets an error for damaged data, never the data itself.
    if (error instanceof DamageError && machine.disk.damaged !== undefined) return storeError("Corrupt");
    return expected(error);
  }
}

/** Returns an expected failure. Any other error is a bug and is thrown again. */
function expected(error: unknown): StoreError {
  if (error instanceof StoreError) return error;
  throw error;
}
