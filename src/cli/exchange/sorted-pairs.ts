/**
 * The pairs of an import in key order, by an external merge sort. Pairs are sorted in memory until that is full, and then spooled as a run.
 * If they continue the last run, they are appended to it. So an export, which is sorted, is one run and needs no merge.
 */
import { checkRepetition } from "../../base/exchange/reader.js";
import { heldBytes, type Spool, SpooledList } from "./spool.js";

export interface InputPair {
  /** The key in the cluster, as latin1. */
  readonly key: string;
  readonly value: Uint8Array;
  readonly lease: bigint;
  readonly line: number;
}

export class SortedPairs {
  count = 0;
  private readonly runs: SpooledList<InputPair>[] = [];
  private lastKey = "";
  private unsorted: InputPair[] = [];
  private unsortedBytes = 0;

  constructor(
    private readonly spool: Spool,
    private readonly runBytes: number,
  ) {}

  async add(pair: InputPair): Promise<void> {
    this.count++;
    this.unsorted.push(pair);
    this.unsortedBytes += heldBytes(pair);
    if (this.unsortedBytes >= this.runBytes) await this.flush();
  }

  /** Call it after the last pair. */
  async flush(): Promise<void> {
    const pairs = this.unsorted.sort((a, b) => (a.key < b.key ? -1 : Number(a.key > b.key)));
    this.unsorted = [];
    this.unsortedBytes = 0;
    if (pairs.length === 0) return;
    if (this.runs.length === 0 || pairs[0]!.key < this.lastKey) this.runs.push(new SpooledList(this.spool));
    const run = this.runs.at(-1)!;
    for (const pair of pairs) await run.add(pair);
    this.lastKey = pairs.at(-1)!.key;
  }

  /** Yields each key once. Errors: FormatError if a key has two values. */
  async *[Symbol.asyncIterator](): AsyncGenerator<InputPair, void, undefined> {
    if (this.runs.length === 0) return;
    let last: InputPair | undefined;
    for await (const pair of merged(this.runs)) {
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

function merged(runs: readonly AsyncIterable<InputPair>[]): AsyncIterable<InputPair> {
  const half = runs.length >> 1;
  return half === 0 ? runs[0]! : mergedTwo(merged(runs.slice(0, half)), merged(runs.slice(half)));
}

/** Merges two sorted streams. If keys are equal, the pair from `earlier` comes first. */
async function* mergedTwo(
  earlier: AsyncIterable<InputPair>,
  later: AsyncIterable<InputPair>,
): AsyncGenerator<InputPair, void, undefined> {
  const others = later[Symbol.asyncIterator]();
  let other = await others.next();
  for await (const pair of earlier) {
    for (; !other.done && other.value.key < pair.key; other = await others.next()) yield other.value;
    yield pair;
  }
  for (; !other.done; other = await others.next()) yield other.value;
}
