/**
 * Sends texts of any length to one client, in their order. A long text is made chunk by chunk, only as fast as the client
 * reads, and other requests are served in between.
 *
 * The only text of a response leaves in these chunks. Each text of a stream leaves in one write, and thus as one chunk in the sense of
 * HTTP/1.1: etcd does this, and some clients (OpenStack's etcd3gw) take such a chunk for an answer. Only a text that is too long
 * for memory is sent in chunks there too.
 */

import { waitOver } from "../../../base/async/next-turn.js";
import type { Wait } from "../../../base/async/steps.js";
import { limits } from "../../../base/limits.js";
import type { HttpResponse } from "../../../http2/server/server-contract.js";
import type { Origin } from "../../../loop/client.js";
import { processLoop } from "../../../loop/process-loop.js";
import { MemoryUse, Tally, unlimitedAccount } from "../../../memory/budget.js";
import { Pressure } from "../../../memory/gauge.js";

/** A text that is made while it is sent. Its chunks are latin1 strings with one character for each byte. */
export interface LongText {
  /** True after the last chunk. */
  readonly isOver: boolean;
  /** The size of the encoded message, as far as it is in memory. */
  readonly heldBytes: number;
  /** What to wait for before `next`, which otherwise blocks on the disk. */
  readonly waitsFor?: Wait | undefined;
  next(): string;
  /** Frees what the text holds. Called after the last chunk, and when no more is sent. It may be called again. */
  end(): void;
}

const encoding = "latin1";

export class TextSender {
  /** Long texts that are not sent yet. Each waits for those before. */
  private waiting = 0;
  private last = Promise.resolve();
  /** Text that is made and not yet written. */
  private joinedCharacters = 0;
  private encodedBytes = 0;
  private readonly unsent: Tally;

  constructor(
    private readonly response: HttpResponse,
    /** A text could not be made to its end. Its client gets JSON that is not complete. */
    private readonly failed: (error: unknown) => void,
    private readonly account = unlimitedAccount,
    private readonly origin: Origin = {},
  ) {
    this.unsent = new Tally(account, MemoryUse.Answers);
    response.on("drain", () => this.count()).on("close", () => this.unsent.set(0));
  }

  /** Sends one of several texts. Its first chunk is made at once. Returns false if the client is behind. */
  send(text: LongText): boolean {
    const first = text.next();
    if (text.isOver && this.waiting === 0) return this.write(first);
    this.last = this.sendLong(first, text, limits.jsonHeldCharactersMax);
    return false;
  }

  /** Counts an answer whose text is yet to be made. */
  hold(encodedBytes: number): void {
    this.encodedBytes = encodedBytes;
    this.count();
  }

  sendOnly(text: LongText): void {
    const first = text.next();
    if (text.isOver) {
      this.response.setHeader("Content-Length", first.length);
      this.response.end(first, encoding);
      this.count();
      return;
    }
    this.last = this.sendLong(first, text, 0);
    this.end();
  }

  end(): void {
    if (this.waiting === 0) this.response.end();
    else void this.last.then(() => this.response.end());
  }

  /** Resolves when the client has taken what was sent, or has gone. */
  async drained(): Promise<void> {
    await this.last;
    await this.room();
  }

  /** Chunks are joined up to `joinedMax` characters. */
  private async sendLong(first: string, text: LongText, joinedMax: number): Promise<void> {
    this.waiting++;
    await this.last;
    try {
      await this.sendChunks(first, text, joinedMax);
    } catch (error) {
      this.failed(error);
      this.response.end();
    }
    text.end();
    this.hold(0);
    this.waiting--;
  }

  /** Makes and sends a text, with other work in between, until the client has gone. */
  private async sendChunks(first: string, text: LongText, joinedMax: number): Promise<void> {
    let joined = first;
    for (; !text.isOver; joined += text.next()) {
      this.joinedCharacters = joined.length;
      this.hold(text.heldBytes);
      if (joined.length > joinedMax || this.account.pressure !== Pressure.None) {
        this.write(joined);
        joined = "";
        await this.room();
      }
      if (text.waitsFor !== undefined) await waitOver(text.waitsFor);
      await processLoop.nextStep(this.origin);
      if (this.response.destroyed) return;
    }
    this.write(joined);
    await this.room();
  }

  private write(text: string): boolean {
    const { response } = this;
    if (response.destroyed || response.writableEnded) return false;
    // Node.js would make one chunk of all that is written in one turn.
    if (response.writableCorked > 0) response.uncork();
    const keepsUp = response.write(text, encoding);
    this.joinedCharacters = 0;
    this.count();
    return keepsUp;
  }

  private count(): void {
    const { destroyed, writableLength } = this.response;
    this.unsent.set(destroyed ? 0 : this.encodedBytes + this.joinedCharacters + writableLength);
  }

  private async room(): Promise<void> {
    const { response } = this;
    if (!response.writableNeedDrain || response.destroyed) return;
    await new Promise<void>((resolve) => {
      const end = (): void => {
        response.off("drain", end).off("close", end);
        resolve();
      };
      response.on("drain", end).on("close", end);
    });
  }
}
