import type { Wait } from "../async/steps.js";

/**
 * An encoded message that is made while it is sent, because it may be larger than memory. Its length is known from the
 * start: a gRPC message begins with it.
 */
export abstract class LongMessage {
  /** Length of the whole message. */
  abstract readonly bytes: number;
  /**
   * Returns the next parts, which may be none, in a step of some milliseconds. Call it until all bytes came. If it throws,
   * the message cannot be completed.
   */
  abstract next(): readonly Uint8Array[];
  /** What to wait for before `next`, which otherwise blocks on the disk. */
  get waitsFor(): Wait | undefined {
    return undefined;
  }
  /** Frees what the message holds. Must be called after the last part, and if the message is not sent to its end. */
  abstract close(): void;
}
