/**
 * A member crashes at each failpoint in turn, under load, and is restarted. All data must then be intact. The
 * scenario also checks that each failpoint is reached, because one that is never reached tests nothing.
 */

import type { FailpointName } from "../../../src/base/etcd/failpoint.js";
import type { QuorateClient } from "../../../src/client/index.js";
import { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { verifyCluster } from "../../checkers/verify.js";
import { Writers } from "../../workloads/writers.js";

export interface FailpointLoopOptions {
  readonly names: readonly FailpointName[];
  readonly log: (line: string) => void;
}

export interface FailpointLoopReport {
  readonly acknowledged: number;
  readonly revision: number;
  readonly died: readonly FailpointName[];
}

/** How to make a member reach a failpoint. */
type Approach =
  /** Writers are enough. */
  | "load"
  /** Only a leader reaches it. */
  | "leader"
  /** It needs a compaction. */
  | "compaction"
  | "defragmentation"
  /** The member must be a follower that needs a snapshot. */
  | "image"
  /** Reached at the first start, when the initial members are added. */
  | "founding"
  /** Reached at every start. */
  | "start"
  /** It needs a watch on the keys of the writers. */
  | "watch"
  /** It needs a client that reads a range as a stream. */
  | "stream"
  /** Only a leader reaches it, through keep-alive and time-to-live requests, sent directly or through a follower. */
  | "lease"
  | "lease of another";

const approaches: Readonly<Partial<Record<FailpointName, Approach>>> = {
  raftBeforeLeaderSend: "leader",
  raftBeforeApplySnap: "image",
  raftAfterApplySnap: "image",
  applyBeforeOpenSnapshot: "image",
  applyAfterOpenSnapshot: "image",
  beforeApplyOneConfChange: "founding",
  compactBeforeCommitScheduledCompact: "compaction",
  compactAfterCommitScheduledCompact: "compaction",
  compactAfterAcquiredBatchTxLock: "compaction",
  compactBeforeCommitBatch: "compaction",
  compactAfterCommitBatch: "compaction",
  compactBeforeSetFinishedCompact: "compaction",
  compactAfterSetFinishedCompact: "compaction",
  defragBeforeCopy: "defragmentation",
  defragOpenFileError: "defragmentation",
  defragdbFail: "defragmentation",
  defragBeforeRename: "defragmentation",
  beforePublishing: "start",
  beforeSendWatchResponse: "watch",
  beforeRangeStreamChunk: "stream",
  beforeCheckpointInLeaseRenew: "lease",
  beforeLookupWhenLeaseTimeToLive: "lease",
  beforeServeHTTPLeaseRenew: "lease of another",
  beforeLookupWhenForwardLeaseTimeToLive: "lease of another",
};

/** These need no other client. */
const byItself: ReadonlySet<Approach> = new Set(["load", "start", "image", "founding"]);

const deathTimeoutMs = 60_000;
const putsBetween = 150;
/** Versions of one key, so that a compaction has something to remove. */
const overwrites = 100;
/** Some failpoints are also reached during a start, but the member must crash under load. */
const afterSomePassages = "5*off->panic";

const options = {
  count: 3,
  extraArgs: ["--snapshot-count", "50", "--snapshot-catchup-entries", "5"],
};

export async function runFailpointLoop(
  binary: ServerBinary,
  { names, log }: FailpointLoopOptions,
): Promise<FailpointLoopReport> {
  const died: FailpointName[] = [];
  const founding = names.filter((name) => approaches[name] === "founding");
  await using cluster = await ProcessCluster.launch(binary, options, failpointEnv(founding, "panic"));
  await using writers = new Writers(cluster.access, { count: 4, valueBytes: 200 });
  let revision = 0;
  if (founding.length > 0) await reviveInitialMembers(cluster);
  died.push(...founding);
  await cluster.allHealthy();
  for (const name of names) {
    if (founding.includes(name)) continue;
    await writers.acknowledge(putsBetween);
    await dieAt(cluster, writers, name);
    died.push(name);
    await writers.acknowledge(putsBetween);
    revision = await verifyCluster(cluster, writers, revision);
    log(`${name}: revision ${revision}`);
  }
  await writers.stop();
  revision = await verifyCluster(cluster, writers, revision);
  return { acknowledged: writers.acknowledged.length, revision, died };
}

/** All members crash while they add the initial members. The next start must continue from what was written. */
async function reviveInitialMembers(cluster: ProcessCluster): Promise<void> {
  for (let at = 0; at < cluster.count; at++) {
    await cluster.died(at, deathTimeoutMs);
    cluster.restart(at);
  }
}

/** A member crashes at `name` and is restarted. */
async function dieAt(cluster: ProcessCluster, writers: Writers, name: FailpointName): Promise<void> {
  const approach = approaches[name] ?? "load";
  const at = cluster.others(await cluster.leader())[0]!;
  await cluster.kill(at);
  if (approach === "image") await writers.acknowledge(4 * putsBetween);
  const often = approach === "load" || approach === "leader";
  cluster.restart(at, failpointEnv([name], often ? afterSomePassages : "panic"));
  const gone = cluster.died(at, deathTimeoutMs);
  const over = new AbortController();
  // It may crash before its client has sent anything.
  const brought = bring(cluster, { at, approach, over: over.signal }).catch(() => undefined);
  const exit = await gone.finally(() => over.abort());
  await brought;
  if (exit.signal !== "SIGKILL") throw new Error(`${name} ended the process by ${JSON.stringify(exit)}`);
  cluster.restart(at);
  await cluster.healthy(at);
}

/** Rejects when the member crashes. */
async function bring(
  cluster: ProcessCluster,
  { at, approach, over }: { readonly at: number; readonly approach: Approach; readonly over: AbortSignal },
): Promise<void> {
  if (byItself.has(approach)) return;
  await cluster.healthy(at);
  if (approach === "leader" || approach === "lease" || approach === "lease of another")
    await cluster.makeLeader(at);
  if (approach === "leader") return;
  await using client = cluster.connectTo(approach === "lease of another" ? cluster.others(at)[0]! : at);
  if (approach === "lease" || approach === "lease of another") {
    await useLease(client, over);
    return;
  }
  if (approach === "stream") {
    for await (const _ of client.kv.rangeStream("writer/", { prefix: true, signal: over })) {
      // The failpoint is reached before the first part of the range is sent.
    }
    return;
  }
  if (approach === "compaction") {
    for (let count = 0; count < overwrites; count++) await client.kv.put("garbage", `${count}`.padEnd(2_000));
    const { header } = await client.kv.get("garbage");
    await client.kv.compact(header!.revision);
    return;
  }
  if (approach === "defragmentation") {
    await client.maintenance.defragment();
    return;
  }
  await using watcher = client.watch("writer/", { prefix: true, signal: over });
  for await (const _ of watcher) {
    // The failpoint is reached before the first answer.
  }
}

/** Rejects when the leader crashes. */
async function useLease(client: QuorateClient, over: AbortSignal): Promise<void> {
  const { ID } = await client.leases.grant(60);
  while (!over.aborted) {
    await client.leases.keepAliveOnce(ID);
    await client.leases.timeToLive(ID);
  }
}

function failpointEnv(names: readonly FailpointName[], term: string): Readonly<Record<string, string>> {
  if (names.length === 0) return {};
  return { GOFAIL_FAILPOINTS: names.map((name) => `${name}=${term}`).join(";") };
}
