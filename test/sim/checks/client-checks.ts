/**
 * Checks strict serializability: compares the answers to clients with the history. The log already gives an order of all
 * writes, so the check only needs to compare this order with time: if a request started after the answer to another one, it
 * must come later in the order. This takes one pass. Without a known order, the search would take exponential time.
 *
 * - Each answered write is in the log exactly once, and its answer is the result of applying it.
 * - The index of a write is above that of all requests answered before it started. A linearizable read returns at least
 *   their revision.
 * - Each read returns exactly the pairs that the history has at its revision.
 * - No write is proposed after its client has cancelled it.
 */

import type { Index, Revision } from "../../../src/base/brand.js";
import { bytesToLatin1, equalBytes } from "../../../src/base/bytes.js";
import { errorWithReason, isStoreError, StoreError } from "../../../src/base/etcd/errors.js";
import type { ApplyResult } from "../../../src/core/apply/result.js";
import type { Caller } from "../../../src/core/auth/caller.js";
import type { RangeResult } from "../../../src/core/mvcc/range/range-result.js";
import type { RangeRequest } from "../../../src/core/mvcc/requests.js";
import type { RaftNode } from "../../../src/core/raft/node.js";
import type { Driver } from "../../../src/member/driver.js";
import { News } from "../../../src/member/news.js";
import type { Coverage } from "./coverage.js";
import type { History } from "./history.js";
import { outcomeText } from "./state-checks.js";
import { Violation } from "./violation.js";

/** The highest index and revision in all answers before a request started. */
export type Floor = { readonly index: Index; readonly revision: Revision };

export interface OpenWrite {
  readonly id: bigint;
  readonly floor: Floor;
  readonly text: string;
  answer: ApplyResult | StoreError | undefined;
}

export class ClientChecks {
  private readonly floors: Floor[] = [{ index: 0, revision: 1 }];
  private readonly writes: OpenWrite[] = [];
  private readonly calls = new WeakMap<Driver, Map<bigint, Caller["call"]>>();
  answeredCount = 0;
  readCount = 0;

  constructor(private readonly deps: { readonly history: History; readonly coverage: Coverage }) {}

  /** Call this when a request starts. Returns a mark for this time, for `proposed` or `read`. */
  begin(): number {
    return this.floors.length - 1;
  }

  proposed(id: bigint, startedAt: number, text: string): OpenWrite {
    const write: OpenWrite = { id, floor: this.floors[startedAt]!, text, answer: undefined };
    this.writes.push(write);
    return write;
  }

  /** A turn of `driver` that proposes the write `id` after `call` was cancelled throws Violation. */
  mayCancel(id: bigint, call: Caller["call"], driver: Driver): void {
    const calls = this.calls.get(driver) ?? new Map<bigint, Caller["call"]>();
    calls.set(id, call);
    if (this.calls.has(driver)) return;
    this.calls.set(driver, calls);
    driver.on("note", News.Turn, ({ proposed }) => {
      const late = proposed?.ids.find((each) => calls.get(each)?.cancelled);
      if (late !== undefined)
        throw new Violation("cancelled writes", `request ${late} was proposed too late`);
    });
  }

  /** A write was answered. Throws Violation if it was never applied, or if its result was different. */
  answered(write: OpenWrite, answer: ApplyResult | StoreError): void {
    write.answer = answer;
    const { history } = this.deps;
    if (isUnknown(answer) || isStoreError(answer, "RequestTooManyRequests")) return;
    if (isRefusedForSpace(answer) && history.indexOf(write.id) === undefined) return;
    this.answeredCount++;
    const index = history.indexOf(write.id);
    const applied = index === undefined ? undefined : history.appliedAt(index);
    if (index === undefined || applied === undefined) {
      throw new Violation("acknowledged writes", `"${write.text}" was answered but never applied`);
    }
    const said = outcomeText(answer);
    if (said !== applied.outcome) {
      throw new Violation(
        "answers",
        `"${write.text}" got the answer "${said}", but its result was "${applied.outcome}"`,
      );
    }
    this.raise(index, applied.revision);
  }

