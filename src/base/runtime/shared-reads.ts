/**
 * Gain: reading a socket costs a copy of 0.1 µs, not 20 to 50 µs of allocation (measured in a virtual machine).
 *
 * Node.js allocates 64 KiB for each read and trims it to the 30 to 3,000 bytes that arrived. Where malloc has no free
 * buffer of that size, this is an mmap, a page fault and a munmap. Here all sockets read into one shared buffer, and the
 * received bytes are copied out at once. Many bytes are not copied: the listeners get the shared buffer itself, whose content
 * is valid until they return.
 *
 * Undocumented: the option `onread` exists only for sockets that this process connects. For an accepted socket we move
 * its private `_handle` to a new socket that is created with `onread`. A socket without `_handle` is left unchanged.
 */
import { type BoundSocket, type OnReadOpts, Socket, type SocketConstructorOpts } from "node:net";

interface HandleOwner {
  /** The constructor of `Socket` accepts this native handle where its types name only `BoundSocket`. */
  _handle?: BoundSocket | null;
}

/** Constructor options of `Socket` that its types do not declare. */
interface HandleOptions {
  /** The handle is already reading; the new socket must not start it again. */
  readonly manualStart: true;
  readonly onread: OnReadOpts;
}

/** The most that Node.js reads at once. */
const shared = Buffer.allocUnsafeSlow(64 * 1024);
/** A copy of so many bytes takes new memory, instead of a part of a shared buffer (`Buffer.poolSize`). */
const passedOnBytesMin = 16 * 1024;

/** True if `bytes` will be overwritten when the listener for "data" has returned. */
export function isOverwrittenSoon(bytes: Uint8Array): boolean {
  return bytes.buffer === shared.buffer;
}

/** Received bytes for a later turn of the event loop. */
export function keptBytes(bytes: Buffer): Buffer {
  return isOverwrittenSoon(bytes) ? Buffer.from(bytes) : bytes;
}

/** The option `onread` for a socket that is about to connect. Received bytes are emitted as "data" on `socketOf()`. */
export function sharedReads(socketOf: () => Socket): OnReadOpts {
  return {
    buffer: shared,
    callback: (length) => {
      if (length >= passedOnBytesMin) {
        socketOf().emit("data", shared.subarray(0, length));
      } else {
        const chunk = Buffer.allocUnsafe(length);
        shared.copy(chunk, 0, 0, length);
        socketOf().emit("data", chunk);
      }
      return true;
    },
  };
}

/**
 * Replaces an accepted plain TCP socket by one that reads into the shared buffer, and destroys `accepted`. Bytes that
 * `accepted` has buffered are emitted first, so the caller must listen for "data" before this turn of the event loop ends.
 */
export function withSharedReads(accepted: Socket): Socket {
  const owner = accepted as HandleOwner;
  const handle = owner._handle;
  if (handle === undefined || handle === null) return accepted;
  const unread = accepted.read() as Buffer | null;
  owner._handle = null;
  const options: SocketConstructorOpts & HandleOptions = {
    handle,
    manualStart: true,
    onread: sharedReads(() => socket),
  };
  const socket: Socket = new Socket(options);
  accepted.destroy();
  if (unread !== null) process.nextTick(() => socket.emit("data", unread));
  return socket;
}
