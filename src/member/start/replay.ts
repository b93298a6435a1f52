/**
 * After a crash, the store lacks the last entries of the log, and the log may not say that they are committed. With several voters, a
 * serializable read may be stale anyway. A single voter has acknowledged those writes by itself, and its clients expect to read them. So it
 * applies its log before it serves, as etcd does.
 */
import type { MemberId } from "../../base/brand.js";
import { StoreError } from "../../base/etcd/errors.js";
import { ownServer } from "../../core/auth/caller.js";
import type { MemberCore } from "../../core/member/core.js";
import { entryConfChange } from "../../core/raft/codec.js";
import type { RaftLog } from "../../core/raft/raft-log.js";
import type { Requests } from "../contract.js";

/**
 * Resolves when a single voter has applied its log, and at once for any other member. It gives up after a request timeout without
 * progress: the disk may be stalled, or the end of the log adds a voter that is down. `isForced`: the end of the log removes all others.
 */
export async function replayLog(
  core: MemberCore,
  requests: Pick<Requests, "linearize">,
  isForced = false,
): Promise<void> {
  const { id, log } = core.raft.state;
  const lastIndex = log.lastIndex();
  const isOnlyVoter = (): boolean => {
    if (core.applied === 0) return foundedAlone(log, id);
    const voters = core.state.membership.members().filter(({ isLearner }) => !isLearner);
    return voters.length === 1 && voters[0]!.id === id;
  };
  for (let before = -1; core.applied < lastIndex && core.applied > before && (isForced || isOnlyVoter());) {
    before = core.applied;
    try {
      await requests.linearize(ownServer);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
    }
  }
}

/**
 * True if `id` is the only initial member, and has led since. This matters after a crash before the store's first flush. Initial members are
 * in the first term.
 */
function foundedAlone(log: RaftLog, id: MemberId): boolean {
  if (log.firstIndex() !== 1 || log.lastIndex() < 2 || log.term(2) === log.term(1)) return false;
  const founding = entryConfChange(log.entry(1));
  return founding?.version === 1 && founding.nodeId === id;
}
