/**
 * A fleet of machines reboots through the members' FleetLock while members are killed. Never may more machines be away than
 * the group has slots, and each machine has its turn.
 */
import { setTimeout as delay } from "node:timers/promises";
import { airlockKey, parseAirlock } from "../../src/fleet/rules/semaphore.js";
import { deferred } from "../../test/support/cleanup.js";
import { rebootOnce } from "../../test/support/clients/fleet-lock-client.js";
import { ProcessCluster } from "../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../test/support/processes/server-binary.js";
import { within } from "../../test/support/within.js";

export interface RebootOptions {
  readonly machines: number;
  readonly slots: number;
  /** How often each machine reboots. */
  readonly rounds: number;
  readonly rebootMs: number;
  /** Pause of a machine before it asks again. */
  readonly askMs: number;
  /** Time from the return of a killed member to the end of the next one. */
  readonly killEveryMs: number;
  readonly timeoutMs: number;
  readonly log: (line: string) => void;
}

export interface RebootReport {
  readonly reboots: number;
  readonly kills: number;
  /** Most machines that were away at once. */
  readonly awayMax: number;
  /** Requests that were refused or had no answer. */
  readonly failures: number;
}

const group = "fleet";
const requestTimeoutMs = 5_000;

export async function runReboots(binary: ServerBinary, options: RebootOptions): Promise<RebootReport> {
  const extraArgs = [`--fleetlock-groups=${group}=${options.slots}`, "--fleetlock-machine-id=store"];
  await using cluster = await ProcessCluster.start(binary, { count: 3, extraArgs });
  const done = new AbortController();
  await using _ = deferred(() => done.abort());
  let awayNow = 0;
  let awayMax = 0;
  let reboots = 0;
  const reboot = async (): Promise<void> => {
    awayNow++;
    awayMax = Math.max(awayMax, awayNow);
    await delay(options.rebootMs);
    awayNow--;
    reboots++;
    if (reboots % options.machines === 0) options.log(`${reboots} reboots`);
  };
  const base = (): string =>
    `http://${cluster.endpoint(Math.floor(Math.random() * cluster.count))}/fleetlock`;
  const machine = async (id: string): Promise<number> => {
    let failures = 0;
    const own = { id, group, base, askMs: options.askMs, timeoutMs: requestTimeoutMs, signal: done.signal };
    for (let round = 0; round < options.rounds; round++) failures += await rebootOnce(own, reboot);
    return failures;
  };
  const killing = killOneByOne(cluster, options.killEveryMs, done.signal);
  const names = Array.from({ length: options.machines }, (_, at) => `machine-${at + 1}`);
  const fleet = Promise.all(names.map(machine));
  // Killing ends only after the fleet, unless a member does not come back.
  const first = Promise.race([fleet, killing.then(() => fleet)]);
  const failures = await within(options.timeoutMs, "turn of every machine", first);
  done.abort();
  const kills = await killing;
  await using client = cluster.connect();
  const { kvs } = await client.kv.get(airlockKey(group));
  const { holders } = parseAirlock(airlockKey(group), Buffer.from(kvs[0]!.value).toString());
  if (holders.length > 0)
    throw new Error(`these machines are back and still hold a slot: ${holders.join(", ")}`);
  if (awayMax > options.slots) throw new Error(`${awayMax} machines were away at once`);
  return { reboots, kills, awayMax, failures: failures.reduce((sum, count) => sum + count, 0) };
}

/** Kills one member after the other, and returns how many when `done` is aborted. */
async function killOneByOne(cluster: ProcessCluster, everyMs: number, done: AbortSignal): Promise<number> {
  for (let kills = 0; ; kills++) {
    await delay(everyMs, undefined, { signal: done }).catch(() => {});
    if (done.aborted) return kills;
    const at = kills % cluster.count;
    await cluster.kill(at);
    cluster.restart(at);
    await cluster.healthy(at);
  }
}
