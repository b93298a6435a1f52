/** What a standby costs and how fast it takes over, over a link of 80 ms (there and back). Its figures need a quiet host. */
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "../../../src/client/index.js";
import { freePorts } from "../../../test/support/network/ports.js";
import { startRelayThread } from "../../../test/support/network/relay-thread.js";
import {
  clientEndpoint,
  clientUrl,
  planCluster,
  startMember,
} from "../../../test/support/processes/cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { Writers } from "../../workloads/writers.js";
import { caughtUp, switchOver } from "./standby.js";

export interface StandbyFarReport {
  /** Puts a second at half load, without and with a standby. */
  readonly aloneRate: number;
  readonly followedRate: number;
  /** Longest time without a write for a client with both sites in its list, ms. */
  readonly plannedGapMs: number;
  /** From the command to the first write after a loss, ms. */
  readonly promotionMs: number;
}

const oneWayMs = 40;
const writers = 16;
const measuredMs = 8_000;

export async function runStandbyFar(
  binary: ServerBinary,
  log: (line: string) => void,
): Promise<StandbyFarReport> {
  const { members, directory } = await planCluster(2);
  const [near, far] = [members[0]!, members[1]!];
  const [port] = await freePorts(1);
  const link = await startRelayThread(port!, near.clientPort, oneWayMs);
  const url = `http://127.0.0.1:${port}`;
  // The standby reaches the primary only through the link.
  const advertised = ["--advertise-client-urls", url];
  const running = [startMember(binary, near, { members: [near], extraArgs: advertised })];
  const [a, b] = [near, far].map((member) => connect({ endpoints: [clientEndpoint(member)] }));
  try {
    await running[0]!.healthy();
    const most = await rateOf(near, 0);
    const restMs = Math.round((1_000 * writers) / (most / 2));
    log(`${most} puts a second at most`);
    const aloneRate = await rateOf(near, restMs);
    running.push(startMember(binary, far, { members: [far], extraArgs: ["--standby-of", url] }));
    await caughtUp(b!);
    const followedRate = await rateOf(near, restMs);
    await caughtUp(b!);

    const plannedGapMs = await longestGap([clientEndpoint(near), clientEndpoint(far)], () => switchOver(b!));
    await a!.standby.begin([clientUrl(far)]);
    await caughtUp(a!);
    await running[1]!.process.kill();
    const startedMs = performance.now();
    await a!.standby.promote();
    await a!.kv.put("first write", "1");
    const promotionMs = Math.round(performance.now() - startedMs);
    return { aloneRate, followedRate, plannedGapMs, promotionMs };
  } finally {
    await Promise.all([a!.close(), b!.close()]);
    await Promise.all(running.map(({ process }) => process.kill()));
    await link.stop();
    await directory.remove();
  }
}

async function rateOf(member: Parameters<typeof clientEndpoint>[0], restMs: number): Promise<number> {
  const load = new Writers(
    { endpoints: [clientEndpoint(member)] },
    { count: writers, valueBytes: 256, restMs },
  );
  await load.acknowledge(500);
  const [from, startedMs] = [load.acknowledged.length, performance.now()];
  await delay(measuredMs);
  const rate = (1_000 * (load.acknowledged.length - from)) / (performance.now() - startedMs);
  await load.stop();
  return Math.round(rate);
}

/** Writes all the time while `work` runs, and a little longer. */
async function longestGap(endpoints: readonly string[], work: () => Promise<unknown>): Promise<number> {
  await using client = connect({ endpoints });
  let lastMs = performance.now();
  let longestMs = 0;
  let isOver = false;
  const writes = (async () => {
    for (let at = 0; !isOver; at++) {
      await client.kv.put("gap", `${at}`);
      longestMs = Math.max(longestMs, performance.now() - lastMs);
      lastMs = performance.now();
    }
  })();
  await delay(500);
  await work();
  await delay(1_000);
  isOver = true;
  await writes;
  return Math.round(longestMs);
}
