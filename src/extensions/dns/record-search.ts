/** Finds the records of a name, as SkyDNS and the etcd plugin of CoreDNS do. */
import { dnsLimits } from "./limits.js";
import { keyOfName, wildcardSearch } from "./record-keys.js";
import type { Entry, RecordTable, StoredRecord } from "./record-table.js";

export interface Search {
  /** The queried name in lower case. */
  readonly name: string;
  /** True: only the record of this very name. False: the records below it, or its own if there are none. */
  readonly exact: boolean;
  /** True: also records that have only a text. */
  readonly withTexts: boolean;
  readonly prefix: string;
}

/** The remaining work that one query may cause. A query can lead from alias to alias, each with many records. */
export class SearchBudget {
  /** True once a search has left records out. */
  isExceeded = false;
  private left: number = dnsLimits.recordsExaminedMax;

  /** False if the budget does not have so many records left. */
  spend(records: number): boolean {
    this.left -= records;
    this.isExceeded = this.left < 0;
    return !this.isExceeded;
  }
}

/** One search takes as long as an answer with this many records. */
const searchCost = 10;
/** The cost, in records, of a key that a wildcard does not match. */
const mismatchCost = 0.1;

/** "none": the name does not exist. "damaged": it exists, but its records are not valid. */
export type SearchResult = readonly StoredRecord[] | "none" | "damaged";

export function findRecords(table: RecordTable, search: Search, budget: SearchBudget): SearchResult {
  const { name, prefix, exact, withTexts } = search;
  if (!budget.spend(searchCost)) return [];
  const wildcard = wildcardSearch(prefix, name);
  const key = wildcard?.above ?? keyOfName(prefix, name);
  const entries: Entry[] = [];
  let exists = false;
  for (const entry of exact ? [] : table.below(`${key}/`)) {
    exists = true;
    const matches = wildcard?.matches(entry.key) ?? true;
    if (!budget.spend(matches ? 1 : mismatchCost)) break;
    if (matches) entries.push(entry);
  }
  if (!exists) {
    const own = table.get(key);
    // A name with records below it exists. Resolvers cache NXDOMAIN for all types of a name, and for the names below it (RFC 8020).
    if (own === undefined) return exact && hasKeyBelow(table, key) ? [] : "none";
    // A wildcard stands for at least one more label.
    if (wildcard === undefined) entries.push(own);
  }
  // CoreDNS answers nothing at all if one record is damaged.
  const valid = entries.filter(isValid);
  if (valid.length === 0 && entries.length > 0) return "damaged";
  return inOneGroup(valid.filter(({ record }) => record.host !== "" || (withTexts && record.text !== "")));
}

function hasKeyBelow(table: RecordTable, key: string): boolean {
  for (const _ of table.below(`${key}/`)) return true;
  return false;
}

function isValid(entry: Entry): entry is StoredRecord {
  return "record" in entry;
}

/**
 * Records may belong to groups. The one with the shortest key says which group is meant. Records without a group always
 * belong to the answer.
 */
function inOneGroup(found: readonly StoredRecord[]): readonly StoredRecord[] {
  if (found.every(({ record }) => record.group === "")) return found;
  let group = found[0]!.record.group;
  let shortest = depth(found[0]!);
  const depths = found.map(() => 0);
  for (const [at, stored] of found.entries()) {
    depths[at] = depth(stored);
    if (depths[at]! >= shortest) continue;
    // As in SkyDNS, the first shorter key without a group ends the search.
    if (stored.record.group === "") break;
    group = stored.record.group;
    shortest = depths[at]!;
  }
  if (group === "") return found;
  const isOther = ({ record }: StoredRecord): boolean => record.group !== "" && record.group !== group;
  // Two groups at the same depth: then there is no group.
  if (found.some((stored, at) => isOther(stored) && depths[at] === shortest)) return found;
  return found.filter((stored) => !isOther(stored));
}

function depth({ key }: StoredRecord): number {
  return key.split("/").length;
}
