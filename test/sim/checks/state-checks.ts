/**
 * Checks state machine safety. Each entry must have the same result on every member, and a store that is opened must match
 * the history.
 */

import type { Index, Revision } from "../../../src/base/brand.js";
import { copyBytes, latin1ToBytes } from "../../../src/base/bytes.js";
import { crc32c } from "../../../src/base/crc32c.js";
import { StoreError } from "../../../src/base/etcd/errors.js";
import { type AppliedRequest, type Applier, LongEntry } from "../../../src/core/apply/applier.js";
import { decodeRaftRequest } from "../../../src/core/apply/raft-request.js";
import type { ApplyResult } from "../../../src/core/apply/result.js";
import { MemberCore } from "../../../src/core/member/core.js";
import type { ReplicatedState } from "../../../src/core/member/replicated-state.js";
import { encodeDeleted, storedKey } from "../../../src/core/mvcc/key-value.js";
import type { ResponseOp, TxnResult } from "../../../src/core/mvcc/results.js";
import type { RevisionStore } from "../../../src/core/ports/revision-store.js";
import { storedRecords } from "../../support/stored-records.js";
import type { Process } from "../machine/process.js";
import type { ConfigurationChecks } from "./configuration-checks.js";
import type { Coverage } from "./coverage.js";
import type { History, Write } from "./history.js";
import type { LeaseChecks } from "./lease-checks.js";
import type { UserChecks } from "./user-checks.js";
import { changesUsers } from "./users-model.js";
import { Violation } from "./violation.js";

/** The store on disk must never be ahead of the log on disk. Only a snapshot, with which a store begins, may be. */
function checkBehindLog({ machine, name }: Process, store: RevisionStore): void {
  const begun = store.durableApplied.index;
  const flush = store.flush.bind(store);
  store.flush = async (logHas) => {
    await flush(logHas);
    const { index, term } = store.durableApplied;
    if (index === begun || machine.book.holds(index, term)) return;
    throw new Violation(
      "store behind log",
      `the store of ${name} has entry ${index} on disk, and its log has not`,
    );
  };
}

export class StateChecks {
  constructor(
    private readonly deps: {
      readonly history: History;
      readonly coverage: Coverage;
      readonly leases: LeaseChecks;
      readonly configurations: ConfigurationChecks;
      readonly users: UserChecks;
    },
  ) {}

  /** Call this when the state was loaded from a store, after a start or after the installation of a snapshot. */
  async restored(process: Process, store: RevisionStore, state: ReplicatedState): Promise<void> {
    const { history } = this.deps;
    const { mvcc } = state;
    const at = { revision: mvcc.revision, compacted: mvcc.compactedRevision };
    const { index } = store.durableApplied;
    const known = history.appliedAt(index);
    if (known !== undefined && (known.revision !== at.revision || known.compacted !== at.compacted)) {
      const text = `the store of ${process.name} at index ${index} is at revision ${at.revision}, compacted ${at.compacted}`;
      throw new Violation(
        "restored state",
        `${text}; others had revision ${known.revision}, compacted ${known.compacted}`,
      );
    }
    history.checkConfiguration(process.name, index, state.confState);
    history.checkStored(process.name, await storedRecords(store), at);
    this.deps.leases.checkLeaseTable(process.name, state, { index, revision: mvcc.revision });
    this.deps.leases.countChanges(state.leases);
    this.deps.users.check(process.name, state.auth, index);
    this.countCompactions(store);
    checkBehindLog(process, store);
    this.watch(process, store, state);
  }

  /**
   * Checks ReadIndex. The index of a read must not be lower than the highest index that was committed on any member when
   * the read started. Otherwise the read could return old data. This also holds for reads that need no confirmation.
   */
  core(core: MemberCore): void {
    const { history, coverage } = this.deps;
    const { reads } = core as unknown as { readonly reads: ReadTableInside };
    const floors = new WeakMap<Uint8Array, number>();
    const begin = reads.begin.bind(reads);
    reads.begin = () => {
      if (reads.asking.length > 0) coverage.hit("read/repeated");
      const context = begin();
      floors.set(context, history.lastIndex);
      return context;
    };
    const confirm = reads.confirm.bind(reads);
    // A second answer can lower the index of a confirmed read, so all are checked.
    reads.confirm = (context, answered, term) => {
      confirm(context, answered, term);
      for (const { context: asked, index } of reads.confirmed) {
        const floor = floors.get(asked)!;
        if (index < floor)
          throw new Violation(
            "read index",
            `a read got index ${index}, but ${floor} was committed when it started`,
          );
      }
    };
    const claim = Object.getOwnPropertyDescriptor(MemberCore.prototype, "decidesAlone")!.get!;
    Object.defineProperty(core, "decidesAlone", {
      get: () => {
        const alone: boolean = claim.call(core);
        if (!alone) return false;
        coverage.hit("read/without confirmation");
        if (core.applied < history.lastIndex)
          throw new Violation(
            "read index",
            `a read without confirmation at index ${core.applied}, but ${history.lastIndex} was committed`,
          );
        return true;
      },
      configurable: true,
    });
  }

  private countCompactions(store: RevisionStore): void {
    const compact = store.compact.bind(store);
    store.compact = async (...args) => {
      await compact(...args);
      this.deps.coverage.hit("compaction/finished");
    };
  }

