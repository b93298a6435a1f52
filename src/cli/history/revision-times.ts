/** Asks the members when revisions were written, and prints such a time. */
import { formatDurationMs } from "../../base/go/values.js";
import { timestampText } from "../../base/text/quantities.js";
import {
  isRough,
  type RevisionTime,
  RevisionTimes,
  timeMarkOf,
} from "../../client/changes/revision-times.js";
import { GrpcCode, isClientError } from "../../client/errors.js";
import type { QuorateClient } from "../../client/index.js";
import { failureText } from "../failure.js";
import type { Session } from "../session.js";

/** A command waits this long for the other members. */
const answerMs = 2_000;

/** Asks all members. Call it after choosing the revisions, so that the members have them. Errors: those of the list of members. */
export async function readRevisionTimes(session: Session): Promise<RevisionTimes> {
  const { header, members } = await session.client().cluster.memberList({ serializable: true });
  const ask = async (client: () => QuorateClient, timeoutMs: number) => {
    const answer = await client().records.revisionTimes({ timeoutMs });
    const nowMs = Date.now();
    return { ...answer.header, marks: answer.marks.map((mark) => timeMarkOf(mark, nowMs)) };
  };
  const others = members.filter(({ ID, clientURLs }) => ID !== header?.memberId && clientURLs.length > 0);
  const results = await Promise.allSettled([
    ask(() => session.client(), session.answerMs()),
    ...others.map(({ clientURLs }) => ask(() => session.client(clientURLs), session.answerMs(answerMs))),
  ]);
  const [own] = results;
  // A proxy answers the list of members itself.
  const ownClusterId = own.status === "fulfilled" ? own.value.clusterId : header?.clusterId;
  // At this host, an advertised URL can lead to another cluster, or to a member that has answered already.
  const answers = results
    .flatMap((result) => (result.status === "fulfilled" ? result.value : []))
    .filter(({ clusterId, marks }) => clusterId === ownClusterId && marks.length > 0);
  const byMember = new Map(answers.map(({ memberId, marks }) => [memberId, marks]));
  return new RevisionTimes([...byMember.values()], problemOf(own));
}

function problemOf(result: PromiseSettledResult<unknown>): string {
  if (result.status === "fulfilled") return "no member knows the times of revisions yet";
  return isClientError(result.reason, GrpcCode.Unimplemented)
    ? "etcd and quorate 0.7 record no times of revisions"
    : `no member has reported the times of revisions: ${failureText(result.reason)}`;
}

/** "2026-03-01T12:00:00Z", or a rough time: "2026-03-01T12:00:00Z ±40s", "before 2026-03-01T12:00:00Z". */
export function revisionTimeText(time: RevisionTime): string {
  const { earliestMs, latestMs } = time;
  const upToSecond = (ms: number): number => 1_000 * Math.ceil(ms / 1_000);
  if (earliestMs === undefined) return `before ${timestampText(upToSecond(latestMs))}`;
  const middleMs = 1_000 * Math.floor((earliestMs + latestMs) / 2_000);
  const margin = isRough(time) ? ` ±${formatDurationMs(upToSecond(latestMs - middleMs))}` : "";
  return timestampText(middleMs) + margin;
}
