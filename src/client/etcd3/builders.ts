/** Reads, writes and deletions of npm's `etcd3`. */
import type { GetOptions, KeyValue as OwnKeyValue, RangeOptions } from "../index.js";
import { type Header, headerOf, type KeyValue, pairOf, type RangeAnswer, type Text } from "./answers.js";
import { isLostLease } from "./errors.js";
import type { KeySpace } from "./key-space.js";
import { type Rangable, Range } from "./range.js";

type LeaseId = string | number;
type Revision = string | number;

/** A call about a key, or all keys with a prefix. It is sent each time that it is awaited. */
export abstract class Call<T> implements PromiseLike<T> {
  private chosen: readonly [key: Buffer, options: RangeOptions] | undefined;

  constructor(protected readonly space: KeySpace) {}

  abstract exec(): Promise<unknown>;

  key(key: Text): this {
    this.chosen = [this.space.inStore(key), { prefix: false }];
    return this;
  }

  prefix(prefix: Text): this {
    this.chosen = [this.space.inStore(prefix), { prefix: true }];
    return this;
  }

  all(): this {
    return this.prefix("");
  }

  protected within({ start, end }: Range): this {
    if (end.length === 0) return this.key(start);
    this.chosen = [this.space.inStore(start), { rangeEnd: this.space.endInStore(end) }];
    return this;
  }

  // biome-ignore lint/suspicious/noThenProperty: as in `etcd3`, the call itself is awaited.
  then<A = T, B = never>(
    onDone?: ((value: T) => A | PromiseLike<A>) | null,
    onFailed?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    return this.result().then(onDone, onFailed);
  }

  catch<B = never>(onFailed?: ((error: unknown) => B | PromiseLike<B>) | null): Promise<T | B> {
    return this.result().catch(onFailed);
  }

  protected abstract result(): Promise<T>;

  protected get where() {
    if (this.chosen === undefined) throw new TypeError("choose keys with key(), prefix() or all()");
    return this.chosen;
  }
}

abstract class RangeBuilder<T> extends Call<T> {
  protected options: GetOptions = {};

  exec(): Promise<RangeAnswer> {
    return this.read({});
  }

  /** Reads the keys as they were at this revision. */
  revision(revision: Revision): this {
    return this.with({ revision: BigInt(revision) });
  }

  /** True: any member may answer, also with older data. */
  serializable(serializable: boolean): this {
    return this.with({ serializable });
  }

  minModRevision(revision: Revision): this {
    return this.with({ minModRevision: BigInt(revision) });
  }

  maxModRevision(revision: Revision): this {
    return this.with({ maxModRevision: BigInt(revision) });
  }

  minCreateRevision(revision: Revision): this {
    return this.with({ minCreateRevision: BigInt(revision) });
  }

  maxCreateRevision(revision: Revision): this {
    return this.with({ maxCreateRevision: BigInt(revision) });
  }

  protected with(options: GetOptions): this {
    this.options = { ...this.options, ...options };
    return this;
  }

  protected seen(kv: OwnKeyValue): KeyValue {
    return this.space.seen(kv);
  }

  protected async read(only: Pick<GetOptions, "countOnly" | "keysOnly">): Promise<RangeAnswer> {
    const [key, range] = this.where;
    const options = { ...this.options, ...range, ...only };
    const { header, kvs, more, count } = await this.space.client.kv.get(key, options);
    return {
      header: headerOf(header),
      kvs: kvs.map((kv) => this.seen(kv)),
      more,
      count: String(count),
    };
  }
}

/** `await client.get("key")`, or one of the methods. The result is null if there is no such key. */
export class SingleRangeBuilder extends RangeBuilder<string | null> {
  buffer = async (): Promise<Buffer | null> => (await this.exec()).kvs[0]?.value ?? null;
  string = async (encoding: BufferEncoding = "utf8"): Promise<string | null> =>
    (await this.buffer())?.toString(encoding) ?? null;
  json = async (): Promise<unknown> => JSON.parse((await this.string()) ?? "null");
  exists = async (): Promise<boolean> => (await this.read({ keysOnly: true })).count !== "0";
  number = async (): Promise<number | null> => {
    const text = await this.string();
    return text === null ? null : Number(text);
  };
  protected result = (): Promise<string | null> => this.string();

  /** The raw answer about one key has the whole key, even in a namespace, as in `etcd3`. */
  protected override seen(kv: OwnKeyValue): KeyValue {
    return pairOf(kv, 0);
  }
}