  /** A linearizable read was answered. Throws Violation if it returned old data. */
  read(revision: Revision, startedAt: number, member: string): void {
    this.readCount++;
    const floor = this.floors[startedAt]!;
    if (revision < floor.revision) {
      const text = `a linearizable read at ${member} returned revision ${revision}, but a client had seen ${floor.revision} before it started`;
      throw new Violation("linearizability", text);
    }
    this.raise(0, revision);
  }

  /** Call this when `raft` has become leader. Throws Violation if it lacks the newest write that was answered before its term. */
  elected({ state: { log, term, id } }: RaftNode): void {
    const { history } = this.deps;
    const { index } = this.floors.at(-1)!;
    if (index < log.firstIndex()) return;
    const { entry, committedIn } = history.committed(index)!;
    if (committedIn >= term || log.matches(entry)) return;
    const { text } = this.writes.find((write) => history.indexOf(write.id) === index)!;
    throw new Violation("acknowledged writes", `"${text}" was answered, but leader ${id} does not have it`);
  }

  /** Call this at the end, when all committed entries are applied. Throws Violation. */
  finish(): void {
    const { history, coverage } = this.deps;
    for (const { id, floor, answer, text } of this.writes) {
      const index = history.indexOf(id);
      const isOpen = answer === undefined || isUnknown(answer);
      if (isOpen) {
        coverage.hit(
          index === undefined
            ? "write/unknown outcome that did not happen"
            : "write/unknown outcome that happened",
        );
      }
      const isRefused = answer instanceof StoreError && "hadNoEffect" in answer.detail;
      if (isRefused) coverage.hit("write/refused by a member that stopped");
      if (index === undefined) continue;
      if (isRefused) throw new Violation("refused writes", `"${text}" was refused, but applied at ${index}`);
      const { revision, outcome } = history.appliedAt(index)!;
      if (index <= floor.index || (writes(outcome) && revision <= floor.revision)) {
        const seen = `clients had seen index ${floor.index} and revision ${floor.revision} before it started`;
        throw new Violation(
          "linearizability",
          `"${text}" was applied at index ${index}, revision ${revision}, but ${seen}`,
        );
      }
    }
  }

  private raise(index: Index, revision: Revision): void {
    const last = this.floors.at(-1)!;
    if (index <= last.index && revision <= last.revision) return;
    this.floors.push({ index: Math.max(index, last.index), revision: Math.max(revision, last.revision) });
  }
}

/** True if the outcome is a put, which always creates a revision. */
function writes(outcome: string): boolean {
  return outcome.startsWith("put");
}

/** Throws Violation if a read returned something else than the history has at its revision. */
export function checkRead(
  member: string,
  request: RangeRequest,
  outcome: RangeResult | StoreError,
  { history, coverage }: { readonly history: History; readonly coverage: Coverage },
): void {
  if (outcome instanceof StoreError) {
    if (!isStoreError(outcome, "Compacted")) return;
    coverage.hit("read/compacted");
    if (request.revision >= history.compacted) {
      throw new Violation(
        "reads",
        `${member} answered that revision ${request.revision} is compacted; the compacted revision is ${history.compacted}`,
      );
    }
    return;
  }
  const at = request.revision > 0 ? request.revision : outcome.revision;
  if (request.revision > 0) coverage.hit("read/at a past revision");
  const end = request.rangeEnd.length === 0 ? undefined : bytesToLatin1(request.rangeEnd);
  const expected = history.read(bytesToLatin1(request.key), end, at);
  const same =
    outcome.kvs.length === expected.length &&
    expected.every((pair, position) => equalBytes(pair, outcome.kvs[position]!));
  if (!same)
    throw new Violation("reads", `the answer of ${member} at revision ${at} differs from the history`);
}

/** True if the answer does not say whether the request was applied. */
export function isUnknown(outcome: ApplyResult | StoreError): boolean {
  return (
    outcome instanceof StoreError &&
    (["Timeout", "TimeoutDueToLeaderFail", "Stopped"] as const).some((code) => isStoreError(outcome, code))
  );
}

export function isRefusedForSpace(answer: unknown): boolean {
  return answer instanceof StoreError && answer.message.startsWith(errorWithReason("NoSpace", "").message);
}
