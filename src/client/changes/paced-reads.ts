/** Reads many keys in answers that fit a window. Nobody knows the size of values before they arrive, so the last answer is the estimate. */
import type { RangeResponse } from "../../gen/etcdserver.js";
import type { KeyRange } from "../bytes.js";
import { isTooLarge } from "../errors.js";
import { pagesOf } from "../services/pages.js";
import { callWithRetries } from "./calls.js";
import { stepFactor, type TransferOptions, TransferTimeout, TransferWindow } from "./transfer-window.js";

/** etcd counts all remaining keys for each page, so smaller pages cost it more. It also loads a whole page that the client then refuses. */
const pageKeysMax = 5_000;
/** The keys of the first read. Their values may be large. */
export const firstKeys = 16;
/** The revisions of a pair, and its framing. */
const pairOverheadBytes = 24;

type Pair = { readonly key: Uint8Array; readonly value: Uint8Array };

export interface SizedRead<Answer> {
  readonly keysMax: number;
  /** Reads up to `keys` keys. It must be safe to repeat. */
  send(keys: number, options: TransferOptions): Promise<Answer>;
  /** One entry for each key that was read; undefined for a missing one. */
  pairsOf(answer: Answer): readonly (Pair | undefined)[];
}

/** The options of `kv.get` for one page, except for its revision. */
export interface PageOptions extends TransferOptions {
  readonly rangeEnd: Uint8Array;
  readonly limit: number;
}

export class PacedReads {
  readonly window: TransferWindow;
  /** After a read has failed for its size, later ones have at most `keysMax` keys, until its `keysLeft` have been read. */
  private caution = { keysMax: firstKeys, keysLeft: 1 };
  private bytesPerKey = pairOverheadBytes;

  /** `callMs`: the configured timeout of a call. */
  constructor(callMs: number) {
    this.window = new TransferWindow(callMs);
  }

  /** Reads as many keys as fit, and fewer after an answer that was too large or too late. Errors: those of `send` that do not pass. */
  read<Answer>(read: SizedRead<Answer>): Promise<Answer> {
    return callWithRetries(() => this.attempt(read));
  }

  /** Reads a range in pages. `get` chooses the revision. Errors: those of `get`. */
  pages<Page extends RangeResponse>(
    range: KeyRange,
    get: (key: Uint8Array, options: PageOptions) => Promise<Page>,
  ): AsyncGenerator<Page, void, undefined> {
    return pagesOf(range, {}, (key, { rangeEnd }) =>
      this.read({
        keysMax: pageKeysMax,
        send: (limit, options) => get(key, { rangeEnd, limit, ...options }),
        pairsOf: ({ kvs }) => kvs,
      }),
    );
  }

  private async attempt<Answer>(read: SizedRead<Answer>): Promise<Answer> {
    const { keysMax, keysLeft } = this.caution;
    const keys = Math.min(
      read.keysMax,
      keysLeft > 0 ? keysMax : Infinity,
      Math.ceil(this.window.bytes / this.bytesPerKey),
    );
    try {
      return await this.window.send({
        bytes: keys * this.bytesPerKey,
        bytesOf: (answer) => this.learnSize(read.pairsOf(answer)),
        send: (options) => read.send(keys, options),
      });
    } catch (error) {
      if (isTooLarge(error) || error instanceof TransferTimeout)
        this.caution = { keysMax: Math.ceil(keys / stepFactor), keysLeft: keys };
      if (keys === 1 || !isTooLarge(error)) throw error;
      return this.attempt(read);
    }
  }

  /** Returns the size of an answer. */
  private learnSize(pairs: readonly (Pair | undefined)[]): number {
    let bytes = pairs.length * pairOverheadBytes;
    for (const pair of pairs) if (pair !== undefined) bytes += pair.key.length + pair.value.length;
    if (pairs.length > 0) this.bytesPerKey = Math.ceil(bytes / pairs.length);
    this.caution.keysLeft -= pairs.length;
    return bytes;
  }
}
