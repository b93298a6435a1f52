/**
 * The reboot of a machine with services. It has two keys beside the slot:
 *
 *     com.coreos.airlock/groups/<group>/quorate/reboots/<id>   how far it is, and which instances must return
 *     com.coreos.airlock/quorate/drains/<id>                   while it exists, the machine's registrars keep its instances out of discovery
 *
 * | Step | Phase | Drain |
 * |---|---|---|
 * | The machine gets its slot, and no answer yet | taken | draining |
 * | Its instances have left, and readers had time to notice | told | rebooting |
 * | It asks again instead, and is refused | refused | |
 * | It reports that it is back | back | |
 * | Its instances are healthy again, and the slot is free | | |
 *
 * A drain has a lease, so the instances return by themselves if the next step never comes.
 */
import { type Instance, isHealthy, isWorking } from "./instances.js";
import { quorumPrefix } from "./quorum.js";
import { airlockFolder, escapeQuery, type Pair, parseObject, RebootDataError } from "./semaphore.js";

/** The rules that a person can override. "times": the windows and the pause. */
export type Guard = "times" | "quorum" | "services";

export interface Reboot {
  readonly machine: string;
  readonly hostName: string;
  readonly phase: "taken" | "told" | "refused" | "back";
  /** True once it has come back without all its services. That stays through a second reboot, until they are healthy. */
  readonly isRecovering: boolean;
  /** When the phase began. */
  readonly sinceMs: number;
  /** The services of the machine, each with the number of its instances that must be healthy afterwards. */
  readonly services: readonly (readonly [name: string, healthy: number])[];
  /** The newest record of those instances before the reboot. Such a record can outlive its registrar, so only a later one counts. */
  readonly revision: number;
  readonly ignores: readonly Guard[];
}

export const drainsPrefix = `${quorumPrefix}drains/`;
export const drainKey = (machine: string): string => drainsPrefix + escapeQuery(machine);
export const rebootsPrefix = (group: string): string => `${airlockFolder(group)}quorate/reboots/`;
export const rebootKey = (group: string, machine: string): string =>
  rebootsPrefix(group) + escapeQuery(machine);

/** The values of a drain. */
export type DrainState = "draining" | "rebooting";

export function drainOf(machine: string, pairs: readonly Pair[]): Pair | undefined {
  const key = drainKey(machine);
  return pairs.find((pair) => pair.key === key);
}

/** The reboots of all groups. Errors: RebootDataError. */
export function allReboots(pairs: readonly Pair[]): readonly Reboot[] {
  return pairs.filter(({ key }) => /^[^/]+\/groups\/[^/]*\/quorate\/reboots\//.test(key)).map(parseReboot);
}

/** Errors: RebootDataError. */
export function parseReboot({ key, value }: Pair): Reboot {
  const { machine, hostName, phase, isRecovering, sinceMs, services, revision, ignores } = parseObject(
    key,
    value,
  );
  const isName = (name: unknown): name is string => typeof name === "string" && name.isWellFormed();
  const isValid =
    isName(machine) &&
    key.endsWith(`/reboots/${escapeQuery(machine)}`) &&
    typeof hostName === "string" &&
    ["taken", "told", "refused", "back"].includes(phase as string) &&
    typeof isRecovering === "boolean" &&
    [sinceMs, revision].every(Number.isFinite) &&
    Array.isArray(ignores) &&
    Array.isArray(services) &&
    services.every((one) => Array.isArray(one) && isName(one[0]) && Number.isInteger(one[1]));
  if (!isValid) throw new RebootDataError(`${key} is no record of a reboot`);
  return { machine, hostName, phase, isRecovering, sinceMs, services, revision, ignores } as Reboot;
}

/** Adds the machine's present instances to those that must return. */
export function remember(reboot: Reboot, own: readonly Instance[]): Reboot {
  const services = new Map(reboot.services);
  for (const [name, instances] of Map.groupBy(own, ({ service }) => service))
    services.set(name, Math.max(services.get(name) ?? 0, instances.filter(isWorking).length));
  return {
    ...reboot,
    hostName: own[0]?.hostName || reboot.hostName,
    services: [...services],
    revision: Math.max(reboot.revision, ...own.map(({ modRevision }) => modRevision)),
  };
}

/** A service that a machine does not serve as it did before its reboot. */
export interface Shortfall {
  readonly service: string;
  /** "missing": too few instances have registered again. */
  readonly problem: "unhealthy" | "missing";
  readonly text: string;
  /** The output of its check. */
  readonly detail?: string | undefined;
}

/** The text with its detail, for those who may list the services. */
export function detailed({ text, detail }: Pick<Shortfall, "text" | "detail">): string {
  return detail ? `${text}: ${detail}` : text;
}

/** Instances are counted, because they may return at other addresses. */
export function shortfallsOf(reboot: Reboot, instances: readonly Instance[]): readonly Shortfall[] {
  const own = instances.filter(({ machine }) => machine === reboot.machine);
  return reboot.services.flatMap(([service, count]): readonly Shortfall[] => {
    const found = own.filter((one) => one.service === service && one.modRevision > reboot.revision);
    if (found.filter(isHealthy).length >= count) return [];
    const sick = found.find(({ state }) => state === "unhealthy" || state === "unknown");
    if (sick === undefined)
      return [{ service, problem: "missing", text: `${service} has not registered again` }];
    return [
      {
        service,
        problem: "unhealthy",
        text: `${service} at ${sick.address} is unhealthy`,
        detail: sick.reason,
      },
    ];
  });
}

/** How people know the machine. */
export function labelOf({ machine, hostName }: Pick<Reboot, "machine" | "hostName">): string {
  return hostName === "" || hostName === machine ? machine : `${hostName} [${machine}]`;
}
