/** For clusters whose members come and go: change the members as soon as the cluster allows it. */
import { connect, GrpcCode, isClientError, type QuorateClient } from "../../src/client/index.js";
import { patienceMs } from "../../test/support/patience.js";
import { poll, retried } from "../../test/support/polling.js";
import { clientEndpoint, type MemberPlan, type RunningMember } from "../../test/support/processes/cluster.js";
import { verifyAcknowledged, verifyHashes, verifyRevision } from "../checkers/verify.js";
import type { Writers } from "../workloads/writers.js";

/** A link between members must stand for 5 s before a change is allowed. */
const acceptedMsMax = 60_000;
const replacedMsMax = 120_000;
const lookMs = 100;

const isRefusal = (error: unknown): boolean =>
  isClientError(error, GrpcCode.Unavailable) || isClientError(error, GrpcCode.FailedPrecondition);

/** Repeats a change until the cluster is healthy enough for it. */
export function accepted<Answer>(change: () => Promise<Answer>, isEarly = isRefusal): Promise<Answer> {
  return retried(change, { timeoutMs: acceptedMsMax, pauseMs: lookMs }, isEarly);
}

/** Waits until `comer` has the vote of the member `old`, which is then gone. */
export async function untilReplaced(client: QuorateClient, old: bigint, comer: RunningMember): Promise<void> {
  const isGone = async () => !(await client.cluster.memberList()).members.some(({ ID }) => ID === old);
  const failure = () => `${old.toString(16)} was not replaced:\n${comer.process.stderr.tail(20)}`;
  await poll(isGone, { timeoutMs: replacedMsMax, pauseMs: lookMs }, failure);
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
