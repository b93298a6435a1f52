import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, request, type Server } from "node:http";
import { connect } from "node:http2";
import { type AddressInfo, connect as connectTcp, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { DamageError } from "../../../../src/base/etcd/errors.js";
import { MetricRegistry } from "../../../../src/base/etcd/metrics.js";
import { quorateCommit } from "../../../../src/base/etcd/release.js";
import { quorateVersion } from "../../../../src/base/etcd/version.js";
import { silentLogger } from "../../../../src/base/logger.js";
import { respond } from "../../../../src/http2/http/respond.js";
import { loopFigures } from "../../../../src/loop/figures.js";
import { processLoop } from "../../../../src/loop/process-loop.js";
import {
  createHttpHandler,
  createMetricsHandler,
  type HttpOptions,
} from "../../../../src/net/api/http/handler.js";
import type { Endpoint } from "../../../../src/net/api/http/health.js";
import { noSites } from "../../../../src/net/api/http/site-guard.js";
import { responseTo } from "../../../support/clients/response-to.js";
import { startServer } from "../../../support/network/grpc-server.js";
import { fakeMember, healthyState, type MemberState, timeout } from "./fake-member.js";

interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

let state: MemberState;
let registry: MetricRegistry;
let server: Server;

const options: HttpOptions = {
  log: silentLogger,
  sites: noSites,
  certificateLogin: "marked",
  endpoints: new Map(),
  prepareMetrics: async () => {},
  refreshMetrics: () => {},
  refusal: () => undefined,
  gateway: (incoming, response) => respond(response, 200, "application/json", `gateway ${incoming.url}`),
};

async function serve(handler: Parameters<typeof createServer>[1]): Promise<void> {
  server = createServer(handler!);
  await new Promise<void>((resolve) => server.listen({ host: "127.0.0.1", port: 0 }, resolve));
}

beforeEach(() => {
  state = healthyState();
  registry = new MetricRegistry();
});
afterEach(() => new Promise((resolve) => server.close(resolve)));

async function call(
  path: string,
  method = "GET",
  headers: Readonly<Record<string, string>> = {},
): Promise<Answer> {
  const { port } = server.address() as AddressInfo;
  const response = await responseTo(
    request({ host: "127.0.0.1", port, path, method, headers, agent: false }).end(),
  );
  return { status: response.statusCode!, headers: response.headers, body: await text(response) };
}

const start = (changes: Partial<HttpOptions> = {}): Promise<void> =>
  serve(createHttpHandler(fakeMember(state), registry, { ...options, ...changes }));

describe("/version", () => {
  test("is the response of etcd 3.7.1, with the release and commit of quorate behind it", async () => {
    await start();
    const { status, headers, body } = await call("/version");
    expect([status, headers["content-type"]]).toEqual([200, "application/json"]);
    expect(body).toMatch(/^{"etcdserver":"3.7.1","etcdcluster":"3.7.0","storage":"3.7.0",/);
    expect(JSON.parse(body)).toMatchObject({
      quorate: quorateVersion,
      quoratecommit: quorateCommit() ?? "unknown",
    });
  });

  test("reports that the cluster version is not decided yet", async () => {
    state.status = { ...state.status, clusterVersion: undefined };
    await start();
    expect((await call("/version")).body).toContain('"etcdcluster":"not_decided"');
  });
});

test("/debug/vars shows the process and its place in raft, but no argument of a program that embeds the member", async () => {
  await start();
  process.argv.push("--api-key=secret");
  const { status, body } = await call("/debug/vars");
  process.argv.pop();
  expect(status).toBe(200);
  expect(JSON.parse(body)).toEqual({
    cmdline: [process.argv0],
    file_descriptor_limit: expect.any(Number),
    memstats: expect.objectContaining({ Sys: expect.any(Number) }),
    "raft.status": {
      id: state.status.memberId.toString(16),
      term: state.status.term,
      commit: state.status.committedIndex,
      lead: state.status.leader.toString(16),
      applied: state.status.appliedIndex,
    },
  });
});

test("in a turn without time, pages wait and probes do not", async () => {
  const served: string[] = [];
  const page: Endpoint = async (_request, response) => void response.end(`${served.push("extension")}`);
  const endpoints = new Map([["/of-an-extension", page]]);
  const refreshMetrics = () => void served.push("metrics");
  const refusal = () => void served.push("probe");
  const handler = createHttpHandler(fakeMember(state), registry, {
    ...options,
    endpoints,
    prepareMetrics: async () => void served.push("prepared"),
    refreshMetrics,
    refusal,
  });
  const atOnce: string[] = [];
  await serve((incoming, response) => {
    processLoop.begin({}, () => {
      for (const untilMs = performance.now() + loopFigures.stepMs + 1; performance.now() < untilMs;);
    });
    const before = served.length;
    handler(incoming, response);
    atOnce.push(...served.slice(before), ...(response.headersSent ? [incoming.url!] : []));
  });
  for (const path of ["/metrics", "/of-an-extension", "/version", "/debug/vars", "/readyz/takes_writes"])
    await call(path);
  expect([served, atOnce]).toEqual([
    ["prepared", "metrics", "extension", "probe"],
    ["prepared", "probe"],
  ]);
});

test.for(["/metrics", "/version", "/debug/vars", "/health"])(
  "%s answers a client that closes its side while the page waits, as `nc -N` does",
  async (path) => {
    await start();
    const handler = createHttpHandler(fakeMember(state), registry, options);
    const own = await startServer({
      http: (incoming, response) =>
        (incoming.socket as Socket).once("end", () => setImmediate(handler, incoming, response)),
    });
    const answer = await text(connectTcp(own.port, "127.0.0.1").end(`GET ${path} HTTP/1.0\r\n\r\n`));
    await own.close();
    expect(answer).toMatch(/^HTTP\/1\.1 200 /);
  },
);

describe("/health, as a load balancer sees it", () => {
  test("healthy", async () => {
    await start();
    const { status, body } = await call("/health");
    expect([status, body]).toEqual([200, '{"health":"true","reason":""}']);
    expect(registry.counter("etcd_server_health_success").value).toBe(1);
  });

  const faults: readonly (readonly [name: string, change: Partial<MemberState>, reason: string])[] = [
    ["a full store", { alarms: [{ memberId: 1n, alarm: "NOSPACE" }] }, "ALARM NOSPACE"],
    ["a full disk", { shortage: "6 MiB are left" }, "NOSPACE: 6 MiB are left"],
    ["no leader", { status: { ...healthyState().status, leader: 0n } }, "RAFT NO LEADER"],
    ["no quorum", { linearizeFailure: timeout }, "RANGE ERROR:etcdserver: request timed out"],
    ["a broken block", { rangeFailure: new DamageError("block 7") }, "RANGE ERROR:block 7"],
  ];
  test.each(faults)("%s is 503 with the reason", async (_name, change, reason) => {
    Object.assign(state, change);
    await start();
    const { status, headers, body } = await call("/health");
    expect([status, body]).toEqual([503, `{"health":"false","reason":"${reason}"}\n`]);
    expect(headers["x-content-type-options"]).toBe("nosniff");
    expect(registry.counter("etcd_server_health_failures").value).toBe(1);
  });

  test("a corrupt member is 503 with etcd's reason, and the answer says which one to replace", async () => {
    state.alarms = [{ memberId: 0xabcn, alarm: "CORRUPT" }];
    await start();
    const { status, body } = await call("/health");
    expect(status).toBe(503);
    const advice = expect.stringMatching(/^the data of member abc differ .* "etcdctl member repair abc"/);
    expect(JSON.parse(body)).toEqual({ health: "false", reason: "ALARM CORRUPT", advice });
    state.alarms = [{ memberId: 0n, alarm: "CORRUPT" }];
    expect((await call("/health")).body).toContain("no majority agrees");
  });

  test("/metrics is compressed for those who ask", async () => {
    await serve(createMetricsHandler(fakeMember(state), registry, options));
    const { port } = server.address() as AddressInfo;
    const response = await fetch(`http://127.0.0.1:${port}/metrics`, {
      headers: { "accept-encoding": "gzip" },
    });
    expect(response.headers.get("content-encoding")).toBe("gzip");
    expect(await response.text()).toContain("# TYPE etcd_mvcc_put_total counter");
  });

  test("?verbose tells the age of the newest backup, and /metrics too, but a failed backup makes no member unhealthy", async () => {
    await start();
    expect((await call("/health?verbose")).body).toBe('{"health":"true","reason":""}');
    expect((await call("/metrics")).body).not.toContain("quorate_backup_age_seconds");
    state.status = { ...state.status, backup: { ageSeconds: 61, logAgeSeconds: 7, problem: "a full disk" } };
    expect((await call("/health")).body).toBe('{"health":"true","reason":""}');
    const { status, body } = await call("/health?verbose");
    expect([status, JSON.parse(body).backup]).toEqual([200, { ageSeconds: 61, problem: "a full disk" }]);
    expect((await call("/metrics")).body).toContain("\nquorate_backup_age_seconds 61\n");
    expect((await call("/metrics")).body).toContain("\nquorate_backup_log_age_seconds 7\n");
    state.status = { ...state.status, backup: { ageSeconds: undefined, problem: undefined } };
    expect((await call("/metrics")).body).toContain("\nquorate_backup_age_seconds +Inf\n");
  });

  test("?serializable=true checks this member without the others", async () => {
    state.status = { ...state.status, leader: 0n };
    state.linearizeFailure = timeout;
    await start();
    expect((await call("/health?serializable=true")).status).toBe(200);
    expect((await call("/health?serializable=false")).status).toBe(503);
  });

  test("?exclude=NOSPACE keeps a full member in service, because it can still be read", async () => {
    state.alarms = [{ memberId: 1n, alarm: "NOSPACE" }];
    state.shortage = "6 MiB are left";
    await start();
    expect((await call("/health?exclude=NOSPACE")).status).toBe(200);
    state.alarms = [...state.alarms, { memberId: 1n, alarm: "CORRUPT" }];
    expect((await call("/health?exclude=NOSPACE&exclude=")).body).toContain("ALARM CORRUPT");
  });
});

describe("/livez and /readyz, as Kubernetes sees them", () => {
  test("respond with ok, and with a list of the checks for ?verbose", async () => {
    await start();
    expect(await call("/livez")).toMatchObject({ status: 200, body: "ok\n" });
    expect((await call("/livez?verbose")).body).toBe("[+]serializable_read ok\nok\n");
    expect((await call("/readyz?verbose")).body).toBe(
      "[+]serializable_read ok\n[+]data_corruption ok\n[+]linearizable_read ok\n[+]non_learner ok\nok\n",
    );
  });

  test("a member that installs a snapshot is alive but not ready", async () => {
    state.rangeFailure = new Error("applying a snapshot");
    await start();
    expect((await call("/livez")).status).toBe(503);
    state.status = { ...state.status, isInstalling: true };
    expect([(await call("/livez")).status, (await call("/readyz")).status]).toEqual([200, 503]);
  });

  test("a member without quorum is alive but not ready", async () => {
    state.linearizeFailure = timeout;
    await start();
    expect((await call("/livez")).status).toBe(200);
    const { status, body } = await call("/readyz");
    expect(status).toBe(503);
    expect(body).toBe(
      "[+]serializable_read ok\n[+]data_corruption ok\n" +
        "[-]linearizable_read failed: etcdserver: request timed out\n[+]non_learner ok\n\n",
    );
    expect((await call("/readyz?exclude=linearizable_read&exclude=unknown")).status).toBe(200);
    expect(registry.gauge("etcd_server_healthcheck", "readyz", "linearizable_read").value).toBe(0);
    expect(
      registry.counter("etcd_server_healthchecks_total", "readyz", "linearizable_read", "error").value,
    ).toBe(1);
  });

  test("load balancers send no clients to a cluster that another one has replaced, but its members stay alive", async () => {
    await start({ refusal: () => "this cluster is a standby" });
    expect((await call("/health")).status).toBe(503);
    expect((await call("/health")).body).toContain("this cluster is a standby");
    expect((await call("/readyz")).body).toContain("[-]takes_writes failed: this cluster is a standby\n");
    for (const path of ["/health?serializable=true", "/livez", "/readyz?exclude=takes_writes"])
      expect((await call(path)).status).toBe(200);
  });

  test("each check has a path of its own", async () => {
    state.alarms = [{ memberId: 1n, alarm: "CORRUPT" }];
    state.status = { ...state.status, isLearner: true };
    await start();
    expect((await call("/readyz/linearizable_read?verbose")).body).toBe("[+]linearizable_read ok\nok\n");
    expect((await call("/readyz/data_corruption")).body).toBe(
      "[-]data_corruption failed: alarm activated: CORRUPT\n\n",
    );
    expect((await call("/readyz/non_learner")).body).toBe(
      "[-]non_learner failed: not supported for learner\n\n",
    );
    expect((await call("/livez/linearizable_read")).status).toBe(404);
  });
});

describe("methods and paths", () => {
  test.each([["/version"], ["/debug/vars"], ["/health"], ["/livez"], ["/readyz/non_learner"]])(
    "%s takes GET only",
    async (path) => {
      await start();
      for (const method of ["POST", "PUT", "DELETE"]) {
        const { status, headers, body } = await call(path, method);
        expect([status, headers.allow, body]).toEqual([405, "GET", "Method Not Allowed\n"]);
      }
    },
  );

  test.each([["/"], ["/foo"], ["/readyz/"], ["/livez/foo"], ["/v2/keys"], ["*"]])(
    "%s is 404",
    async (path) => {
      await start();
      const { status, body } = await call(path);
      expect([status, body]).toEqual([404, "404 page not found\n"]);
    },
  );

  test("the gateway gets /v3/ and /v3beta/; without a gateway both are 404", async () => {
    await start();
    expect((await call("/v3/kv/put", "POST")).body).toBe("gateway /v3/kv/put");
    expect((await call("/v3beta/kv/put", "POST")).body).toBe("gateway /v3/kv/put");
    await new Promise((resolve) => server.close(resolve));
    await start({ gateway: undefined });
    expect((await call("/v3/kv/put", "POST")).status).toBe(404);
  });

  test.each([
    ["a whole URL, as a proxy sends it,", "http://store.example:2379/"],
    ["a whole URL with a name and a password", "HTTPS://user:secret@store.example/"],
    ["a path with escaped letters", "/"],
  ])("%s is served, with HTTP/1.1 and HTTP/2", async (_name, target) => {
    await start();
    expect((await call(`${target}%76ersion?x=1`)).body).toContain("etcdserver");
    expect((await call(`${target}%763/kv/put`, "POST")).body).toBe("gateway /v3/kv/put");
    await using both = await startServer({ http: createHttpHandler(fakeMember(state), registry, options) });
    const session = connect(`http://127.0.0.1:${both.port}`);
    const [headers] = await once(session.request({ ":path": `${target}%76ersion` }), "response");
    expect(headers[":status"]).toBe(200);
    session.destroy();
  });

  test("a path that is not plain is redirected, and one that is malformed is refused", async () => {
    await start({ sites: { ...noSites, corsOrigins: ["*"] } });
    for (const path of ["//version?x=%2F", "/./version?x=%2F", "/a/../version?x=%2F"]) {
      const { status, headers } = await call(path);
      expect([status, headers.location, headers["access-control-allow-origin"]]).toEqual([
        307,
        "/version?x=%2F",
        "*",
      ]);
    }
    expect((await call("//v3//kv/put", "POST")).headers.location).toBe("/v3/kv/put");
    expect((await call("//\\evil.example")).headers.location).toBe("/%5Cevil.example");
    for (const path of ["/version%", "/version%zz"]) expect((await call(path)).status).toBe(400);
    for (const path of ["/livez%2Fserializable_read", "/version%3F", "/%2576ersion", "http://store.example"])
      expect((await call(path)).status).toBe(404);
  });

  test("the metrics port has no version and no gateway", async () => {
    await serve(createMetricsHandler(fakeMember(state), registry, options));
    expect((await call("/metrics")).status).toBe(200);
    expect((await call("/health")).status).toBe(200);
    expect((await call("/version")).status).toBe(404);
    expect((await call("/v3/kv/put", "POST")).status).toBe(404);
    expect((await call("http://store.example/he%61lth")).status).toBe(200);
  });
});

describe("requests from browsers", () => {
  test("may have any origin with --cors=*, and get an answer to preflight requests", async () => {
    await start({ sites: { ...noSites, corsOrigins: ["*"] } });
    const { status, headers } = await call("/v3/kv/put", "OPTIONS", { origin: "http://a.example" });
    expect(status).toBe(200);
    expect(headers["access-control-allow-origin"]).toBe("*");
    expect(headers["access-control-allow-methods"]).toBe("POST, GET, OPTIONS, PUT, DELETE");
    expect(headers["access-control-allow-headers"]).toBe("accept, content-type, authorization");
  });

  test("are allowed only from the origins in --cors, if it is set", async () => {
    await start({ sites: { ...noSites, corsOrigins: ["http://a.example:80"] } });
    const allowed = await call("/version", "GET", { origin: "http://a.example:80" });
    expect(allowed.headers["access-control-allow-origin"]).toBe("http://a.example:80");
    const other = await call("/version", "GET", { origin: "http://b.example:80" });
    expect(other.headers["access-control-allow-origin"]).toBeUndefined();
  });

  // Known bug (network): DNS rebinding against the JSON port (CVE-2018-5702).
  test("an unknown host name is refused, against DNS rebinding (CVE-2018-5702)", async () => {
    await start({ sites: { ...noSites, hostWhitelist: ["store.example", "::1"] } });
    expect((await call("/v3/kv/put", "POST", { host: "evil.example" })).status).toBe(421);
    expect((await call("/version", "GET", { host: "evil.example:2379" })).status).toBe(421);
    expect((await call("/version", "GET", { host: "store.example:2379" })).status).toBe(200);
    expect((await call("/version", "GET", { host: "[::1]:2379" })).status).toBe(200);
    // The host of a whole URL counts, not the header.
    const evil = { host: "evil.example" };
    expect((await call("http://store.example:2379/version", "GET", evil)).status).toBe(200);
    expect((await call("http://evil.example/version", "GET", { host: "store.example" })).status).toBe(421);
  });
});

describe("/metrics", () => {
  test("shows the current state of the member", async () => {
    await start();
    const { headers, body } = await call("/metrics");
    expect(headers["content-type"]).toContain("text/plain; version=0.0.4");
    for (const line of [
      "etcd_server_has_leader 1",
      "etcd_server_is_leader 1",
      "etcd_server_proposals_applied_total 10",
      "etcd_debugging_mvcc_current_revision 7",
      'etcd_server_id{server_id="a1"} 1',
      'etcd_server_version{server_version="3.7.1"} 1',
      `quorate_build_info{commit="${quorateCommit() ?? "unknown"}",version="${quorateVersion}"} 1`,
      'etcd_cluster_version{cluster_version="3.7"} 1',
      'etcd_network_known_peers{Local="a1",Remote="b2"} 1',
    ]) {
      expect(body.split("\n")).toContain(line);
    }
    expect(body).toMatch(/^process_resident_memory_bytes [1-9]\d+$/m);
    expect(body).toMatch(/^os_fd_limit [1-9]/m);

    state.status = { ...state.status, leader: 0n };
    state.members = state.members.slice(0, 1);
    const later = (await call("/metrics")).body;
    expect(later).toContain("\netcd_server_has_leader 0\n");
    expect(later).not.toContain('Remote="b2"');
  });
});
