/**
 * The one budget for the memory that clients can make this process hold: connections, requests, answers, sorts, watches, leases and
 * users. Each connection has an account, and whatever is held for it is charged there. Keys are not charged (heap-headroom.ts).
 *
 * Three rules keep a greedy client from starving the others:
 * 1. Up to three quarters of the budget, every request is admitted.
 * 2. Above that, a connection may hold a quarter of what is still free (dynamic thresholds; Choudhury and Hahne, 1998). So large
 *    holders are refused, and small ones are served.
 * 3. Some memory cannot be refused, such as the answer to a write. If it overruns the budget, or if nothing is left for a small request,
 *    the connection that holds most is closed.
 *
 * Example with 100 MiB: a client leaks watches, and is refused at 75 MiB. A second one gets 5 MiB, and a put of a third is served.
 *
 * Leases, users and roles belong to the cluster, and outlive the connection that made them. They are admitted by the same two rules,
 * within a part of the budget. All decisions are made where requests arrive: applying a committed entry never asks the budget.
 */
import { getHeapStatistics } from "node:v8";
import { assert } from "./assert.js";
import { StoreError } from "./etcd/errors.js";
import { limits } from "./limits.js";

/** What memory is held for. `Requests` includes connections and open streams. */
export const MemoryUse = { Requests: 0, Answers: 1, Sorts: 2, Watches: 3 } as const;
export type MemoryUse = (typeof MemoryUse)[keyof typeof MemoryUse];

/** Rule 2: the part of the free memory that one connection may hold. */
const freePart = 1 / 4;
/** Rule 3: a connection is small up to this part of the budget, and is served at the cost of one that is so many times larger. */
const smallPart = 1 / 256;
const largerFactor = 4;
/** Heap of the object that stands for a part of an answer. */
const partObjectBytes = 120;
/** Parts from this size on may be shared by many answers, as the events of watches are. */
const sharedPartBytesMin = 512;

export class MemoryBudget {
  /** Of leases, users and roles. The member sets it after each turn. */
  storedBytes = 0;
  /** Of those that are on their way through the log. */
  proposedBytes = 0;
  refusals = 0;
  evictions = 0;
  /** By `MemoryUse`. Memory that several answers share counts once. */
  private readonly bytesByUse = new Float64Array(Object.keys(MemoryUse).length);
  private heldBytes = 0;
  /** Held by closed connections, and about to be freed. */
  private leavingBytes = 0;
  /** One message may be larger than the budget. Otherwise a watch could never get past a very large revision. */
  private overdraftBytes = 0;
  private readonly accounts = new Set<MemoryAccount>();
  /** How many waiting parts lie in each buffer. */
  private readonly sharers = new Map<ArrayBufferLike, number>();

  constructor(readonly limitBytes: number) {}

  /** Stored data may exceed its part, after an upgrade or beside members with more memory. Requests must still be served then. */
  get usedBytes(): number {
    return this.heldBytes + Math.min(this.storedBytes, this.limitBytes * limits.memoryStoredPart);
  }

  /** About so much of it lies in V8's heap. Answers, and the bytes of requests, lie outside. */
  get heapBytes(): number {
    return this.usedBytes - this.bytesOf(MemoryUse.Answers) - this.bytesOf(MemoryUse.Requests) / 2;
  }

  /** True if so many answers wait that others should be read from the store only when their clients take them. */
  get isCongested(): boolean {
    const answerBytes = this.bytesByUse[MemoryUse.Answers]!;
    if (answerBytes > Math.min(limits.answersKeptBytesMax, this.limitBytes * limits.answersKeptPart))
      return true;
    return this.usedBytes > this.limitBytes * limits.memoryOpenPart;
  }

  bytesOf(use: MemoryUse): number {
    return this.bytesByUse[use]!;
  }

  /** `evict` must close the connection. It is called at most once, and never inside a call of an account. */
  open(evict: (reason: string) => void): MemoryAccount {
    const account = new MemoryAccount(this, evict);
    this.accounts.add(account);
    return account;
  }

