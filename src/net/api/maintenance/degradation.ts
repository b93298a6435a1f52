/** What a degraded member says of itself: in its status, its health checks, its log and its metrics. */
import type { MetricRegistry } from "../../../base/etcd/metrics.js";
import type { Logger } from "../../../base/logger.js";
import { type Degradation, degradations } from "../../../core/health/degradation.js";
import type { Clock } from "../../../core/ports/clock.js";
import type { Health } from "../../../member/contract.js";

const caller = "api/degradation";

const causes: Readonly<Record<Degradation, { readonly label: string; readonly text: string }>> = {
  cutOff: { label: "cut_off", text: "it is cut off from the majority" },
  lagging: { label: "lagging", text: "it lags behind the leader" },
  starved: { label: "starved", text: "it gets too little CPU time" },
  stalledDisk: { label: "stalled_disk", text: "its disk has stalled" },
  slowDisk: { label: "slow_disk", text: "its disk is much slower than those of the others" },
};

/** A clause about the member, such as "its disk has stalled"; undefined while it is healthy. */
export function degradationText({ degradation }: Pick<Health, "degradation">): string | undefined {
  return degradation && causes[degradation].text;
}

/** Why load balancers should prefer other members. Undefined while this one serves, even if degraded: orchestrators would replace it. */
export function unreadyText(health: Health): string | undefined {
  return health.canServe ? undefined : degradationText(health);
}

/**
 * The same for a check that also serves as a liveness probe. It fails only while another member is known to be healthy, so never at all
 * members at once: after the loss of a majority, each of the rest is cut off.
 */
export function unservingText(health: Health): string | undefined {
  return health.healthyPeers.length > 0 ? unreadyText(health) : undefined;
}

/** Logs one line when the member becomes degraded and one when it recovers, and shows the metric. Call the result to stop that. */
export function reportDegradation(
  health: Health,
  {
    logger,
    registry,
    clock,
  }: { readonly logger: Logger; readonly registry: MetricRegistry; readonly clock: Clock },
): () => void {
  for (const cause of degradations)
    registry
      .gauge("quorate_member_degraded", causes[cause].label)
      .follow(() => Number(health.degradation === cause));
  let sinceMs: number | undefined;
  return health.onChange(() => {
    const { degradation, mitigates } = health;
    if (degradation !== undefined && sinceMs === undefined) {
      sinceMs = clock.monotonicMs();
      const { label, text } = causes[degradation];
      logger.warn(caller, "this member is degraded", { cause: label, reason: text, mitigation: mitigates });
    } else if (degradation === undefined && sinceMs !== undefined) {
      logger.info(caller, "this member has recovered", {
        "degraded-ms": Math.round(clock.monotonicMs() - sinceMs),
      });
      sinceMs = undefined;
    }
  });
}
