/** Logs how far a long transfer has come. A short one logs nothing. */
import type { LogFields, Logger } from "../../base/logger.js";
import type { Clock } from "../../core/ports/clock.js";
import { caller } from "./cluster-backups.js";
import type { TransferObserver } from "./storage/archive.js";

interface ProgressDeps {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly logger: Pick<Logger, "info">;
}

const reportMs = 5_000;

/** Returns a function to call after each step. */
export function progress(message: string, { clock, logger }: ProgressDeps): (fields: LogFields) => void {
  let reportedMs = clock.monotonicMs();
  return (fields) => {
    if (clock.monotonicMs() - reportedMs < reportMs) return;
    reportedMs = clock.monotonicMs();
    logger.info(caller, message, fields);
  };
}

export function transferProgress(message: string, deps: ProgressDeps): TransferObserver {
  return async function* (chunks, sizeBytes) {
    const report = progress(message, deps);
    let bytes = 0;
    for await (const chunk of chunks) {
      bytes += chunk.length;
      report({ bytes, "total-bytes": sizeBytes });
      yield chunk;
    }
  };
}
