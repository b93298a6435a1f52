/**
 * Lists the keys with a prefix, or the folders that they make, with the space that they take. The store knows no folders: they are
 * what keys have in common up to the next delimiter. A listing looks at every key of the prefix, in steps, and reads no value.
 *
 * Example with the delimiter "/" and no prefix: a, b/1, b/2, c/d/1 and c/d/2 are listed as a, b/ (2 keys) and c/d/ (2 keys). So a
 * folder has at least two entries, or one key.
 */
import { assert } from "../../base/assert.js";
import type { Steps } from "../../base/async/steps.js";
import type { Revision } from "../../base/brand.js";
import type { KeyInterval } from "../../base/collections/key-interval.js";
import { limits } from "../../base/limits.js";
import type { KeyUseVisitor } from "../../core/mvcc/key-index/key-index.js";
import type { KeyUse } from "../../core/mvcc/key-index/key-leaf.js";
import type { KeyNames } from "../../member/contract.js";
import { keyListLimits } from "./limits.js";

/** "name": ascending. The others begin with the largest number. */
export type KeyListOrder = "name" | "size" | "change" | "history";

/** Names are latin1 strings. */
export interface KeyListRequest {
  /** All keys with the prefix, or a part of them. */
  readonly keys: KeyInterval;
  readonly prefixLength: number;
  /** The separator of folders; empty for a flat list. */
  readonly delimiter: string;
  /** Lists only keys whose names contain this text. ASCII letters match in either case. Empty: all keys. */
  readonly contains: string;
  readonly order: KeyListOrder;
  readonly limit: number;
  /** Includes deleted keys that still have a history. */
  readonly deleted: boolean;
  /** `newBytes` counts from here. */
  readonly sinceRevision: Revision;
}

export interface KeyListEntry {
  /** A folder's name ends with the delimiter. */
  readonly name: string;
  readonly isFolder: boolean;
  readonly keys: number;
  /** The size of these keys and their values. */
  readonly bytes: number;
  /** The size of older values and deleted keys, which the next compaction can drop. */
  readonly historyBytes: number;
  /** The part of `bytes` that was written after `sinceRevision`. */
  readonly newBytes: number;
  /** The last change, which may be a deletion. */
  readonly modRevision: Revision;
}

interface KeyList {
  readonly entries: readonly KeyListEntry[];
  /** Number of entries without the limit. */
  readonly entryCount: number;
  /** The sum of all entries, also of those that the limit left out. */
  readonly total: KeyListEntry;
}

type MutableEntry = { -readonly [Field in keyof KeyListEntry]: KeyListEntry[Field] };

/** Each step sees the newest revision, so that it needs no old ones. */
export function* listKeys(source: KeyNames, request: KeyListRequest): Steps<KeyList> {
  const listing = new Listing(request);
  const { start, end } = request.keys;
  const visitor: KeyUseVisitor = (key, use) => listing.add(key, use);
  let next = source.index.visitUse({ start, end }, source.revision, limits.sliceKeysMax, visitor);
  while (next !== undefined) {
    yield;
    next = source.index.visitUse({ start: next, end }, source.revision, limits.sliceKeysMax, visitor);
  }
  return listing.finish();
}

/** Gets the keys in order, and sums up those of each folder. */
class Listing {
  private readonly best: BestEntries;
  private readonly total = newSum("", false);
  private readonly contains: ((key: string) => boolean) | undefined;
  private entry: MutableEntry | undefined;
  /** The first and the last key of the entry. */
  private first = "";
  private last = "";

  constructor(private readonly request: KeyListRequest) {
    this.best = new BestEntries(request);
    this.contains = request.contains === "" ? undefined : matcherOf(request.contains);
  }

  add(key: string, use: Readonly<KeyUse>): void {
    const { contains, request } = this;
    if (!use.exists && !request.deleted) return;
    if (contains !== undefined && !contains(key)) return;
    let { entry } = this;
    if (entry === undefined || !entry.isFolder || !key.startsWith(entry.name)) entry = this.begin(key);
    this.last = key;
    if (use.exists) entry.keys++;
    entry.bytes += use.bytes;
    entry.historyBytes += use.olderBytes;
    if (use.main > request.sinceRevision) entry.newBytes += use.bytes;
    if (use.main > entry.modRevision) entry.modRevision = use.main;
  }

