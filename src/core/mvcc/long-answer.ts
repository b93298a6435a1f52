/**
 * An answer that is read from the store while it is sent. The pairs of its ranges are read twice: first to add up their
 * sizes, because the answer begins with them, and again when the client takes them. So memory does not grow with the answer.
 *
 * The key index knows sizes too, but only of the newest values, and a stored pair may have fields that it does not know.
 */

import { withoutBlock } from "../../base/bytes.js";
import { StoreError } from "../../base/etcd/errors.js";
import { limits } from "../../base/limits.js";
import { LongMessage } from "../../base/long-message.js";
import { bytesFieldSize } from "../../base/protowire.js";
import { reusedMemory } from "../../base/reused-memory.js";
import type { PairSink } from "./range-cursor.js";
import { RangeEncoder } from "./range-encoder.js";
import { type AnswerPart, UnreadPairs } from "./unread-pairs.js";

/** Adds up the sizes of pairs as fields of an answer. */
export class PairMeter implements PairSink {
  bytes = 0;

  takeSize(bytes: number): void {
    this.bytes += bytesFieldSize(bytes);
  }

  take(pair: Uint8Array): void {
    this.takeSize(pair.length);
  }
}

/** Counts the memory of encoded answers that wait for their clients: those that are kept here, and those in `sent`. */
export class AnswerRoom {
  private usedBytes = 0;

  constructor(
    private readonly bytesMax: number,
    private readonly sent: { readonly bytes: number },
  ) {}

  get isFull(): boolean {
    return this.usedBytes + this.sent.bytes > this.bytesMax;
  }

  /** Adds to the used memory; negative: it is free again. */
  use(bytes: number): void {
    this.usedBytes += bytes;
  }
}

export class LongAnswer extends LongMessage {
  readonly bytes: number;
  /** The parts before it are sent. */
  private position = 0;
  /** What is left of the pairs that are being read. */
  private unreadBytes = 0;

  /** `closed` is called once. Errors: ResourceExhausted if the answer is longer than a gRPC message may be. */
  constructor(
    private readonly parts: readonly AnswerPart[],
    private readonly deps: { readonly room: AnswerRoom; readonly closed: () => void },
  ) {
    super();
    let encodedBytes = 0;
    let unreadBytes = 0;
    for (const part of parts) {
      if (part instanceof UnreadPairs) unreadBytes += part.bytes;
      else encodedBytes += part.length;
    }
    this.bytes = encodedBytes + unreadBytes;
    if (this.bytes > limits.answerBytesMax) throw tooLong(this.bytes);
    deps.room.use(encodedBytes);
  }

  next(): readonly Uint8Array[] {
    const taken: Uint8Array[] = [];
    for (let bytes = 0; bytes < limits.answerStepBytes && this.position < this.parts.length; ) {
      const part = this.parts[this.position]!;
      if (part instanceof UnreadPairs) {
        taken.push(...this.read(part, limits.answerStepBytes - bytes));
        return taken;
      }
      this.position++;
      this.deps.room.use(-part.length);
      taken.push(part);
      bytes += part.length;
    }
    return taken;
  }

  close(): void {
    for (const part of this.parts.slice(this.position))
      if (!(part instanceof UnreadPairs)) this.deps.room.use(-part.length);
    this.position = this.parts.length;
    this.deps.closed();
  }

  private read({ cursor, bytes, field }: UnreadPairs, bytesMax: number): readonly Uint8Array[] {
    if (this.unreadBytes === 0) this.unreadBytes = bytes;
    const encoder = new RangeEncoder(undefined, field);
    const isDone = cursor.nextInto(encoder, limits.sliceKeysMax, bytesMax);
    // A slow client would keep a whole block in memory with one of its values.
    const encoded = encoder
      .takeParts()
      .map((part) => (reusedMemory.lentWith(part) === undefined ? withoutBlock(part) : part));
    for (const part of encoded) this.unreadBytes -= part.length;
    if (isDone) {
      cursor.dropList();
      this.position++;
    }
    // The length was announced, so the rest of the answer would be misread.
    if (isDone ? this.unreadBytes !== 0 : this.unreadBytes < 0) throw changed();
    return encoded;
  }
}

/** With grpc-go's text. */
function tooLong(bytes: number): StoreError {
  const text = `trying to send message larger than max (${bytes} vs. ${limits.answerBytesMax})`;
  return new StoreError({ code: "Other", status: "ResourceExhausted", text });
}

function changed(): StoreError {
  const text = "etcdserver: the stored pairs changed while they were sent";
  return new StoreError({ code: "Other", status: "Internal", text });
}
