/**
 * `rename`: gives the keys below a prefix another one. Each step is a transaction that writes some keys under their new names and deletes
 * the old ones, if nobody has changed them since they were read. So a reader finds each key under exactly one name, and the command can be
 * stopped and run again at any time.
 */

import { concatBytes } from "../../../base/bytes.js";
import { printableName } from "../../../base/go/format.js";
import { argumentBytes } from "../../../base/text/argument-bytes.js";
import { QuotaGuard } from "../../../client/changes/quota-guard.js";
import { isTooLarge, isTooManyOperations } from "../../../client/errors.js";
import {
  compare,
  del,
  GrpcCode,
  isClientError,
  type KeyValue,
  put,
  type QuorateClient,
  type TxnBuilder,
} from "../../../client/index.js";
import type { CommandSpec } from "../../command.js";
import { badArguments, type CliFailure, cliError } from "../../failure.js";
import { Progress } from "../../progress.js";

/** Each key needs two conditions, and a member accepts 128 in a transaction (`--max-txn-ops`). */
const stepKeysMax = 64;
/** The first answer has so few, because the values may be large. */
const firstKeys = 8;
/** A member accepts 1.5 MiB in a request (`--max-request-bytes`). A larger value than this has a step to itself. */
const stepBytesMax = 1024 * 1024;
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
  drawsScreen: true,
  async run({ positional, host, session }) {
    const [from, to] = positional.map(argumentBytes);
    if (from === undefined || to === undefined || positional.length > 2)
      throw badArguments("rename command needs 2 arguments, the old prefix and the new one");
    if (startsWith(from, to) || startsWith(to, from))
      throw badArguments("one prefix begins with the other, so that both would have keys in common");
    const client = (await session()).client();
    const progress = new Progress(host, String);
    const rename = new Rename(client, { from, to, onMoved: (moved, all) => progress.show(moved, all) });
    try {
      await rename.run();
    } catch (error) {
      progress.end();
      if (rename.moved > 0)
        host.error(`${rename.moved} keys were moved. Run the command again for the rest.\n`);
      throw error;
    }
    progress.end();
    host.out(`${rename.moved} keys were moved from ${printableName(from)} to ${printableName(to)}\n`);
  },
};

function startsWith(bytes: Uint8Array, start: Uint8Array): boolean {
  return Buffer.from(bytes.subarray(0, start.length)).equals(start);
}

interface RenameOptions {
  readonly from: Uint8Array;
  readonly to: Uint8Array;
  readonly onMoved: (moved: number, all: number) => void;
}

class Rename {
  moved = 0;
  private all = 0;
  private stepKeys = stepKeysMax;
  private stepBytes = stepBytesMax;
  private readonly quota: QuotaGuard;
  /** How often somebody changed a key just before it moved, by name. */
  private readonly changes = new Map<string, number>();

  constructor(
    private readonly client: QuorateClient,
    private readonly options: RenameOptions,
  ) {
    this.quota = new QuotaGuard(client);
  }

  /** Errors: CliFailure if a key exists under both names, is too large or changes all the time, or if the store lacks free space; QuorateClientError. */
  async run(): Promise<void> {
    await this.checkAll();
    // Again until nothing is left: keys that somebody changed stay for the next time.
    while (await this.eachStep((kvs) => this.move(kvs)));
  }

  /** Finds what would stop the command halfway, before anything has moved. */
  private async checkAll(): Promise<void> {
    let storedBytes = 0;
    let largest: readonly KeyValue[] = [];
    await this.eachStep(async (kvs) => {
      await this.checkFree(kvs);
      this.all += kvs.length;
      storedBytes += this.storedBytes(kvs);
      largest = [...largest, ...kvs]
        .sort((a, b) => this.requestBytes(b) - this.requestBytes(a))
        .slice(0, largestKeysMax);
    });
    if (this.all === 0) return;
    await this.quota.requireCopy(storedBytes);
    await this.checkSizes(largest);
  }

