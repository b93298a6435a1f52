/** A hundred thousand leases expire within one second: all must be revoked within seconds, while puts continue. */

import { setTimeout as delay } from "node:timers/promises";
import { connect } from "../../../src/client/index.js";
import { deferred } from "../../../test/support/cleanup.js";
import { inParallel, RawClient } from "../../../test/support/clients/raw-client.js";
import { cpuSeconds } from "../../../test/support/processes/proc.js";
import { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { percentileOf } from "../../../test/support/statistics.js";
import { verifyNoErrors } from "../../checkers/verify.js";

export interface LeaseMassOptions {
  readonly members: 1 | 3;
  readonly leases: number;
  /** Time from the first grant to the expiry of all leases. It must be longer than granting takes. */
  readonly lifeSeconds: number;
  /** All leases must be revoked within so many ms after the last one expired. */
  readonly goneMsMax: number;
  readonly putters: number;
  readonly log: (line: string) => void;
}

export interface LeaseMassReport {
  readonly leases: number;
  readonly keys: number;
  /** From the expiry of the last lease until all are revoked. */
  readonly goneMs: number;
  /**
   * CPU time of the leader from the first expiry until all are revoked, puts included. On a busy host it
   * says more than `goneMs`.
   */
  readonly leaderCpuMs: number;
  readonly putsBefore: Latencies;
  readonly putsMeanwhile: Latencies;
}

export interface Latencies {
  readonly count: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
}

const grantsAtOnce = 1_000;
/** One in so many leases has a key. */
const leasesPerKey = 10;
const metricPollMs = 50;
const prefix = "mass/";
const revokedMetric = /^etcd_debugging_lease_revoked_total (\S+)$/m;

interface Put {
  readonly endedMs: number;
  readonly tookMs: number;
}

export async function runLeaseMass(
  binary: ServerBinary,
  options: LeaseMassOptions,
): Promise<LeaseMassReport> {
  await using cluster = await ProcessCluster.start(binary, { count: options.members });
  await using client = cluster.connect();
  let over = false;
  const puts: Put[] = [];
  let putters: Promise<void> | undefined;
  try {
    const leader = await cluster.leader();
    const endMs = performance.now() + options.lifeSeconds * 1_000;
    const keys = await grantAll(cluster.endpoint(leader), options, endMs);
    const grantedMs = performance.now();
    if (grantedMs > endMs - 5_000) throw new Error("granting took too long: increase lifeSeconds");
    options.log(
      `granted ${options.leases}, ${((endMs - grantedMs) / 1_000).toFixed(1)} s before they expire`,
    );
    const shares = Array.from({ length: options.putters }, (_, at) =>
      put(cluster.endpoints, at, puts, () => over),
    );
    putters = Promise.all(shares).then(() => undefined);
    putters.catch(() => undefined);
    const metrics = `http://${cluster.endpoint(leader)}/metrics`;
    const { pid } = cluster.process(leader);
    await delay(Math.max(0, endMs - performance.now()));
    const cpuBefore = cpuSeconds(pid);
    const goneAtMs = await allRevoked(metrics, options.leases, endMs + 1_000 + options.goneMsMax);
    const leaderCpuMs = Math.round(1_000 * (cpuSeconds(pid) - cpuBefore));
    over = true;
    await putters;
    const { leases } = await client.leases.list();
    const { count } = await client.kv.get(prefix, { prefix: true, countOnly: true });
    if (leases.length > 0 || count > 0n)
      throw new Error(`${leases.length} leases and ${count} keys are left`);
    verifyNoErrors(cluster);
    const report = {
      leases: options.leases,
      keys,
      goneMs: Math.round(goneAtMs - (endMs + 1_000)),
      leaderCpuMs,
      putsBefore: latencies(puts.filter(({ endedMs }) => endedMs < endMs)),
      putsMeanwhile: latencies(puts.filter(({ endedMs }) => endedMs >= endMs)),
    };
    options.log(`${options.members} members: ${JSON.stringify(report)}`);
    return report;
  } finally {
    over = true;
    await putters?.catch(() => undefined);
  }
}

/** Grants leases that all expire in the second that begins at `endMs`. Returns the number of attached keys. */
async function grantAll(endpoint: string, options: LeaseMassOptions, endMs: number): Promise<number> {
  const client = await RawClient.connect(endpoint);
  await using _ = deferred(() => client.close());
  await inParallel(options.leases, grantsAtOnce, async (at) => {
    const id = BigInt(at + 1);
    await client.grant(id, Math.ceil((endMs - performance.now()) / 1_000));
    if ((at + 1) % leasesPerKey === 0) await client.put(`${prefix}${id}`, id);
  });
  return Math.floor(options.leases / leasesPerKey);
}

async function put(
  endpoints: readonly string[],
  at: number,
  puts: Put[],
  isOver: () => boolean,
): Promise<void> {
  await using client = connect({ endpoints: [endpoints[at % endpoints.length]!], learnEndpoints: false });
  while (!isOver()) {
    const startedMs = performance.now();
    await client.kv.put(`put/${at}`, "v".repeat(100));
    const endedMs = performance.now();
    puts.push({ endedMs, tookMs: endedMs - startedMs });
  }
}

/** Returns the time at which the member's metric had counted all revoked leases. */
async function allRevoked(metrics: string, leases: number, untilMs: number): Promise<number> {
  for (;;) {
    const text = await (await fetch(metrics)).text();
    const revoked = Number(revokedMetric.exec(text)?.[1]);
    const nowMs = performance.now();
    if (revoked >= leases) return nowMs;
    if (nowMs > untilMs) throw new Error(`${revoked} of ${leases} leases are revoked, the others are late`);
    await delay(metricPollMs);
  }
}

function latencies(puts: readonly Put[]): Latencies {
  const times = puts.map(({ tookMs }) => tookMs);
  if (times.length === 0) throw new Error("no put was answered");
  const at = (part: number): number => Math.round(10 * percentileOf(times, part)) / 10;
  return { count: times.length, p50Ms: at(0.5), p99Ms: at(0.99), maxMs: at(1) };
}
