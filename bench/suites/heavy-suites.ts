/** Measures how long small requests wait beside one heavy request. */
import { setTimeout as delay } from "node:timers/promises";
import { connect, put, type QuorateClient } from "../../src/client/index.js";
import { startAll } from "../../test/support/cleanup.js";
import { inParallel } from "../../test/support/clients/raw-client.js";
import { TestProcess } from "../../test/support/processes/child-process.js";
import { timeOf } from "../../test/support/time-of.js";
import { goTool } from "../../test/support/tools/go-tools.js";
import { type Bench, startClusters } from "../harness/measure.js";
import type { BenchCluster, Launches } from "../harness/servers.js";
import { addFigures, type Figures, newResult, type RowResult } from "../report/results.js";
import type { HeavyRow } from "./heavy-rows.js";

const allKeys = "/bench/key/";
const pauseMs = 5;
/** The small requests run alone for this time before and after the heavy one. */
const aloneMs = 1_000;
const callMs = 60_000;
const keysPerTxn = 100;
const txnsAtOnce = 20;

/** Starts new clusters for each run, because the heavy request changes the store. */
export async function measureHeavyRow(bench: Bench, launches: Launches, row: HeavyRow): Promise<RowResult> {
  const result = newResult(row);
  for (let run = 0; run < bench.options.runs; run++) {
    await using clusters = await startClusters(bench, launches, 3);
    for (const cluster of clusters) {
      const request = await prepare(cluster, {
        ...row,
        keys: bench.options.quick ? row.keys / 10 : row.keys,
      });
      addFigures(result, cluster.side, await waitsBeside(cluster, request));
    }
  }
  return result;
}

/** Arguments of etcdctl, and its input. */
interface HeavyRequest {
  readonly args: readonly string[];
  readonly input?: string;
}

async function prepare(cluster: BenchCluster, { request, keys }: HeavyRow): Promise<HeavyRequest> {
  await using client = connect({ endpoints: cluster.endpoints, timeouts: { callMs } });
  const { id: lease } = await client.leases.grant(3_600);
  await writeKeys(client, keys, request === "revoke" ? { lease } : {});
  const read = `get ${allKeys} --prefix\n`;
  switch (request) {
    case "delete":
      return { args: ["del", allKeys, "--prefix"] };
    case "read-and-put":
      return { args: ["txn"], input: `\n${read}put /bench/one value\n\n\n` };
    case "read":
      return { args: ["txn"], input: `\n${read}\n\n` };
    case "revoke":
      return { args: ["lease", "revoke", lease.toString(16)] };
    case "compact": {
      let revision = 0n;
      // etcd gives up a request after seven seconds, and this is not the one to measure.
      for (const digit of "0123456789") {
        const { header } = await client.kv.delete(`${allKeys}${digit}`, { prefix: true });
        revision = header!.revision;
      }
      return { args: ["compaction", "--physical", String(revision)] };
    }
  }
}

export async function writeKeys(
  client: QuorateClient,
  keys: number,
  options: { readonly lease?: bigint },
): Promise<void> {
  await inParallel(Math.ceil(keys / keysPerTxn), txnsAtOnce, (txn) => {
    const puts = Array.from({ length: keysPerTxn }, (_, at) =>
      put(`${allKeys}${txn * keysPerTxn + at}`, "value", options),
    );
    return client
      .txn()
      .then(...puts)
      .commit();
  });
}

/** The longest wait of each kind of small request, which clients of all members send, and the time of the heavy one. */
async function waitsBeside(cluster: BenchCluster, { args, input }: HeavyRequest): Promise<Figures> {
  await using clients = await startAll(cluster.endpoints, async (endpoint) =>
    connect({ endpoints: [endpoint], learnEndpoints: false, timeouts: { callMs } }),
  );
  const figures = { duration: 0, longest: 0, longestGet: 0, longestKeepAlive: 0 };
  let ended = false;
  const repeat = async (kind: Exclude<keyof typeof figures, "duration">, ask: () => Promise<unknown>) => {
    while (!ended) {
      const tookMs = await timeOf(() => repeated(ask));
      figures[kind] = Math.max(figures[kind], tookMs);
      await delay(pauseMs);
    }
  };
  try {
    const { id: lease } = await clients[0]!.leases.grant(3_600);
    await clients[0]!.kv.put("/bench/small", "value");
    const asking = clients.flatMap((client, at) => [
      repeat("longestGet", () => client.kv.get("/bench/small")),
      repeat("longest", () => client.kv.put(`/bench/small/${at}`, "value")),
      repeat("longestKeepAlive", () => client.leases.keepAliveOnce(lease)),
    ]);
    await delay(aloneMs);
    Object.assign(figures, { longest: 0, longestGet: 0, longestKeepAlive: 0 });
    const startedMs = performance.now();
    await runEtcdctl(cluster, args, input);
    // Where the server has given up its own request, the next put waits until that is done.
    await repeated(() => clients[0]!.kv.put("/bench/small", "value"));
    figures.duration = performance.now() - startedMs;
    await delay(aloneMs);
    ended = true;
    await Promise.all(asking);
    return figures;
  } finally {
    ended = true;
  }
}

const serverGaveUp = "etcdserver: request timed out";

/** Repeats a small request until the server answers it in time: for its client, all that is one wait. */
async function repeated(ask: () => Promise<unknown>): Promise<void> {
  for (;;) {
    try {
      await ask();
      return;
    } catch (error) {
      if (!(error as Error).message.includes(serverGaveUp)) throw error;
    }
  }
}

/** Runs in another process, which prints nothing: to read a long answer here would hold up the small requests. */
async function runEtcdctl(cluster: BenchCluster, args: readonly string[], input?: string): Promise<void> {
  const common = ["--endpoints", cluster.endpoints[0]!, "--command-timeout", `${callMs}ms`];
  const options = { env: {}, cwd: undefined, input };
  const silent = ["-c", 'exec "$0" "$@" >/dev/null', await goTool("etcdctl")];
  const running = new TestProcess("sh", [...silent, ...common, ...args], options);
  const { code } = await running.exited;
  if (code !== 0 && !running.stderr.tail(5).includes(serverGaveUp))
    throw new Error(`etcdctl ${args.join(" ")} ended with ${code}: ${running.stderr.tail(5)}`);
}
