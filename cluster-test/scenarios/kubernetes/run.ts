/**
 * An API server of Kubernetes works on while its members are killed. Nothing that it acknowledged is lost, and no event. Its traces go
 * on in the members.
 */
import { setTimeout as delay } from "node:timers/promises";
import { type SeenSpan, TraceCollector } from "../../../test/support/network/trace-collector.js";
import { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { verifyHashes, verifyRevision } from "../../checkers/verify.js";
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
  const extraArgs = ["--enable-distributed-tracing", `--distributed-tracing-address=${collector.address}`];
  const cluster = await ProcessCluster.start(binary, { count: 3, extraArgs });
  let server: KubeApiServer | undefined;
  let maps: ConfigMaps | undefined;
  try {
    server = await KubeApiServer.start(program, cluster.endpoints, {
      args: [`--event-ttl=${eventSeconds}s`, "--etcd-compaction-interval=20s"],
      collector: collector.address,
    });
    log("the API server is ready");
    const eventPath = await createEvent(server);
    log(`a request and its way through a member: ${(await untilTraced(collector)).join(" > ")}`);
    maps = await ConfigMaps.start(server, clients);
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
    server = undefined;
    return { changes, revision: await agree(cluster) };
  } finally {
    maps?.stop();
    await server?.stop();
    await cluster.destroy();
    await collector.close();
  }
}

/** Waits until a write can be followed from its request to the API server into the log of a member. Returns the names of the spans. */
async function untilTraced({ spans }: TraceCollector): Promise<readonly string[]> {
  const deadline = Date.now() + traceMsMax;
  while (Date.now() < deadline) {
    const ways = spans.filter(({ name }) => name === "sync the log").map((span) => wayTo(spans, span));
    const found = ways.find((way) => way.some(({ name }) => name.startsWith("POST /api/")));
    if (found !== undefined) return found.map(({ name }) => name);
    await delay(eventPollMs);
  }
  throw new Error("no trace of the API server goes on in a member");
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
  const deadline = Date.now() + eventMsMax;
  while ((await server.ask("GET", path)).status !== 404) {
    if (Date.now() > deadline) throw new Error("an event outlived its lease");
    await delay(eventPollMs);
  }
}

/** Returns the revision at which all members have the same data. */
export async function agree(cluster: ProcessCluster): Promise<number> {
  await using client = cluster.connect();
  const revision = await verifyRevision(client, 0);
  await verifyHashes(client, cluster.endpoints, revision);
  return revision;
}
