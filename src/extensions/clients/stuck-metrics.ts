/** The metrics for the alert WatcherStuck. Anybody may read metrics, so they name no client unless the operator allows that. */

import { finish } from "../../base/async/steps.js";
import { gauge } from "../../base/etcd/metric-catalogue.js";
import type { MetricRegistry } from "../../base/etcd/metrics.js";
import { escapeControls } from "../../base/text/printed-text.js";
import { rangeText } from "../../base/text/range-text.js";
import type { Member } from "../../member/contract.js";
import { stuckWatchers } from "../../net/api/watch/watcher.js";

export const stuckMetrics = {
  quorate_stuck_watchers: gauge("Clients whose watches stay behind"),
  quorate_stuck_watcher_seconds: gauge(
    "How long a client's watch has stayed behind, for the five longest. Only --metrics-name-clients fills address, user and range",
    ["client", "address", "user", "range"],
  ),
};

export function showStuck(
  registry: MetricRegistry<typeof stuckMetrics>,
  member: Member,
  { namesClients }: { readonly namesClients: boolean },
): void {
  const { count, watchers } = finish(stuckWatchers(member));
  registry.gauge("quorate_stuck_watchers").set(count);
  registry.forget("quorate_stuck_watcher_seconds");
  for (const { client, address, user, watch } of watchers) {
    if (watch === undefined) continue;
    const names = [address, user, rangeText(watch)].map((name) => (namesClients ? escapeControls(name) : ""));
    registry.gauge("quorate_stuck_watcher_seconds", client, ...names).set(watch.stalledMs / 1_000);
  }
}
