/**
 * An API server of Kubernetes works on while its members are killed. Nothing that it acknowledged is lost, and no event. Its traces go
 * on in the members.
 */
import { deferred } from "../../../test/support/cleanup.js";
import { type SeenSpan, TraceCollector } from "../../../test/support/network/trace-collector.js";
import { poll } from "../../../test/support/polling.js";
import { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { verifyAgreement } from "../../checkers/verify.js";
import { KubeApiServer } from "./api-server.js";
import { ConfigMaps } from "./config-maps.js";

export interface KubernetesOptions {
  /** Path of kube-apiserver. */
  readonly program: string;
  readonly clients: number;
  /** In each, one member is killed: the leader in every second round. */
  readonly rounds: number;
  /** Changes of one object while a member is down, and again when it is back. */
  readonly changesBetween: number;
  readonly log: (line: string) => void;
}

export interface KubernetesReport {
  readonly changes: number;
  readonly revision: number;
}

/** Kubernetes stores its events with a lease. It may add a minute to their time. */
const eventSeconds = 20;
const eventMsMax = 180_000;
const eventPollMs = 500;
/** Both send their spans every few seconds. */
const traceMsMax = 60_000;

export async function runKubernetes(
  binary: ServerBinary,
  { program, clients, rounds, changesBetween, log }: KubernetesOptions,
): Promise<KubernetesReport> {
  const collector = await TraceCollector.start();
  await using _collector = deferred(() => collector.close());
  const extraArgs = ["--enable-distributed-tracing", `--distributed-tracing-address=${collector.address}`];
  await using cluster = await ProcessCluster.start(binary, { count: 3, extraArgs });
  await using server = await KubeApiServer.start(program, cluster.endpoints, {
    args: [`--event-ttl=${eventSeconds}s`, "--etcd-compaction-interval=20s"],
    collector: collector.address,
  });
  log("the API server is ready");
  const eventPath = await createEvent(server);
  log(`a request and its way through a member: ${(await untilTraced(collector)).join(" > ")}`);
  using maps = await ConfigMaps.start(server, clients);
  for (let round = 0; round < rounds; round++) {
    const leader = await cluster.leader();
    const at = round % 2 === 0 ? leader : cluster.others(leader)[0]!;
    await cluster.kill(at);
    log(`${cluster.plan(at).name} was killed${at === leader ? ", the leader" : ""}`);
    await maps.write(`round-${round}-without-a-member`, changesBetween);
    cluster.restart(at);
    await cluster.healthy(at);
    await maps.write(`round-${round}-with-all`, changesBetween);
  }
  const changes = await maps.check();
  await untilGone(server, eventPath);
  // It compacts the store, which would change the hashes.
  await server.stop();
  return { changes, revision: await verifyAgreement(cluster) };
}

/** Waits until a write can be followed from its request to the API server into the log of a member. Returns the names of the spans. */
async function untilTraced({ spans }: TraceCollector): Promise<readonly string[]> {
  const find = () =>
    spans
      .filter(({ name }) => name === "sync the log")
      .map((span) => wayTo(spans, span))
      .find((way) => way.some(({ name }) => name.startsWith("POST /api/")));
  const patience = { timeoutMs: traceMsMax, pauseMs: eventPollMs };
  const way = await poll(find, patience, () => "no trace of the API server goes on in a member");
  return way.map(({ name }) => name);
}

/** The spans from the first one of the trace down to `span`. Empty while one of them is still to come. */
function wayTo(spans: readonly SeenSpan[], span: SeenSpan): readonly SeenSpan[] {
  if (span.parent === "") return [span];
  const parent = spans.find(({ trace, id }) => trace === span.trace && id === span.parent);
  const above = parent === undefined ? [] : wayTo(spans, parent);
  return above.length === 0 ? [] : [...above, span];
}

/** Returns its path. */
async function createEvent(server: KubeApiServer): Promise<string> {
  const path = "/api/v1/namespaces/default/events";
  const { status, body } = await server.ask("POST", path, {
    metadata: { name: "short" },
    involvedObject: { namespace: "default" },
  });
  if (status !== 201) throw new Error(`the event was not created: ${JSON.stringify(body)}`);
  return `${path}/short`;
}

async function untilGone(server: KubeApiServer, path: string): Promise<void> {
  const isGone = async () => (await server.ask("GET", path)).status === 404;
  await poll(isGone, { timeoutMs: eventMsMax, pauseMs: eventPollMs }, () => "an event outlived its lease");
}