const sortTargets = { Key: "key", Version: "version", Create: "create", Mod: "mod", Value: "value" } as const;
const sortOrders = { None: undefined, Ascend: "ascend", Descend: "descend" } as const;

function checkWord(words: object, word: string): void {
  if (Object.hasOwn(words, word)) return;
  const possible = Object.keys(words).join('" "');
  const place = "sort order in client.get().sort(...)";
  throw new Error(`Unexpected "${word}" in ${place}. Possible values are: "${possible}"`);
}

/** `await client.getAll().prefix("f")`: the values by key. */
export class MultiRangeBuilder extends RangeBuilder<Record<string, string>> {
  strings = (encoding: BufferEncoding = "utf8"): Promise<Record<string, string>> =>
    this.values((value) => value.toString(encoding));
  numbers = (): Promise<Record<string, number>> => this.values((value) => Number(value.toString()));
  buffers = (): Promise<Record<string, Buffer>> => this.values((value) => value);
  json = (): Promise<Record<string, unknown>> => this.values((value) => JSON.parse(String(value)));
  keys = async (encoding: BufferEncoding = "utf8"): Promise<string[]> =>
    (await this.keyBuffers()).map((key) => key.toString(encoding));
  keyBuffers = async (): Promise<Buffer[]> =>
    (await this.read({ keysOnly: true })).kvs.map(({ key }: KeyValue) => key);
  count = async (): Promise<number> => Number((await this.read({ countOnly: true })).count);
  protected result = (): Promise<Record<string, string>> => this.strings();

  inRange(range: Rangable): this {
    return this.within(Range.from(range));
  }

  /** `Infinity` is no limit. */
  limit(limit: number): this {
    return this.with({ limit: Number.isFinite(limit) ? limit : 0 });
  }

  sort(target: keyof typeof sortTargets, order: keyof typeof sortOrders): this {
    checkWord(sortTargets, target);
    checkWord(sortOrders, order);
    return this.with({ sortBy: sortTargets[target], order: sortOrders[order] });
  }

  private async values<V>(read: (value: Buffer) => V): Promise<Record<string, V>> {
    return Object.fromEntries((await this.exec()).kvs.map(({ key, value }) => [String(key), read(value)]));
  }
}

interface DeleteAnswer {
  readonly header: Header;
  readonly deleted: string;
  readonly prev_kvs: readonly KeyValue[];
}

/** `await client.delete().key("key")`, `.prefix("f")` or `.all()`. */
export class DeleteBuilder extends Call<DeleteAnswer> {
  private prevKv = false;

  range(range: Range): this {
    return this.within(range);
  }

  inRange(range: Rangable): this {
    return this.within(Range.from(range));
  }

  /** Deletes the keys, and returns them as they were. */
  async getPrevious(): Promise<readonly KeyValue[]> {
    this.prevKv = true;
    return (await this.exec()).prev_kvs;
  }

  exec = async (): Promise<DeleteAnswer> => {
    const [key, range] = this.where;
    const { header, deleted, prevKvs } = await this.space.client.kv.delete(key, {
      ...range,
      prevKv: this.prevKv,
    });
    const previous = prevKvs.map((kv) => pairOf(kv, 0));
    return { header: headerOf(header), deleted: String(deleted), prev_kvs: previous };
  };
  protected result = (): Promise<DeleteAnswer> => this.exec();
}

interface PutAnswer {
  readonly header: Header;
  readonly prev_kv: null;
}

/** `await client.put("key").value("value")`. */
export class PutBuilder extends Call<PutAnswer> {
  private text: Text = "";
  private leaseId: LeaseId | Promise<LeaseId> = 0;

  constructor(
    space: KeySpace,
    /** Called when the lease turns out to be gone. */
    private readonly onLostLease: (error: Error) => void = () => {},
  ) {
    super(space);
  }

  value(value: Text | number): this {
    this.text = typeof value === "number" ? String(value) : value;
    return this;
  }

  lease(id: LeaseId | Promise<LeaseId>): this {
    this.leaseId = id;
    return this;
  }

  exec = async (): Promise<PutAnswer> => {
    const lease = BigInt(await this.leaseId);
    try {
      const { header } = await this.space.client.kv.put(this.where[0], this.text, { lease });
      return { header: headerOf(header), prev_kv: null };
    } catch (error) {
      if (isLostLease(error)) this.onLostLease(error as Error);
      throw error;
    }
  };
  protected result = (): Promise<PutAnswer> => this.exec();
}
