/** Logs refused callers. They call again and again, so each reason is logged once for a caller, until it is let in. */
import { LoggedReasons } from "../../base/logged-reasons.js";
import type { LogFields, Logger } from "../../base/logger.js";
import { clusterMismatchText, otherMemberText } from "./peer-check.js";

const caller = "transport/peer";
const callersMax = 100;

export class RefusalLog {
  private readonly reasons = new Map<bigint, LoggedReasons>();

  constructor(private readonly logger: Logger) {}

  refused(from: bigint, error: string, fields: LogFields): void {
    let known = this.reasons.get(from);
    if (known === undefined) {
      known = new LoggedReasons();
      if (this.reasons.size >= callersMax) this.reasons.clear();
      this.reasons.set(from, known);
    }
    if (!known.isNew(error)) return;
    // The messages are etcd's. Bitnami's start script deletes the data of a member that logs exactly the error "cluster ID mismatch". So
    // only the member that is refused may log it, not one that a stranger calls.
    if (error === clusterMismatchText) this.logger.warn(caller, "request cluster ID mismatch", fields);
    else this.logger.warn(caller, "rejected connection on peer endpoint", { ...fields, error });
    if (error === otherMemberText) this.logger.warn(caller, "ignored streaming request; ID mismatch", fields);
  }

  admitted(from: bigint): void {
    this.reasons.delete(from);
  }
}
