/** The pairs of an import in key order. */
import { checkRepetition } from "../../base/exchange/reader.js";
import { SortedList } from "./sorted-list.js";

export interface InputPair {
  /** The key in the cluster, as latin1. */
  readonly key: string;
  readonly value: Uint8Array;
  readonly lease: bigint;
  readonly line: number;
}

export class SortedPairs extends SortedList<InputPair> {
  /** Yields each key once. Errors: FormatError if a key has two values. */
  override async *[Symbol.asyncIterator](): AsyncGenerator<InputPair, void, undefined> {
    let last: InputPair | undefined;
    for await (const pair of this.sorted()) {
      if (pair.key === last?.key) checkRepetition(last, pair);
      else yield pair;
      last = pair;
    }
  }

  /** Returns a function that finds the pair of a key. It must get the keys in ascending order. */
  finder(): (key: string) => Promise<InputPair | undefined> {
    const pairs = this[Symbol.asyncIterator]();
    let next: IteratorResult<InputPair, void> | undefined;
    return async (key) => {
      next ??= await pairs.next();
      while (!next.done && next.value.key < key) next = await pairs.next();
      return !next.done && next.value.key === key ? next.value : undefined;
    };
  }
}
