/** The values of a live copy as the program wants them. */

import type { BytesLike } from "../bytes.js";
import { brandErrors } from "../error-brand.js";
import type { StoredChange, StoredPair } from "./key-store.js";
import { keyOfName, nameOfKey } from "./key-text.js";

export interface LiveChange<Value> {
  readonly type: "put" | "delete";
  /** The key as the copy has it, without the prefix. */
  readonly key: string;
  /** The previous value; undefined if there was none. */
  readonly oldValue: Value | undefined;
  /** The new value; undefined if there is none now. */
  readonly newValue: Value | undefined;
  /**
   * The revision of the transaction, which all its changes share. For a key that was missing after the copy had to read everything again: the
   * revision of this read.
   */
  readonly revision: bigint;
  /** Set if the new value cannot be decoded. `newValue` is then the last good one. */
  readonly error: LiveDecodeError | undefined;
}

/** A value that `decode` has refused. `cause` is what it threw. */
export class LiveDecodeError extends Error {
  static {
    brandErrors(LiveDecodeError, "LiveDecodeError");
  }

  override readonly name = "LiveDecodeError";
  constructor(
    /** The key as the copy has it, without the prefix. */
    readonly key: string,
    readonly revision: bigint,
    override readonly cause: unknown,
  ) {
    super(`the value of ${JSON.stringify(key)} at revision ${revision} cannot be decoded`);
  }
}

type DecodeResult<Value> = { readonly value: Value } | { readonly error: LiveDecodeError };

export class LiveValues<Value> {
  private readonly values = new Map<string, Value>();
  /** The keys in their order, each with its name. Undefined after a key has come or gone: to sort takes longer than all else. */
  private order: readonly (readonly [key: string, name: string])[] | undefined;
  /** The entries, sorted like `order`. The array is never changed, so that a loop over it sees one state. */
  private sorted: readonly (readonly [string, Value])[] | undefined;

  constructor(private readonly decode: (stored: StoredPair) => Value) {}

  get size(): number {
    return this.values.size;
  }

  get(name: BytesLike): Value | undefined {
    return this.values.get(keyOfName(name));
  }

  has(name: BytesLike): boolean {
    return this.values.has(keyOfName(name));
  }

  entries(): readonly (readonly [string, Value])[] {
    // The keys are latin1 strings, so this is the order of their bytes.
    this.order ??= [...this.values.keys()].sort().map((key) => [key, nameOfKey(key)]);
    this.sorted ??= this.order.map(([key, name]) => [name, this.values.get(key)!]);
    return this.sorted;
  }

  apply(changes: readonly StoredChange[]): readonly LiveChange<Value>[] {
    // First all of them, because `decode` may read the copy.
    const decoded = changes.map((change) => this.decoded(change));
    this.sorted = undefined;
    return changes.map(({ key, revision }, at) => {
      const result = decoded[at];
      const oldValue = this.values.get(key);
      const error = result !== undefined && "error" in result ? result.error : undefined;
      if (this.values.has(key) !== (result !== undefined)) this.order = undefined;
      if (result === undefined) this.values.delete(key);
      else if ("value" in result) this.values.set(key, result.value);
      const type = result === undefined ? "delete" : "put";
      return { type, key: nameOfKey(key), oldValue, newValue: this.values.get(key), revision, error };
    });
  }

  private decoded({ key, pair, revision }: StoredChange): DecodeResult<Value> | undefined {
    if (pair === undefined) return undefined;
    try {
      return { value: this.decode(pair) };
    } catch (error) {
      return { error: new LiveDecodeError(nameOfKey(key), revision, error) };
    }
  }
}
