import { useEffect, useState } from "preact/hooks";
import { pause } from "../../../src/base/timers.js";
import type { StoredPair } from "../../../src/client/live/key-store.js";
import { client } from "./client.js";

/** Pause before the keys are asked for again after an error. */
const retryMs = 5_000;
/** A page that is drawn more often than this is hard to read. */
const drawMs = 200;
/** A browser has less memory than a server. */
const bytesMax = 32 * 1024 * 1024;

export type LiveEntry = readonly [key: string, pair: StoredPair];

interface LiveEntries {
  /** The entries with their whole keys. Undefined until all were read. */
  readonly value: readonly LiveEntry[] | undefined;
  /** The reason why the entries may be stale, or are missing. */
  readonly error: Error | undefined;
}

/** The keys with these prefixes, always as they are now. No prefix may begin with another. */
export function useLiveEntries(prefixes: readonly string[]): LiveEntries {
  const [copies, setCopies] = useState<ReadonlyMap<string, Partial<LiveEntries>>>(new Map());
  useEffect(() => {
    const stopped = new AbortController();
    setCopies(new Map());
    for (const prefix of prefixes)
      void follow(prefix, stopped.signal, (news) => {
        if (!stopped.signal.aborted)
          setCopies((old) => new Map(old).set(prefix, { ...old.get(prefix), ...news }));
      });
    return () => stopped.abort();
  }, [JSON.stringify(prefixes)]);
  const parts = prefixes.map((prefix) => copies.get(prefix) ?? {});
  return {
    value: parts.every(({ value }) => value) ? parts.flatMap(({ value }) => value!) : undefined,
    error: parts.find(({ error }) => error)?.error,
  };
}

async function follow(
  prefix: string,
  signal: AbortSignal,
  show: (news: Partial<LiveEntries>) => void,
): Promise<void> {
  while (!signal.aborted) {
    try {
      const onConnectionChange = (error: Error | undefined): void => show({ error });
      const copy = await client.copies.open(prefix, (pair) => pair, { bytesMax, signal, onConnectionChange });
      const entries = () => Array.from(copy, ([key, pair]): LiveEntry => [prefix + key, pair]);
      show({ value: entries(), error: undefined });
      let shown = copy.revision;
      for await (const _ of copy) {
        if (copy.revision === shown) continue;
        // By then, the copy has the other changes of a busy moment too.
        await pause(drawMs, signal);
        shown = copy.revision;
        show({ value: entries() });
      }
    } catch (error) {
      if (!signal.aborted) show({ error: error as Error });
    }
    await pause(retryMs, signal);
  }
}
