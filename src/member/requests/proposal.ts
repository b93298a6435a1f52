/** What a member keeps of a request while its caller waits. */
import type { Term } from "../../base/brand.js";
import { emptyBytes } from "../../base/bytes.js";
import { subjectOfEntry } from "../../core/apply/request-subject.js";
import type { Measured, RequestSubject } from "../../core/apply/request-times.js";
import type { ApplyResult } from "../../core/apply/result.js";
import type { Caller } from "../../core/auth/caller.js";
import { Waiter } from "./waiters.js";

export class Request<Value> extends Waiter<Value> {
  constructor(
    startedMs: number,
    untilMs: number,
    readonly caller: Caller,
  ) {
    super(startedMs, untilMs);
  }
}

export class Proposal extends Request<ApplyResult> implements Measured {
  /** The term that the proposal is bound to (ProposedRequests); 0 while it waits to be proposed. */
  term: Term = 0;
  /** Ticks since then in which other writes had to wait. */
  ticksProposed = 0;
  /** False after the request was proposed twice: the first entry may still be on its way to a follower or to the disk. */
  ownsData = true;

  constructor(
    startedMs: number,
    untilMs: number,
    caller: Caller,
    /** As in AppliedRequest. */
    readonly field: number,
    /** The encoded request, to propose it again; undefined for a change of the configuration. */
    readonly data: Uint8Array | undefined,
  ) {
    super(startedMs, untilMs, caller);
  }

  about(): RequestSubject {
    return this.data === undefined ? { key: emptyBytes, user: "", bytes: 0 } : subjectOfEntry(this.data);
  }
}
