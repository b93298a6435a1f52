/** A fleet updates itself while members are killed, and no call to its services fails. Then a bad update stops at its first host. */
import { deepStrictEqual, equal, ok } from "node:assert/strict";
import type { MachineStatus } from "../../../src/fleet/rules/status.js";
import { poll } from "../../../test/support/polling.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import type { Scenario } from "../scenario.js";
import { Fleet, type FleetOptions } from "./fleet.js";
import { brokenReason, type Host } from "./host.js";
import { commonService, groups } from "./layout.js";
import { FleetStore, patience } from "./store.js";

export interface RolloutOptions extends FleetOptions {
  /** At most, spread over the good update. Every other one hits the leader. */
  readonly kills: number;
}

/** Hosts that have found the good update, and wait or reboot. Zincati's hosts too find an update at different times. */
const updatingMax = 20;

export const fleetScenario: Scenario = {
  name: "fleet",
  about:
    "200 hosts with ten services reboot in turn while members are killed: no call fails, and a bad update stops at the first host",
  run: ({ binary, rounds, log }) =>
    runFleet(binary, {
      hosts: rounds ?? 200,
      slots: 3,
      drainMs: 3_000,
      checkIntervalMs: 20_000,
      kills: 10,
      log,
    }),
};

export async function runFleet(binary: ServerBinary, options: RolloutOptions) {
  await using store = await FleetStore.start(binary);
  await using fleet = await Fleet.start(store, options);
  const startedMs = performance.now();
  const kills = await fleet.watching(rollGoodUpdate(fleet, options));
  const updateSeconds = Math.round((performance.now() - startedMs) / 1_000);
  const idleChecks = await fleet.watching(checkIdle(fleet));
  const refusals = await fleet.watching(rollBadUpdate(fleet));
  const { lists, calls, ...others } = fleet.gateway.figures;
  const reboots = fleet.hosts.filter(({ release }) => release !== "first").length;
  const judged = { reboots, kills, lists, calls, idleChecks, refusals };
  return { judged, updateSeconds, downMax: fleet.downMax, ...others };
}

/** Returns the number of kills. */
async function rollGoodUpdate(fleet: Fleet, { kills, log }: RolloutOptions): Promise<number> {
  const { hosts, store } = fleet;
  // The hosts of the scarce services come first, so they compete for their last spare instances.
  const outdated = hosts.values();
  const updates = Array.from({ length: updatingMax }, async () => {
    for (const host of outdated) {
      await host.waitForTurn();
      await fleet.reboot(host, "good");
    }
  });
  let kill = 0;
  const killing = async (): Promise<void> => {
    for (; kill < kills; kill++) {
      const due = Math.floor((kill * hosts.length) / kills) + 1;
      await until(fleet, `${due} reboots`, () => rebootsOf(fleet) >= due);
      if (kill > 0 && rebootsOf(fleet) === hosts.length) return;
      const role = kill % 2 === 0 ? "leader" : "follower";
      log(`${rebootsOf(fleet)} reboots; killing a ${role}`);
      await store.killAndRestart(role);
    }
  };
  // A rollout that hangs must fail, however long a whole one takes.
  const progress = async (): Promise<void> => {
    for (let count = 1; count <= hosts.length; count++)
      await until(fleet, `${count} reboots`, () => rebootsOf(fleet) >= count);
  };
  await Promise.all([...updates, killing(), progress()]);
  await until(fleet, "free slots", async () => (await machinesOf(fleet)).length === 0);
  return kill;
}

/** Returns the number of checks that have run without a write. */
async function checkIdle(fleet: Fleet): Promise<number> {
  const { hosts, store } = fleet;
  const revision = await store.revision();
  const before = hosts.map(({ checks }) => checks);
  const checksOf = (host: Host, at: number): number => host.checks - before[at]!;
  await until(fleet, "two checks of each instance", () =>
    hosts.every((host, at) => checksOf(host, at) >= 2 * host.plan.services.length),
  );
  equal(await store.revision(), revision, "the idle fleet has written");
  return hosts.reduce((sum, host, at) => sum + checksOf(host, at), 0);
}

/** Returns the number of refusals. */
async function rollBadUpdate(fleet: Fleet): Promise<number> {
  const { hosts, options } = fleet;
  const askAll = (some: readonly Host[]) => Promise.all(some.map((host) => host.ask()));
  // As many hosts as there are slots can get an update before the first has returned.
  await fleet.setSlots((group) => (group === groups[0] ? 1 : 0));
  const answers = await askAll(hosts);
  const [first, ...more] = hosts.filter((_, at) => answers[at] === undefined);
  ok(
    first !== undefined && more.length === 0,
    `${answers.filter((one) => !one).length} hosts got the one slot`,
  );
  await fleet.reboot(first, "bad");

  // Now only the broken service holds the others back.
  await fleet.setSlots(() => options.slots);
  const others = hosts.filter((host) => host !== first);
  const cause = `${commonService} at ${first.addresses[0]} is unhealthy: ${brokenReason}`;
  const refusal = `${first.plan.name} [${first.plan.id}] has rebooted, and ${cause}`;
  await checkNamed(fleet, first, cause);
  // FleetLock's answers lack the output of the check.
  const texts = (await askAll(others)).map((text) => text?.replace(/ is unhealthy$/, `$&: ${brokenReason}`));
  deepStrictEqual(new Set(texts), new Set([refusal]));
  options.log(`the bad update has stopped: ${refusal}`);

  first.release = "good";
  const isFree = async () => (await machinesOf(fleet)).every(({ state }) => state === "waits");
  await until(fleet, "free slot after the repair", isFree);
  return 2 * others.length;
}

/** The status and each member's metrics name the host and the cause. */
async function checkNamed(fleet: Fleet, { plan }: Host, cause: string): Promise<void> {
  await until(fleet, `status of ${plan.name}: ${cause}`, async () => {
    const [holder, ...more] = (await machinesOf(fleet)).filter(({ state }) => state !== "waits");
    equal(more.length, 0, "further hosts hold a slot");
    equal(holder?.host, plan.name);
    return holder?.state === "recovers" && holder.reason === cause;
  });
  const labels = `group="${plan.group}",host="${plan.name}",problem="unhealthy",service="${commonService}"`;
  await until(fleet, `metric with ${labels}`, async () => {
    const members = await fleet.store.metric("quorate_reboot_recovery_seconds");
    const labelsOf = (line: string) => /\{(.*)\}/.exec(line)![1]!.split(",").sort().join();
    return members.every((lines) => lines.map(labelsOf).join("\n") === labels);
  });
}

async function machinesOf({ store }: Fleet): Promise<readonly MachineStatus[]> {
  const status = JSON.parse(await store.command("reboot", "status", "--write-out=json")) as {
    groups: readonly { machines: readonly MachineStatus[] }[];
  };
  return status.groups.flatMap(({ machines }) => machines);
}

function rebootsOf({ hosts }: Fleet): number {
  return hosts.reduce((sum, { reboots }) => sum + reboots, 0);
}

async function until(fleet: Fleet, what: string, isReached: () => boolean | Promise<boolean>): Promise<void> {
  const look = () => {
    fleet.ended.throwIfAborted();
    return isReached();
  };
  const failure = async () => `waited in vain for: ${what}\n${await fleet.store.command("reboot", "status")}`;
  await poll(look, patience, failure);
}
