import { bytesText, countText, durationText } from "../../../src/base/text/quantities.js";
import { prefixEnd, sameBytes, shownKey } from "../api/bytes.js";
import { usePolled } from "../api/polled.js";
import { useRights } from "../api/rights.js";
import { addressOf, useKeyInAddress } from "../keys/key-address.js";
import type { KeyEntry } from "../keys/key-list.js";
import { keysText } from "../numbers.js";
import { Page } from "../parts/page.js";
import { Empty, Loaded } from "../parts/states.js";
import { type Column, Table } from "../parts/table.js";
import type { RevisionAt } from "./history-extent.js";
import { loadSpace, type Space } from "./space.js";

const intervalMs = 30_000;
/** Rows that a person looks through. The rest is one row. */
const rowsMax = 100;

const sizeOf = ({ bytes, historyBytes }: KeyEntry): number => bytes + historyBytes;

/** Shows the space used, folder by folder. The page's address names the open folder. */
export function SpaceView() {
  const prefix = useKeyInAddress("space") ?? new Uint8Array();
  const space = usePolled((signal) => loadSpace(prefix, signal), intervalMs, [shownKey(prefix)]);
  return (
    <Page title="Space" about="What the keys of this cluster take, with their history.">
      <Loaded from={space} denied={<ReadablePrefixes />}>
        {(value) => (
          <>
            {prefix.length === 0 && <Use {...value} />}
            <Prefixes {...value} />
          </>
        )}
      </Loaded>
    </Page>
  );
}

function ReadablePrefixes() {
  const prefixes = useRights().permissions.filter(
    ({ mayRead, key, end }) => mayRead && sameBytes(end, prefixEnd(key)),
  );
  return (
    <>
      Only users who may read all keys of a prefix may see its space.
      {prefixes.length > 0 && " You may read "}
      {prefixes.map(({ key }, at) => [
        <a key={at} href={addressOf("space", key)}>
          {shownKey(key)}
        </a>,
        at === prefixes.length - 1 ? "." : ", ",
      ])}
    </>
  );
}

/** The whole store, against its quota. */
function Use({ list, usedBytes, quotaBytes, before }: Space) {
  const { bytes, historyBytes } = list.total;
  const otherBytes = Math.max(0, usedBytes - bytes - historyBytes);
  const parts = [
    { name: "Keys and values", kind: "live", bytes },
    { name: "History", kind: "history", bytes: historyBytes },
    { name: "Revisions, leases, users", kind: "other", bytes: otherBytes },
  ];
  const growth = before && usedBytes - before.storeBytes;
  return (
    <section class="card space" aria-label="Use">
      <div class="row">
        <strong class="figure">{bytesText(usedBytes)}</strong>
        <span class="quiet rest">
          {quotaBytes > 0
            ? `${percentText(usedBytes / quotaBytes)} of the quota of ${bytesText(quotaBytes)}`
            : "used; there is no quota"}
        </span>
        {before !== undefined && growth !== undefined && (
          <span>
            {growth < 0 ? "−" : "+"}
            {bytesText(Math.abs(growth))} in the last {agoText(before)}
          </span>
        )}
      </div>
      <Stack parts={parts} of={usedBytes} />
      <ul class="legend">
        {parts.map(({ name, kind, bytes }) => (
          <li key={kind} class={kind}>
            {name} <strong>{bytesText(bytes)}</strong>
          </li>
        ))}
      </ul>
      <p>
        A compaction now would free about <strong>{bytesText(historyBytes)}</strong>: old values, and keys
        that are deleted. <a href="#operations">Operations</a>
      </p>
    </section>
  );
}

interface Part {
  readonly kind: string;
  readonly bytes: number;
}

/** Decoration: the numbers stand beside it. */
function Stack({ parts, of }: { readonly parts: readonly Part[]; readonly of: number }) {
  return (
    <div class="stack" aria-hidden="true">
      {parts.map(({ kind, bytes }) => (
        <div
          key={kind}
          class={bytes > 0 ? kind : "empty"}
          style={{ width: `${(100 * bytes) / Math.max(1, of)}%` }}
        />
      ))}
    </div>
  );
}

function Prefixes({ list, prefix, before }: Space) {
  const { total } = list;
  const entries = list.entries.toSorted((a, b) => sizeOf(b) - sizeOf(a));
  const rows = entries.slice(0, rowsMax);
  const largest = Math.max(1, ...rows.map(sizeOf));
  const left = list.entryCount - rows.length;
  const columns: readonly Column<KeyEntry>[] = [
    {
      title: "Prefix",
      cell: ({ key, isFolder }) => <a href={addressOf(isFolder ? "space" : "keys", key)}>{shownKey(key)}</a>,
      sortBy: ({ key }) => shownKey(key),
    },
    {
      title: "Space",
      cell: (entry) => (
        <Stack
          of={largest}
          parts={[
            { kind: "live", bytes: entry.bytes },
            { kind: "history", bytes: entry.historyBytes },
          ]}
        />
      ),
    },
    { title: "Keys", cell: ({ keys }) => countText(keys), sortBy: ({ keys }) => keys, isNumber: true },
    { title: "Now", cell: ({ bytes }) => bytesText(bytes), sortBy: ({ bytes }) => bytes, isNumber: true },
    {
      title: "History",
      cell: ({ historyBytes }) => bytesText(historyBytes),
      sortBy: ({ historyBytes }) => historyBytes,
      isNumber: true,
    },
    {
      title: before === undefined ? "New" : `New in the last ${agoText(before)}`,
      cell: ({ newBytes }) => (before === undefined ? "–" : bytesText(newBytes)),
      sortBy: ({ newBytes }) => newBytes,
      isNumber: true,
    },
  ];
  return (
    <section class="card" aria-label="By prefix">
      <header>
        <h2>{prefix.length === 0 ? "By prefix" : shownKey(prefix)}</h2>
        {prefix.length > 0 && <a href="#space">All prefixes</a>}
      </header>
      {rows.length === 0 ? (
        <Empty title="There are no keys" />
      ) : (
        <Table label="Space by prefix" columns={columns} rows={rows} keyOf={({ key }) => shownKey(key)} />
      )}
      {left > 0 && (
        <p class="quiet more">
          {countText(left)} more. All together: {keysText(total.keys)}, {bytesText(sizeOf(total))}
        </p>
      )}
    </section>
  );
}

function agoText({ atMs }: RevisionAt): string {
  return durationText(Date.now() - atMs);
}

function percentText(part: number): string {
  return part < 0.001 ? "less than 0.1 %" : `${(100 * part).toFixed(1)} %`;
}
