/**
 * An answer that is read from the store while it is sent. The pairs of its ranges are read twice: first to add up their
 * sizes, because the answer begins with them, and again when the client takes them. So memory does not grow with the answer.
 *
 * The key index knows sizes too, but only of the newest values, and a stored pair may have fields that it does not know.
 */

import type { Wait } from "../../../base/async/steps.js";
import { emptyBytes, isInLargerBlock } from "../../../base/bytes.js";
import { StoreError } from "../../../base/etcd/errors.js";
import { limits } from "../../../base/limits.js";
import { LongMessage } from "../../../base/protobuf/long-message.js";
import { bytesFieldSize } from "../../../base/protobuf/protowire.js";
import type { BufferPool } from "../../../memory/port.js";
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

export class LongAnswer extends LongMessage {
  readonly bytes: number;
  /** The parts before it are sent. */
  private position = 0;
  /** What is left of the pairs that are being read. */
  private unreadBytes = 0;

  /** Takes over `parts`. `closed` is called once. Errors: ResourceExhausted if the answer is longer than a gRPC message may be. */
  constructor(
    private readonly parts: AnswerPart[],
    private readonly closed: () => void,
    private readonly pool: BufferPool,
  ) {
    super();
    this.bytes = 0;
    for (const part of parts) this.bytes += part instanceof UnreadPairs ? part.bytes : part.length;
    if (this.bytes > limits.answerBytesMax) throw tooLong(this.bytes);
  }

  override get waitsFor(): Wait | undefined {
    const part = this.parts[this.position];
    return part instanceof UnreadPairs ? part.cursor.waitsFor : undefined;
  }

  next(): readonly Uint8Array[] {
    const taken: Uint8Array[] = [];
    for (let bytes = 0; bytes < limits.answerStepBytes && this.position < this.parts.length;) {
      const part = this.parts[this.position]!;
      if (part instanceof UnreadPairs) {
        taken.push(...this.read(part, limits.answerStepBytes - bytes));
        return taken;
      }
      this.parts[this.position++] = emptyBytes;
      taken.push(part);
      bytes += part.length;
    }
    return taken;
  }

  close(): void {
    this.position = this.parts.length;
    this.closed();
  }

  private read({ cursor, bytes, field }: UnreadPairs, bytesMax: number): readonly Uint8Array[] {
    if (this.unreadBytes === 0) this.unreadBytes = bytes;
    const encoder = new RangeEncoder(undefined, field, this.pool);
    const copy = (pair: Uint8Array): void => encoder.takeBorrowed(pair);
    // A slow client would keep a whole block in memory with one of its values.
    const take = (pair: Uint8Array): void =>
      pair.length < limits.separatePartBytesMin || isInLargerBlock(pair) ? copy(pair) : encoder.take(pair);
    const isDone = cursor.nextInto({ take, takeBorrowed: copy }, limits.sliceKeysMax, bytesMax);
    const encoded = encoder.takeParts();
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

/** The error for an answer that is too long, with grpc-go's text. */
function tooLong(bytes: number): StoreError {
  const text = `trying to send message larger than max (${bytes} vs. ${limits.answerBytesMax})`;
  return new StoreError({ code: "Other", status: "ResourceExhausted", text });
}

function changed(): StoreError {
  const text = "etcdserver: the stored pairs changed while they were sent";
  return new StoreError({ code: "Other", status: "Internal", text });
}