  finish(): KeyList {
    this.end();
    const { best, total } = this;
    return { entries: best.sorted(), entryCount: best.count, total };
  }

  private begin(key: string): MutableEntry {
    this.end();
    const { delimiter, prefixLength } = this.request;
    const end = delimiter === "" ? -1 : key.indexOf(delimiter, prefixLength);
    this.first = key;
    this.entry = end < 0 ? newSum(key, false) : newSum(key.slice(0, end + delimiter.length), true);
    return this.entry;
  }

  private end(): void {
    const { entry, total } = this;
    if (entry === undefined) return;
    if (entry.isFolder) entry.name = commonFolder(this.first, this.last, this.request.delimiter);
    total.keys += entry.keys;
    total.bytes += entry.bytes;
    total.historyBytes += entry.historyBytes;
    total.newBytes += entry.newBytes;
    total.modRevision = Math.max(total.modRevision, entry.modRevision);
    this.best.add(entry);
  }
}

/** The longest name of a folder that two keys have in common, and thus all keys between them. */
function commonFolder(first: string, last: string, delimiter: string): string {
  let common = 0;
  while (common < first.length && first[common] === last[common]) common++;
  const end = first.lastIndexOf(delimiter, common - delimiter.length) + delimiter.length;
  return first.slice(0, end);
}

function newSum(name: string, isFolder: boolean): MutableEntry {
  return { name, isFolder, keys: 0, bytes: 0, historyBytes: 0, newBytes: 0, modRevision: 0 };
}

/** V8 refuses to compile a pattern of many thousand characters. */
const patternCharactersMax = 256;

/** The pattern rules out most keys by the start of the text, without a copy of each. */
function matcherOf(text: string): (key: string) => boolean {
  const start = textPattern(text.slice(0, patternCharactersMax));
  if (text.length <= patternCharactersMax) return (key) => start.test(key);
  const lowerAscii = (mixed: string): string => mixed.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
  const lower = lowerAscii(text);
  return (key) => key.length >= text.length && start.test(key) && lowerAscii(key).includes(lower);
}

/** Finds a text in latin1 strings of UTF-8 bytes. The flag "i" would also match bytes that belong to other characters. */
function textPattern(text: string): RegExp {
  const escaped = text.replace(/[\\^$.*+?()[\]{}|/-]/g, "\\$&");
  return new RegExp(
    escaped.replace(/[a-z]/gi, (letter) => `[${letter.toLowerCase()}${letter.toUpperCase()}]`),
  );
}

const compare: Readonly<Record<Exclude<KeyListOrder, "name">, (a: KeyListEntry, b: KeyListEntry) => number>> =
  {
    size: (a, b) => b.bytes - a.bytes,
    change: (a, b) => b.modRevision - a.modRevision,
    history: (a, b) => b.historyBytes - a.historyBytes,
  };

/** Keeps the first entries of an order, with room for twice as many, so that they are rarely sorted. */
class BestEntries {
  count = 0;
  private entries: KeyListEntry[] = [];
  /** Later entries must come before this one. */
  private last: KeyListEntry | undefined;

  constructor(private readonly options: Pick<KeyListRequest, "order" | "limit">) {
    assert(options.limit > 0 && options.limit <= keyListLimits.entriesMax, "a listing has a bound");
  }

  /** Entries come in the order of their names. */
  add(entry: KeyListEntry): void {
    const { order, limit } = this.options;
    this.count++;
    if (order === "name" && this.entries.length === limit) return;
    // Most entries of a long list end here.
    if (order !== "name" && this.last !== undefined && compare[order](this.last, entry) <= 0) return;
    this.entries.push(entry);
    if (this.entries.length < 2 * limit) return;
    this.entries = this.sorted();
    this.last = this.entries.at(-1);
  }

  sorted(): KeyListEntry[] {
    const { order, limit } = this.options;
    const entries = order === "name" ? this.entries : this.entries.sort(compare[order]);
    return entries.slice(0, limit);
  }
}
