/**
 * A stream between two threads, with back-pressure. The receiver acknowledges groups of items, and the sender stays at most a window ahead.
 * Either side cancels by closing its port, which the exit of its thread does too.
 */
import type { MessagePort } from "node:worker_threads";
import { assert } from "../../../../base/assert.js";

/** The flow-control window, and so the most that passes in one turn of a member. Its 2 to 3 MiB are about what such a turn takes from an import. */
const windowItems = 32;
/** Each message may wake the other thread, which costs more than copying a chunk. */
const groupItems = 8;
/** Longer chunks are split. Below the size from which malloc maps new pages for each (bin/etcd). */
const chunkBytesMax = 96 * 1024;

/** An error loses its class between threads. */
export interface SentError {
  readonly name: string;
  readonly message: string;
  /** Set for an error of the system. */
  readonly system?: {
    readonly [Field in "code" | "errno" | "syscall" | "path"]: NodeJS.ErrnoException[Field];
  };
}

type Frame<Item> =
  | { readonly kind: "item"; readonly item: Item }
  | { readonly kind: "end" }
  | { readonly kind: "error"; readonly error: SentError };

/** The messages of a port. Only a pending `next` keeps the thread alive. */
class Inbox<Message> {
  isClosed = false;
  private readonly messages: Message[] = [];
  private wake = (): void => {};

  constructor(private readonly port: MessagePort) {
    port.on("message", (message: Message) => {
      this.messages.push(message);
      this.wake();
    });
    port.once("close", () => {
      this.isClosed = true;
      this.wake();
    });
    port.unref();
  }

  /** Undefined after the last message of a closed port. */
  async next({ holdsThread }: { readonly holdsThread: boolean }): Promise<Message | undefined> {
    if (this.messages.length === 0 && !this.isClosed) {
      if (holdsThread) this.port.ref();
      await new Promise<void>((resolve) => {
        this.wake = resolve;
      });
      this.port.unref();
    }
    return this.messages.shift();
  }
}

/** Sends a stream through a port. Never rejects: the receiver gets the error. The source may reuse its memory when the next item is taken. */
export async function sendStream(port: MessagePort, items: AsyncIterable<unknown>): Promise<void> {
  const acknowledgements = new Inbox<true>(port);
  const post = (frame: Frame<unknown>, moved: ArrayBuffer[] = []): void => port.postMessage(frame, moved);
  let sent = 0;
  try {
    for await (const whole of items) {
      for (const item of whole instanceof Uint8Array ? movable(whole) : [whole]) {
        post({ kind: "item", item }, item instanceof Uint8Array ? [item.buffer as ArrayBuffer] : []);
        if (++sent >= windowItems && sent % groupItems === 0)
          await acknowledgements.next({ holdsThread: false });
        if (acknowledgements.isClosed) return;
      }
    }
    post({ kind: "end" });
  } catch (error) {
    const { name, message, code, errno, syscall, path }: NodeJS.ErrnoException =
      error instanceof Error ? error : new Error(String(error));
    post({
      kind: "error",
      error: { name, message, ...(syscall && { system: { code, errno, syscall, path } }) },
    });
  }
}

/** Chunks that came from another thread. Each has memory of its own. */
const received = new WeakSet<Uint8Array>();

/**
 * A chunk that only passes from one job to the next is moved, and is empty afterwards. V8 would let tens of megabytes of them pile up
 * before it collects them. All others are copied.
 */
function* movable(bytes: Uint8Array): Generator<Uint8Array> {
  if (received.has(bytes)) {
    assert(bytes.length > 0, "a received chunk is passed on once");
    yield bytes;
    return;
  }
  for (let from = 0; from < bytes.length; from += chunkBytesMax)
    yield new Uint8Array(bytes.subarray(from, from + chunkBytesMax));
}

/** `toError` gets undefined if the port was closed before the end of the stream. The caller closes the port. */
export function receiveStream<Item>(
  port: MessagePort,
  toError: (sent: SentError | undefined) => unknown,
): AsyncGenerator<Item> {
  // A generator starts late, and would miss an early close.
  const frames = new Inbox<Frame<Item>>(port);
  return (async function* () {
    for (let count = 1; ; count++) {
      const frame = await frames.next({ holdsThread: true });
      if (frame?.kind === "end") return;
      if (frame?.kind !== "item") throw toError(frame?.error);
      if (count % groupItems === 0) port.postMessage(true);
      if (frame.item instanceof Uint8Array) received.add(frame.item);
      yield frame.item;
    }
  })();
}
