/**
 * Answers one query from the records, with the same records in the same order as the etcd plugin of CoreDNS, which
 * gives an alias with a text no address.
 */
import type { Answer } from "dns-packet";
import { dnsLimits } from "./limits.js";
import { isWithin, nameOfKey } from "./record-keys.js";
import { findRecords, type Search, SearchBudget, type SearchResult } from "./record-search.js";
import type { RecordTable, StoredRecord } from "./record-table.js";

export interface LookupOptions {
  /** The zones' names in lower case. */
  readonly zones: readonly string[];
  readonly prefix: string;
}

export interface LookupDeps {
  readonly table: RecordTable;
  /** How long a client may use a record. */
  ttlSeconds(stored: StoredRecord): number;
}

/** "none" and "damaged": see `SearchResult`. */
export type Records<Result = readonly Answer[]> = Result | "none" | "damaged";

/** Records, and the addresses of the names in them. */
export interface RecordsWithAddresses {
  readonly records: readonly Answer[];
  readonly addresses: readonly Answer[];
}

type FindOptions = Pick<Search, "exact" | "withTexts">;

/** Types that follow an alias to its target. */
type AliasFollowingType = "A" | "AAAA" | "TXT";

const weightDefault = 100;
/** TXT records consist of strings of this length at most (RFC 1035 section 3.3). */
const textPartBytes = 255;

/** Returns the smallest of our zones that has the name. */
export function zoneOf(zones: readonly string[], name: string): string | undefined {
  const within = zones.filter((zone) => isWithin(zone, name));
  return within.sort((a, b) => b.length - a.length)[0];
}

export class Lookup {
  readonly budget = new SearchBudget();

  constructor(
    private readonly options: LookupOptions,
    private readonly deps: LookupDeps,
  ) {}

  /** Records of the type, after the aliases that lead to them. `seen`: the aliases that led to `name`. */
  follow(name: string, type: AliasFollowingType, zone: string, seen: readonly string[] = []): Records {
    const found =
      type === "TXT" ? this.find(name, { exact: false, withTexts: true }) : this.findAtApex(name, zone);
    if (typeof found === "string") return found;
    const values = new Set<string>();
    const answers: Answer[] = [];
    for (const stored of found) {
      const { kind, host, text } = stored.record;
      const isAnswer = type === "TXT" ? text !== "" && !isAddress(stored) : kind === type;
      if (kind === "name" && !isAnswer) answers.push(...this.followAlias(name, stored, type, zone, seen));
      const value = type === "TXT" ? text : host;
      if (!isAnswer || values.has(value)) continue;
      values.add(value);
      const ttl = this.deps.ttlSeconds(stored);
      answers.push(
        type === "TXT" ? { type, name, ttl, data: textParts(text) } : { type, name, ttl, data: host },
      );
    }
    return answers;
  }

  alias(name: string): Records {
    const found = this.find(name, { exact: true, withTexts: false });
    if (typeof found === "string") return found;
    const [first] = found;
    return first === undefined || isAddress(first) ? [] : [this.aliasRecord(name, first)];
  }

  pointers(name: string): Records {
    const found = this.find(name, { exact: true, withTexts: false });
    if (typeof found === "string") return found;
    const named = found.filter((stored) => !isAddress(stored));
    return named.map((stored) => {
      return { type: "PTR", name, ttl: this.deps.ttlSeconds(stored), data: stored.record.host };
    });
  }

  services(name: string, zone: string): Records<RecordsWithAddresses> {
    const found = this.find(name);
    if (typeof found === "string") return found;
    const weights = new Map<number, number>();
    for (const { record } of found) {
      const sum = weights.get(record.priority) ?? 0;
      weights.set(record.priority, sum + (record.weight || weightDefault));
    }
    const collector = new TargetCollector(this, zone, (stored) => this.deps.ttlSeconds(stored));
    for (const stored of found) {
      const { port, priority, weight } = stored.record;
      if (port === -1) continue;
      // In this order of operations, a sum of 3 gives 33 and not 34 or 32.
      const share = (weightDefault / weights.get(priority)!) * (weight || weightDefault);
      collector.add(stored, `${port}`, (target, ttl) => ({
        type: "SRV",
        name,
        ttl,
        data: { priority, weight: Math.max(1, Math.floor(share)), port, target },
      }));
    }
    return collector;
  }

  mailServers(name: string, zone: string): Records<RecordsWithAddresses> {
    const found = this.find(name);
    if (typeof found === "string") return found;
    const collector = new TargetCollector(this, zone, (stored) => this.deps.ttlSeconds(stored));
    for (const stored of found) {
      const { mail, priority: preference } = stored.record;
      if (!mail) continue;
      collector.add(stored, `${preference}`, (exchange, ttl) => ({
        type: "MX",
        name,
        ttl,
        data: { preference, exchange },
      }));
    }
    return collector;
  }

