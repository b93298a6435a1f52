/**
 * Checks that clients are served: while a majority is healthy and connected, a client that knows all endpoints gets each answer
 * within a bound, and keeps its lease. Requests around the beginning of some faults are excused, because a member needs time to notice
 * them. A slow or stalled disk excuses nothing.
 *
 * The check applies where "degraded" is the only fault. In every run, a write that a client sent once takes effect at most once.
 */
import type { RequestId } from "../../../src/base/brand.js";
import { electionTimeoutMs } from "../machine/process.js";
import { checksAvailability, type DegradedKind, type SimOptions } from "../options.js";
import type { Coverage } from "./coverage.js";
import type { History } from "./history.js";
import { Violation } from "./violation.js";

/** A request at a starved member needs up to four of its periods. */
export const answerBoundUs = 500_000;
/** Until the first leader is elected. */
const startUs = 3_500_000;
/** A cut must be noticed well within an election timeout. */
const noticeUs = 0.9 * electionTimeoutMs * 1_000;
/** A silent leader is replaced after up to two election timeouts, and after two more if the vote is split. One that is deaf first steps down. */
const electionUs = 6.5 * electionTimeoutMs * 1_000;

export class AvailabilityChecks {
  private readonly applies: boolean;
  /** Requests that were sent until then, and are still open, are excused. */
  private excusedUntilUs = startUs;
  private readonly writes: { readonly text: string; readonly ids: readonly RequestId[] }[] = [];

  constructor(
    options: SimOptions,
    private readonly deps: {
      readonly history: History;
      readonly coverage: Coverage;
      readonly nowUs: () => number;
    },
  ) {
    this.applies = checksAvailability(options.faults);
  }

  faultBegins(kind: DegradedKind, isAtLeader: boolean): void {
    if (kind === "slowDisk" || kind === "stalledDisk" || kind === "stalledLog" || kind === "starved") return;
    // A killed member fails the requests that it has.
    if (kind === "killed") this.excuse(1_000);
    else this.excuse(isAtLeader ? electionUs : noticeUs);
  }

  /** A member comes back. Requests that reach it wait while it catches up. */
  faultEnds(): void {
    this.excuse(noticeUs);
  }

  /** Call this `answerBoundUs` after a request was sent. Throws Violation. */
  due(text: string, sentUs: number, isAnswered: boolean): void {
    if (!this.applies || this.isExcused(sentUs)) return;
    if (!isAnswered)
      throw new Violation("availability", `${text} had no answer within ${answerBoundUs / 1_000} ms`);
    this.deps.coverage.hit("degraded/answered in time");
  }

  /** A client that has sent keep-alives all the time has lost its lease, which was last renewed at `renewedUs`. Throws Violation. */
  leaseLost(client: string, renewedUs: number): void {
    if (this.applies && !this.isExcused(renewedUs))
      throw new Violation("availability", `${client} lost its lease`);
  }

  /** `ids` gets the id of each attempt that a member makes for the write. */
  write(text: string, ids: readonly RequestId[]): void {
    this.writes.push({ text, ids });
  }

  /** Call this at the end, when all committed entries are applied. Throws Violation. */
  finish(): void {
    for (const { text, ids } of this.writes) {
      const indexes = ids.flatMap((id) => this.deps.history.indexOf(id) ?? []);
      if (indexes.length > 1)
        throw new Violation("at most once", `${text} was applied at ${indexes.join(" and ")}`);
    }
  }

  private excuse(forUs: number): void {
    this.excusedUntilUs = Math.max(this.excusedUntilUs, this.deps.nowUs() + forUs);
  }

  private isExcused(sinceUs: number): boolean {
    return sinceUs <= this.excusedUntilUs;
  }
}
