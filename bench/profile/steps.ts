/**
 * The CPU time of the longest turn of a member's event loop while it serves one heavy request. Small requests wait for one or
 * two such turns. Other programs on the machine do not change the figures much.
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { connect, get, put, type QuorateClient } from "../../src/client/index.js";
import { inParallel } from "../../test/support/clients/raw-client.js";
import type { ServerBinary } from "../../test/support/processes/server-binary.js";
import { makeTempDir } from "../../test/support/temp-dir.js";
import type { Bench } from "../harness/measure.js";
import { startBenchCluster } from "../harness/servers.js";
import { markdownTable } from "../report/table.js";
import { writeKeys } from "../suites/heavy-suites.js";
import { readReport, watchedLaunch } from "./pauses.js";

const keys = 50_000;
const leases = 20_000;
const grantsAtOnce = 200;
const callMs = 120_000;
const all = "/bench/key/";

interface HeavyStep {
  readonly title: string;
  /** Returns the request, after it has prepared the store. */
  readonly prepare: (client: QuorateClient) => Promise<() => Promise<unknown>>;
}

const now = (run: (client: QuorateClient) => Promise<unknown>): HeavyStep["prepare"] => {
  return async (client) => () => run(client);
};

/** Each one finds the store as the one before has left it. */
const requests: readonly HeavyStep[] = [
  {
    title: "read of all keys",
    prepare: async (client) => {
      await writeKeys(client, keys, {});
      return () => client.kv.get(all, { prefix: true });
    },
  },
  {
    title: "the same, sorted by value",
    prepare: now(({ kv }) => kv.get(all, { prefix: true, sortBy: "value" })),
  },
  {
    title: "a put and a read of all keys in one transaction",
    prepare: now((client) =>
      client
        .txn()
        .then(put("/bench/one", "value"), get(all, { prefix: true }))
        .commit(),
    ),
  },
  { title: "watch of all keys from the first revision", prepare: now(catchUp) },
  { title: "hash", prepare: now(({ maintenance }) => maintenance.hashKv()) },
  { title: "snapshot", prepare: now(readSnapshot) },
  {
    title: "delete that returns all keys",
    prepare: now(({ kv }) => kv.delete(all, { prefix: true, prevKv: true })),
  },
  {
    title: "compaction that drops them",
    prepare: async (client) => {
      const { header } = await client.kv.get("/bench/one");
      return () => client.kv.compact(header!.revision, { physical: true });
    },
  },
  {
    title: "end of a lease with all keys",
    prepare: async (client) => {
      const { id } = await client.leases.grant(3_600);
      await writeKeys(client, keys, { lease: id });
      return () => client.leases.revoke(id);
    },
  },
  {
    title: `list of ${leases.toLocaleString("en")} leases`,
    prepare: async (client) => {
      await inParallel(leases, grantsAtOnce, () => client.leases.grant(3_600));
      return () => client.leases.list();
    },
  },
];

async function catchUp(client: QuorateClient): Promise<void> {
  let events = 0;
  for await (const batch of client.watch(all, { prefix: true, startRevision: 1 })) {
    events += batch.events.length;
    if (events >= keys) return;
  }
}

async function readSnapshot({ maintenance }: QuorateClient): Promise<void> {
  for await (const _ of maintenance.snapshot());
}

/** Returns a table for the docs. */
export async function measureSteps({ options, say }: Bench, binary: ServerBinary): Promise<string> {
  await using directory = await makeTempDir("bench-steps", options.directory);
  const report = join(directory.path, "delay.json");
  const launch = watchedLaunch(binary, report);
  await using cluster = await startBenchCluster("ours", launch, { members: 1, under: options.directory });
  const cells = [[`one request, ${keys.toLocaleString("en")} keys`, "longest turn"]];
  await using client = connect({ endpoints: cluster.endpoints, timeouts: { callMs } });
  for (const { title, prepare } of requests) {
    const run = await prepare(client);
    cluster.processes.signal(0, "SIGUSR2");
    await run();
    cluster.processes.signal(0, "SIGUSR2");
    const { longestTurn } = await readReport(report);
    await rm(report);
    say(`${title}: ${longestTurn.toFixed(1)} ms`);
    cells.push([title, `${longestTurn.toFixed(0)} ms`]);
  }
  return markdownTable(cells);
}