  /** An account that can be refused, but is never closed. */
  openPermanent(): MemoryAccount {
    return new MemoryAccount(this, () => {});
  }

  /** Allows one oversized message at a time. Returns the function that ends the allowance; undefined if none is given. */
  overdraw(messageBytes: number): (() => void) | undefined {
    if (this.overdraftBytes > 0 || messageBytes < this.limitBytes * (1 - limits.memoryOpenPart))
      return undefined;
    this.overdraftBytes = messageBytes;
    return () => {
      this.overdraftBytes = 0;
    };
  }

  /** Counts a refusal, and returns its text, which names the limit. */
  refuse(detail: string): string {
    this.refusals++;
    return this.reason(detail);
  }

  /** The same as an error with the status ResourceExhausted. */
  refusal(detail: string): StoreError {
    return new StoreError({ code: "Other", status: "ResourceExhausted", text: this.refuse(detail) });
  }

  // The methods from here on are for accounts.

  admits(account: MemoryAccount, bytes: number): boolean {
    const wantedBytes = account.heldBytes + bytes;
    if (this.fits(wantedBytes, bytes)) return true;
    if (wantedBytes > this.limitBytes * smallPart) return false;
    return this.evictLargest(largerFactor * wantedBytes) && this.fits(wantedBytes, bytes);
  }

  admitsStored(account: MemoryAccount, bytes: number): boolean {
    const storedBytes = this.storedBytes + this.proposedBytes + bytes;
    return (
      storedBytes <= this.limitBytes * limits.memoryStoredPart ||
      account.storedBytes + bytes <= (this.limitBytes * limits.memoryOpenPart - storedBytes) * freePart
    );
  }

  /** `bytes` is negative for memory that is free again. */
  count(use: MemoryUse, bytes: number): void {
    this.bytesByUse[use]! += bytes;
    this.heldBytes += bytes;
    if (bytes > 0 && this.countedBytes > this.limitBytes) this.evictLargest(0);
  }

  countLeaving(bytes: number): void {
    this.leavingBytes += bytes;
  }

  /** A part of an answer begins (1) or ends (−1) to wait. It keeps its whole buffer in memory. */
  countSharer(buffer: ArrayBufferLike, change: 1 | -1): void {
    const before = this.sharers.get(buffer) ?? 0;
    assert(before + change >= 0, "only a part that waits is released");
    if (before + change === 0) this.sharers.delete(buffer);
    else this.sharers.set(buffer, before + change);
    if (before === 0 || before + change === 0) this.count(MemoryUse.Answers, change * buffer.byteLength);
  }

  forget(account: MemoryAccount): void {
    this.accounts.delete(account);
  }

  private reason(detail: string): string {
    return `etcdserver: too many requests for the memory budget of ${mibText(this.limitBytes)}: ${detail}`;
  }

  private get countedBytes(): number {
    return this.usedBytes - this.leavingBytes - this.overdraftBytes;
  }

  private fits(wantedBytes: number, addedBytes: number): boolean {
    const countedBytes = this.countedBytes + addedBytes;
    return (
      countedBytes <= this.limitBytes * limits.memoryOpenPart ||
      wantedBytes <= (this.limitBytes - countedBytes) * freePart
    );
  }

  /** Returns false if no connection holds more than `bytesMin`. */
  private evictLargest(bytesMin: number): boolean {
    let largest: MemoryAccount | undefined;
    for (const account of this.accounts)
      if (account.heldBytes > (largest?.heldBytes ?? bytesMin)) largest = account;
    if (largest === undefined) return false;
    this.evictions++;
    largest.evict(this.reason(largest.holdings));
    return true;
  }
}

/** What is held for one connection. Each charge must be released, also after the connection has closed. */
export class MemoryAccount {
  heldBytes = 0;
  /** Of all leases, users and roles that this connection has asked for. */
  storedBytes = 0;
  private isOpen = true;

  constructor(
    readonly budget: MemoryBudget,
    private readonly closeConnection: (reason: string) => void,
  ) {}

  get isClosed(): boolean {
    return !this.isOpen;
  }

