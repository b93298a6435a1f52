/**
 * Fills the store of a new member from a snapshot. Its members are those of the new cluster, and its log begins where the
 * entries of an initial member would end (member/start/bootstrap.ts), so that members restored from the same file agree.
 */

import type { Revision } from "../../base/brand.js";
import { bytesToLatin1, utf8Text } from "../../base/bytes.js";
import { usageLimitsKey } from "../../core/apply/usage-limits.js";
import type { FormerMembers } from "../../core/member/former-members.js";
import {
  confStateKey,
  decodeNumber,
  encodeNumber,
  revisionKey,
  scheduledCompactionKey,
} from "../../core/member/replicated-state.js";
import { encodeMember, idKey, type MemberRecord } from "../../core/membership/member-record.js";
import { featureVersionKey, memberPrefix } from "../../core/membership/membership.js";
import type { SnapshotRecord } from "../../core/ports/durable-log.js";
import type { RevisionStore } from "../../core/ports/revision-store.js";
import { encodeConfState } from "../../core/raft/codec.js";
import { type ConfState, emptyConfState } from "../../core/raft/types.js";
import {
  decodeReplicationRecord,
  encodeReplicationRecord,
  replicationKey,
} from "../../core/timelines/record.js";
import { branch, newTimeline, reachedTimelines, unknownTimeline } from "../../core/timelines/timelines.js";
import { StandbyState, UsageLimits } from "../../gen/quorate.js";
import type { Pair } from "./bbolt/page.js";
import type { FileBytes } from "./bbolt/reader.js";
import { decodeMemberJson } from "./etcd-schema.js";
import { fillStore, flushStore } from "./fill-store.js";
import type { ImportChoices } from "./import-snapshot.js";
import { positionOf } from "./snapshot-position.js";

/** Where the log of the restored member begins. */
export interface RestoredSnapshotRecord extends SnapshotRecord {
  /** The same for two files with the same keys and history. */
  readonly content: string;
}

/**
 * `store` is new, and `members` are all of the new cluster. `former` gets those of the old one. Returns the snapshot record with which the
 * log begins. Call `startTimeline` when the store has its last write. Errors: SnapshotError,
 * and those of the store.
 */
export async function restoreStore(
  file: FileBytes,
  store: RevisionStore,
  members: readonly MemberRecord[],
  former?: FormerMembers,
): Promise<RestoredSnapshotRecord> {
  const snapshotRecord = { index: members.length, term: 1, confState: confStateOf(members) };
  const importOther: ImportChoices["importOther"] = (bucket, pair, target) => {
    if (bucket === "quorateStandby")
      target.setState(replicationKey, StandbyState.encode(StandbyState.decode(pair.value)).finish());
    else importLimits(bucket, pair, target);
    if (former !== undefined) importFormer(bucket, pair, former);
  };
  const choices = { keepsEmptyRecords: false, importOther };
  const { contentHash } = await fillStore(file, store, snapshotRecord, choices);
  const { revision } = positionOf(file);
  store.setState(revisionKey, encodeNumber(revision));
  for (const member of members) store.setState(idKey(memberPrefix, member.id), encodeMember(member));
  store.setState(confStateKey, encodeConfState(snapshotRecord.confState));
  await flushStore(store, snapshotRecord);
  return { ...snapshotRecord, content: `${revision} ${contentHash}` };
}

function confStateOf(members: readonly MemberRecord[]): ConfState {
  return { ...emptyConfState, voters: members.map(({ id }) => id).sort((a, b) => (a < b ? -1 : 1)) };
}

function importFormer(bucket: string, { key, value }: Pair, former: FormerMembers): void {
  if (bucket === "quorateMembers") former.setState(bytesToLatin1(key), Uint8Array.from(value));
  if (bucket !== "members") return;
  const member = decodeMemberJson(utf8Text(value));
  former.setState(idKey(memberPrefix, member.id), encodeMember(member));
}

/** Takes the other members out of a restored store, and returns its new configuration. Flush the store afterwards. */
export function keepMembers(store: RevisionStore, kept: readonly MemberRecord[]): ConfState {
  const keys = kept.map(({ id }) => idKey(memberPrefix, id));
  for (const [key] of [...store.listState(memberPrefix)])
    if (!keys.includes(key)) store.setState(key, undefined);
  const confState = confStateOf(kept);
  store.setState(confStateKey, encodeConfState(confState));
  return confState;
}

/** The members are those of the old cluster, so they are left out. */
export const importLimits: ImportChoices["importOther"] = (bucket, { value }, target) => {
  if (bucket !== "quorateLimits") return;
  target.setState(usageLimitsKey, UsageLimits.encode(UsageLimits.decode(value)).finish());
};

interface RestoredTimeline {
  readonly id: string;
  /** The value of --bump-revision, if it is given. */
  readonly bump: number | undefined;
  /** The highest revision in the backups, also on their other timelines. */
  readonly highestRevision: Revision;
}

/**
 * Makes a restored store a primary on a timeline of its own. Its former standbys still find the position that they share with it. `id`
 * is the same for all members that are restored together, and stands until their cluster has drawn a random one.
 *
 * The cluster's first leader moves the revision beyond a gap (core/timelines/timeline-start.ts). A `bump` is added to the revision
 * instead, and everything before counts as compacted, as in etcd.
 */
export async function startTimeline(
  store: RevisionStore,
  snapshotRecord: SnapshotRecord,
  { id, bump, highestRevision }: RestoredTimeline,
): Promise<void> {
  const revision = decodeNumber(store.getState(revisionKey), 1);
  const first = revision + (bump ?? 0);
  const { timelines: listed } = decodeReplicationRecord(store.getState(replicationKey));
  const timelines = reachedTimelines({ timelines: listed, revision });
  // A store without a write or a timeline may still become a standby.
  if (bump === undefined || first > 1 || timelines.length > 0) {
    const usedRevision = bump === undefined ? BigInt(Math.max(revision, highestRevision)) : undefined;
    const next = { ...newTimeline(id, first > revision + 1 ? first : 0), isProvisional: true, usedRevision };
    const before = timelines.length > 0 ? timelines : [unknownTimeline(id)];
    const record = {
      ...decodeReplicationRecord(undefined),
      timelines: branch({ timelines: before, revision }, next, 0),
    };
    store.setState(replicationKey, encodeReplicationRecord(record));
  } else store.setState(replicationKey, undefined);
  // Replayed entries have raised it, but the new log does not have them.
  store.setState(featureVersionKey, undefined);
  if (first > revision)
    for (const key of [revisionKey, scheduledCompactionKey]) store.setState(key, encodeNumber(first));
  await flushStore(store, snapshotRecord);
}
