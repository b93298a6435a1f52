/** Measures what a token costs: the same requests with authentication off and on, in turns on the same cluster. */
import { connect } from "../../src/client/index.js";
import { postJson } from "../../test/support/clients/http-post.js";
import { type Bench, fill, loadOf, measureLoad, measureRow, startClusters } from "../harness/measure.js";
import type { BenchCluster, Launches } from "../harness/servers.js";
import type { RowResult } from "../report/results.js";
import { loadKeys, type TokenRow } from "./rows.js";

const auth = { user: "root", password: "secret" };
const runMs = { full: 3_000, quick: 700 } as const;

export async function measureTokens(
  bench: Bench,
  launches: Launches,
  rows: readonly TokenRow[],
  finished: (row: RowResult) => void,
): Promise<void> {
  await using clusters = await startClusters(bench, launches, 1);
  for (const cluster of clusters) {
    await fill(bench, cluster, { keys: loadKeys });
    await addRoot(cluster);
  }
  for (const row of rows) {
    const measure = async (cluster: BenchCluster) => ({
      withToken: await shareWithToken(bench, cluster, row.workload),
    });
    finished(await measureRow(bench, clusters, row, measure, { warmUpRuns: 1 }));
  }
}

async function addRoot({ endpoints }: BenchCluster): Promise<void> {
  await using client = connect({ endpoints });
  await client.auth.userAdd(auth.user, auth);
  await client.auth.roleAdd(auth.user);
  await client.auth.userGrantRole(auth.user, auth.user);
}

/** Returns the requests a second with a token, in percent of those without. */
async function shareWithToken(bench: Bench, cluster: BenchCluster, workload: "put" | "get"): Promise<number> {
  const { endpoints } = cluster;
  const durationMs = bench.options.quick ? runMs.quick : runMs.full;
  const load = loadOf(bench.options, { workload, clients: 100, connections: 10, durationMs });
  const without = await measureLoad(bench, cluster, load);
  await using client = connect({ endpoints, auth });
  await client.auth.enable();
  const { body } = await postJson(`http://${endpoints[0]}/v3/auth/authenticate`, {
    name: auth.user,
    password: auth.password,
  });
  const { token } = body as { readonly token: string };
  const withToken = await measureLoad(bench, cluster, { ...load, token });
  await client.auth.disable();
  return (100 * withToken.throughput) / without.throughput;
}
