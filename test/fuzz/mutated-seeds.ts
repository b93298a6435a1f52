/** Fuzzing without coverage, which needs no native addon. The inputs are the same in each run. */
import { type Random, seededRandom } from "../../src/base/prng.js";
import type { FuzzTarget } from "./target.js";

const edgeBytes = [0x00, 0x01, 0x7f, 0x80, 0xff];

function mutated(input: Buffer, random: Random): Buffer {
  // Pages and segments are mostly padding, so a position is drawn again if a zero is there.
  let at = random.below(input.length + 1);
  for (let tries = random.below(50); tries > 0 && input[at] === 0; tries--) at = random.below(input.length);
  const end = Math.min(at + 1 + random.below(10), input.length);
  switch (random.below(6)) {
    case 0:
      return Buffer.concat([input.subarray(0, at), input.subarray(end)]);
    case 1:
      return Buffer.concat([input.subarray(0, end), input.subarray(at)]);
    case 2:
      return Buffer.from(input).fill(edgeBytes[random.below(edgeBytes.length)]!, at, end);
    case 3:
      return input.subarray(0, end);
    default:
      return Buffer.from(input).fill(random.below(256), at, Math.min(at + 1, end));
  }
}

/** Seeds of the target with one to three mutations, without end. */
export function* mutatedSeeds(target: FuzzTarget): Generator<Buffer, never> {
  const seeds = target.seeds().map((seed) => Buffer.from(seed));
  const random = seededRandom(1);
  for (;;) {
    const seed = seeds[random.below(seeds.length)]!;
    let input: Buffer = seed;
    for (let count = random.below(3); count >= 0; count--) input = mutated(input, random);
    if (!input.equals(seed)) yield input;
  }
}
