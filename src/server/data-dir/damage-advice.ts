/**
 * Tells the operator what to do about damaged data. This depends on the other members: they can replace the data of one
 * member, but a single member has the only copy. So no advice is to delete a directory.
 */
import { DamageError } from "../../base/etcd/errors.js";
import { memberPrefix } from "../../core/membership/membership.js";
import type { RecoveredLog } from "../../core/ports/durable-log.js";
import type { RevisionStore } from "../../core/ports/revision-store.js";
import { ConfChangeType, toConfChangeV2 } from "../../core/raft/changes/conf-change.js";
import { entryConfChange } from "../../core/raft/codec.js";
import { formatId } from "../../member/cluster/ids.js";
import type { MemberIdentity } from "../../member/settings.js";
import { decodeIdentity } from "../../member/start/log-identity.js";
import { readWal } from "../../storage/wal/open.js";

/** What a member can still tell of its cluster. */
export interface KnownCluster {
  /** 0 if their number is unknown. */
  readonly members: number;
  /** Undefined if this is unknown too. */
  readonly own: MemberIdentity | undefined;
}

/** Its `cause` is the error without the advice. */
class AdvisedDamage extends DamageError {}

/** Adds the advice to a DamageError, and returns other errors unchanged. */
export function withAdvice(error: unknown, known: KnownCluster): unknown {
  if (!(error instanceof DamageError)) return error;
  return new AdvisedDamage(`${error.message}. ${adviceFor(known)}`, { cause: error });
}

/** Strips the advice from an error, for a member that needs no operator. */
export function withoutAdvice(error: Error): Error {
  return error instanceof AdvisedDamage ? withoutAdvice(error.cause as Error) : error;
}

function adviceFor({ members, own }: KnownCluster): string {
  const repair =
    own === undefined
      ? 'run "etcdctl member repair <id>" at one of them, with the id of this member from "etcdctl member list"'
      : `run "etcdctl member repair ${formatId(own.memberId)}" at one of them`;
  const cure = `${repair}, and start this one again with the same flags: it then receives all data`;
  switch (members) {
    case 0:
      return (
        `Keep this directory. If other members of the cluster have a leader, ${cure}. If it is the only member, restore a ` +
        "backup into a new directory"
      );
    case 1:
      return (
        "This is the only member of its cluster, so no other has the data: keep this directory, and restore a backup " +
        "into a new one"
      );
    default:
      return `This is one of ${members} members. Keep this directory. If the others have a leader, ${cure}`;
  }
}

/** The number of members that the store knows; 0 if it is empty. */
export function membersInStore(store: RevisionStore): number {
  return [...store.listState(memberPrefix)].length;
}

/** What the Raft log tells: the members are those of its committed changes. */
export async function clusterInLog(walDir: string): Promise<KnownCluster> {
  try {
    const recovered = await readWal(walDir);
    return { members: countMembers(recovered), own: decodeIdentity(recovered.metadata) };
  } catch {
    return { members: 0, own: undefined };
  }
}

function countMembers({ snapshotRecord, entries, hardState }: RecoveredLog): number {
  const members = new Set([...snapshotRecord.confState.voters, ...snapshotRecord.confState.learners]);
  for (const entry of entries) {
    const change = entry.index <= hardState.commit ? entryConfChange(entry) : undefined;
    if (change === undefined) continue;
    for (const { type, nodeId } of toConfChangeV2(change).changes) {
      if (type === ConfChangeType.RemoveNode) members.delete(nodeId);
      else if (nodeId !== 0n) members.add(nodeId);
    }
  }
  return members.size;
}
