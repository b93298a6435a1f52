/**
 * What a registrar says about its instance, beside the entries that readers get, and under the same lease:
 *
 *     com.coreos.airlock/services/<service>/<machine>/<address>
 *     {"hostName":"web1","state":"unhealthy","reason":"check failed: HTTP status 503","sinceMs":1767614400000,"minimum":1}
 *
 * The service comes first, so that one permission covers its records and no others. They are below airlock's prefix, so that whoever may
 * take a slot can read them.
 */
import { rebootLimits } from "../limits.js";
import { airlockPrefix, escapeQuery, type Pair, unescapeQuery } from "./semaphore.js";

export const servicesPrefix = `${airlockPrefix}services/`;

export interface InstanceRecord {
  readonly hostName: string;
  /** Only a healthy instance is in discovery. A draining one passes its check, but its machine is about to reboot. */
  readonly state: "healthy" | "unhealthy" | "draining";
  /** Why it is not in discovery; "" if it is. */
  readonly reason: string;
  /** When it got this state, by its machine's clock. */
  readonly sinceMs: number;
  /** The healthy instances that its service needs on other machines before this one may reboot. */
  readonly minimum: number;
}

export interface Instance extends Omit<InstanceRecord, "state"> {
  readonly service: string;
  readonly machine: string;
  readonly address: string;
  /** "unknown": the record cannot be read. */
  readonly state: InstanceRecord["state"] | "unknown";
  readonly modRevision: number;
}

export const serviceFolder = (service: string): string => `${servicesPrefix}${escapeQuery(service)}/`;

export const machineFolder = (service: string, machine: string): string =>
  `${serviceFolder(service)}${escapeQuery(machine)}/`;

export const instanceKey = (service: string, machine: string, address: string): string =>
  machineFolder(service, machine) + address;

export function instanceValue({ hostName, state, reason, sinceMs, minimum }: InstanceRecord): string {
  return JSON.stringify({ hostName, state, reason: shortened(reason), sinceMs, minimum });
}

/** Returns undefined for a key of another form. */
export function readInstance({ key, value, modRevision }: Pair): Instance | undefined {
  const parts = key.startsWith(servicesPrefix) ? key.slice(servicesPrefix.length).split("/") : [];
  if (parts.length !== 3) return undefined;
  const [service, machine] = parts.map(unescapeQuery) as [string, string];
  return { service, machine, address: parts[2]!, modRevision, ...(parseRecord(value) ?? unreadable) };
}

/** True if a reboot would take the instance from its service. In doubt, it would. */
export function isWorking({ state }: Instance): boolean {
  return state !== "unhealthy";
}

export function isHealthy({ state }: Instance): boolean {
  return state === "healthy";
}

/** Bounds users' text. */
export function shortened(text: string): string {
  const max = rebootLimits.reasonCharactersMax;
  return (text.length <= max ? text : `${text.slice(0, max - 1)}…`).toWellFormed();
}

const unreadable = {
  hostName: "",
  state: "unknown",
  reason: "its record cannot be read",
  sinceMs: 0,
  minimum: 1,
} as const;

/** The range of a date in JavaScript. */
const timeMsMax = 8.64e15;

function parseRecord(value: string): InstanceRecord | undefined {
  try {
    const { hostName, state, reason, sinceMs, minimum } = JSON.parse(value) as InstanceRecord;
    const isValid =
      ["healthy", "unhealthy", "draining"].includes(state) &&
      [hostName, reason].every((text) => typeof text === "string") &&
      [sinceMs, minimum].every((number) => Number.isInteger(number) && number >= 0 && number <= timeMsMax);
    if (!isValid) return undefined;
    return { hostName: shortened(hostName), state, reason: shortened(reason), sinceMs, minimum };
  } catch {
    return undefined;
  }
}
