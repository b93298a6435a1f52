/**
 * `rename`: gives the keys below a prefix another one. Each step is a transaction that writes some keys under their new names and deletes
 * the old ones, if nobody has changed them since they were read. So a reader finds each key under exactly one name, and the command can be
 * stopped and run again at any time.
 */

import { concatBytes, partsBytes } from "../../../base/bytes.js";
import { printableName } from "../../../base/go/format.js";
import { argumentBytes } from "../../../base/text/argument-bytes.js";
import { toKeyRange } from "../../../client/bytes.js";
import { callWithRetries, messageBytes } from "../../../client/changes/calls.js";
import { PacedReads } from "../../../client/changes/paced-reads.js";
import { QuotaGuard } from "../../../client/changes/quota-guard.js";
import { RequestLimits } from "../../../client/changes/request-limits.js";
import { TransferWindow } from "../../../client/changes/transfer-window.js";
import { isTooLarge } from "../../../client/errors.js";
import {
  compare,
  del,
  GrpcCode,
  isClientError,
  type KeyValue,
  put,
  type QuorateClient,
  type TxnResult,
} from "../../../client/index.js";
import type { CommandSpec } from "../../command.js";
import { Report } from "../../exchange/report.js";
import { badArguments, type CliFailure, cliError } from "../../failure.js";

/** Each key needs two conditions, and a member accepts 128 in a transaction (`--max-txn-ops`). */
const stepKeysMax = 64;
/** The most oversized keys that one message names. */
const largestKeysMax = 10;
/** The store's overhead for moving one key, besides its names and value: the records of a put and of a deletion. */
const moveOverheadBytes = 64;
/** A key that was changed so many times while it should move belongs to a program that does not stop. */
const changesMax = 10;

export const renameCommand: CommandSpec = {
  use: "rename <old prefix> <new prefix>",
  description: `Moves all keys that begin with the old prefix to the new one, with their values and leases. No key is overwritten: if one
exists under both names, the command names it and exits. Stop the clients that write below the old prefix first, because they can
make it fail too. Then run it again: it resumes where it stopped.

The old values stay in the store until the next compaction, so it needs space for a second copy. The command checks that first,
and that each key fits into a request.`,
  examples: "  quorate rename app/config/ shop/config/",
  messageBytes,
  async run({ positional, host, session }) {
    const [from, to] = positional.map(argumentBytes);
    if (from === undefined || to === undefined || positional.length > 2)
      throw badArguments("rename command needs 2 arguments, the old prefix and the new one");
    if (startsWith(from, to) || startsWith(to, from))
      throw badArguments("one prefix begins with the other, so that both would have keys in common");
    const client = (await session()).client();
    const report = new Report(host, "rename", false);
    const rename = new Rename(client, { from, to, report });
    try {
      await rename.run();
    } catch (error) {
      report.endProgress();
      if (rename.moved > 0)
        host.error(`${rename.moved} keys were moved. Run the command again for the rest.\n`);
      throw error;
    }
    report.endProgress();
    host.out(`${rename.moved} keys were moved from ${printableName(from)} to ${printableName(to)}\n`);
  },
};

function startsWith(bytes: Uint8Array, start: Uint8Array): boolean {
  return Buffer.from(bytes.subarray(0, start.length)).equals(start);
}

interface RenameOptions {
  readonly from: Uint8Array;
  readonly to: Uint8Array;
  readonly report: Report;
}

class Rename {
  moved = 0;
  private all = 0;
  private readonly limits = new RequestLimits((kv: KeyValue) => this.requestBytes(kv), stepKeysMax);
  private readonly reads: PacedReads;
  private readonly writes: TransferWindow;
  private readonly quota: QuotaGuard;
  /** How often somebody changed a key just before it moved, by name. */
  private readonly changes = new Map<string, number>();

  constructor(
    private readonly client: QuorateClient,
    private readonly options: RenameOptions,
  ) {
    this.quota = new QuotaGuard(client);
    this.reads = new PacedReads(client.watches.callMs);
    this.writes = new TransferWindow(client.watches.callMs);
  }

  /** Errors: CliFailure if a key exists under both names, is too large or changes all the time, or if the store lacks free space; QuorateClientError. */
  async run(): Promise<void> {
    await this.checkAll();
    // Again until nothing is left: keys that somebody changed stay for the next time.
    for (let hasKeys = true; hasKeys;) {
      hasKeys = false;
      for await (const _ of this.writes.map(this.admitted(), (kvs) => this.move(kvs))) hasKeys = true;
    }
  }

  /** Finds what would stop the command halfway, before anything has moved. */
  private async checkAll(): Promise<void> {
    let storedBytes = 0;
    let largest: readonly KeyValue[] = [];
    for await (const kvs of this.reads.window.map(this.limits.batches(this.pairs()), (kvs) =>
      this.checkFree(kvs),
    )) {
      this.all += kvs.length;
      this.options.report.showProgress("Checking", this.all, undefined);
      storedBytes += this.storedBytes(kvs);
      largest = [...largest, ...kvs]
        .sort((a, b) => this.requestBytes(b) - this.requestBytes(a))
        .slice(0, largestKeysMax);
    }
    if (this.all === 0) return;
    await this.quota.requireCopy(storedBytes);
    await this.checkSizes(largest);
  }

