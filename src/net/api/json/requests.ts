/** Reads the requests of a body: JSON objects, one after the other. */

import { isAscii, isUtf8 } from "node:buffer";
import type { DescMessage } from "@bufbuild/protobuf";
import { inSteps } from "../../../base/async/next-turn.js";
import { RpcStatus, StatusCode } from "../../../http2/rpc.js";
import { cancelledStatus } from "../../../http2/served-call.js";
import type { HttpRequest } from "../../../http2/server/server-contract.js";
import type { Origin } from "../../../loop/client.js";
import { processLoop } from "../../../loop/process-loop.js";
import { unlimitedAccount } from "../../../memory/budget.js";
import { invalidArgument } from "./json-tokens.js";
import { readMessage } from "./read-message.js";

/** Roughly the text that one step of `readMessage` reads, if it is all brackets. */
const stepTextBytes = 4 * 1024;

/**
 * Yields each request as an encoded message as soon as it is complete. If the caller stops early, the rest of the body stays
 * unread. `textBytesMax` limits the text of one request. Throws RpcStatus: InvalidArgument if there is anything else, or
 * text that is not UTF-8; ResourceExhausted if a request is too long. `hold` is called with the bytes of buffered text,
 * also between the steps of a long conversion. Reading continues when its promise has resolved, and ends if it throws.
 */
export async function* readRequests(
  request: HttpRequest,
  type: DescMessage,
  textBytesMax: number,
  hold: (bytes: number) => Promise<void> | undefined = () => undefined,
  account = unlimitedAccount,
  origin: Origin = {},
): AsyncGenerator<Uint8Array> {
  const body = new RequestBody(textBytesMax);
  for await (const chunk of chunks(request)) {
    const heldBytes = body.heldBytes + chunk.length;
    const turn = hold(heldBytes);
    if (turn !== undefined) await turn;
    let count = 0;
    for (const text of body.take(chunk)) {
      if (count++ > 0) await processLoop.nextStep(origin);
      yield await inSteps(readMessage(type, text), async () => {
        account.note(stepTextBytes);
        await processLoop.nextStep(origin);
        await hold(heldBytes);
      });
    }
    await hold(body.heldBytes);
  }
  const rest = body.rest();
  // It is not complete, so this throws.
  if (rest !== "") for (const _ of readMessage(type, rest));
}

async function* chunks(request: HttpRequest): AsyncGenerator<Buffer> {
  try {
    // Destroying the request would close its connection, and the response could not be sent.
    for await (const chunk of request.iterator({ destroyOnReturn: false })) yield chunk as Buffer;
  } catch {
    // The client has gone.
    throw cancelledStatus();
  }
}

const quote = 0x22;
const backslash = 0x5c;
/** `{` and `}`. With the bit 0x20 cleared, `[` and `]` are the same. */
const openBrace = 0x7b;
const closeBrace = 0x7d;
const blanks: ReadonlySet<number> = new Set(Buffer.from(" \t\r\n"));

/** Finds where each request ends: where as many brackets were closed as opened, outside of strings. */
export class RequestBody {
  /** The beginning of a request that is not complete. */
  private readonly held: Buffer[] = [];
  heldBytes = 0;
  private depth = 0;
  private isInString = false;
  private isEscaped = false;

  constructor(private readonly textBytesMax: number) {}

  /** Yields the texts of the requests that end in this chunk. Anything else is yielded too, as the reader has its error. */
  *take(chunk: Buffer): Generator<string> {
    let from = 0;
    // Most of a body is base64, which native code passes over faster.
    const hasEscapes = chunk.includes(backslash);
    for (let at = 0; at < chunk.length; at++) {
      const byte = chunk[at]!;
      if (this.isEscaped) this.isEscaped = false;
      else if (this.isInString) {
        if (byte === quote) this.isInString = false;
        else if (byte === backslash) this.isEscaped = true;
        else if (!hasEscapes) at = beforeQuote(chunk, at);
      } else if (this.depth === 0 && blanks.has(byte)) from = at + 1;
      else if (this.depth === 0 && byte !== openBrace) {
        yield textOf(chunk.subarray(at));
        return;
      } else if (byte === quote) this.isInString = true;
      else if ((byte | 0x20) === openBrace) this.depth++;
      else if ((byte | 0x20) === closeBrace && --this.depth === 0) {
        this.hold(chunk.subarray(from, at + 1));
        from = at + 1;
        yield this.rest();
      }
    }
    this.hold(chunk.subarray(from));
  }

  /** Returns what belongs to no complete request, or "". */
  rest(): string {
    const text = textOf(this.held.length === 1 ? this.held[0]! : Buffer.concat(this.held));
    this.held.length = 0;
    this.heldBytes = 0;
    return text;
  }

  private hold(bytes: Buffer): void {
    this.heldBytes += bytes.length;
    if (this.heldBytes > this.textBytesMax) {
      const text = `grpc: received message larger than max (${this.heldBytes} vs. ${this.textBytesMax})`;
      throw new RpcStatus(StatusCode.ResourceExhausted, text);
    }
    if (bytes.length > 0) this.held.push(bytes);
  }
}

/** The position before the next quote, or the last one of the chunk. */
function beforeQuote(chunk: Buffer, from: number): number {
  const at = chunk.indexOf(quote, from);
  return (at < 0 ? chunk.length : at) - 1;
}

function textOf(bytes: Buffer): string {
  if (isAscii(bytes)) return bytes.toString("latin1");
  if (!isUtf8(bytes)) throw invalidArgument("invalid UTF-8");
  return bytes.toString("utf8");
}
