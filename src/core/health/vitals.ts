/** What members know of each other's health. A member asks for it only while it has a symptom itself (detector.ts). */
import type { Index, MemberId } from "../../base/brand.js";
import type { Degradation } from "./degradation.js";

/** What a member reports about itself. */
export interface Vitals {
  /** How long a write to its log takes, ms: the median of the last ones, or the age of the current one if that is more. */
  readonly syncMs: number;
  /** How long its disk typically takes for a write to the log, without the member's own delays, ms. */
  readonly diskMs: number;
  /** How long its event loop typically waits for a CPU, ms. Undefined until it has been measured. */
  readonly cpuWaitMs: number | undefined;
  readonly applied: Index;
  /** True if it is in contact with a leader, or leads and is in contact with a quorum. */
  readonly hasLeader: boolean;
  readonly degradation: Degradation | undefined;
  /** True if its disk or CPU was degraded a short time ago. It is then no candidate for a leadership transfer. */
  readonly wasDegraded: boolean;
}

/** Another voter, as the health probes have found it. */
export interface ProbedPeer {
  readonly id: MemberId;
  /** Steps since its last answer, or since the first probe if it has not answered. */
  readonly silentSteps: number;
  /** Whole steps in two round trips to it. Its answers can be so much later and older than on a fast network. */
  readonly delaySteps: number;
  /** True if the round trip is so near the election timeout that elections can fail many times in a row. */
  readonly isDistant: boolean;
  /** The vitals in its last answer. Undefined before that, and for etcd, which answers without any. */
  readonly vitals: Vitals | undefined;
  /** False if the link is up only by the peer's own calls. It cannot be probed then, so its silence proves little. */
  readonly isCallable: boolean;
}
