/**
 * Measures the reads of clients: from their arrival to their answer (etcd_server_request_duration_seconds), and the part
 * that reads local state (etcd_server_range_duration_seconds). Reads that fail because no quorum confirms the leader are
 * not measured here; the member counts them (member/requests/requests.ts).
 */

import { runWithEndListener } from "../../../base/async/later.js";
import { emptyBytes, partsBytes } from "../../../base/bytes.js";
import { LongMessage } from "../../../base/protobuf/long-message.js";
import { userOf } from "../../../core/apply/request-subject.js";
import {
  type MeasuredRequest,
  noticedMs,
  type RequestName,
  type RequestTimes,
} from "../../../core/apply/request-times.js";
import type { Caller } from "../../../core/auth/caller.js";
import type { Clock } from "../../../core/ports/clock.js";

export interface ReadTimesDeps {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly times: RequestTimes;
}

/** What the list of slow requests shows of a read. */
interface ReadSubject {
  readonly caller: Caller;
  /** Undefined for a transaction without keys. */
  readonly key: Uint8Array | undefined;
}

export class ReadTimes {
  constructor(private readonly deps: ReadTimesDeps) {}

  /**
   * Counts reads of local state that take microseconds, for example of one key. Their duration is recorded as 0: with the two looks at the
   * clock, a get took a tenth more CPU time.
   */
  atOnce<Answer>(name: RequestName, answer: () => Answer): Answer {
    return runWithEndListener(answer, (error) => this.deps.times.observe(name, error === undefined, 0));
  }

  /** Times other reads of local state. If `answer` returns a promise, the read ends when that settles. */
  local<Answer>(name: RequestName, answer: () => Answer, subject?: ReadSubject): Answer {
    return this.since(this.deps.clock.monotonicMs(), name, answer, subject);
  }

  /** Times reads that arrived at `startedMs`. */
  since<Answer>(startedMs: number, name: RequestName, answer: () => Answer, subject?: ReadSubject): Answer {
    const { clock, times } = this.deps;
    return runWithEndListener(answer, (error, answered) => {
      const tookMs = clock.monotonicMs() - startedMs;
      const isNoticed = tookMs >= noticedMs && subject !== undefined;
      times.observe(
        name,
        error === undefined,
        tookMs,
        isNoticed ? measuredRead(subject, answered) : undefined,
      );
    });
  }
}

function measuredRead({ caller, key = emptyBytes }: ReadSubject, answer: unknown): MeasuredRequest {
  return { about: () => ({ key, user: userOf(caller.identity), bytes: sizeOf(answer) }) };
}

function sizeOf(answer: unknown): number {
  if (answer instanceof LongMessage) return answer.bytes;
  return Array.isArray(answer) ? partsBytes(answer) : 0;
}
