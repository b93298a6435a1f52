/** The HTTP endpoints on a member's client port and on its metrics port. */

import type { MetricRegistry } from "../../../base/etcd/metrics.js";
import { quorateCommit } from "../../../base/etcd/release.js";
import { etcdVersion, quorateVersion } from "../../../base/etcd/version.js";
import type { Logger } from "../../../base/logger.js";
import { onlyGet, respond, respondError, respondNotFound, targetOf } from "../../../http2/http/respond.js";
import { formatRemoteAddress } from "../../../http2/server/remote-address.js";
import type { HttpHandler, HttpRequest, HttpResponse } from "../../../http2/server/server-contract.js";
import { processLoop } from "../../../loop/process-loop.js";
import type { Member } from "../../../member/contract.js";
import { type AccessOptions, withAccessControl } from "./access-control.js";
import { debugVarsEndpoint } from "./debug-vars.js";
import { type Endpoint, healthEndpoints } from "./health.js";
import { metricsEndpoint } from "./metrics.js";
import { withPathTarget, withPlainPath } from "./request-target.js";

export interface HttpOptions extends AccessOptions {
  readonly log: Logger;
  /** Serves /v3/…, the JSON form of the API; undefined if it is switched off. */
  readonly gateway: HttpHandler | undefined;
  /** Endpoints of other services, by path. */
  readonly endpoints: ReadonlyMap<string, Endpoint>;
  /** Reads the files that /metrics reports on, before a request waits for its share of a turn. */
  readonly prepareMetrics: () => Promise<void>;
  /** Called before each answer of /metrics. */
  readonly refreshMetrics: () => void;
  /** Why another cluster accepts the writes; undefined: this one does. */
  readonly refusal: () => string | undefined;
}

/** A page waits for its share of a turn (loop/README.md), unless it says that it is a probe. `prepare` runs before it waits. */
type Page =
  Endpoint | { readonly serve: Endpoint; readonly prepare?: () => Promise<void>; readonly isProbe?: true };

/** The handler of the client port: /version, /health, /livez, /readyz, /metrics, /debug/vars, and /v3/ through the gateway. */
export function createHttpHandler(
  member: Member,
  registry: MetricRegistry,
  options: HttpOptions,
): HttpHandler {
  const { log, gateway } = options;
  const serve = router(new Map([...options.endpoints, ...clientEndpoints(member, registry, options)]), log);
  const handler: HttpHandler = (request, response) => {
    const { url = "" } = request;
    // Old clients use this prefix for the same paths.
    if (url.startsWith("/v3beta/")) request.url = `/v3/${url.slice("/v3beta/".length)}`;
    if (gateway !== undefined && (request.url ?? "").startsWith("/v3/")) gateway(request, response);
    else serve(request, response);
  };
  return withPathTarget(withAccessControl(withPlainPath(handler), options, log));
}

/** The handler of ports without the API: `options.endpoints`, /metrics and the health endpoints. */
export function createMetricsHandler(
  member: Member,
  registry: MetricRegistry,
  options: MonitoringOptions & Pick<HttpOptions, "endpoints">,
): HttpHandler {
  const endpoints = new Map([...options.endpoints, ...monitoringEndpoints(member, registry, options)]);
  return createBareHandler(endpoints, options.log);
}

/** The handler of a port that has nothing but these pages. */
export function createBareHandler(pages: ReadonlyMap<string, Page>, log: Logger): HttpHandler {
  return withPathTarget(withPlainPath(router(pages, log)));
}

type MonitoringOptions = Pick<HttpOptions, "log" | "prepareMetrics" | "refreshMetrics" | "refusal">;

/** The endpoints of a member without extensions, by path. */
export function clientEndpoints(
  member: Member,
  registry: MetricRegistry,
  options: MonitoringOptions,
): ReadonlyMap<string, Page> {
  return new Map<string, Page>([
    ...monitoringEndpoints(member, registry, options),
    ["/version", async (request, response) => versionEndpoint(member, request, response)],
    ["/debug/vars", async (request, response) => debugVarsEndpoint(member, request, response)],
  ]);
}

function monitoringEndpoints(
  member: Member,
  registry: MetricRegistry,
  { log, prepareMetrics, refreshMetrics, refusal }: MonitoringOptions,
): ReadonlyMap<string, Page> {
  const metrics: Endpoint = async (request, response) => {
    refreshMetrics();
    await metricsEndpoint(member, registry, request, response);
  };
  const pages = new Map<string, Page>([["/metrics", { serve: metrics, prepare: prepareMetrics }]]);
  for (const [path, serve] of healthEndpoints({ member, registry, log, refusal }))
    pages.set(path, { serve, isProbe: true });
  return pages;
}

async function servePage(page: Page, ...asked: Parameters<Endpoint>): Promise<void> {
  const [request, response] = asked;
  const { serve, prepare, isProbe } = typeof page === "function" ? { serve: page } : page;
  if (prepare !== undefined) await prepare();
  if (isProbe) return serve(...asked);
  return processLoop.begin({ peer: formatRemoteAddress(request.socket) }, () =>
    response.destroyed ? undefined : serve(...asked),
  );
}

function router(pages: ReadonlyMap<string, Page>, log: Logger): HttpHandler {
  return (request, response) => {
    const { path: asked, query } = targetOf(request);
    // The segment for which "*" stands may be a secret, so the log gets the pattern.
    const path = pages.has(asked) ? asked : asked.replace(/^\/[^/]+/, "/*");
    const page = pages.get(path);
    if (page === undefined) {
      respondNotFound(response);
      return;
    }
    servePage(page, request, response, query).catch((error: unknown) => {
      log.error("api/http", "request failed", { path, error });
      if (!response.headersSent) respondError(response, 500, "Internal Server Error");
    });
  };
}

function versionEndpoint(member: Member, request: HttpRequest, response: HttpResponse): void {
  if (!onlyGet(request, response)) return;
  const { clusterVersion } = member.upkeep.status();
  const body = {
    etcdserver: etcdVersion,
    etcdcluster: clusterVersion ?? "not_decided",
    storage: clusterVersion ?? "unknown",
    // Clients of etcd ignore what follows.
    quorate: quorateVersion,
    quoratecommit: quorateCommit() ?? "unknown",
  };
  respond(response, 200, "application/json", JSON.stringify(body));
}