  private watch(process: Process, store: RevisionStore, state: ReplicatedState): void {
    const { history, configurations, coverage, leases, users } = this.deps;
    const { mvcc } = state;
    const setConfState = state.setConfState.bind(state);
    state.setConfState = (confState, index) => {
      const wasJoint = state.confState.votersOutgoing.length > 0;
      const isJoint = confState.votersOutgoing.length > 0;
      if (wasJoint !== isJoint) coverage.hit(isJoint ? "joint/entered" : "joint/left");
      configurations.configured(process.name, index, confState);
      setConfState(confState, index);
    };
    let written = mvcc.revision;
    const noteApplied = (data: Uint8Array, index: Index, applied: AppliedRequest | undefined): void => {
      if (applied !== undefined) checkNoCorruption(process, applied.outcome);
      if (mvcc.revision > written) {
        written = mvcc.revision;
        history.write(process.name, index, written, writesOf(store, written));
      }
      const request = data.length === 0 ? undefined : decodeRaftRequest(data);
      const isFirst = history.appliedAt(index) === undefined;
      if (isFirst && request !== undefined && applied !== undefined) {
        leases.applied(index, request, applied.outcome);
        users.applied(index, request, applied.outcome);
      }
      if (request !== undefined && changesUsers(request.field)) users.check(process.name, state.auth, index);
      history.apply(process.name, index, {
        requestId: request?.id ?? 0n,
        outcome: applied === undefined ? "nothing" : outcomeText(applied.outcome),
        revision: mvcc.revision,
        compacted: mvcc.compactedRevision,
      });
    };
    const watched = (long: LongEntry, data: Uint8Array, index: Index): LongEntry => {
      const step = long.step.bind(long);
      long.step = () => {
        const applied = step();
        if (applied !== undefined) noteApplied(data, index, applied);
        return applied;
      };
      return long;
    };
    const applier = state.applier as Pick<Applier, "begin" | "prepare">;
    const begin = state.applier.begin.bind(state.applier);
    applier.begin = (data, index) => {
      const begun = begin(data, index, () => true);
      if (begun instanceof LongEntry) {
        coverage.hit("entry/applied in steps");
        return watched(begun, data, index);
      }
      noteApplied(data, index, begun);
      return begun;
    };
    const prepare = state.applier.prepare.bind(state.applier);
    applier.prepare = (data, index) => {
      const long = prepare(data, index, () => true);
      if (long === undefined) return undefined;
      coverage.hit("entry/prepared before its commit");
      return watched(long, data, index);
    };
  }
}

/** The newest revision as the watches get it. */
function writesOf(store: RevisionStore, revision: Revision): Write[] {
  const writes: Write[] = [];
  store.walk(revision, ({ main, sub, tombstone, keyValue }) => {
    const key = storedKey(keyValue);
    writes.push({
      kind: tombstone ? "delete" : "put",
      key,
      keyValue: tombstone ? encodeDeleted(latin1ToBytes(key), main) : copyBytes(keyValue),
      main,
      sub,
    });
    return true;
  });
  return writes;
}

/** The members compare their keys. An alarm without a planted bug is false, or a bug in what is stored. */
function checkNoCorruption(process: Process, outcome: ApplyResult | StoreError): void {
  if (outcome instanceof StoreError || outcome.kind !== "alarm") return;
  for (const { alarm, memberId } of outcome.alarms) {
    if (alarm !== "CORRUPT") continue;
    throw new Violation("equal keys", `${process.name} applied the alarm ${alarm} of member ${memberId}`);
  }
}

/** The private members of the read table that are observed here. */
interface ReadTableInside {
  readonly asking: readonly unknown[];
  readonly confirmed: readonly { readonly context: Uint8Array; readonly index: number }[];
  begin(): Uint8Array;
  confirm(context: Uint8Array, index: number, term: number): void;
}

export function outcomeText(outcome: ApplyResult | StoreError): string {
  if (outcome instanceof StoreError) return `error ${outcome.detail.code}`;
  switch (outcome.kind) {
    case "put":
      return `put ${outcome.put.revision} ${digest(outcome.put.prevKv)}`;
    case "deleteRange":
      return `delete ${outcome.deleteRange.deleted} ${outcome.deleteRange.revision}`;
    case "txn":
      return txnText(outcome.txn);
    case "compaction":
      return `compaction ${outcome.revision}`;
    case "alarm":
      return `alarm ${outcome.alarms.length}`;
    case "leaseRevoke":
      // The client does not learn the keys.
      return `revoke ${outcome.id} ${outcome.revision}`;
    case "done":
      return "done";
    default:
      return JSON.stringify(outcome, (_, value: unknown) =>
        typeof value === "bigint" ? value.toString() : value,
      );
  }
}

function txnText({ succeeded, responses, revision }: TxnResult): string {
  return `txn ${succeeded} ${revision} ${responses.map(opText).join()}`;
}

function opText(op: ResponseOp): string {
  switch (op.kind) {
    case "range":
      return `range ${op.result.count} ${op.result.kvs?.map(digest).join("+")}`;
    case "put":
      return `put ${op.result.revision}`;
    case "deleteRange":
      return `delete ${op.result.deleted}`;
    case "txn":
      return txnText(op.result);
    case "none":
      return "none";
  }
}

function digest(bytes: Uint8Array | undefined): string {
  return bytes === undefined ? "-" : crc32c(bytes).toString(16);
}
