/** For clusters whose members come and go: start a member, and change the members as soon as the cluster allows it. */
import { setTimeout as delay } from "node:timers/promises";
import { connect, GrpcCode, isClientError, type QuorateClient } from "../../src/client/index.js";
import { patienceMs } from "../../test/support/patience.js";
import {
  clientEndpoint,
  type MemberPlan,
  type RunningMember,
  startMember,
} from "../../test/support/processes/cluster.js";
import type { ServerBinary } from "../../test/support/processes/server-binary.js";
import { verifyAcknowledged, verifyHashes, verifyRevision } from "../checkers/verify.js";
import type { Writers } from "../workloads/writers.js";

/** A link between members must stand for 5 s before a change is allowed. */
const acceptedMsMax = 60_000;
const replacedMsMax = 120_000;
const lookMs = 100;

export interface Joining {
  /** All members that the cluster has with this one. */
  readonly members: readonly MemberPlan[];
  readonly state: "new" | "existing";
  /** For --snapshot-count. Low, so that new members need a snapshot. */
  readonly snapshotCount: number;
}

export function startJoining(
  binary: ServerBinary,
  member: MemberPlan,
  { members, state, snapshotCount }: Joining,
): RunningMember {
  const counts = [`--snapshot-count=${snapshotCount}`, `--snapshot-catchup-entries=${snapshotCount}`];
  return startMember(binary, member, { members, extraArgs: [...counts, `--initial-cluster-state=${state}`] });
}

const isRefusal = (error: unknown): boolean =>
  isClientError(error, GrpcCode.Unavailable) || isClientError(error, GrpcCode.FailedPrecondition);

/** Repeats a change until the cluster is healthy enough for it. */
export async function accepted<Answer>(change: () => Promise<Answer>, isEarly = isRefusal): Promise<Answer> {
  const deadline = Date.now() + acceptedMsMax;
  while (true) {
    try {
      return await change();
    } catch (error) {
      if (!isEarly(error) || Date.now() > deadline) throw error;
      await delay(lookMs);
    }
  }
}

/** Waits until `comer` has the vote of the member `old`, which is then gone. */
export async function untilReplaced(client: QuorateClient, old: bigint, comer: RunningMember): Promise<void> {
  const deadline = Date.now() + replacedMsMax;
  while ((await client.cluster.memberList()).members.some(({ ID }) => ID === old)) {
    if (Date.now() > deadline)
      throw new Error(`${old.toString(16)} was not replaced:\n${comer.process.stderr.tail(20)}`);
    await delay(lookMs);
  }
}

/** Checks that no acknowledged write is lost and that these members agree. Returns the store's revision. */
export async function verifyMembers(members: readonly MemberPlan[], writers: Writers): Promise<number> {
  const endpoints = members.map(clientEndpoint);
  await using client = connect({ endpoints, timeouts: { callMs: patienceMs } });
  const known = writers.acknowledged.slice();
  const newest = known.reduce((highest, put) => Math.max(highest, put.revision), 0);
  const revision = await verifyRevision(client, newest);
  await verifyAcknowledged(client, known);
  await verifyHashes(client, endpoints, revision);
  return revision;
}
