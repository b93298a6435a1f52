/**
 * Notes when a member's revision moves. It only looks, so a write costs nothing more, and the log has no times.
 *
 * Each member knows by when a revision was written: it has it. But it may have been down, cut off or a standby before. So only the member
 * that has led a primary from one look to the next also knows that the revision did not exist at the first.
 */
import type { Revision, Term } from "../../base/brand.js";
import { WallTime } from "../../base/wall-time.js";
import type { Clock } from "../../core/ports/clock.js";
import { branchPointOf, commonPosition, isNamed, type Timeline } from "../../core/timelines/timelines.js";
import type { Member } from "../../member/contract.js";
import { timeLimits } from "./limits.js";
import { addMark, cutMarks, type Mark, shifted } from "./marks.js";

/** What lasts over a restart. Its times are those of the wall clock. */
export interface SavedTimes {
  readonly timelines: readonly Timeline[];
  readonly marks: readonly Mark[];
  readonly savedMs: number;
}

export type RecordedMember = Pick<Member, "memberId" | "header" | "cluster" | "log" | "access" | "timelines">;

export class TimeRecorder {
  private isChanged = false;
  /** On the monotonic clock, so that a step of the wall clock makes no revision look older. */
  private marks: Mark[];
  /** Those to which the revisions of the marks belong. */
  private timelines: readonly Timeline[];
  /** Set if this member led at the last look. */
  private led: { readonly term: Term; readonly atMs: number } | undefined;
  private readonly wallTime: WallTime;
  private originMs: number;
  /** The newest saved revision, and the time from its last save to this start. */
  private readonly restart: { readonly revision: Revision; readonly downMs: number };

  constructor(
    saved: SavedTimes | undefined,
    private readonly member: RecordedMember,
    private readonly clock: Pick<Clock, "nowMs" | "monotonicMs">,
  ) {
    this.wallTime = new WallTime(timeLimits.clockStepMsMin, clock);
    this.originMs = this.wallTime.originMs();
    this.timelines = saved?.timelines ?? [];
    const marks = saved?.marks ?? [];
    const isClockSetBack = marks.some(({ latestMs }) => latestMs > clock.nowMs() + timeLimits.clockStepMsMin);
    this.marks = isClockSetBack ? [] : marks.map((mark) => shifted(mark, -this.originMs));
    const downMs = saved === undefined ? 0 : Math.max(0, clock.nowMs() - saved.savedMs);
    this.restart = { revision: this.marks.at(-1)?.revision ?? 0, downMs };
    this.look();
  }

  /** The part of a mark's age that only the wall clock shows, because it spans the restart. */
  unmeasuredMs({ revision }: Mark): number {
    return revision <= this.restart.revision ? this.restart.downMs : 0;
  }

  look(): void {
    const mark = this.nextMark();
    const term = this.ledTerm();
    this.led = term === undefined ? undefined : { term, atMs: this.clock.monotonicMs() };
    if (mark === undefined) return;
    addMark(this.marks, mark);
    this.isChanged = true;
  }

  /** The next save is due even without a change, so that the next start knows how long the member was down. */
  stop(): void {
    this.look();
    this.isChanged = true;
  }

  /** The member applies its first entry since the last look. So until now, the revision was still that of the last mark. */
  endSilence(): void {
    this.led &&= { ...this.led, atMs: this.clock.monotonicMs() };
  }

  /** The marks up to the current revision, on the monotonic clock. */
  current(): readonly Mark[] {
    const mark = this.nextMark();
    return mark === undefined ? this.marks : [...this.marks, mark];
  }

  get hasUnsaved(): boolean {
    return this.isChanged;
  }

  /** Undefined if nothing has changed since the last call. */
  toSave(): SavedTimes | undefined {
    if (!this.isChanged) return undefined;
    this.isChanged = false;
    const marks = this.marks.map((mark) => shifted(mark, this.originMs));
    return { timelines: this.timelines, marks, savedMs: this.clock.monotonicMs() + this.originMs };
  }

  /** Brings the marks in line with the clock and the store, and returns one for the revisions that they lack. */
  private nextMark(): Mark | undefined {
    const { member, clock } = this;
    const { revision } = member.header();
    this.followClock();
    this.followTimelines();
    // A crash without fsync can take revisions back, which are then used again.
    cutMarks(this.marks, revision);
    if (revision === this.marks.at(-1)?.revision || member.access.standby.isResyncing) return undefined;
    const earliestMs = this.led?.term === this.ledTerm() ? this.led?.atMs : undefined;
    return { revision, earliestMs, latestMs: clock.monotonicMs() };
  }

  /** The term in which this member leads a primary, once it has applied the entries of earlier leaders. */
  private ledTerm(): Term | undefined {
    const { cluster, memberId, access, log } = this.member;
    if (cluster.leader !== memberId || access.standby.isReadOnly) return undefined;
    const { raftTerm } = this.member.header();
    return log.appliedTermAt(log.applied) === raftTerm ? raftTerm : undefined;
  }

  /** A step forward may also be a suspend of the host, which the monotonic clock leaves out. All revisions may be older by that much. */
  private followClock(): void {
    const stepMs = this.wallTime.originMs() - this.originMs;
    if (stepMs === 0) return;
    this.originMs += stepMs;
    this.isChanged = true;
    if (stepMs < 0) return;
    this.marks = this.marks.map((mark) => shifted(mark, -stepMs, 0));
    this.led = undefined;
  }

  /** Forgets the revisions that a resync has replaced. */
  private followTimelines(): void {
    const before = this.timelines;
    const { timelines } = this.member.timelines.history;
    if (timelines === before) return;
    this.timelines = timelines;
    this.isChanged = true;
    const isOnlyNamed = !isNamed(before) && branchPointOf(before) === branchPointOf(timelines);
    if (isOnlyNamed && !this.member.access.standby.follows) return;
    const common = commonPosition({ timelines: before, revision: Number.POSITIVE_INFINITY }, timelines);
    cutMarks(this.marks, common?.revision ?? 0);
  }
}