  /** The name servers of a zone are the records of ns.dns.<zone>. */
  nameServers(name: string, zone: string): Records<RecordsWithAddresses> {
    const found = this.find(`ns.dns.${zone}`);
    if (typeof found === "string") return found;
    const records = new Map<string, Answer>();
    const addresses: Answer[] = [];
    for (const stored of found) {
      if (stored.record.kind === "name") return "damaged";
      if (!isAddress(stored)) continue;
      const data = strippedName(this.nameOf(stored), stored);
      const ttl = this.deps.ttlSeconds(stored);
      addresses.push(addressRecord(data, stored, ttl));
      records.getOrInsert(data, { type: "NS", name, ttl, data });
    }
    return { records: [...records.values()], addresses };
  }

  /** The addresses of a name that a record of `zone` points to. */
  addressesOf(name: string, zone: string): readonly Answer[] {
    if (isWithin(zone, name)) return recordsOr(this.follow(name, "A", zone));
    const ipv6 = this.elsewhere(name, "AAAA", []).filter(({ type }) => type !== "CNAME");
    return [...this.elsewhere(name, "A", []), ...ipv6];
  }

  nameOf({ key }: StoredRecord): string {
    return nameOfKey(this.options.prefix, key)!;
  }

  private followAlias(
    name: string,
    stored: StoredRecord,
    type: AliasFollowingType,
    zone: string,
    seen: readonly string[],
  ): readonly Answer[] {
    const { host } = stored.record;
    // A name has all records below it, so an alias to one of them leads back to itself.
    if (isWithin(name, host) || seen.length > dnsLimits.aliasesMax || seen.includes(host)) return [];
    const alias = this.aliasRecord(name, stored);
    if (!isWithin(zone, host)) return [alias, ...this.elsewhere(host, type, [...seen, host])];
    const next = recordsOr(this.follow(host, type, zone, [...seen, host]));
    return next.length === 0 ? [] : [alias, ...next];
  }

  /** Looks into our other zones. Names outside of them are left to the client. */
  private elsewhere(name: string, type: AliasFollowingType, seen: readonly string[]): readonly Answer[] {
    const zone = zoneOf(this.options.zones, name);
    return zone === undefined ? [] : recordsOr(this.follow(name, type, zone, seen));
  }

  private aliasRecord(name: string, stored: StoredRecord): Answer {
    return { type: "CNAME", name, ttl: this.deps.ttlSeconds(stored), data: stored.record.host };
  }

  /** The addresses of the zone itself are those of apex.dns.<zone>; if there are none, all of the zone. */
  private findAtApex(name: string, zone: string): SearchResult {
    if (name.toLowerCase() !== zone) return this.find(name);
    const found = this.find(`apex.dns.${zone}`);
    return found === "none" ? this.find(name) : found;
  }

  private find(name: string, options: FindOptions = { exact: false, withTexts: false }): SearchResult {
    const { prefix } = this.options;
    return findRecords(this.deps.table, { ...options, name: name.toLowerCase(), prefix }, this.budget);
  }
}

/** Collects records that point to names, and the addresses of these names, each once. */
class TargetCollector implements RecordsWithAddresses {
  readonly records: Answer[] = [];
  readonly addresses: Answer[] = [];
  private readonly seen = new Set<string>();

  constructor(
    private readonly lookup: Lookup,
    private readonly zone: string,
    private readonly ttlSeconds: (stored: StoredRecord) => number,
  ) {}

  /** `detail`: what distinguishes records with the same target. */
  add(stored: StoredRecord, detail: string, record: (target: string, ttl: number) => Answer): void {
    const { record: service } = stored;
    if (service.kind === "text") return;
    const ttl = this.ttlSeconds(stored);
    if (!isAddress(stored)) {
      const target = strippedName(service.host, stored);
      this.records.push(record(target, ttl));
      if (this.isNew(`name ${target}`)) this.addresses.push(...this.lookup.addressesOf(target, this.zone));
      return;
    }
    // An address needs a name to point to: that of the record.
    const target = strippedName(this.lookup.nameOf(stored), stored);
    if (this.isNew(`record ${target} ${detail}`)) this.records.push(record(target, ttl));
    if (this.isNew(`address ${target} ${service.host}`)) {
      this.addresses.push(addressRecord(target, stored, ttl));
    }
  }

  private isNew(item: string): boolean {
    if (this.seen.has(item)) return false;
    this.seen.add(item);
    return true;
  }
}

function recordsOr(records: Records): readonly Answer[] {
  return typeof records === "string" ? [] : records;
}

function isAddress({ record }: StoredRecord): boolean {
  return record.kind === "A" || record.kind === "AAAA";
}

function addressRecord(name: string, { record }: StoredRecord, ttl: number): Answer {
  return { type: record.kind === "A" ? "A" : "AAAA", name, ttl, data: record.host };
}

/** Removes the labels that the record says; none if it would remove all. */
function strippedName(name: string, { record }: StoredRecord): string {
  return name.split(".").slice(record.targetStrip).join(".") || name;
}

function textParts(text: string): Buffer[] {
  const bytes = Buffer.from(text);
  const parts: Buffer[] = [];
  for (let at = 0; at < bytes.length; at += textPartBytes) parts.push(bytes.subarray(at, at + textPartBytes));
  return parts;
}
