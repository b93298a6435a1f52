/** The cluster of an import or an undo: reads its keys as they were when the command started, and learns how much fits into a request. */
import { bytesToLatin1, equalBytes, latin1ToBytes } from "../../base/bytes.js";
import { prefixSpan } from "../../base/collections/key-interval.js";
import type { KeyState } from "../../base/exchange/verdict.js";
import type { KeyValue } from "../../gen/kv.js";
import { GrpcCode, isClientError, isTooLarge, isTooManyOperations } from "../errors.js";
import { get } from "../services/operation.js";
import { answerBytes, boundedPages, callWithRetries, fewerKeys, firstKeys, isCompacted } from "./calls.js";
import type { StoreClient } from "./store-client.js";

/** The wanted state of a key. */
export interface WantedPair {
  /** The key's bytes as latin1. */
  readonly key: string;
  /** The wanted value; undefined if the key should not exist. */
  readonly value?: Uint8Array | undefined;
}

/** The key is in a condition and in an operation. The rest is the framing of both. */
export function requestBytes({ key, value }: WantedPair): number {
  return 2 * key.length + (value?.length ?? 0) + 32;
}

export function sumOfRequestBytes(items: readonly WantedPair[]): number {
  return items.reduce((sum, item) => sum + requestBytes(item), 0);
}

export class Target {
  /** A member does not tell its --max-txn-ops and --max-request-bytes. These fit their defaults, and a refusal lowers them. */
  private operationsMax = 128;
  private requestBytesMax = 1024 * 1024;
  /** Keys of the next read, from the size of the last answer. */
  private readKeys = firstKeys;
  private isStartCompacted = false;

  private constructor(
    readonly client: StoreClient,
    readonly startRevision: bigint,
  ) {}

  /** Errors: QuorateClientError. */
  static async open(client: StoreClient, prefix: string): Promise<Target> {
    const { header } = await client.kv
      .get(latin1ToBytes(prefix || "\0"), { countOnly: true })
      .catch((error: unknown) => {
        if (!isClientError(error, GrpcCode.PermissionDenied)) throw error;
        // This needs no permission for any key. Without the nested transaction, etcd would answer from a member that may lag.
        return client
          .txn()
          .then({ request: { $case: "requestTxn", value: { compare: [], success: [], failure: [] } } })
          .commit();
      });
    return new Target(client, header!.revision);
  }

  /** Groups the items so that each group fits into a request. A large item is a group by itself. */
  async *batches<Item extends WantedPair>(
    items: AsyncIterable<Item> | Iterable<Item>,
  ): AsyncGenerator<Item[]> {
    let batch: Item[] = [];
    let bytes = 0;
    for await (const item of items) {
      const isFull = batch.length >= this.operationsMax || bytes + requestBytes(item) > this.requestBytesMax;
      if (isFull && batch.length > 0) {
        yield batch;
        [batch, bytes] = [[], 0];
      }
      batch.push(item);
      bytes += requestBytes(item);
    }
    if (batch.length > 0) yield batch;
  }

  /** True if the error says that a request with these items is beyond a limit. Later batches are then smaller. */
  learnsFrom(error: unknown, items: readonly WantedPair[]): boolean {
    if (isTooManyOperations(error))
      this.operationsMax = Math.min(this.operationsMax, Math.ceil(items.length / 2));
    else if (isTooLarge(error))
      this.requestBytesMax = Math.min(this.requestBytesMax, sumOfRequestBytes(items) / 2);
    else return false;
    return true;
  }

  /** Reads the keys' states at the start revision, or their current states if that was compacted. Errors: QuorateClientError. */
  statesAtStart(items: readonly WantedPair[]): Promise<readonly KeyState[]> {
    return this.atStart((revision) => this.states(items, revision));
  }

  /** `revision`: 0 for the newest. Errors: QuorateClientError. */
  async states(items: readonly WantedPair[], revision: bigint): Promise<readonly KeyState[]> {
    const states: KeyState[] = [];
    for await (const found of this.pairs(items, revision))
      for (const kv of found) {
        const { value } = items[states.length]!;
        const isAsWanted = kv && value ? equalBytes(kv.value, value) : kv === value;
        states.push({ revision: kv?.modRevision ?? 0n, lease: kv?.lease ?? 0n, isAsWanted });
      }
    return states;
  }

  /**
   * Yields the pair of each item in parts, or undefined for a missing key. It reads each key by itself, because a range might have many
   * keys between them, or some that the user may not read. Errors: QuorateClientError.
   */
  async *pairs(
    items: readonly WantedPair[],
    revision: bigint,
  ): AsyncGenerator<readonly (KeyValue | undefined)[]> {
    for (let done = 0; done < items.length;) {
      const part = items.slice(done, done + Math.min(this.readKeys, this.operationsMax));
      const found = await this.read(part, revision);
      done += found.length;
      yield found;
    }
  }

  /** The keys of a prefix, in order. Errors: QuorateClientError. */
  async *keysAtStart(prefix: string): AsyncGenerator<{ keys: readonly string[]; remaining: number }> {
    const pages = boundedPages(prefixSpan(latin1ToBytes(prefix)), (key, range) =>
      this.atStart((revision) =>
        callWithRetries(() => this.client.kv.get(key, { ...range, revision, keysOnly: true })),
      ),
    );
    for await (const { kvs, count } of pages)
      yield { keys: kvs.map(({ key }) => bytesToLatin1(key)), remaining: Number(count) - kvs.length };
  }

  async hasLease(id: bigint): Promise<boolean> {
    return (await callWithRetries(() => this.client.leases.timeToLive(id))).TTL >= 0n;
  }

  /** Returns nothing if it must be asked for fewer keys. */
  private async read(
    items: readonly WantedPair[],
    revision: bigint,
  ): Promise<readonly (KeyValue | undefined)[]> {
    const txn = this.client.txn().then(...items.map(({ key }) => get(latin1ToBytes(key), { revision })));
    try {
      const { responses } = await callWithRetries(() => txn.commit());
      const found = responses.map(({ response }) =>
        response?.$case === "responseRange" ? response.value.kvs[0] : undefined,
      );
      const bytes = found.reduce((sum, kv) => sum + (kv?.value.length ?? 0), 1);
      this.readKeys = Math.ceil((answerBytes * items.length) / bytes);
      return found;
    } catch (error) {
      if (items.length === 1) throw error;
      if (isTooLarge(error)) this.readKeys = fewerKeys(items.length);
      else if (!this.learnsFrom(error, items)) throw error;
      return [];
    }
  }

  private async atStart<Answer>(read: (revision: bigint) => Promise<Answer>): Promise<Answer> {
    try {
      if (!this.isStartCompacted) return await read(this.startRevision);
    } catch (error) {
      if (!isCompacted(error)) throw error;
      this.isStartCompacted = true;
    }
    return read(0n);
  }
}
