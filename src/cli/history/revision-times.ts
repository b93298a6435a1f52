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
import type { CallOptions, QuorateClient } from "../../client/index.js";
import { failureText } from "../failure.js";
import { askMembers, historyAnswerMs, membersOf } from "../members.js";
import type { Session } from "../session.js";

/** Asks all members. Call it after choosing the revisions, so that the members have them. Errors: those of the list of members. */
export async function readRevisionTimes(session: Session): Promise<RevisionTimes> {
  const ask = async ({ records }: QuorateClient, options: CallOptions) => {
    const { header, marks } = await records.revisionTimes(options);
    const nowMs = Date.now();
    return { header, marks: marks.map((mark) => timeMarkOf(mark, nowMs)) };
  };
  // A balancer may pass each call to another member. Any will do, but each counts once.
  const members = (await membersOf(session)).map((one) =>
    one.isCalled ? { ...one, identity: undefined } : one,
  );
  const { answers, failures } = await askMembers(session, members, ask, historyAnswerMs);
  const byMember = new Map(answers.map(({ answer }) => [answer.header.memberId, answer.marks]));
  const marks = [...byMember.values()].filter(({ length }) => length > 0);
  return new RevisionTimes(marks, problemOf(failures.find(({ member }) => member.isCalled)?.error));
}

/** `error`: that of the member which the command calls. */
function problemOf(error: unknown): string {
  if (error === undefined) return "no member knows the times of revisions yet";
  return isClientError(error, GrpcCode.Unimplemented)
    ? "etcd and quorate 0.7 record no times of revisions"
    : `no member has reported the times of revisions: ${failureText(error)}`;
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
