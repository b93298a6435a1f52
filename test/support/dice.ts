/**
 * The random choices of one part of the simulator. Each part has its own random stream, so that the others stay the same
 * if one part is switched off.
 */
import { type Random, seededRandom } from "../../src/base/prng.js";

export class Dice {
  readonly random: Random;

  constructor(seed: number | bigint) {
    this.random = seededRandom(seed);
  }

  /** The stream for `name`. The same seed and name always give the same stream. */
  static of(seed: number, name: string): Dice {
    let hash = BigInt(seed) * 0x9e37_79b9_7f4a_7c15n;
    for (const char of name)
      hash = BigInt.asUintN(64, (hash ^ BigInt(char.charCodeAt(0))) * 0x100_0000_01b3n);
    return new Dice(hash);
  }

  below(bound: number): number {
    return this.random.below(bound);
  }

  /** A number from `low` (included) to `high` (excluded). */
  between(low: number, high: number): number {
    return low + this.random.fraction() * (high - low);
  }

  chance(probability: number): boolean {
    return this.random.fraction() < probability;
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.random.below(items.length)]!;
  }

  /** An exponentially distributed number with the given mean. */
  exponential(mean: number): number {
    return -Math.log(1 - this.random.fraction()) * mean;
  }
}
