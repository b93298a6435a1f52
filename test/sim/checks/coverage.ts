/**
 * Counts the cases that the runs have reached. A simulator that never reaches a case proves nothing about it. Names are
 * "group/case" or "group/case/role".
 */
import { failpointNames } from "../../../src/base/etcd/failpoint.js";
import { type MessageType, typeNumbers } from "../../../src/core/raft/message.js";
import { degradedKinds } from "../options.js";

/** Failpoints that the simulator cannot reach, with the reason. */
const elsewhere: ReadonlySet<string> = new Set([
  // The simulator replaces LevelDB.
  "defragBeforeCopy",
  "defragOpenFileError",
  "defragdbFail",
  "defragBeforeRename",
  // The simulator replaces transport/peer.
  "raftDropHeartbeat",
  "beforeServeHTTPLeaseRenew",
  // No simulated client calls this service, and the simulator does not run the code around a member.
  "beforeRangeStreamChunk",
  "beforePublishing",
]);

export const simulatedFailpoints = failpointNames.filter((name) => !elsewhere.has(name));

/** Members never send these to each other. Only the member itself calls forgetLeader, or transfers its leadership. */
const neverSent: ReadonlySet<MessageType> = new Set(["MsgTransferLeader"]);

/** Failpoints that only a leader reaches. */
const onlyLeader: ReadonlySet<string> = new Set([
  "raftBeforeLeaderSend",
  "beforeCheckpointInLeaseRenew",
  "beforeLookupWhenLeaseTimeToLive",
  "beforeLookupWhenForwardLeaseTimeToLive",
]);
/** Failpoints that a leader never reaches. */
const neverLeader: ReadonlySet<string> = new Set([
  "raftBeforeFollowerSend",
  "raftBeforeApplySnap",
  "raftAfterApplySnap",
  "raftBeforeSaveSnap",
  "raftAfterSaveSnap",
  "raftAfterWALRelease",
  "applyBeforeOpenSnapshot",
  "applyAfterOpenSnapshot",
]);

/** The important cases, listed by hand. Each is counted where the simulator notices it. */
export const branches = [
  "log/conflict truncated",
  "log/torn write cut",
  "log/torn write cut, crash before the cut was durable",
  "log/write of several membership changes torn",
  "log/segment started",
  "log/written while the disk syncs the write before",
  "log/segments released",
  "log/segments released, crash before that was durable",
  "log/rename lost",
  "log/unlink lost",
  "log/store ahead of log at start",
  "log/entries applied again at start",
  "vote/lost with its disk",
  "vote/remembered after restart",
  "vote/crash right after it was given",
  "joint/entered",
  "joint/crashed inside",
  "joint/left",
  "snapshot/sent",
  "snapshot/interrupted",
  "snapshot/refused",
  "snapshot/installed",
  "snapshot/crash while installing",
  "snapshot/second arrived while installing",
  "snapshot/replaced a backlog of membership changes",
  "entry/applied in steps",
  "entry/prepared before its commit",
  "leader/elected",
  "leader/deposed",
  "leader/transferred",
  "leader/removed itself",
  "member/learner added",
  "member/voter added",
  "member/updated",
  "member/learner promoted",
  "member/removed",
  "member/change refused",
  "read/repeated",
  "read/without confirmation",
  "read/waited for a leader",
  "read/at a past revision",
  "read/compacted",
  "write/unknown outcome that happened",
  "write/unknown outcome that did not happen",
  "write/forwarded",
  "write/waited for a leader",
  "write/proposed again",
  "write/refused by a member that stopped",
  "watch/started now",
  "watch/started past",
  "watch/started next",
  "watch/started future",
  "watch/moved to another member",
  "watch/canceled",
  "watch/refused",
  "watch/ended by a compaction",
  "watch/refused by a learner",
  "watch/moved out of live",
  "watch/parked out of live",
  "watch/parked while it caught up",
  "watch/caught up",
  "watch/served in slices",
  "watch/store replaced under a live one",
  "watch/fragments",
  "watch/previous pair compacted",
  "watch/timed progress",
  "watch/requested progress",
  "lease/granted",
  "lease/kept alive at the leader",
  "lease/kept alive at another member",
  "lease/kept alive too late",
  "lease/times answered",
  "lease/checkpointed",
  "lease/checkpoint taken back",
  "lease/taken over with a checkpoint",
  "lease/ran out while its leader was deposed",
  "lease/expired",
  "lease/expired with a checkpoint",
  "lease/ended with several keys",
  "lease/revoked by its client",
  "lease/request lost between members",
  "users/enabled",
  "users/watch lost its right",
  "users/disabled",
  "users/refused at the door",
  "users/permission gone when applied",
  "users/changed before a write was applied",
  "users/changed during a read",
  "users/limit reached",
  "compaction/finished",
  "compaction/crashed inside",
  "disk/fsync failed",
  "disk/full",
  "disk/slow",
  ...degradedKinds.map((kind) => `degraded/${kind}` as const),
  "degraded/two members",
  "degraded/answered in time",
  "degraded/call forwarded",
  "degraded/call redirected",
  "degraded/power cut while the log lacked applied entries",
  "disk/flip found at start",
  "disk/flip found by a read",
  "disk/flip found by an image",
  "disk/misdirected write found",
  "disk/power cut on all machines",
  "process/killed",
  "process/stopped",
  "process/power cut",
  "process/paused",
  "process/machine suspended",
  "process/clock jumped",
  "network/lost",
  "network/duplicated",
  "network/partitioned",
  "network/one way",
  "network/ring",
  "network/reset",
] as const;

export type Branch = (typeof branches)[number];

type Counts = Map<string, number>;

export class Coverage {
  private readonly byName: Counts = new Map();
  // These are counted several times in each event, so they do not build a name each time.
  private readonly messages: Counts = new Map();
  private readonly failpoints = { leader: new Map() as Counts, follower: new Map() as Counts };

  get counts(): ReadonlyMap<string, number> {
    const all = new Map(this.byName);
    for (const [type, count] of this.messages) all.set(`message/${type}`, count);
    for (const role of ["leader", "follower"] as const)
      for (const [name, count] of this.failpoints[role]) all.set(`failpoint/${name}/${role}`, count);
    return all;
  }

  hit(branch: Branch): void {
    add(this.byName, branch, 1);
  }

  failpoint(name: string, role: "leader" | "follower"): void {
    add(this.failpoints[role], name, 1);
  }

  crashedAt(name: string, role: "leader" | "follower"): void {
    add(this.byName, `crashed at/${name}/${role}`, 1);
  }

  message(type: string): void {
    add(this.messages, type, 1);
  }

  merge(counts: Iterable<readonly [string, number]>): void {
    for (const [name, count] of counts) add(this.byName, name, count);
  }

  /** The cases that were never reached. */
  neverHit(): string[] {
    const { counts } = this;
    return expected().filter((name) => !counts.has(name));
  }
}

function add(counts: Counts, name: string, count: number): void {
  counts.set(name, (counts.get(name) ?? 0) + count);
}

function expected(): string[] {
  const names: string[] = [...branches];
  for (const type of Object.keys(typeNumbers))
    if (!neverSent.has(type as MessageType)) names.push(`message/${type}`);
  for (const name of simulatedFailpoints) {
    const roles = onlyLeader.has(name)
      ? ["leader"]
      : neverLeader.has(name)
        ? ["follower"]
        : ["leader", "follower"];
    for (const role of roles) names.push(`failpoint/${name}/${role}`, `crashed at/${name}/${role}`);
  }
  return names;
}
