/** What the log says about self-managed membership: the size, and what leaders have done by themselves. */
import {
  type AutomaticChange,
  AutomaticChange_Kind as Kind,
  type LifecycleEntry,
  type LifecycleRecord,
} from "../../gen/lifecycle.js";
import type { MemberRecord } from "./member-record.js";

/** Part of the effect of a log entry, so it never changes. */
const changesKept = 10;

export function firstRecord(size: number, fileSize: number): LifecycleRecord {
  const nothingDone = { lastJoin: undefined, lastRebuild: undefined, grants: [], changes: [] };
  return { size, fileSize, isShrinking: false, ...nothingDone };
}

export function recordAfter(
  stored: LifecycleRecord | undefined,
  { firstSize, firstFileSize, step }: LifecycleEntry,
  members: readonly MemberRecord[],
): LifecycleRecord {
  const record = stored ?? firstRecord(firstSize, firstFileSize);
  switch (step?.$case) {
    case "scale":
      return resized(record, step.value, members);
    case "shrunk":
      return step.value === record.size ? { ...record, isShrinking: false } : record;
    case "change": {
      const changes = [...record.changes, step.value].slice(-changesKept);
      return changed({ ...record, changes }, step.value, members);
    }
    case "grant": {
      const open = record.grants.filter(({ member }) =>
        members.some(({ id, name }) => id === member && !name),
      );
      // The first grant stands: that of a deposed leader may come late.
      const isTaken = open.some(({ member }) => member === step.value.member);
      return { ...record, grants: isTaken ? open : [...open, step.value] };
    }
    case undefined:
      return record;
  }
}

function resized(record: LifecycleRecord, size: number, members: readonly MemberRecord[]): LifecycleRecord {
  // After a smaller size, a learner may still be on its way into the log.
  return { ...record, size, isShrinking: size < Math.max(record.size, members.length) };
}

function changed(
  record: LifecycleRecord,
  change: AutomaticChange,
  members: readonly MemberRecord[],
): LifecycleRecord {
  switch (change.kind) {
    case Kind.RESIZE:
      return resized({ ...record, fileSize: change.size }, change.size, members);
    case Kind.JOIN:
      return { ...record, lastJoin: change };
    case Kind.REPLACE:
    case Kind.REBUILD: {
      // Also beside voters that an operator has added, the member can join again if the leader fails right after its removal.
      const voters = members.filter(({ isLearner }) => !isLearner).length;
      const size = record.isShrinking ? record.size : Math.max(record.size, voters);
      const lastRebuild = change.kind === Kind.REBUILD ? change : record.lastRebuild;
      return { ...record, size, lastJoin: change, lastRebuild };
    }
    default:
      return record;
  }
}

/** Describes an automatic change for the log, the audit log and `quorate why`. */
export function changeText({ kind, name, size }: Pick<AutomaticChange, "kind" | "name" | "size">): string {
  switch (kind) {
    case Kind.JOIN:
      return `adding ${name}`;
    case Kind.REPLACE:
      return `replacing ${name}, which has lost its data`;
    case Kind.REBUILD:
      return `rebuilding ${name}, whose data are corrupt or were rolled back`;
    case Kind.SHRINK:
      return `removing ${name}, which is beyond the size`;
    case Kind.EVICT:
      return `removing the learner ${name}, which makes no progress`;
    case Kind.RESIZE:
      return `adopting the size ${size} from --cluster-size-file`;
    default:
      return `changing ${name}`;
  }
}
