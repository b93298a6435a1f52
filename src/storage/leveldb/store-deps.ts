/** What the durable store needs around it. */

import type { NextStep } from "../../base/async/steps.js";
import type { Logger } from "../../base/logger.js";
import type { Clock } from "../../core/ports/clock.js";
import type { DiskHeadroom } from "../../core/ports/disk-headroom.js";
import type { MemoryPort } from "../../memory/port.js";
import type { RevisionStoreObserver } from "./store-observer.js";

/** Revisions that a compaction has read since its start. */
interface CompactionProgress {
  readonly revisions: number;
  /** The count at its last rest. */
  readonly before: number;
}

export interface RevisionStoreDeps {
  readonly memory: MemoryPort;
  readonly logger: Logger;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly observer: RevisionStoreObserver;
  /** The simulator also lets time pass here. */
  readonly nextStep: NextStep;
  /** Called after each slice of a compaction. May rest for long, but must return soon when `isStopped` gives true. */
  readonly restAfter: (read: CompactionProgress, isStopped: () => boolean) => Promise<unknown>;
  readonly headroom: Pick<
    DiskHeadroom,
    "measure" | "fits" | "lend" | "giveUp" | "isTight" | "clientRoomBytes"
  >;
}
