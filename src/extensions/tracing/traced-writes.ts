/**
 * Follows traced writes through the log, to show where their time went. The member's own positions in the log say it: nothing is looked
 * at while no traced write is on its way.
 *
 * An entry goes to this disk and to the other members at the same time, so "sync the log" and "wait for a quorum" overlap.
 */
import type { Index, RequestId } from "../../base/brand.js";
import { requestIdOf } from "../../core/apply/raft-request.js";
import type { Effects } from "../../core/member/events.js";
import { type Entry, EntryType } from "../../core/raft/types.js";
import type { TurnState } from "../../server/extension.js";

type Part =
  /** Lasts until the leader has put the request into the log, and this member has the entry. */
  | "wait for the leader"
  /** Lasts until the entry is on this member's disk. */
  | "sync the log"
  /** Lasts until this member knows that a quorum has the entry on disk. */
  | "wait for a quorum"
  /** Includes applying the entries before it. */
  | "apply";

/** Receives a part that is over. `error`: undefined after a success. */
type EndedPart = (name: Part, startedMs: number, endedMs: number, error?: unknown) => void;

interface TracedWrite {
  readonly ended: EndedPart;
  /** When the parts that are in progress began. */
  readonly open: Map<Part, number>;
  /** 0 until its entry is in the log. */
  index: Index;
}

export class TracedWrites {
  private readonly writes = new Map<RequestId, TracedWrite>();

  constructor(private readonly nowMs: () => number) {}

  begin(id: RequestId, ended: EndedPart): void {
    this.writes.set(id, { ended, open: new Map([["wait for the leader", this.nowMs()]]), index: 0 });
  }

  turned({ appends }: Pick<Effects, "appends">, { durableIndex, quorumIndex }: TurnState): void {
    if (this.writes.size === 0) return;
    const nowMs = this.nowMs();
    for (const { append } of appends) for (const entry of append.entries) this.logged(entry, nowMs);
    for (const write of this.writes.values()) {
      if (write.index === 0 || write.open.has("apply")) continue;
      if (write.index <= durableIndex) endPart(write, "sync the log", nowMs);
      if (write.index <= quorumIndex) endPart(write, "wait for a quorum", nowMs);
      if (write.open.size === 0) write.open.set("apply", nowMs);
    }
  }

  /** Called before `turned`, and with the time that applying alone took. */
  applied(id: RequestId, tookMs: number): void {
    const write = this.writes.get(id);
    if (write === undefined) return;
    const nowMs = this.nowMs();
    if (!write.open.has("apply")) {
      for (const name of write.open.keys()) endPart(write, name, nowMs - tookMs);
      write.open.set("apply", nowMs - tookMs);
    }
    this.end(id, undefined, nowMs);
  }

  /** The caller has its answer. A write that is not applied ends here, with the part that it was in. */
  end(id: RequestId, error: unknown, nowMs = this.nowMs()): void {
    const write = this.writes.get(id);
    if (write === undefined) return;
    this.writes.delete(id);
    for (const name of write.open.keys()) endPart(write, name, nowMs, error);
  }

  private logged({ type, data, index }: Entry, nowMs: number): void {
    if (type !== EntryType.Normal || data.length === 0) return;
    const write = this.writes.get(requestIdOf(data));
    if (write === undefined) return;
    // A new leader may put it into the log once more.
    for (const name of write.open.keys()) endPart(write, name, nowMs);
    write.index = index;
    write.open.set("sync the log", nowMs).set("wait for a quorum", nowMs);
  }
}

function endPart({ open, ended }: TracedWrite, name: Part, endedMs: number, error?: unknown): void {
  const startedMs = open.get(name);
  if (startedMs === undefined) return;
  open.delete(name);
  ended(name, startedMs, endedMs, error);
}
