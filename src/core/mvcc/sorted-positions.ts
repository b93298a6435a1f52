/**
 * Sorts the keys of a store at its start. Sorting whole strings would add 2 s to the row "restart until the first read, 1,000,000 keys"
 * (1.8 s).
 *
 * Keys often have long beginnings in common, and every comparison of two whole strings reads
 * these again, in different places of memory. So the beginning that all keys share is skipped, and the next
 * four characters of each key are turned into a number, with the position of the key after them. V8 sorts numbers ten times
 * as fast as strings. Keys with the same four characters form a smaller part, which is sorted by the next four.
 *
 * Example with one character for a number: k1, k2, k12 and k. All begin with "k", which is skipped. After it
 * they have 1, 2, 1 and nothing. So k is first, then k1 and k12, then k2. The part of k1 and k12 is then
 * sorted by what follows "k1".
 */
import { assert } from "../../base/assert.js";
import type { Steps } from "../../base/steps.js";

const wordCharacters = 4;
/** A digit is a byte + 1, or 0 for the end of the key, which sorts first. */
const wordBase = 257;
/** More keys than a run has (limits.restoreRunRevisions). 257^4 times this is below 2^53, so all numbers are exact. */
const keysMax = 2 ** 20;
/** Keys in one step: about 2 ms. To sort the numbers of a million keys is one step too, of 0.1 s. */
const keysPerStep = 8_192;

/** The keys from `start` to before `end` in the sorted order. They agree in their first `depth` characters. */
interface Part {
  readonly start: number;
  readonly end: number;
  readonly depth: number;
}

/** Returns the positions of the keys (latin1), in ascending order of the keys. Those of equal keys are in ascending order. */
export function* sortKeys(keys: readonly string[]): Steps<Float64Array> {
  assert(keys.length <= keysMax, "the position of each key fits behind its characters");
  /** The characters of a key, times `keysMax`, plus its position. */
  const numbers = Float64Array.from(keys, (_, position) => position);
  // A list instead of recursion, because keys may agree in a million characters.
  const parts: Part[] = [{ start: 0, end: keys.length, depth: commonPrefixLength(keys) }];
  let looked = 0;
  for (let part = parts.pop(); part !== undefined; part = parts.pop()) {
    const { start, end, depth } = part;
    for (let at = start; at < end; at++) {
      const position = positionIn(numbers[at]!);
      numbers[at] = wordOf(keys[position]!, depth) * keysMax + position;
      if (++looked % keysPerStep === 0) yield;
    }
    numbers.subarray(start, end).sort();
    for (let from = start, to: number; from < end; from = to) {
      const word = wordIn(numbers[from]!);
      for (to = from + 1; to < end && wordIn(numbers[to]!) === word; ) to++;
      // If the last digit is 0, the keys with this word end in it: they are all equal.
      if (to > from + 1 && word % wordBase > 0)
        parts.push({ start: from, end: to, depth: depth + wordCharacters });
    }
  }
  return numbers.map(positionIn);
}

function wordIn(number: number): number {
  return Math.floor(number / keysMax);
}

function positionIn(number: number): number {
  return number - wordIn(number) * keysMax;
}

/** Returns the number of characters that all keys have in common at their beginning. */
function commonPrefixLength(keys: readonly string[]): number {
  let common = keys[0] ?? "";
  for (const key of keys) {
    if (key.startsWith(common)) continue;
    let length = 0;
    while (key.charCodeAt(length) === common.charCodeAt(length)) length++;
    common = common.slice(0, length);
  }
  return common.length;
}

/** Returns the characters from `depth` on as a number. The numbers sort like the characters. */
function wordOf(key: string, depth: number): number {
  let word = 0;
  for (let at = depth; at < depth + wordCharacters; at++) {
    word = word * wordBase + (at < key.length ? key.charCodeAt(at) + 1 : 0);
  }
  return word;
}
