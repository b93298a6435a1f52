/** The list of services: the entries that readers get, joined with what the registrars say about their instances. */
import { utf8Bytes, utf8Text } from "../../base/bytes.js";
import { type KeySpan, oneKey, prefixSpan } from "../../base/collections/key-interval.js";
import {
  type Instance,
  isHealthy,
  readInstance,
  serviceFolder,
  servicesPrefix,
} from "../../fleet/rules/instances.js";
import { escapeQuery } from "../../fleet/rules/semaphore.js";
import { commonSpans } from "../changes/history.js";
import { isDenied } from "../errors.js";
import type { CallOptions, KeyValue, QuorateClient } from "../index.js";
import { namingKeys } from "./denied-keys.js";
import { addressText, type FoundEntry, splitAddress } from "./service-entries.js";
import type { KeySelector, ServiceFormat } from "./service-formats.js";

/** One address of a service, with the details of its entries. */
export interface ServiceInstance extends FoundEntry {
  /** `host:port`, or only the host if `port` is 0. */
  readonly address: string;
}

export interface Service {
  readonly name: string;
  readonly instances: readonly ServiceInstance[];
}

/** Where an instance runs, and since when it has its state. */
export interface InstanceHealth {
  /** Its machine, as the reboot lock names it. */
  readonly machine: string;
  readonly hostName: string;
  /** In ms since 1970, by that machine's clock. */
  readonly sinceMs: number;
}

/** An instance that readers do not get. */
export interface UnavailableInstance extends InstanceHealth {
  readonly address: string;
  /** "draining": its machine is about to reboot. "unknown": its record cannot be read. */
  readonly state: "unhealthy" | "draining" | "unknown";
  /** For a failed check, the failure with which the state began. */
  readonly reason: string;
}

export interface ListedService extends Service {
  /** The healthy instances. Those that other programs have registered have only their entries. */
  readonly instances: readonly (ServiceInstance & Partial<InstanceHealth>)[];
  /** Missing if there is none. */
  readonly unavailable?: readonly UnavailableInstance[];
}

interface ListDeps {
  readonly client: QuorateClient;
  readonly formats: readonly ServiceFormat[];
  readonly read: CallOptions;
  readonly readableKeys: (() => Promise<readonly KeySpan[]>) | undefined;
}

/** Errors: `QuorateClientError`; PermissionDenied only if the user may read none of the keys. */
export async function listServices(start: string, deps: ListDeps): Promise<readonly ListedService[]> {
  const reader = new PermittedReader(deps);
  const entries = new Map<string, LiveEntry[]>();
  for (const format of deps.formats) {
    const root = format.root(start);
    for (const { key, value } of root ? await reader.read(root, start ? format.selectors(start) : []) : []) {
      const name = format.nameOf(utf8Text(key));
      // Other keys may begin with the same text, so one that cannot be read is no mistake here.
      const entry = name.startsWith(start) ? tryRead(format, utf8Text(value)) : undefined;
      if (entry !== undefined) entries.getOrInsert(name, []).push(entry);
    }
  }
  const root = { key: servicesPrefix + escapeQuery(start), prefix: true };
  const stored = await reader.read(root, start ? [{ key: serviceFolder(start), prefix: true }] : []);
  reader.checkAnyAllowed();
  const records = Map.groupBy(
    stored.flatMap((kv) => readRecord(kv) ?? []),
    ({ service }) => service,
  );
  return [...new Set([...entries.keys(), ...records.keys()])]
    .sort()
    .map((name) => {
      const own = records.get(name) ?? [];
      // A service whose entries were not searched must not seem to have only its sick instances.
      const unsearched = own.every(isHealthy) ? [] : healthyAddresses(own);
      return joined(name, mergeEntries([...unsearched, ...(entries.get(name) ?? [])]), own);
    })
    .filter(({ instances, unavailable }) => instances.length > 0 || unavailable !== undefined);
}

