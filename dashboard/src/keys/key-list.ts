/** Folders and keys with their sizes, as the member lists them. The store knows no folders: keys have them in common up to a "/". */
import { fromBase64, joinBytes, prefixEnd, toBase64, utf8 } from "../api/bytes.js";
import { call } from "../api/gateway.js";

export type KeyOrder = "name" | "size" | "change" | "history";

export interface KeyEntry {
  /** The whole name; for a folder with the slash at its end. */
  readonly key: Uint8Array;
  readonly isFolder: boolean;
  readonly keys: number;
  /** The size of the keys and their current values. */
  readonly bytes: number;
  /** The size of older values and deleted keys. */
  readonly historyBytes: number;
  /** The part of `bytes` that was written after `since`. */
  readonly newBytes: number;
  readonly modRevision: string;
}

export interface KeyList {
  readonly entries: readonly KeyEntry[];
  /** The number of entries before the limit was applied. */
  readonly entryCount: number;
  readonly total: KeyEntry;
}

interface KeyListOptions {
  readonly prefix: Uint8Array;
  readonly order?: KeyOrder;
  readonly limit?: number;
  readonly from?: Uint8Array;
  readonly contains?: string;
  /** Default: folders. */
  readonly isFlat?: boolean;
  /** Includes deleted keys that still have a history. */
  readonly deleted?: boolean;
  readonly since?: string;
}

/** The member lists no more in one answer. */
export const listedMax = 1_000;
type JsonEntry = Readonly<Record<string, string | boolean | undefined>>;

function entryOf(json: JsonEntry): KeyEntry {
  const number = (name: string): number => Number(json[name] ?? 0);
  return {
    key: fromBase64(json.name as string | undefined),
    isFolder: json.is_folder === true,
    keys: number("keys"),
    bytes: number("bytes"),
    historyBytes: number("history_bytes"),
    newBytes: number("new_bytes"),
    modRevision: String(json.mod_revision ?? "0"),
  };
}

/** Errors: GatewayError. */
export async function listKeys(options: KeyListOptions, signal?: AbortSignal): Promise<KeyList> {
  const { prefix, order = "name", limit, from, contains = "", isFlat, deleted, since } = options;
  const answer = await call<{ entries?: readonly JsonEntry[]; entry_count?: string; total?: JsonEntry }>(
    "keys/list",
    {
      prefix: toBase64(prefix),
      from: from && toBase64(from),
      delimiter: isFlat ? undefined : toBase64(utf8("/")),
      contains: toBase64(utf8(contains)),
      order: order.toUpperCase(),
      limit,
      deleted,
      since_revision: since,
    },
    { signal },
  );
  return {
    entries: (answer.entries ?? []).map(entryOf),
    entryCount: Number(answer.entry_count ?? 0),
    total: entryOf(answer.total ?? {}),
  };
}

/** The key at which a list sorted by name continues after this entry. */
export function afterEntry({ key, isFolder }: KeyEntry): Uint8Array {
  return isFolder ? prefixEnd(key) : joinBytes(key, Uint8Array.of(0));
}
