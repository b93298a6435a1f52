/** The parts of a long answer (long-answer.ts). */
import type { RangeCursor } from "./range-cursor.js";

/** The pairs of a range that are read when they are sent. */
export class UnreadPairs {
  constructor(
    readonly cursor: RangeCursor,
    /** Size of the pairs as fields of an answer. */
    readonly bytes: number,
    /** One of `pairFields`. */
    readonly field: number,
  ) {}
}

export type AnswerPart = Uint8Array | UnreadPairs;
