/** The services in the store: the entries that readers get, joined with the records that registrars keep about their instances. */

import { textOf } from "../../../src/client/live/key-text.js";
import { addressText, type FoundEntry } from "../../../src/client/recipes/service-entries.js";
import { type ServiceFormat, serviceFormats } from "../../../src/client/recipes/service-formats.js";
import {
  healthyAddresses,
  joined,
  type ListedService,
  mergeEntries,
} from "../../../src/client/recipes/service-list.js";
import { type Instance, readInstance } from "../../../src/fleet/rules/instances.js";
import { KeyListOrder } from "../../../src/gen/quorate.js";
import { shownKey } from "../api/bytes.js";
import { client } from "../api/client.js";
import type { LiveEntry } from "../api/live-entries.js";
import { loadRevisionTimes } from "../operations/history-extent.js";

export interface Service extends ListedService {
  /** The titles of the formats in which its entries were found. */
  readonly formats: readonly string[];
  /** By address, the leases of the instances that have no record. "0": the entry stays also if its program has died. */
  readonly leases: ReadonlyMap<string, string>;
  /** If it has no instance at all: its last ones, the latest first. A record ends with its program, so only the history has them. */
  readonly gone: readonly GoneInstance[];
}

export interface GoneInstance {
  readonly service: string;
  /** The address, as far as the key's name reveals it. */
  readonly address: string;
  /** The time when it disappeared; undefined if that is longer ago than this member knows. */
  readonly sinceMs: number | undefined;
}

export interface Format extends Pick<ServiceFormat, "nameOf" | "read"> {
  readonly title: string;
}

interface Entry {
  readonly service: string;
  readonly format: string;
  readonly found: FoundEntry;
  readonly lease: bigint | undefined;
}

const goneMax = 1_000;

const [dns, registrator, grpc] = serviceFormats(["dns", "registrator", "grpc"], {});

/** The page covers all domains, and a format only one. */
export const dnsPrefix = "/skydns/";
export const registratorPrefix = registrator!.root("")!.key;
const defaultDomainPrefix = dns!.root("")!.key;

export const formats = {
  dns: { ...dns!, title: "DNS", nameOf: dnsNameOf },
  registrator: { ...registrator!, title: "registrator" },
  grpc: { ...grpc!, title: "gRPC" },
} as const satisfies Record<string, Format>;

/** Outside the default domain, nothing says where the domain begins, so the name includes it. */
function dnsNameOf(key: string): string {
  if (key.startsWith(defaultDomainPrefix)) return dns!.nameOf(key);
  return key.slice(dnsPrefix.length).split("/").slice(0, -1).reverse().join(".");
}

/** Leaves out the keys that are no entries. */
export function entriesOf({ title, nameOf, read }: Format, pairs: readonly LiveEntry[]): readonly Entry[] {
  return pairs.flatMap(([key, { value, lease }]) => {
    try {
      const found = read(textOf(value));
      return found === undefined ? [] : [{ service: nameOf(key), format: title, found, lease }];
    } catch {
      return [];
    }
  });
}

/** The services that have instances. `stored`: the keys below `servicesPrefix`. */
export function servicesOf(entries: readonly Entry[], stored: readonly LiveEntry[]): readonly Service[] {
  const records = stored.flatMap(([key, { value, revision, lease }]) => {
    const record = readInstance({ key, value: textOf(value), modRevision: Number(revision) });
    return record === undefined ? [] : [{ ...record, lease }];
  });
  // A name in DNS may have a domain, and has no capitals. An entry shares its lease with its record, which has the name as it was registered.
  const owners = new Map(records.map(({ lease, service }) => [lease, service]));
  owners.delete(undefined);
  const names = new Map(
    entries
      .filter(({ lease }) => owners.has(lease))
      .map(({ service, lease }) => [service, owners.get(lease)]),
  );
  const entriesBy = Map.groupBy(entries, ({ service }) => names.get(service) ?? service);
  const recordsBy = Map.groupBy(records, ({ service }) => service);
  return [...new Set([...entriesBy.keys(), ...recordsBy.keys()])].map((name) =>
    serviceOf(name, entriesBy.get(name) ?? [], recordsBy.get(name) ?? []),
  );
}

function serviceOf(name: string, entries: readonly Entry[], records: readonly Instance[]): Service {
  // The entries of a healthy instance may be where the page does not look, as those for gRPC are.
  const recorded = healthyAddresses(records);
  const leases = new Map(entries.map(({ found, lease }) => [addressText(found), String(lease ?? 0)]));
  for (const { address } of records) leases.delete(address);
  return {
    ...joined(name, mergeEntries([...recorded, ...entries.map(({ found }) => found)]), records),
    formats: [...new Set(entries.map(({ format }) => format))],
    leases,
    gone: [],
  };
}

/** The services of which only the history knows. */
export function goneServices(gone: readonly GoneInstance[], present: readonly Service[]): readonly Service[] {
  // The name of a deleted entry may have a domain, which the name in a record lacks.
  const starts = present.map(({ name }) => `${name.toLowerCase()}.`);
  return [...Map.groupBy(gone, ({ service }) => service)]
    .filter(([name]) => !starts.some((start) => `${name.toLowerCase()}.`.startsWith(start)))
    .map(([name, last]) => ({ name, instances: [], formats: [], leases: new Map(), gone: last }));
}

/** The entries below `prefix` that do not exist any more, as far as the history reaches. Errors: QuorateClientError. */
export async function loadGoneInstances(
  { nameOf }: Format,
  prefix: string,
  signal: AbortSignal,
): Promise<readonly GoneInstance[]> {
  const options = { signal, deleted: true, order: KeyListOrder.CHANGE, limit: BigInt(goneMax) };
  const [{ entries }, times] = await Promise.all([
    client.keys.list(prefix, options),
    loadRevisionTimes(signal),
  ]);
  return entries
    .filter(({ keys }) => keys === 0n)
    .map(({ name, modRevision }) => {
      const key = shownKey(name);
      const at = times.findIndex(({ revision }) => revision >= Number(modRevision));
      // Before the first sample, it can have been at any time.
      const sinceMs = at > 0 ? times[at]!.atMs : at === 0 ? undefined : Date.now();
      return { service: nameOf(key), address: addressInKey(key), sinceMs };
    });
}

/** The last part of a DNS name is made of the address: "10-0-0-7-8080". */
function addressInKey(key: string): string {
  const label = key.slice(key.lastIndexOf("/") + 1);
  return label.replace(/^(\d+)-(\d+)-(\d+)-(\d+)-(\d+)$/, "$1.$2.$3.$4:$5");
}
