/** `/metrics`. Counters are updated where the events happen; what shows the current state is refreshed at each scrape. */

import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { MetricRegistry } from "../../../base/etcd/metrics.js";
import { quorateCommit } from "../../../base/etcd/release.js";
import { etcdVersion, quorateVersion } from "../../../base/etcd/version.js";
import { shortVersion } from "../../../core/membership/cluster-version.js";
import { respond } from "../../../http2/http/respond.js";
import type { HttpRequest, HttpResponse } from "../../../http2/server/server-contract.js";
import { formatId } from "../../../member/cluster/ids.js";
import type { Member } from "../../../member/contract.js";
import { refreshProcessMetrics } from "./process-metrics.js";

const compress = promisify<string, Buffer>(gzip);
const plainType = "text/plain; version=0.0.4; charset=utf-8";

/** Prometheus asks for compressed text, which is a twentieth of the size. Another thread compresses it. */
export async function metricsEndpoint(
  member: Member,
  registry: MetricRegistry,
  request: HttpRequest,
  response: HttpResponse,
): Promise<void> {
  refreshMemberMetrics(registry, member);
  refreshProcessMetrics(registry);
  const isOpen = registry.hasExemplars && /openmetrics-text/.test(String(request.headers.accept));
  const type = isOpen ? "application/openmetrics-text; version=1.0.0; charset=utf-8" : plainType;
  const text = registry.text(isOpen ? "openmetrics" : "prometheus");
  if (!/\bgzip\b/.test(String(request.headers["accept-encoding"]))) return respond(response, 200, type, text);
  response.setHeader("Content-Encoding", "gzip");
  respond(response, 200, type, await compress(text));
}

/** Serves the metrics of a process that is no member yet. A member's other metrics are left out, because zeros would read as measurements. */
export function waitingMetrics(reason: string, response: HttpResponse): void {
  const registry = new MetricRegistry();
  registry.gauge("quorate_start_waiting", reason).set(1);
  registry.gauge("quorate_build_info", quorateVersion, quorateCommit() ?? "unknown").set(1);
  refreshProcessMetrics(registry);
  const shown = /^(?:process_|quorate_start_waiting|quorate_build_info|etcd_server_has_leader)/;
  respond(response, 200, plainType, registry.text("prometheus", shown));
}

function refreshMemberMetrics(registry: MetricRegistry, member: Member): void {
  const status = member.upkeep.status();
  registry.gauge("etcd_server_has_leader").set(status.leader === 0n ? 0 : 1);
  registry.gauge("etcd_server_is_leader").set(status.leader === status.memberId ? 1 : 0);
  registry.gauge("etcd_server_is_learner").set(status.isLearner ? 1 : 0);
  registry.gauge("etcd_server_proposals_committed_total").set(status.committedIndex);
  registry.gauge("etcd_server_proposals_applied_total").set(status.appliedIndex);
  registry.gauge("etcd_server_quota_backend_bytes").set(status.quotaBytes);
  registry.gauge("etcd_debugging_mvcc_current_revision").set(status.revision);
  registry.gauge("etcd_mvcc_db_total_size_in_bytes").set(status.storeBytes);
  registry.gauge("etcd_mvcc_db_total_size_in_use_in_bytes").set(status.storeBytesInUse);
  registry.gauge("etcd_server_id", formatId(status.memberId)).set(1);
  registry.gauge("etcd_server_version", etcdVersion).set(1);
  registry.gauge("quorate_build_info", quorateVersion, quorateCommit() ?? "unknown").set(1);
  registry.gauge("etcd_server_go_version", `node ${process.version}`).set(1);
  registry.forget("quorate_backup_age_seconds");
  const { backup } = status;
  if (backup !== undefined)
    registry.gauge("quorate_backup_age_seconds").set(backup.ageSeconds ?? Number.POSITIVE_INFINITY);
  registry.forget("quorate_backup_log_age_seconds");
  if (backup?.logAgeSeconds !== undefined)
    registry.gauge("quorate_backup_log_age_seconds").set(backup.logAgeSeconds);
  registry.forget("etcd_cluster_version");
  if (status.clusterVersion !== undefined) {
    registry.gauge("etcd_cluster_version", shortVersion(status.clusterVersion)).set(1);
  }
  registry.forget("etcd_debugging_server_alarms");
  for (const { memberId, alarm } of member.upkeep.alarms())
    registry.gauge("etcd_debugging_server_alarms", formatId(memberId), alarm).set(1);
  registry.forget("etcd_network_known_peers");
  for (const { id } of member.cluster.members()) {
    registry.gauge("etcd_network_known_peers", formatId(status.memberId), formatId(id)).set(1);
  }
}
