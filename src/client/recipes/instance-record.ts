/** Keeps the record of an instance (fleet/rules/instances.ts). Readers do not need it, so a refusal is only a warning. */
import { timestampMs } from "../../fleet/machine-ids.js";
import { type InstanceRecord, instanceValue } from "../../fleet/rules/instances.js";
import { ClosedError } from "../errors.js";
import type { KeptLease } from "../index.js";
import { isTransient } from "../retry.js";
import type { KeptKeys } from "./kept-keys.js";

type Status = Pick<InstanceRecord, "state" | "reason">;

export class RecordKeeper {
  private record: InstanceRecord | undefined;
  /** A refused record is not sent again before it or its lease changes. A refused write goes through the log too. */
  private refused: { readonly value: string; readonly lease: KeptLease } | undefined;

  constructor(
    readonly keys: KeptKeys,
    private readonly fixed: Pick<InstanceRecord, "hostName" | "minimum">,
    private readonly onRefused: (error: Error) => void,
  ) {}

  /** Writes only a change. Errors: `QuorateClientError` that may pass. */
  async update({ state, reason }: Status, lease: KeptLease, signal: AbortSignal): Promise<void> {
    if (this.record?.state !== state || this.record.reason !== reason)
      this.record = { ...this.fixed, state, reason, sinceMs: timestampMs() };
    const value = instanceValue(this.record);
    if (this.keys.have([value]) || (this.refused?.value === value && this.refused.lease === lease)) return;
    const mayExist = this.keys.lease !== undefined;
    try {
      await this.keys.write([value], lease, signal);
      this.refused = undefined;
    } catch (error) {
      if (isTransient(error, "stream") || error instanceof ClosedError || lease.lost.aborted) throw error;
      // An old record would say that a sick instance is healthy. A full store still deletes.
      if (mayExist) await this.keys.remove(signal).catch(() => {});
      this.keys.forget();
      this.refused = { value, lease };
      this.onRefused(error as Error);
    }
  }
}
