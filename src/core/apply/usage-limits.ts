/**
 * The most that a user, or the keys with a prefix, may use. The limits are one record of the store: as ordinary keys they would
 * show up in ranges and watches of clients, and whoever may write all keys could change them.
 *
 * Bytes and keys are checked when an entry is applied. There each write sees all before it, so a limit is exact, and all members
 * refuse the same writes. Nothing is counted for it: the key index knows how many keys and bytes a range has.
 *
 * Keys have no owner. What a user uses are all keys that it may write, whoever wrote them. A limit for a user refuses writes of
 * that user, one for a prefix those of everybody. Writes that make no key and take no more bytes are never refused.
 *
 * Requests a second are counted by each member alone (extensions/limits/request-rates.ts).
 */

import { bytesToLatin1, copyBytes } from "../../base/bytes.js";
import {
  hasKey,
  intervalOf,
  type KeyInterval,
  KeySet,
  overlap,
  prefixRange,
} from "../../base/collections/key-interval.js";
import { StoreError } from "../../base/etcd/errors.js";
import type { LimitReason } from "../../base/etcd/limit-status.js";
import { limits } from "../../base/limits.js";
import type { StateRecords } from "../../base/state-records.js";
import { bytesAsText } from "../../base/text/printed-text.js";
import { type LimitUse, type UsageLimit, UsageLimits as UsageLimitsRecord } from "../../gen/quorate.js";
import type { AuthStore } from "../auth/auth-store.js";
import type { Identity } from "../auth/caller.js";
import type { PutRequest } from "../mvcc/requests.js";
import type { MvccStore } from "../mvcc/store.js";
import type { TxnPlan } from "../mvcc/txn-plan.js";

export const usageLimitsKey = "limit/all";

type Subject = NonNullable<UsageLimit["subject"]>;

interface UsageLimitsDeps {
  readonly records: StateRecords;
  readonly auth: AuthStore;
  readonly store: MvccStore;
}

interface Usage {
  readonly keys: number;
  readonly bytes: number;
}

/** What a request is about to write. */
interface Writes {
  readonly puts: readonly PutRequest[];
  readonly deletes: readonly KeyInterval[];
}

export class UsageLimits {
  private readonly byUser = new Map<string, UsageLimit>();
  /** The limits, by prefix in latin1. */
  private readonly byPrefix = new Map<string, UsageLimit>();
  private prefixLengths: readonly number[] = [];

  constructor(private readonly deps: UsageLimitsDeps) {
    this.reload();
  }

  /** The record was replaced. */
  reload(): void {
    this.byUser.clear();
    this.byPrefix.clear();
    this.prefixLengths = [];
    const record = this.deps.records.getState(usageLimitsKey);
    if (record !== undefined) for (const limit of UsageLimitsRecord.decode(record).limits) this.keep(limit);
  }

  get isEmpty(): boolean {
    return this.byUser.size + this.byPrefix.size === 0;
  }

  /** Replaces the limit of its subject; one without numbers removes it. Errors: InvalidArgument, ResourceExhausted. */
  set(limit: UsageLimit): void {
    const { subject } = limit;
    if (subject === undefined || subject.value.length === 0)
      throw refusal("InvalidArgument", "a limit needs a user or a prefix");
    const { usageLimitsMax, limitSubjectBytesMax } = limits;
    if (subject.value.length > limitSubjectBytesMax)
      throw refusal(
        "InvalidArgument",
        `a user or prefix with a limit has ${limitSubjectBytesMax} bytes at most`,
      );
    if (this.all().length >= usageLimitsMax && this.of(subject) === undefined)
      throw refusal("ResourceExhausted", `there are ${usageLimitsMax} limits already`);
    this.keep(limit);
    const record = this.isEmpty ? undefined : UsageLimitsRecord.encode({ limits: this.all() }).finish();
    this.deps.records.setState(usageLimitsKey, record);
  }