/** A decoded entry; undefined if it holds something other than an address. */
export type LiveEntry = FoundEntry | "unreadable" | undefined;

export function tryRead(format: ServiceFormat, text: string): LiveEntry {
  try {
    return format.read(text);
  } catch {
    return "unreadable";
  }
}

/** One instance for each address, with the details of all its entries, sorted by address. */
export function mergeEntries(entries: Iterable<LiveEntry>): readonly ServiceInstance[] {
  const byAddress = new Map<string, ServiceInstance>();
  for (const entry of entries) {
    if (entry === undefined || entry === "unreadable") continue;
    const address = addressText(entry);
    byAddress.set(address, { ...byAddress.get(address), ...entry, address });
  }
  return [...byAddress.values()].sort(byItsAddress);
}

/** An address that readers get is healthy, whatever a record says: another program may have registered it too. */
export function joined(
  name: string,
  found: readonly ServiceInstance[],
  records: readonly Instance[],
): ListedService {
  const healthy = new Map(records.filter(isHealthy).map((one) => [one.address, one]));
  const instances = found.map((instance) => {
    const record = healthy.get(instance.address);
    return { ...instance, ...(record && healthOf(record)) };
  });
  const addresses = new Set(found.map(({ address }) => address));
  const unavailable = records.flatMap((record): readonly UnavailableInstance[] => {
    const { address, state, reason } = record;
    return state === "healthy" || addresses.has(address)
      ? []
      : [{ address, state, reason, ...healthOf(record) }];
  });
  return { name, instances, ...(unavailable.length > 0 && { unavailable: unavailable.sort(byItsAddress) }) };
}

export function healthyAddresses(records: readonly Instance[]): readonly FoundEntry[] {
  return records.filter(isHealthy).flatMap(({ address }) => splitAddress(address) ?? []);
}

function healthOf({ machine, hostName, sinceMs }: Instance): InstanceHealth {
  return { machine, hostName, sinceMs };
}

function byItsAddress(a: { readonly address: string }, b: { readonly address: string }): number {
  return a.address < b.address ? -1 : 1;
}

function readRecord({ key, value, modRevision }: KeyValue): Instance | undefined {
  return readInstance({ key: utf8Text(key), value: utf8Text(value), modRevision: Number(modRevision) });
}

/** A member refuses a range as a whole, so a restricted user must name the parts that it may read. */
class PermittedReader {
  private readable: Promise<readonly KeySpan[]> | undefined;
  private refusal: unknown;
  private isAllowed = false;

  constructor(private readonly deps: ListDeps) {}

  /** `parts`: what to try if the user's permissions are not known. */
  async read(root: KeySelector, parts: readonly KeySelector[]): Promise<readonly KeyValue[]> {
    const all = await this.readSpan(spanOf(root));
    if (all !== undefined) return all;
    this.readable ??= this.deps.readableKeys?.();
    const known = (await this.readable) ?? [];
    const spans = commonSpans(known.length > 0 ? known : parts.map(spanOf), [spanOf(root)]);
    return (await Promise.all(spans.map((span) => this.readSpan(span)))).flatMap((kvs) => kvs ?? []);
  }

  /** What cannot be read is not an empty list. */
  checkAnyAllowed(): void {
    if (!this.isAllowed) throw this.refusal;
  }

  private async readSpan({ key, rangeEnd }: KeySpan): Promise<readonly KeyValue[] | undefined> {
    const { client, read } = this.deps;
    try {
      const { kvs } = await namingKeys("read", [utf8Text(key)], client.kv.get(key, { ...read, rangeEnd }));
      this.isAllowed = true;
      return kvs;
    } catch (error) {
      if (!isDenied(error)) throw error;
      this.refusal ??= error;
      return undefined;
    }
  }
}

function spanOf({ key, prefix }: KeySelector): KeySpan {
  return (prefix ? prefixSpan : oneKey)(utf8Bytes(key));
}
