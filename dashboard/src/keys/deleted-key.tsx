import { shownKey } from "../api/bytes.js";
import { neverMs, usePolled } from "../api/polled.js";
import { get, type Pair } from "../api/store.js";
import { Empty, Loaded, Notice } from "../parts/states.js";
import { listKeys } from "./key-list.js";
import { Restore } from "./restore.js";
import { preview } from "./value-editor.js";

interface DeletedKeyProps {
  readonly of: Uint8Array;
  readonly readOnly: boolean;
  readonly onChanged: (next: Uint8Array) => void;
}

/** A key that does not exist: its last value can be brought back until a compaction drops it, unless it had a lease. */
export function DeletedKey({ of: key, readOnly, onChanged }: DeletedKeyProps) {
  const last = usePolled(async () => ({ pair: await lastValueOf(key) }), neverMs, [shownKey(key)]);
  return (
    <Loaded from={last}>
      {({ pair }) =>
        pair === undefined ? (
          <Empty title="There is no such key now" />
        ) : (
          <>
            <Notice kind="quiet">
              There is no such key now. It was deleted, and its last value is still here.
            </Notice>
            <p>
              <code>{preview(pair.value)}</code>
            </p>
            {pair.lease !== "0" && (
              <p>It had a lease, and would never expire without it. Let its program write it again.</p>
            )}
            {!readOnly && pair.lease === "0" && (
              <Restore of={key} value={pair.value} modRevision="0" onRestored={() => onChanged(key)} />
            )}
          </>
        )
      }
    </Loaded>
  );
}

async function lastValueOf(key: Uint8Array): Promise<Pair | undefined> {
  const { entries } = await listKeys({ prefix: key, isFlat: true, deleted: true, exact: true });
  const [found] = entries;
  if (found === undefined) return undefined;
  return get(key, String(BigInt(found.modRevision) - 1n));
}