  /** True if the connection may hold `bytes` more. May close another connection (rule 3). */
  admits(bytes: number): boolean {
    return this.isOpen && this.budget.admits(this, bytes);
  }

  /** Charges memory that can be refused. Errors: that of `refusal`. */
  take(use: MemoryUse, bytes: number): void {
    if (!this.admits(bytes)) throw this.refusal();
    this.charge(use, bytes);
  }

  /** Charges memory that cannot be refused. May close any connection, also this one. */
  charge(use: MemoryUse, bytes: number): void {
    this.add(bytes);
    this.budget.count(use, bytes);
  }

  release(use: MemoryUse, bytes: number): void {
    this.charge(use, -bytes);
  }

  /** Charges a part of an answer that waits for the client. */
  chargePart(part: Uint8Array): void {
    this.countPart(part, 1);
  }

  releasePart(part: Uint8Array): void {
    this.countPart(part, -1);
  }

  /**
   * Runs `propose`, which adds a lease, a user or a role of this size, if the budget has room. Rejects with ResourceExhausted, or as
   * `propose` does.
   */
  async store<Result>(bytes: number, propose: () => PromiseLike<Result>): Promise<Result> {
    const { budget } = this;
    if (!budget.admitsStored(this, bytes))
      throw budget.refusal(
        `leases, users and roles take ${mibText(budget.storedBytes + budget.proposedBytes)}`,
      );
    this.storedBytes += bytes;
    budget.proposedBytes += bytes;
    try {
      return await propose();
    } finally {
      budget.proposedBytes -= bytes;
    }
  }

  /** See `MemoryBudget.refuse`. */
  refuse(): string {
    return this.budget.refuse(this.holdings);
  }

  refusal(): StoreError {
    return this.budget.refusal(this.holdings);
  }

  evict(reason: string): void {
    this.close();
    queueMicrotask(() => this.closeConnection(reason));
  }

  close(): void {
    if (!this.isOpen) return;
    this.isOpen = false;
    this.budget.forget(this);
    this.budget.countLeaving(this.heldBytes);
  }

  get holdings(): string {
    return `${mibText(this.budget.usedBytes)} are in use, ${mibText(this.heldBytes)} by this connection`;
  }

  private add(bytes: number): void {
    this.heldBytes += bytes;
    assert(this.heldBytes >= 0, "no more memory is released than was charged");
    if (!this.isOpen) this.budget.countLeaving(bytes);
  }

  private countPart(part: Uint8Array, change: 1 | -1): void {
    if (this === unlimitedAccount) return;
    const isShared = part.length >= sharedPartBytesMin;
    this.charge(MemoryUse.Answers, change * (partObjectBytes + (isShared ? 0 : part.length)));
    if (!isShared) return;
    this.add(change * part.length);
    this.budget.countSharer(part.buffer, change);
  }
}

/** A charge whose size changes while some work continues. */
export class Reservation {
  private bytes = 0;

  constructor(
    private readonly account: MemoryAccount,
    private readonly use: MemoryUse,
  ) {}

  /** Errors: that of `MemoryAccount.refusal`, if it grows. */
  resize(bytes: number): void {
    if (bytes > this.bytes && !this.account.admits(bytes - this.bytes)) throw this.account.refusal();
    this.force(bytes);
  }

  /** As `resize`, for memory that cannot be refused. */
  force(bytes: number): void {
    this.account.charge(this.use, bytes - this.bytes);
    this.bytes = bytes;
  }

  release(): void {
    this.force(0);
  }
}

function mibText(bytes: number): string {
  return `${Math.round(bytes / 2 ** 20)} MiB`;
}

/** The heap belongs to the process, so members that share a process share the budget. */
export const clientMemory = new MemoryBudget(
  Math.floor((getHeapStatistics().heap_size_limit - limits.youngHeapBytes) * limits.memoryHeapPart),
);

/** For other members, and for the client's side of a connection. It admits everything. */
export const unlimitedAccount: MemoryAccount = new MemoryBudget(Number.MAX_SAFE_INTEGER).openPermanent();
