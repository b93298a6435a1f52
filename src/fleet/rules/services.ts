/**
 * Decides whether the services of a machine can spare it. Machines that hold a slot count as gone, in whatever group.
 *
 * Example: shop has one instance on each of A, B and C, and its minimum is 1. A may reboot, and so may B. C waits until one of them is healthy
 * again. If A returns and shop fails its check there, B and C wait for A, because the update may be the cause.
 */
import { type Instance, isHealthy, isWorking } from "./instances.js";
import { allReboots, drainOf, labelOf, type Reboot, shortfallsOf } from "./reboot.js";
import { allHolders, type Pair, RebootDataError } from "./semaphore.js";

export interface ServiceRefusal {
  /** "minimum": too few instances would be left. "recovery": the service has not survived the reboot of another machine. */
  readonly reason: "minimum" | "recovery";
  readonly text: string;
  readonly detail?: string | undefined;
}

/** Returns why the machine `id` must not reboot now. A sample of the instances is enough: see `instancesFor` in ../survey.ts. */
export function serviceRefusals(
  id: string,
  instances: readonly Instance[],
  pairs: readonly Pair[],
): readonly ServiceRefusal[] {
  const minimums = minimumsOf(instances.filter(({ machine }) => machine === id));
  if (minimums.size === 0) return [];
  const away = awayBeside(id, pairs);
  if (away instanceof RebootDataError)
    return [{ reason: "minimum", text: `it is not known which machines reboot: ${away.message}` }];
  const broken = away.reboots
    .filter(({ isRecovering }) => isRecovering)
    .flatMap((reboot) =>
      shortfallsOf(reboot, instances)
        .filter(({ service }) => minimums.has(service))
        .map(({ text, detail }): ServiceRefusal => {
          return { reason: "recovery", text: `${labelOf(reboot)} has rebooted, and ${text}`, detail };
        }),
    );
  const short = [...minimums].flatMap(([service, minimum]) => {
    const others = instances.filter((one) => one.service === service && one.machine !== id);
    return belowMinimum(service, minimum, others, away) ?? [];
  });
  return [...broken, ...short];
}

/** The minimum of each service that the reboot of these instances would weaken. */
export function minimumsOf(own: readonly Instance[]): ReadonlyMap<string, number> {
  const minimums = new Map<string, number>();
  for (const { service, minimum } of own.filter(isWorking))
    minimums.set(service, Math.max(minimums.get(service) ?? 0, minimum));
  return minimums;
}

export interface Away {
  /** The other machines whose instances do not count. */
  readonly machines: ReadonlySet<string>;
  /** Those of the other machines that hold a slot. */
  readonly reboots: readonly Reboot[];
}

/**
 * A machine that has a slot also counts on a holder that is back or was refused, because that one must ask again before it reboots. Otherwise
 * two machines that have postponed their reboots could wait for each other for ever.
 */
export function awayBeside(id: string, pairs: readonly Pair[]): Away | RebootDataError {
  try {
    const machines = new Set(allHolders(pairs));
    const hasSlot = machines.delete(id);
    const reboots = allReboots(pairs).filter(({ machine }) => machines.has(machine));
    const staying = reboots.filter(({ phase }) => phase === "back" || phase === "refused");
    for (const { machine } of staying)
      if (hasSlot && drainOf(machine, pairs) === undefined) machines.delete(machine);
    return { machines, reboots };
  } catch (error) {
    if (!(error instanceof RebootDataError)) throw error;
    return error;
  }
}

/** True if an instance on another machine counts for the minimum. */
export function isSpare(instance: Instance, away: Away): boolean {
  return isHealthy(instance) && !away.machines.has(instance.machine);
}

function belowMinimum(
  service: string,
  minimum: number,
  others: readonly Instance[],
  away: Away,
): ServiceRefusal | undefined {
  // The records of a machine end while it is down, but the service still lives there.
  const rebooting = away.reboots.filter(({ services }) => services.some(([name]) => name === service));
  if (others.length === 0 && rebooting.length === 0) return undefined;
  const spare = others.filter((other) => isSpare(other, away)).length;
  if (spare >= minimum) return undefined;
  const absent = others.find((other) => !isSpare(other, away)) ?? rebooting[0];
  const lack = `the service ${service} would have ${spare} healthy instances, and needs ${minimum}`;
  if (absent === undefined) return { reason: "minimum", text: lack };
  const isSick = "reason" in absent && !away.machines.has(absent.machine);
  const text = `${lack}; ${labelOf(absent)} ${isSick ? "is not healthy" : "holds a slot"}`;
  return { reason: "minimum", text, ...(isSick && { detail: absent.reason }) };
}
