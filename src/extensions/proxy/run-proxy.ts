/** `etcd grpc-proxy start`: a process between clients and a cluster, without a vote and without data. */

import { hostname } from "node:os";
import { join, resolve } from "node:path";
import { utf8Bytes } from "../../base/bytes.js";
import { MetricRegistry } from "../../base/etcd/metrics.js";
import type { Logger } from "../../base/logger.js";
import { setInterval } from "../../base/timers.js";
import { fileDescriptors } from "../../gen/descriptors.js";
import { GrpcService, noCalls } from "../../http2/grpc/grpc-service.js";
import { respond, respondError, respondNotFound, targetOf } from "../../http2/http/respond.js";
import type { RpcMethod } from "../../http2/rpc.js";
import type { HttpHandler, HttpResponse } from "../../http2/server/server-contract.js";
import { refreshProcessMetrics } from "../../net/api/http/process-metrics.js";
import { ClusterLink } from "../../net/api/routing/cluster-link.js";
import { errorMapper } from "../../server/error-mapper.js";
import { ConfigError } from "../../server/flags/config-error.js";
import { defaultLogConfig } from "../../server/flags/log-config.js";
import type { TlsConfig } from "../../server/flags/server-config.js";
import { openLogWriter } from "../../server/log/log-writer.js";
import { Listeners, type ListenOptions } from "../../server/network/listeners.js";
import { resolveSrv } from "../../server/network/resolve-srv.js";
import { nodeClock } from "../../server/process/node-clock.js";
import { describeStartFailure, guardProcess, ProcessLife } from "../../server/process/process-life.js";
import { memoryOfProcess } from "../../server/process/process-memory.js";
import { notifySystemd } from "../../server/process/systemd.js";
import { systemResolver } from "../../server/tls/address-check.js";
import { selfSignedFiles } from "../../server/tls/auto-tls.js";
import { clusterProblem } from "./ask.js";
import { buildProxyConfig, type ProxyConfig } from "./config.js";
import { type MemberConnector, memberConnector } from "./connect.js";
import { findEndpoints } from "./endpoints.js";
import { grpcProxy, runStart, warnOfWords } from "./flags.js";
import { forwardedMethod } from "./forward.js";
import { proxyLimits } from "./limits.js";
import { proxiesAsMembers, syncEndpoints } from "./member-list.js";
import { Namespace } from "./namespace.js";
import { ProxyRegister } from "./proxy-register.js";
import { watchMethod } from "./watch/watch-call.js";
import { WatchHub } from "./watch/watch-hub.js";

const caller = "server/proxy";

/** Clients have this time to get their answers after a signal, ms. */
const stopGraceMs = 1_000;

/** Runs until a signal ends the process. `args` follow the word "grpc-proxy". */
export function runProxy(args: readonly string[]): Promise<void> {
  return runStart(grpcProxy, args, async ({ flags, ...words }) => {
    const config = buildProxyConfig(flags);
    const log = openLogWriter(
      { ...defaultLogConfig, level: config.debug ? "debug" : "info" },
      memoryOfProcess().shares,
    );
    guardProcess(log);
    warnOfWords(words, log);
    const life = new ProcessLife(log);
    try {
      life.serve(await startProxy(config, log));
      log.info(caller, "started gRPC proxy", { address: config.listenUrl.text });
      await notifySystemd(process.env, log);
    } catch (error) {
      life.fail("failed to start the proxy", describeStartFailure(error));
    }
  });
}

