/**
 * `/health` for load balancers, `/livez` and `/readyz` for Kubernetes, with a path for each single check.
 * `?exclude=` skips an alarm or a check, `?serializable=true` checks this member without the others, `?verbose` lists
 * the checks.
 */

import { emptyBytes } from "../../../base/bytes.js";
import type { MetricRegistry } from "../../../base/etcd/metrics.js";
import type { Logger } from "../../../base/logger.js";
import { ownServer } from "../../../core/auth/caller.js";
import { wholeRange } from "../../../core/mvcc/requests.js";
import { onlyGet, respond, respondError, respondText } from "../../../http2/http/respond.js";
import type { HttpRequest, HttpResponse } from "../../../http2/server/server-contract.js";
import type { Member } from "../../../member/contract.js";
import { corruptionAdvice } from "../../../member/corruption/corruption-checks.js";
import { passingShortage } from "../../../memory/data-limit.js";
import { toRpcStatus } from "../error-table.js";
import { degradationText, unreadyText } from "../maintenance/degradation.js";

const caller = "api/health";

/** Resolves with the reason for a failure; undefined: it passed. */
type Check = (deps: HealthDeps) => Promise<string | undefined>;
type CheckList = readonly (readonly [name: string, check: Check])[];

/** etcd lacks this check, so scripts see it only where it fails. Without it, `/readyz` says whether a member of a standby is ready. */
const takesWrites = "takes_writes";
/** The same. In `/readyz` it fails only if the member cannot serve, and at its own path for every degradation. */
const notDegraded = "not_degraded";
/** The same. It fails only after a start. */
const peerLinks = "peer_links";

const livezChecks: CheckList = [["serializable_read", ({ member }) => livenessFailure(member)]];
const readyzChecks: CheckList = [
  ["serializable_read", ({ member }) => readFailure(member, "serializable")],
  [
    "data_corruption",
    async ({ member }) =>
      member.upkeep.alarms().some(({ alarm }) => alarm === "CORRUPT")
        ? "alarm activated: CORRUPT"
        : undefined,
  ],
  ["linearizable_read", ({ member }) => readFailure(member, "linearizable")],
  // A learner refuses most requests of clients. One that serves them is not ready either: a rollout must wait for its vote.
  [
    "non_learner",
    async ({ member }) => (member.upkeep.status().isLearner ? "not supported for learner" : undefined),
  ],
  [takesWrites, async ({ refusal }) => refusal()],
  [notDegraded, async ({ member }) => unreadyText(member.health)],
  [peerLinks, ({ member }) => member.reachability.unready()],
];

/** Returns the reason that `/health` reports: that of the first failed check, or undefined if all pass. */
async function overallHealth(
  { member, refusal }: Pick<HealthDeps, "member" | "refusal">,
  options: { readonly excludedAlarms: ReadonlySet<string>; readonly serializable: boolean },
): Promise<string | undefined> {
  const alarm = member.upkeep.alarms().find((active) => !options.excludedAlarms.has(active.alarm));
  if (alarm !== undefined) return `ALARM ${alarm.alarm}`;
  const shortage = options.excludedAlarms.has("NOSPACE") ? undefined : member.upkeep.shortage(0);
  if (shortage !== undefined && shortage !== passingShortage) return `NOSPACE: ${shortage}`;
  if (!options.serializable && member.upkeep.status().leader === 0n) return "RAFT NO LEADER";
  const stall = options.serializable ? undefined : member.upkeep.status().stall;
  if (stall !== undefined) return `STALLED: ${stall}`;
  const failure = await (options.serializable
    ? livenessFailure(member)
    : readFailure(member, "linearizable"));
  if (failure !== undefined) return `RANGE ERROR:${failure}`;
  return options.serializable ? undefined : refusal();
}

/** A member that waits for its peers or installs a snapshot refuses reads on purpose, and a restart would not help it. */
async function livenessFailure(member: Member): Promise<string | undefined> {
  const { apart, isInstalling } = member.upkeep.status();
  return apart === undefined && !isInstalling ? readFailure(member, "serializable") : undefined;
}

async function readFailure(
  member: Member,
  kind: "serializable" | "linearizable",
): Promise<string | undefined> {
  try {
    if (kind === "linearizable") {
      // This wait ends at the latest after the member's own request timeout.
      await member.requests.linearize(ownServer);
      member.identity.checkServing();
    }
    member.keys.range(probe, ownServer);
    return undefined;
  } catch (error) {
    let text = "";
    const status = toRpcStatus(error, () => {
      text = error instanceof Error ? error.message : String(error);
    });
    return text || status.message;
  }
}