  /** A member does not tell its --max-request-bytes. So this sends each move with a condition that never holds, the largest first. */
  private async checkSizes(largest: readonly KeyValue[]): Promise<void> {
    const refused: KeyValue[] = [];
    for (const kv of largest) {
      try {
        await this.moving([kv], "<").commit();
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

  /** Returns false if there was no key. */
  private async eachStep(act: (kvs: readonly KeyValue[]) => Promise<void>): Promise<boolean> {
    const pages = this.client.kv.pages(this.options.from, {
      // A long run must survive a compaction, and each step checks its keys.
      sameRevision: false,
      firstPageKeys: firstKeys,
      pageBytes: stepBytesMax,
      pageKeysMax: this.stepKeys,
    });
    let hasKeys = false;
    for await (const { kvs } of pages) {
      hasKeys ||= kvs.length > 0;
      for (const part of this.parts(kvs)) await act(part);
    }
    return hasKeys;
  }

  /** Divides the keys of one answer so that each part fits into a request. */
  private *parts(kvs: readonly KeyValue[]): Generator<readonly KeyValue[]> {
    let part: KeyValue[] = [];
    let bytes = 0;
    for (const kv of kvs) {
      if (
        part.length >= this.stepKeys ||
        (part.length > 0 && bytes + this.requestBytes(kv) > this.stepBytes)
      ) {
        yield part;
        [part, bytes] = [[], 0];
      }
      part.push(kv);
      bytes += this.requestBytes(kv);
    }
    if (part.length > 0) yield part;
  }

  private newName(key: Uint8Array): Uint8Array {
    return concatBytes([this.options.to, key.subarray(this.options.from.length)]);
  }

  private async checkFree(kvs: readonly KeyValue[]): Promise<void> {
    const names = kvs.map(({ key }) => this.newName(key));
    const txn = this.client.txn().if(...names.map((name) => compare(name, "version", "=", 0)));
    if (await this.commit(txn, kvs)) return;
    for (const { key } of kvs) await this.refuseTaken(key);
  }

  private async refuseTaken(key: Uint8Array): Promise<void> {
    const name = this.newName(key);
    const { count } = await this.client.kv.get(name, { countOnly: true });
    if (count === 0n) return;
    const text = `${printableName(key)} and ${printableName(name)} both exist, and nothing is overwritten: delete one of them`;
    throw cliError(text);
  }

  private async move(kvs: readonly KeyValue[]): Promise<void> {
    const bytes = this.storedBytes(kvs);
    await this.quota.check(bytes);
    if (await this.commit(this.moving(kvs), kvs)) {
      this.quota.noteWritten(bytes);
      this.moved += kvs.length;
      this.options.onMoved(this.moved, Math.max(this.all, this.moved));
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

  /** Builds the transaction that renames `kvs`. With the comparison "<", it has no effect. */
  private moving(kvs: readonly KeyValue[], comparison: "=" | "<" = "="): TxnBuilder {
    const txn = this.client.txn();
    for (const { key, value, modRevision, lease } of kvs) {
      const name = this.newName(key);
      txn
        .if(compare(key, "mod", "=", modRevision), compare(name, "version", comparison, 0))
        .then(put(name, value, { lease }), del(key));
    }
    return txn;
  }

  /** Commits a batch. Returns false if a condition does not hold, or if a smaller batch may still succeed. */
  private async commit(txn: TxnBuilder, kvs: readonly KeyValue[]): Promise<boolean> {
    try {
      return (await txn.commit()).succeeded;
    } catch (error) {
      // The lease of a key has ended, and the key with it.
      if (isClientError(error, GrpcCode.NotFound)) return false;
      // The members have a lower --max-request-bytes or --max-txn-ops.
      if (isTooLarge(error)) {
        if (kvs.length === 1) throw tooLarge(kvs);
        this.stepBytes = kvs.reduce((sum, kv) => sum + this.requestBytes(kv), 0) / 2;
      } else if (kvs.length > 1 && isTooManyOperations(error)) {
        this.stepKeys = Math.floor(kvs.length / 2);
      } else throw error;
      return false;
    }
  }
}

function tooLarge(kvs: readonly KeyValue[]): CliFailure {
  const names = kvs.map(({ key, value }) => `${printableName(key)} (${value.length} bytes)`).join(", ");
  const text = `cannot move ${names}: the value and both names do not fit into one request. Raise --max-request-bytes, or copy and delete such keys yourself`;
  return cliError(text);
}