  /** A member does not tell its --max-request-bytes. So this sends each move with a condition that never holds, the largest first. */
  private async checkSizes(largest: readonly KeyValue[]): Promise<void> {
    const refused: KeyValue[] = [];
    for (const kv of largest) {
      try {
        await this.send([kv], "<");
        break;
      } catch (error) {
        if (!isTooLarge(error)) throw error;
        refused.push(kv);
      }
    }
    if (refused.length > 0) throw tooLarge(refused);
  }

  /** Each name is in a condition and in an operation. */
  private requestBytes({ key, value }: KeyValue): number {
    return 2 * (key.length + this.newNameBytes(key)) + value.length;
  }

  private storedBytes(kvs: readonly KeyValue[]): number {
    return kvs.reduce(
      (sum, { key, value }) => sum + key.length + this.newNameBytes(key) + value.length + moveOverheadBytes,
      0,
    );
  }

  private newNameBytes(key: Uint8Array): number {
    return key.length - this.options.from.length + this.options.to.length;
  }

  /** Each page is read at the newest revision: a long run must survive a compaction, and each step checks its keys. */
  private async *pairs(): AsyncGenerator<KeyValue, void, undefined> {
    const range = toKeyRange(this.options.from, { prefix: true });
    for await (const { kvs } of this.reads.pages(range, (key, page) => this.client.kv.get(key, page)))
      yield* kvs;
  }

  private async *admitted(): AsyncGenerator<readonly KeyValue[], void, undefined> {
    for await (const kvs of this.limits.batches(this.pairs(), this.writes)) {
      const bytes = this.storedBytes(kvs);
      await this.quota.check(bytes);
      this.quota.noteWritten(bytes);
      yield kvs;
    }
  }

  private newName(key: Uint8Array): Uint8Array {
    return concatBytes([this.options.to, key.subarray(this.options.from.length)]);
  }

  /** Returns `kvs` if none of their new names is taken. */
  private async checkFree(kvs: readonly KeyValue[]): Promise<readonly KeyValue[]> {
    const names = kvs.map(({ key }) => this.newName(key));
    const txn = this.client.txn().if(...names.map((name) => compare(name, "version", "=", 0)));
    const bytes = partsBytes(names);
    const check = callWithRetries(() =>
      this.reads.window.send({ bytes, send: (options) => txn.commit(options) }),
    );
    if (!(await this.succeeds(check, kvs))) for (const { key } of kvs) await this.refuseTaken(key);
    return kvs;
  }

  private async refuseTaken(key: Uint8Array): Promise<void> {
    const name = this.newName(key);
    // Another run may have moved the key just now. Then the new name has its only copy.
    const bothExist = this.client.txn().if(compare(key, "version", ">", 0), compare(name, "version", ">", 0));
    if (!(await callWithRetries(() => bothExist.commit())).succeeded) return;
    const text = `${printableName(key)} and ${printableName(name)} both exist, and nothing is overwritten: delete one of them`;
    throw cliError(text);
  }

  private async move(kvs: readonly KeyValue[]): Promise<void> {
    if (await this.succeeds(this.send(kvs), kvs)) {
      this.moved += kvs.length;
      this.options.report.showProgress("Moving", this.moved, Math.max(this.all, this.moved));
      return;
    }
    if (kvs.length > 1) {
      // One of them is the reason.
      for (const kv of kvs) await this.move([kv]);
      return;
    }
    const [{ key }] = kvs as readonly [KeyValue];
    await this.refuseTaken(key);
    const times = (this.changes.get(printableName(key)) ?? 0) + 1;
    this.changes.set(printableName(key), times);
    if (times < changesMax) return;
    throw cliError(`${printableName(key)} changes all the time: stop the clients that write it`);
  }

  /** Renames `kvs`. With the comparison "<", it has no effect. It is not sent again after a lost answer, which would look like a taken name. */
  private send(kvs: readonly KeyValue[], comparison: "=" | "<" = "="): Promise<TxnResult> {
    const txn = this.client.txn();
    for (const { key, value, modRevision, lease } of kvs) {
      const name = this.newName(key);
      txn
        .if(compare(key, "mod", "=", modRevision), compare(name, "version", comparison, 0))
        .then(put(name, value, { lease }), del(key));
    }
    return this.writes.send({ bytes: this.limits.sumOfBytes(kvs), send: (options) => txn.commit(options) });
  }

  /** Returns false if a condition does not hold, or if a smaller batch may still succeed. */
  private async succeeds(commit: Promise<TxnResult>, kvs: readonly KeyValue[]): Promise<boolean> {
    try {
      return (await commit).succeeded;
    } catch (error) {
      // The lease of a key has ended, and the key with it.
      if (isClientError(error, GrpcCode.NotFound)) return false;
      if (kvs.length === 1 && isTooLarge(error)) throw tooLarge(kvs);
      if (kvs.length === 1 || !this.limits.learnsFrom(error, kvs)) throw error;
      return false;
    }
  }
}

function tooLarge(kvs: readonly KeyValue[]): CliFailure {
  const names = kvs.map(({ key, value }) => `${printableName(key)} (${value.length} bytes)`).join(", ");
  const text = `cannot move ${names}: the value and both names do not fit into one request. Raise --max-request-bytes, or copy and delete such keys yourself`;
  return cliError(text);
}
