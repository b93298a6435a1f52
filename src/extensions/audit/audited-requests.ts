/** Notes for the audit log which keys each call changes. */

import { Later } from "../../base/async/later.js";
import type { RequestField } from "../../core/apply/raft-request.js";
import { type ChangedKeys, changedKeys } from "../../core/apply/request-keys.js";
import type { ApplyResult, ResultOf } from "../../core/apply/result.js";
import type { Caller } from "../../core/auth/caller.js";
import type { Confirmation, Requests } from "../../member/contract.js";
import type { Audit } from "./audit.js";
import { AuditedCall } from "./audit.js";

export class AuditedRequests implements Requests {
  constructor(
    private readonly requests: Requests,
    private readonly audit: Audit,
  ) {}

  propose<Field extends RequestField>(
    field: Field,
    body: Uint8Array,
    caller: Caller,
  ): Later<ResultOf<Field>> {
    const answer = new Later<ResultOf<Field>>();
    this.requests.propose(field, body, caller).settle({
      resolve: (result) => {
        this.note(changedKeys(field, body, result), result, caller);
        answer.resolve(result);
      },
      reject: (error) => answer.reject(error),
    });
    return answer;
  }

  linearize(caller: Caller): Confirmation {
    return this.requests.linearize(caller);
  }

  private note(change: ChangedKeys | undefined, result: ApplyResult, caller: Caller): void {
    if (caller instanceof AuditedCall) {
      caller.change ??= change;
      if (result.kind === "leaseGrant") caller.leaseGranted = result.id;
    } else if (change !== undefined) {
      // What services change by themselves, they change in transactions.
      this.audit.changedInside("/etcdserverpb.KV/Txn", change, caller);
    }
  }
}
