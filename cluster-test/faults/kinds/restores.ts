/** What the report says of restored snapshots. */

import { Timeline } from "../../reports/timeline.js";
import type { CheckedWorkload } from "../../workloads/chapters.js";
import type { Breach, Timed } from "../../workloads/workload.js";

export interface Restore extends Timed {
  readonly revision: number;
  readonly keys: number;
}

/** The restores of a run, in the form that the report shows. */
export class Restores implements CheckedWorkload {
  readonly name = "restored snapshots";
  readonly operations: Restore[] = [];
  readonly breaches: Breach[] = [];

  get timeline(): Timeline {
    return new Timeline(this.operations);
  }
}