  /** Users first, each sorted by name. */
  all(): UsageLimit[] {
    return [this.byUser, this.byPrefix].flatMap((map) =>
      [...map].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, limit]) => limit),
    );
  }

  /**
   * All limits, with what their subjects use now. Between the steps of a long entry, the bytes include its writes so far. No request is
   * checked then, because entries are applied one after the other.
   */
  uses(): LimitUse[] {
    return this.all().map((limit) => {
      const { keys, bytes } = this.useOf(this.rangesOf(limit.subject!));
      return { limit, keys: BigInt(keys), bytes: BigInt(bytes) };
    });
  }

  /** Limits that concern any of these keys, or this caller. */
  limitsOn(identity: Identity, keys: readonly Uint8Array[]): Iterable<UsageLimit> {
    const found = new Set<UsageLimit>();
    const ofUser = identity.kind === "user" ? this.byUser.get(identity.name) : undefined;
    if (ofUser !== undefined) found.add(ofUser);
    for (const key of keys) {
      const text = bytesToLatin1(key);
      for (const length of this.prefixLengths) {
        const limit = length > text.length ? undefined : this.byPrefix.get(text.slice(0, length));
        if (limit !== undefined) found.add(limit);
      }
    }
    return found;
  }

  /** Errors: ResourceExhausted. */
  checkPut(identity: Identity, request: PutRequest): void {
    if (!this.isEmpty) this.check(identity, { puts: [request], deletes: [] });
  }

  /** Errors: ResourceExhausted. */
  checkTxn(identity: Identity, plan: TxnPlan): void {
    if (!this.isEmpty) this.check(identity, writesOf(plan));
  }

  private check(identity: Identity, writes: Writes): void {
    for (const limit of this.limitsOn(
      identity,
      writes.puts.map(({ key }) => key),
    )) {
      if (limit.keys === undefined && limit.bytes === undefined) continue;
      const ranges = this.rangesOf(limit.subject!);
      const added = this.addedTo(ranges, writes);
      if (added.keys <= 0 && added.bytes <= 0) continue;
      const used = this.useOf(ranges);
      for (const unit of ["keys", "bytes"] as const) {
        if (limit[unit] !== undefined && added[unit] > 0 && used[unit] + added[unit] > limit[unit])
          throw limitReached("USAGE_LIMIT", limit.subject!, `${limit[unit]} ${unit}`);
      }
    }
  }

  /** A transaction puts no key twice, and none that it deletes. */
  private addedTo(ranges: readonly KeyInterval[], { puts, deletes }: Writes): Usage {
    const { index } = this.deps.store;
    let [keys, bytes] = [0, 0];
    for (const { key, value, ignoreValue } of puts) {
      const text = bytesToLatin1(key);
      if (!ranges.some((range) => hasKey(range, text))) continue;
      const before = index.sizeOf(text);
      if (before === 0) keys++;
      if (!ignoreValue) bytes += key.length + value.length - before;
    }
    const deleted = new KeySet(deletes).ranges.flatMap((range) =>
      ranges.map((other) => overlap(range, other)).filter((both) => both !== undefined),
    );
    const freed = this.useOf(deleted);
    return { keys: keys - freed.keys, bytes: bytes - freed.bytes };
  }

  private useOf(ranges: readonly KeyInterval[]): Usage {
    const { index, revision } = this.deps.store;
    let [keys, bytes] = [0, 0];
    for (const range of index.isClosed ? [] : ranges) {
      keys += index.count(range, revision);
      bytes += index.bytesOf(range);
    }
    return { keys, bytes };
  }

  private rangesOf(subject: Subject): readonly KeyInterval[] {
    if (subject.$case === "prefix") return [prefixRange(bytesToLatin1(subject.value))];
    return this.deps.auth.grantsOf(subject.value)?.writable ?? [];
  }

  private of(subject: Subject): UsageLimit | undefined {
    return subject.$case === "user"
      ? this.byUser.get(subject.value)
      : this.byPrefix.get(bytesToLatin1(subject.value));
  }

  private keep(limit: UsageLimit): void {
    const subject = limit.subject!;
    const isLimit = [limit.keys, limit.bytes, limit.requestsPerSecond].some((max) => max !== undefined);
    const keepIn = <Key>(map: Map<Key, UsageLimit>, key: Key, kept: UsageLimit): void => {
      if (isLimit) map.set(key, kept);
      else map.delete(key);
    };
    if (subject.$case === "user") {
      keepIn(this.byUser, subject.value, limit);
      return;
    }
    // The bytes of a log entry are reused.
    const prefix = copyBytes(subject.value);
    keepIn(this.byPrefix, bytesToLatin1(prefix), { ...limit, subject: { $case: "prefix", value: prefix } });
    this.prefixLengths = [...new Set([...this.byPrefix.keys()].map((key) => key.length))];
  }
}

/** The writes of the branches that run. */
function writesOf(plan: TxnPlan): Writes {
  const puts: PutRequest[] = [];
  const deletes: KeyInterval[] = [];
  const collect = ({ ops, nested }: TxnPlan): void => {
    for (const op of ops) {
      if (op.kind === "put") puts.push(op.request);
      if (op.kind !== "deleteRange") continue;
      const { start, end } = intervalOf(op.request);
      if (end === undefined || start < end) deletes.push({ start, end });
    }
    for (const inner of nested) collect(inner);
  };
  collect(plan);
  return { puts, deletes };
}

/** "user" or "prefix", and its name. */
export function subjectLabels({ $case, value }: Subject): readonly [kind: string, name: string] {
  return [$case, typeof value === "string" ? value : bytesAsText(value)];
}

/** The failure of a request above a limit: "10 keys", "5 requests a second". */
export function limitReached(reason: LimitReason, subject: Subject, limit: string): StoreError {
  const [kind, name] = subjectLabels(subject);
  const text = `quorate: the limit of ${limit} for the ${kind} ${JSON.stringify(name)} is reached`;
  return new StoreError({ code: "Other", status: "ResourceExhausted", text, limit: reason });
}

function refusal(status: "InvalidArgument" | "ResourceExhausted", reason: string): StoreError {
  return new StoreError({ code: "Other", status, text: `quorate: ${reason}` });
}
