/**
 * The first entries of a new cluster's log: one configuration change for each initial member, as if a leader of term 1 had
 * committed them. Every initial member writes the same entries, so their logs agree. etcd does the same.
 */
import type { MemberId } from "../../base/brand.js";
import { encodeChangeContext } from "../../core/membership/member-record.js";
import type { LogAppend } from "../../core/ports/durable-log.js";
import { ConfChangeType } from "../../core/raft/changes/conf-change.js";
import { encodeConfChange } from "../../core/raft/codec.js";
import { type Entry, EntryType, type HardState } from "../../core/raft/types.js";

export interface InitialMember {
  readonly id: MemberId;
  readonly name: string;
  /** Sorted. */
  readonly peerUrls: readonly string[];
}

/** The first step of a log, with a hard state. */
interface FoundingLog extends LogAppend {
  readonly hardState: HardState;
}

export const foundingTerm = 1;

export function foundingLog(initialMembers: readonly InitialMember[]): FoundingLog {
  const sorted = [...initialMembers].sort((a, b) => (a.id < b.id ? -1 : 1));
  const entries = sorted.map((member, at): Entry => {
    const { peerUrls, name } = member;
    const context = { peerUrls, isLearner: false, name, isPromote: false, plan: undefined };
    return {
      term: foundingTerm,
      index: at + 1,
      type: EntryType.ConfChange,
      data: encodeConfChange({
        version: 1,
        id: 0n,
        type: ConfChangeType.AddNode,
        nodeId: member.id,
        context: encodeChangeContext(member.id, context),
      }),
    };
  });
  return { entries, hardState: { term: foundingTerm, vote: 0n, commit: entries.length } };
}
