/** Accidents around watermarks (src/core/identity/watermarks.ts), in both cluster states. */
import { stepsIn } from "../../support/manual/advised-commands.js";
import { Violation } from "../checks/violation.js";
import { listed } from "./copies.js";
import type { Host } from "./host.js";
import type { Operator } from "./operator.js";
import type { Site } from "./site.js";
import type { World } from "./world.js";

/** The manual's promise: a member that has heard from another one for so long knows how far that one has got. */
const hearingSeconds = 10;

/**
 * One member returns to a snapshot, beside one that lags, while the only one with all writes is down. Nobody may serve until that one is
 * back, or the operator has accepted the loss. Returns true for the latter.
 */
export async function revertBesideLaggard(world: World, site: Site, operator: Operator): Promise<boolean> {
  const { dice } = world;
  const needed = dice.pick(site.hosts);
  const reverted = dice.pick(site.hosts.filter((host) => host !== needed));
  const laggard = site.hosts.find((host) => host !== needed && host !== reverted)!;
  const snapshot = reverted.volume.copy();
  await write(world, site, needed);
  await world.pause(hearingSeconds);
  const restartsLaggard = dice.chance(0.5);
  if (restartsLaggard) laggard.stop();
  else site.namespace.cutOff([laggard.address]);
  const key = await write(world, site, needed);
  needed.stop();
  reverted.mount(snapshot);
  site.namespace.heal();
  for (const host of [reverted, laggard]) host.start();
  for (let seconds = 0; seconds < 8; seconds++) {
    if (dice.chance(0.1) && seconds < 4) dice.pick([reverted, laggard]).crash();
    await Promise.all([world.pause(1), ...[reverted, laggard].map((host) => checkHas(site, host, key))]);
  }
  const [problem] = await operator.problemsAt(laggard);
  if (problem?.text.endsWith(`waits for ${needed.name}`) !== true)
    throw new Violation("advice", `why does not name ${needed.label}`);
  const isLost = dice.chance(0.4);
  if (isLost) {
    needed.mount();
    for (const step of stepsIn(problem.advice)) await operator.take(step, site, laggard, laggard.clientUrl);
    if (!(await world.soon(20, async () => (await site.write(laggard)) !== undefined)))
      throw new Violation("advice", "its command has not accepted the loss");
  }
  site.start();
  if (isLost) return true;
  if (!(await world.soon(30, () => site.isWhole())))
    throw new Violation("rebuild", `the cluster has not rebuilt ${reverted.label} by itself`);
  for (const host of site.hosts) await checkHas(site, host, key);
  return false;
}

/** Hosts go back to the last release and forth again, in any order. A release without watermarks must cause no alarm later (host.ts). */
export async function changeReleases(world: World, site: Site): Promise<void> {
  const change = async (host: Host, runsLastRelease: boolean): Promise<void> => {
    host.runsLastRelease = runsLastRelease;
    host.crash();
    await world.pause(world.dice.exponential(3));
  };
  for (let count = 0; count < 5; count++) await change(world.dice.pick(site.hosts), world.dice.chance(0.6));
  for (const host of site.hosts) await change(host, false);
}

async function write(world: World, site: Site, host: Host): Promise<string> {
  if (await world.soon(30, async () => (await site.write(host)) !== undefined)) return site.written.at(-1)!;
  throw new Violation("liveness", `${host.label} accepts no write`);
}

async function checkHas(site: Site, host: Host, key: string): Promise<void> {
  if ((await site.read(host))?.includes(key) === false)
    throw new Violation("kept writes", `${host.label} serves without ${listed([key])}`);
}
