/**
 * When revisions were written. Each member reports bounds for their ages (extensions/times/), so its clock need not agree with ours. All
 * times here are on the clock of this host.
 *
 * A member that was down, lagging or rebuilt has late upper bounds, and one whose clock was set while it was down may have early ones. So
 * the second earliest bound counts, unless only one member has any.
 */
import type { EpochMs } from "../../base/brand.js";
import { formatDurationMs } from "../../base/go/values.js";
import { durationText, timestampText } from "../../base/text/quantities.js";
import { GrpcCode, isClientError } from "../../client/errors.js";
import type { QuorateClient } from "../../client/index.js";
import type { RevisionMark } from "../../gen/quorate.js";
import { failureText } from "../failure.js";
import type { Session } from "../session.js";

/** A revision was written between these times. */
export interface RevisionTime {
  /** Undefined if no member knows it: the revision may be much older than `latestMs`. */
  readonly earliestMs: EpochMs | undefined;
  readonly latestMs: EpochMs;
}

/** The time of the revisions after the mark before, up to `revision`. */
export interface TimeMark extends RevisionTime {
  readonly revision: bigint;
  /** `latestMs` may be too early by this much, if the member's clock was set forward while it was down. */
  readonly unmeasuredMs?: number;
}

/** A command waits this long for the other members. */
const answerMs = 2_000;
/** Members look once a second, and are late under load. */
const exactWithinMs = 2_000;

export class RevisionTimes {
  /** `members`: the marks of each member that has answered, oldest first. `problem`: why none has. */
  constructor(
    private readonly members: readonly (readonly TimeMark[])[],
    private readonly problem = "",
  ) {}

  /** Undefined if no member has the revision. */
  timeOf(revision: bigint): RevisionTime | undefined {
    const marks = this.members.flatMap((own) => own.find((mark) => mark.revision >= revision) ?? []);
    const latestMs = agreed(marks.map((mark) => mark.latestMs).sort((a, b) => a - b));
    if (latestMs === undefined) return undefined;
    const earliest = marks.flatMap((mark) => mark.earliestMs ?? []).filter((ms) => ms <= latestMs);
    return { earliestMs: earliest.length === 0 ? undefined : Math.min(...earliest), latestMs };
  }

  /** The newest revision that certainly existed at `timeMs`. Later ones may be younger. Undefined if the times do not reach back so far. */
  revisionAt(timeMs: EpochMs): bigint | undefined {
    const revisions = this.members.map(
      (own) => own.findLast((mark) => mark.latestMs <= timeMs)?.revision ?? 0n,
    );
    return agreed(revisions.sort((a, b) => Number(b - a))) || undefined;
  }

  /** The times without what only wall clocks show. A lone member has nobody to contradict its clock, and members on one host share theirs. */
  measured(): RevisionTimes {
    const members = this.members.map((own) =>
      own.map(({ unmeasuredMs = 0, ...mark }) => ({ ...mark, latestMs: mark.latestMs + unmeasuredMs })),
    );
    return new RevisionTimes(members, this.problem);
  }

  /** Says why `revisionAt` has no answer. */
  reachText(): string {
    const startMs = agreed(this.members.map((own) => own[0]!.latestMs).sort((a, b) => a - b));
    if (startMs === undefined) return this.problem;
    return `the members know the times of only the last ${durationText(Date.now() - startMs)}`;
  }
}

function agreed<Bound>(boldestFirst: readonly Bound[]): Bound | undefined {
  return boldestFirst[1] ?? boldestFirst[0];
}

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

function timeMarkOf({ revision, ageMsMin, ageMsMax, unmeasuredMs }: RevisionMark, nowMs: EpochMs): TimeMark {
  const earliestMs = ageMsMax === undefined ? undefined : nowMs - Number(ageMsMax);
  return { revision, earliestMs, latestMs: nowMs - Number(ageMsMin), unmeasuredMs: Number(unmeasuredMs) };
}

function problemOf(result: PromiseSettledResult<unknown>): string {
  if (result.status === "fulfilled") return "no member knows the times of revisions yet";
  return isClientError(result.reason, GrpcCode.Unimplemented)
    ? "etcd and quorate 0.7 record no times of revisions"
    : `no member has reported the times of revisions: ${failureText(result.reason)}`;
}

export function isRough({ earliestMs, latestMs }: RevisionTime): boolean {
  return earliestMs === undefined || latestMs - earliestMs > exactWithinMs;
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
