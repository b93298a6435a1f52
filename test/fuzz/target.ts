/** What a fuzz target is, and the property that all share: any input gives a result or a typed error. */

export interface FuzzTarget {
  /** Valid inputs from our own encoders, the same on each call. */
  seeds(): readonly Uint8Array[];
  /** Corrects the checksums of a mutated input in place. Without this, nearly every input would end at the first checksum. */
  repair?(input: Buffer): void;
  /** Reads all of the input, as the product does. */
  parse(input: Buffer): unknown;
  /** The errors that the parser documents. */
  readonly errors: readonly (abstract new (
    ...parts: never[]
  ) => Error)[];
}

/**
 * Returns false if the parser refuses the input with one of its errors, and throws any other. An input of a format with checksums is parsed
 * twice: as it is, and repaired. The result is that of the repaired one.
 */
export async function accepts(target: FuzzTarget, input: Uint8Array): Promise<boolean> {
  const isAccepted = await parses(target, Buffer.from(input));
  if (target.repair === undefined) return isAccepted;
  const repaired = Buffer.from(input);
  target.repair(repaired);
  return repaired.equals(input) ? isAccepted : parses(target, repaired);
}

async function parses(target: FuzzTarget, input: Buffer): Promise<boolean> {
  try {
    await target.parse(input);
    return true;
  } catch (error) {
    if (target.errors.some((type) => error instanceof type)) return false;
    throw error;
  }
}

/** For parsers of streams: the first byte of an input says how the rest is cut into chunks. 0 leaves it whole. */
export function chunksOf(input: Buffer): readonly Buffer[] {
  const chunkBytes = input[0] || input.length;
  const chunks: Buffer[] = [];
  for (let at = 1; at < input.length; at += chunkBytes) chunks.push(input.subarray(at, at + chunkBytes));
  return chunks;
}

/** Two seeds for `chunksOf`: the stream whole, and in small chunks. */
export function streamSeeds(...parts: readonly Uint8Array[]): readonly Buffer[] {
  return [0, 7].map((chunkBytes) => Buffer.concat([Buffer.of(chunkBytes), ...parts]));
}

/** For targets with several parsers: the first byte of an input chooses one. */
export function choose<Choice>(choices: readonly Choice[], input: Buffer): readonly [Choice, rest: Buffer] {
  return [choices[(input[0] ?? 0) % choices.length]!, input.subarray(1)];
}

/** A seed for `choose`. */
export function chosenSeed(choice: number, rest: Uint8Array): Buffer {
  return Buffer.concat([Buffer.of(choice), rest]);
}
