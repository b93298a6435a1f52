/**
 * Connects to a host that may have several addresses, as RFC 8305 asks for. Node.js gives each address but the last a quarter of a second
 * and then drops it. So a host with a slow address and then a dead one could never be reached.
 *
 * Here each address gets a head start, and all attempts continue until one succeeds.
 */
import { lookup as lookupInSystem } from "node:dns/promises";
import type { Socket } from "node:net";
import { onAbort } from "./async/on-abort.js";
import { ipVersion } from "./ip-version.js";
import { setTimeout } from "./timers.js";

/** The recommended time before the next attempt (RFC 8305 section 8). */
const headStartMs = 250;

export type LookUp = (host: string) => Promise<readonly string[]>;

interface DialOptions<Link> {
  /** Connects to one address. If `signal` is aborted before that is done, the promise must be rejected and nothing stay open. */
  readonly open: (address: string, signal: AbortSignal) => Promise<Link>;
  /** The addresses of a host name. Default: the system's answer. */
  readonly lookup?: LookUp | undefined;
  /** Gives up. The promise is then rejected with the reason. */
  readonly signal?: AbortSignal;
}

/**
 * Resolves with the first connection. Rejects when all attempts have failed: with the reason, or with an AggregateError that has the
 * reason of each address and the code of the first. `host` is undefined for a unix socket, whose path `open` knows.
 */
export async function dial<Link>(
  host: string | undefined,
  { open, lookup, signal }: DialOptions<Link>,
): Promise<Link> {
  const addresses =
    host === undefined || ipVersion(host) > 0 ? [host ?? ""] : interleaved(await (lookup ?? askSystem)(host));
  signal?.throwIfAborted();
  const over = new AbortController();
  const failures: Error[] = [];
  let next = 0;
  let headStart: NodeJS.Timeout | undefined;
  return new Promise<Link>((resolve, reject) => {
    const end = (): void => {
      clearTimeout(headStart);
      signal?.removeEventListener("abort", abort);
      over.abort(signal?.reason);
    };
    const abort = (): void => {
      end();
      reject(signal!.reason);
    };
    signal?.addEventListener("abort", abort);
    const tryNext = (): void => {
      clearTimeout(headStart);
      open(addresses[next++]!, over.signal).then(
        (link) => {
          end();
          resolve(link);
        },
        (error: Error) => {
          if (over.signal.aborted) return;
          failures.push(error);
          if (next < addresses.length) tryNext();
          else if (failures.length === addresses.length) {
            end();
            reject(allOf(failures));
          }
        },
      );
      // A socket that does not keep the process alive has a timer that does not, either.
      if (next < addresses.length) headStart = setTimeout(tryNext, headStartMs).unref();
    };
    tryNext();
  });
}

/** A helper for `open`: resolves when the socket has connected, and destroys it if `signal` is aborted before. */
export function whenConnected<S extends Socket>(
  socket: S,
  signal: AbortSignal,
  event: "connect" | "secureConnect" = "connect",
): Promise<S> {
  return new Promise((resolve, reject) => {
    const stopListening = onAbort(signal, () => socket.destroy(signal.reason));
    socket.once("error", reject);
    socket.once(event, () => {
      stopListening();
      socket.off("error", reject);
      resolve(socket);
    });
  });
}

const askSystem: LookUp = async (host) =>
  (await lookupInSystem(host, { all: true, verbatim: true })).map(({ address }) => address);

/** Addresses of both versions alternate, in the order of the resolver. */
function interleaved(found: readonly string[]): readonly string[] {
  const firstVersion = ipVersion(found[0]!);
  const [first, second] = [true, false].map((isFirst) =>
    found.filter((address) => (ipVersion(address) === firstVersion) === isFirst),
  );
  return first!
    .flatMap((address, at) => [address, ...second!.slice(at, at + 1)])
    .concat(second!.slice(first!.length));
}

function allOf(failures: readonly Error[]): Error {
  const [first] = failures as [NodeJS.ErrnoException];
  if (failures.length === 1) return first;
  const messages = new Set(failures.map(({ message }) => message));
  return Object.assign(new AggregateError(failures, [...messages].join("; ")), { code: first.code });
}
