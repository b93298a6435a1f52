/** What a member keeps of a request while its caller waits. */
import type { Index, RequestId, Term } from "../../base/brand.js";
import { emptyBytes } from "../../base/bytes.js";
import { subjectOfEntry } from "../../core/apply/request-subject.js";
import type { MeasuredRequest, RequestSubject } from "../../core/apply/request-times.js";
import type { ApplyResult } from "../../core/apply/result.js";
import type { Caller } from "../../core/auth/caller.js";
import type { Link } from "../../loop/fair-queue.js";
import { Waiter, type WaitTicket } from "./waiters.js";

export class Read extends Waiter<void> {
  link: Link<Read> | undefined;

  constructor(
    startedMs: number,
    untilMs: number,
    readonly caller: Caller,
    readonly ticket: WaitTicket,
  ) {
    super(startedMs, untilMs);
  }
}

export class Proposal extends Waiter<ApplyResult> implements MeasuredRequest {
  /** The term that the proposal is bound to (ProposedRequests); 0 while it waits to be proposed. */
  term: Term = 0;
  link: Link<Proposal> | undefined;
  /** When it was given to the core; −1 before. */
  admittedMs = -1;
  /** The applied index at that time. */
  admittedAt: Index = 0;
  /** True while it counts against the window. */
  isInFlight = false;
  /** False after the request was proposed twice: the first entry may still be on its way to a follower or to the disk. */
  ownsData = true;
  readonly bytes: number;

  constructor(
    startedMs: number,
    untilMs: number,
    readonly caller: Caller,
    readonly id: RequestId,
    /** See `AppliedRequest.field`. */
    readonly field: number,
    /** The encoded request, to propose it again; undefined for a change of the configuration. */
    readonly data: Uint8Array | undefined,
  ) {
    super(startedMs, untilMs);
    this.bytes = data?.length ?? 0;
  }

  about(): RequestSubject {
    return this.data === undefined ? { key: emptyBytes, user: "", bytes: 0 } : subjectOfEntry(this.data);
  }
}
