/**
 * Reads the records of instances that a question needs, and skips the others. So its cost grows with the number of services, and not with
 * that of the machines.
 */
import { keyAfter } from "../base/collections/key-interval.js";
import { rebootLimits } from "./limits.js";
import type { RebootStore } from "./reboot-store.js";
import {
  type Instance,
  isHealthy,
  machineFolder,
  readInstance,
  serviceFolder,
  servicesPrefix,
} from "./rules/instances.js";
import type { Reboot } from "./rules/reboot.js";
import { escapeQuery, type Pair, RebootDataError } from "./rules/semaphore.js";
import { type Away, awayBeside, isSpare, minimumsOf } from "./rules/services.js";

type Records = Pick<RebootStore, "page">;

/**
 * A sample on which the rules decide about `machine` as they would on all instances. It has those of the machine, those of the machines that are
 * back from a reboot, and enough others of the machine's services. Errors of all functions here: RebootDataError, and those of the store.
 */
export async function instancesFor(
  store: Records,
  machine: string,
  pairs: readonly Pair[],
): Promise<readonly Instance[]> {
  const own = await instancesOn(store, machine);
  const away = awayBeside(machine, pairs);
  if (own.length === 0 || away instanceof RebootDataError) return own;
  const sample = [...own, ...(await instancesAfter(store, away.reboots))];
  for (const [service, minimum] of minimumsOf(own))
    sample.push(...(await othersOf(store, { service, minimum, machine }, away)));
  return distinct(sample);
}

/** The instances of the machines that have come back from these reboots. */
export async function instancesAfter(
  store: Records,
  reboots: readonly Reboot[],
): Promise<readonly Instance[]> {
  const returned = reboots.filter(({ isRecovering }) => isRecovering);
  const found: Instance[] = [];
  for (const reboot of returned) found.push(...(await instancesOf(store, reboot)));
  return distinct(found);
}

/** The instances of the services that a reboot remembers. */
export async function instancesOf(
  store: Records,
  { machine, services }: Reboot,
): Promise<readonly Instance[]> {
  const found: Instance[] = [];
  for (const [service] of services)
    for await (const instance of scan(store, machineFolder(service, machine))) addBounded(found, instance);
  return found;
}

/** In each service, it jumps to the machine's records, and from there to the next service. */
export async function instancesOn(store: Records, machine: string): Promise<readonly Instance[]> {
  const skip = (last: string, folder: string): string | undefined => {
    const own = `${folder}${escapeQuery(machine)}/`;
    return last.startsWith(own) ? undefined : last < own ? own : endOf(folder);
  };
  const found: Instance[] = [];
  for await (const instance of scan(store, servicesPrefix, skip))
    if (instance.machine === machine) addBounded(found, instance);
  return found;
}

/** The services that have instances, but no healthy one. */
export async function servicesDown(store: Records): Promise<readonly string[]> {
  const down: string[] = [];
  let up: string | undefined;
  const skip = (_last: string, folder: string) =>
    up && folder === serviceFolder(up) ? endOf(folder) : undefined;
  for await (const instance of scan(store, servicesPrefix, skip)) {
    const { service } = instance;
    if (service !== up && service !== down.at(-1)) down.push(service);
    if (service !== up && isHealthy(instance)) up = down.pop();
  }
  return down;
}

export function allInstances(store: Records): Promise<Instance[]> {
  return Array.fromAsync(scan(store, servicesPrefix));
}

/** The first instances of a service on other machines, until they suffice. One that does not count shows why they may not. */
async function othersOf(
  store: Records,
  { service, minimum, machine }: Pick<Instance, "service" | "minimum" | "machine">,
  away: Away,
): Promise<readonly Instance[]> {
  const spare: Instance[] = [];
  const absent: Instance[] = [];
  for await (const instance of scan(store, serviceFolder(service))) {
    if (instance.machine === machine) continue;
    if (isSpare(instance, away)) spare.push(instance);
    else absent[0] ??= instance;
    if (spare.length >= minimum) break;
  }
  return [...absent, ...spare];
}

/**
 * Yields the instances below a folder. After each page, `skip` gets its last key and that key's service folder, and may name a later key to
 * continue at. Pages grow while nothing is skipped.
 */
async function* scan(
  store: Records,
  folder: string,
  skip?: (last: string, serviceFolder: string) => string | undefined,
): AsyncGenerator<Instance> {
  const { pageKeysMin, pageKeysMax } = rebootLimits;
  for (let start = folder, limit: number = pageKeysMin; ;) {
    const { pairs, more } = await store.page(start, endOf(folder), limit);
    yield* pairs.flatMap((pair) => readInstance(pair) ?? []);
    if (!more) return;
    const last = pairs.at(-1)!.key;
    const slash = last.indexOf("/", servicesPrefix.length);
    const later = slash < 0 ? undefined : skip?.(last, last.slice(0, slash + 1));
    start = later ?? keyAfter(last);
    limit = later === undefined ? Math.min(2 * limit, pageKeysMax) : pageKeysMin;
  }
}

/** "0" follows "/". */
function endOf(folder: string): string {
  return `${folder.slice(0, -1)}0`;
}

function addBounded(found: Instance[], instance: Instance): void {
  if (found.push(instance) > rebootLimits.instancesOnMachineMax)
    throw new RebootDataError(
      `more than ${rebootLimits.instancesOnMachineMax} instances name the machine ${instance.machine}`,
    );
}

/** An instance that was read twice must count once. The later read is kept. */
export function distinct(instances: readonly Instance[]): readonly Instance[] {
  const named = instances.map(
    (one) => [JSON.stringify([one.service, one.machine, one.address]), one] as const,
  );
  return [...new Map(named).values()];
}