async function startProxy(config: ProxyConfig, log: Logger): Promise<{ stop(): Promise<void> }> {
  const connector = memberConnector(config.cluster, log);
  const endpoints = await findEndpoints(config.cluster, { resolveSrv }, log);
  // Proxies begin with different members, so that these share the load.
  const first = Math.floor(Math.random() * endpoints.length);
  const linkDeps = { connect: connector.connect, log, clock: nodeClock };
  const link = new ClusterLink(
    endpoints,
    { first, reconnectPauseMs: proxyLimits.reconnectPauseMs },
    linkDeps,
  );
  const registry = new MetricRegistry();
  const http = servePages(proxyPages({ link, connector, registry }));
  const address = { name: hostname(), address: config.advertisedAddress };
  const register =
    config.register &&
    new ProxyRegister(
      { ...config.register, prefix: config.namespace + config.register.prefix, own: address },
      { link, log },
    );
  const own = address.address === "" ? [] : [proxiesAsMembers(address, register)];
  const service = new GrpcService(
    {
      methods: proxyMethods(utf8Bytes(config.namespace), own, { link, registry }),
      mapError: errorMapper(log),
      receiveBytesMax: config.requestBytesMax,
    },
    { registry, withDurations: false },
  );
  const options: ListenOptions = {
    ...config.connections,
    endpoint: "client",
    service,
    http,
  };
  const memory = memoryOfProcess();
  const listeners = new Listeners(config.policy, {
    log,
    memory,
    holdsProcess: true,
    resolver: systemResolver,
  });
  const tls = withOwnCertificate(config, log);
  await listeners.open([config.listenUrl], tls, options);
  if (config.metricsUrl !== undefined) {
    await listeners.open([config.metricsUrl], tls, { ...options, service: noCalls });
  }
  const tenant = memory.join();
  void register?.start();
  const { syncIntervalMs } = config.cluster;
  const sync =
    syncIntervalMs > 0 ? setInterval(() => void syncEndpoints(link, log), syncIntervalMs) : undefined;
  return {
    async stop() {
      clearInterval(sync);
      await Promise.all([register?.stop(), listeners.close({ graceMs: stopGraceMs })]);
      link.close();
      tenant.close();
    },
  };
}

/** Returns the TLS settings for clients, with the proxy's own certificate if `--auto-tls` asks for it. */
function withOwnCertificate({ listenTls, listenUrl, policy, dataDir }: ProxyConfig, log: Logger): TlsConfig {
  if (!listenTls.autoTls) return listenTls;
  const validityYears = policy.selfSignedValidityYears;
  if (validityYears === 0) {
    throw new ConfigError("selfSignedCertValidity is invalid,it should be greater than 0");
  }
  const directory = join(resolve(dataDir), "fixtures", "proxy");
  return { ...listenTls, ...selfSignedFiles(directory, { urls: [listenUrl], validityYears }, log) };
}

const metricsType = "text/plain; version=0.0.4; charset=utf-8";

interface PagesDeps {
  readonly link: ClusterLink;
  readonly connector: MemberConnector;
  readonly registry: MetricRegistry;
}

type Pages = Readonly<Record<string, (response: HttpResponse) => Promise<void>>>;

/** The HTTP pages of the proxy: /metrics and /health of the cluster, and /proxy/… for the proxy itself. */
export function proxyPages({ link, connector, registry }: PagesDeps): Pages {
  const health = async (response: HttpResponse): Promise<void> => {
    const reason = await clusterProblem(link);
    const body = JSON.stringify({ health: String(reason === undefined), reason: reason ?? "" });
    if (reason === undefined) respond(response, 200, "text/plain; charset=utf-8", body);
    else respondError(response, 503, body);
  };
  return {
    "/health": health,
    "/proxy/health": health,
    "/metrics": async (response) =>
      respond(response, 200, metricsType, await connector.page(link.endpoint, "/metrics")),
    "/proxy/metrics": async (response) => {
      refreshProcessMetrics(registry);
      respond(response, 200, metricsType, registry.text());
    },
  };
}

function servePages(pages: Pages): HttpHandler {
  return (request, response) => {
    const { path } = targetOf(request);
    const page = Object.hasOwn(pages, path) ? pages[path] : undefined;
    if (page === undefined) respondNotFound(response);
    else page(response).catch(() => respondError(response, 500, "Internal server error"));
  };
}

/**
 * The services of the proxy, which are those of a member.
 * `prefix`: all keys of clients begin with it, and they do not see it; empty: none. `own`: methods that the proxy answers itself.
 */
function proxyMethods(
  prefix: Uint8Array,
  own: readonly RpcMethod[],
  { link, registry }: Omit<PagesDeps, "connector">,
): readonly RpcMethod[] {
  const namespace = prefix.length === 0 ? undefined : new Namespace(prefix);
  const watches = namespace?.translation("/etcdserverpb.Watch/Watch");
  const answered = [...own, watchMethod(new WatchHub({ link, watches, registry }), watches)];
  const others = fileDescriptors
    .flatMap(({ methods }) => methods)
    .filter(({ path }) => answered.every((method) => method.path !== path));
  return [
    ...answered,
    ...others.map((method) => forwardedMethod(method, link, namespace?.translation(method.path))),
  ];
}