/** The cheapest possible read: of a key that cannot exist. */
const probe = {
  ...wholeRange,
  key: emptyBytes,
  rangeEnd: emptyBytes,
  limit: 1,
  serializable: true,
  keysOnly: true,
};

interface HealthDeps {
  readonly member: Member;
  readonly registry: MetricRegistry;
  readonly log: Logger;
  /** Why another cluster accepts the writes; undefined: this one does. */
  readonly refusal: () => string | undefined;
}

export type Endpoint = (
  request: HttpRequest,
  response: HttpResponse,
  query: URLSearchParams,
) => Promise<void>;

export function healthEndpoints(deps: HealthDeps): ReadonlyMap<string, Endpoint> {
  const endpoints = new Map<string, Endpoint>([["/health", healthEndpoint(deps)]]);
  for (const [type, checks] of [
    ["livez", livezChecks],
    ["readyz", readyzChecks],
  ] as const) {
    endpoints.set(`/${type}`, checksEndpoint(deps, type, checks));
    for (const check of checks) endpoints.set(`/${type}/${check[0]}`, checksEndpoint(deps, type, [check]));
  }
  const anyDegradation: CheckList = [[notDegraded, async ({ member }) => degradationText(member.health)]];
  return endpoints.set(`/readyz/${notDegraded}`, checksEndpoint(deps, "readyz", anyDegradation));
}

function healthEndpoint({ member, registry, log, refusal }: HealthDeps): Endpoint {
  const passed = registry.counter("etcd_server_health_success");
  const failed = registry.counter("etcd_server_health_failures");
  return async (request, response, query) => {
    if (!onlyGet(request, response)) return;
    const reason = await overallHealth(
      { member, refusal },
      {
        excludedAlarms: excludedOf(query),
        serializable: query.get("serializable") === "true",
      },
    );
    if (reason === undefined) {
      // Scripts compare the short answer.
      const backup = query.has("verbose") ? describeBackup(member) : undefined;
      const body = JSON.stringify({ health: "true", reason: "", backup });
      passed.add();
      respond(response, 200, "text/plain; charset=utf-8", body);
      return;
    }
    const body = JSON.stringify({
      health: "false",
      reason,
      // Not in etcd, whose texts scripts may compare. Left out if no member is corrupt.
      advice: corruptionAdvice(member.upkeep.alarms()),
      backup: query.has("verbose") ? describeBackup(member) : undefined,
    });
    failed.add();
    log.warn(caller, "/health error", { output: body, "status-code": 503 });
    respondError(response, 503, body);
  };
}

/** A failed backup makes no member unhealthy. */
function describeBackup(member: Member): object | undefined {
  const { backup } = member.upkeep.status();
  return backup && { ageSeconds: backup.ageSeconds ?? null, problem: backup.problem };
}

function checksEndpoint(deps: HealthDeps, type: "livez" | "readyz", checks: CheckList): Endpoint {
  return async (request, response, query) => {
    if (!onlyGet(request, response)) return;
    const excluded = excludedOf(query);
    const unknown = [...excluded].filter((name) => !checks.some(([known]) => known === name)).sort();
    if (unknown.length > 0) {
      deps.log.warn(caller, "some health checks cannot be excluded", { "missing-health-checks": unknown });
    }
    const wanted = checks.filter(([name]) => !excluded.has(name));
    const { failed, report } = await runChecks(deps, type, wanted);
    if (failed) {
      deps.log.warn(caller, "Health check error", { path: `/${type}`, reason: report, "status-code": 503 });
      respondError(response, 503, report);
      return;
    }
    respondText(response, 200, query.has("verbose") ? `${report}ok\n` : "ok\n");
  };
}

async function runChecks(
  deps: HealthDeps,
  type: string,
  checks: CheckList,
): Promise<{ readonly failed: boolean; readonly report: string }> {
  const { registry } = deps;
  let failed = false;
  let report = "";
  for (const [name, check] of checks) {
    const reason = await check(deps);
    if (reason !== undefined || ![takesWrites, notDegraded, peerLinks].includes(name))
      report += reason === undefined ? `[+]${name} ok\n` : `[-]${name} failed: ${reason}\n`;
    failed ||= reason !== undefined;
    registry.gauge("etcd_server_healthcheck", type, name).set(reason === undefined ? 1 : 0);
    const status = reason === undefined ? "success" : "error";
    registry.counter("etcd_server_healthchecks_total", type, name, status).add();
  }
  return { failed, report };
}

function excludedOf(query: URLSearchParams): ReadonlySet<string> {
  return new Set(query.getAll("exclude").filter((name) => name !== ""));
}
