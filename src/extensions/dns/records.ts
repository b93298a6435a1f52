/** The records of our zones, kept up to date by the messages of a `RecordFeed`. */
import type { LeaseId } from "../../base/brand.js";
import { dnsLimits } from "./limits.js";
import type { LookupOptions } from "./lookup.js";
import { keyOfName, nameOfKey } from "./record-keys.js";
import { type Entry, RecordTable } from "./record-table.js";
import { parseServiceRecord } from "./service-record.js";

export interface RecordChange {
  /** Latin1. */
  readonly key: string;
  /** Undefined if the key was deleted. */
  readonly value: string | undefined;
  /** The key's lease; 0 if it has none. */
  readonly lease: LeaseId;
}

/** Estimates the memory of changes on their way to the thread. */
export function changeBytes(changes: readonly RecordChange[]): number {
  return changes.reduce(
    (bytes, { key, value = "" }) => bytes + dnsLimits.changeBytes + key.length + value.length,
    0,
  );
}

/** First come "start", the present records and "loaded"; then each change. It may start again at any time. */
export type FeedMessage =
  | { readonly kind: "start" }
  | { readonly kind: "changes"; readonly changes: readonly RecordChange[] }
  | { readonly kind: "loaded" };

export class Records {
  private current: RecordTable | undefined;
  /** Takes the changes until all records are there. Queries are answered from `current` meanwhile. */
  private loading: RecordTable | undefined;
  private readonly zoneKeys: readonly string[];

  /** `report` gets each damaged record once. */
  constructor(
    private readonly options: LookupOptions,
    private readonly report: (key: string, problem: string) => void,
  ) {
    this.zoneKeys = options.zones.map((zone) => keyOfName(options.prefix, zone));
  }

  /** Undefined until the records were loaded for the first time. */
  get table(): RecordTable | undefined {
    return this.current;
  }

  /** The estimated memory of the records. */
  get bytes(): number {
    return (this.loading ?? this.current)?.bytes ?? 0;
  }

  apply(message: FeedMessage): void {
    switch (message.kind) {
      case "start":
        this.loading = new RecordTable();
        return;
      case "changes":
        for (const change of message.changes) if (this.isInZone(change.key)) this.change(change);
        return;
      case "loaded":
        this.current = this.loading;
        this.loading = undefined;
        return;
    }
  }

  private change(change: RecordChange): void {
    const table = this.loading ?? this.current;
    const entry = this.read(change);
    if (entry === undefined) {
      table?.delete(change.key);
      return;
    }
    if ("problem" in entry) {
      const known = table?.get(entry.key) ?? this.current?.get(entry.key);
      const isKnown = known !== undefined && "problem" in known && known.problem === entry.problem;
      if (!isKnown) this.report(entry.key, entry.problem);
    }
    table?.set(entry);
  }

  private read({ key, value, lease }: RecordChange): Entry | undefined {
    if (value === undefined) return undefined;
    if (nameOfKey(this.options.prefix, key) === undefined)
      return { key, problem: "the key cannot be written as a name" };
    const record = parseServiceRecord(value);
    return typeof record === "string" ? { key, problem: record } : { key, lease, record };
  }

  private isInZone(key: string): boolean {
    return this.zoneKeys.some((zone) => key === zone || key.startsWith(`${zone}/`));
  }
}
