import type { ComponentChildren } from "preact";
import { useEffect, useId, useState } from "preact/hooks";
import { bytesText, countText } from "../../../src/base/text/quantities.js";
import { sameBytes, shownKey } from "../api/bytes.js";
import { Code, GatewayError } from "../api/gateway.js";
import { Empty, Notice } from "../parts/states.js";
import { afterEntry, type KeyEntry, type KeyList, type KeyOrder, listedMax, listKeys } from "./key-list.js";

const pageEntries = 200;

export interface FolderProps {
  readonly prefix: Uint8Array;
  readonly order: KeyOrder;
  /** Lists all keys that contain this, without folders. */
  readonly contains?: string;
  readonly selected: Uint8Array | undefined;
  readonly onSelect: (key: Uint8Array) => void;
  /** A new number loads the list again. */
  readonly changes: number;
  /** The folder above shows this part of the names. */
  readonly above?: Uint8Array;
  /** Stands below the error for a user without permission. */
  readonly denied?: ComponentChildren;
  /** Receives the loaded list, or undefined if loading failed. */
  readonly onLoaded?: ((list: KeyList | undefined) => void) | undefined;
}

/** The keys and folders below a prefix. The member sorts them, and reads no values for them. */
export function Folder(props: FolderProps) {
  const { level, error, loadMore } = useLevel(props);
  if (error)
    return (
      <>
        <Notice kind="bad">{error.message}</Notice>
        {error instanceof GatewayError && error.code === Code.PermissionDenied && props.denied}
      </>
    );
  if (level === undefined) return <output class="quiet">Loading…</output>;
  const { entries, entryCount } = level;
  if (entries.length === 0) return <Empty title="No keys" />;
  const left = entryCount - entries.length;
  return (
    <ul class="tree">
      {entries.map((entry) => (
        <Entry key={shownKey(entry.key)} {...props} entry={entry} isAlone={entryCount === 1} />
      ))}
      {left > 0 && (
        <li>
          {loadMore ? (
            <button type="button" class="plain" onClick={loadMore}>
              {countText(left)} more…
            </button>
          ) : (
            <span class="quiet">{countText(left)} more. Search for a name to find others.</span>
          )}
        </li>
      )}
    </ul>
  );
}

function useLevel({ prefix, order, contains = "", changes, onLoaded }: FolderProps) {
  const [level, setLevel] = useState<KeyList>();
  const [error, setError] = useState<Error>();
  const shownEntries = level?.entries.length ?? 0;
  const options = { order, contains, isFlat: contains !== "" };
  const take = async (loading: Promise<KeyList>, signal?: AbortSignal): Promise<void> => {
    try {
      const next = await loading;
      if (signal?.aborted) return;
      setLevel(next);
      setError(undefined);
      onLoaded?.(next);
    } catch (failure) {
      if (signal?.aborted) return;
      setError(failure as Error);
      onLoaded?.(undefined);
    }
  };
  const begin = (limit: number, signal?: AbortSignal): Promise<void> =>
    take(listKeys({ ...options, prefix, limit: Math.min(listedMax, limit) }, signal), signal);
  useEffect(() => {
    const stopped = new AbortController();
    void begin(Math.max(pageEntries, shownEntries), stopped.signal);
    return () => stopped.abort();
  }, [shownKey(prefix), order, contains, changes]);
  /** Names continue after the last one. The other orders can change meanwhile, so they begin again. */
  const goOn = async ({ entries, entryCount, total }: KeyList): Promise<KeyList> => {
    const from = afterEntry(entries.at(-1)!);
    const next = await listKeys({ ...options, prefix, from, limit: pageEntries });
    return { entries: [...entries, ...next.entries], entryCount, total };
  };
  const isWhole = order !== "name" && shownEntries >= listedMax;
  const loadMore = (): void =>
    void (order === "name" && level ? take(goOn(level)) : begin(shownEntries + pageEntries));
  return { level, error, loadMore: isWhole ? undefined : loadMore };
}

interface EntryProps extends FolderProps {
  readonly entry: KeyEntry;
  readonly isAlone: boolean;
}

function Entry({ entry, isAlone, ...props }: EntryProps) {
  const { selected, order, above, onSelect } = props;
  const { key, isFolder, keys, bytes, modRevision } = entry;
  const name = shownKey(key.slice(above?.length ?? 0)) || "(the folder itself)";
  const hasSelected = selected !== undefined && sameBytes(selected.slice(0, key.length), key);
  const [isOpen, setOpen] = useState(isFolder && (hasSelected || isAlone));
  const detailsId = useId();
  const details = (
    <span id={detailsId} class="details">
      {isFolder && <span>{countText(keys)}</span>}
      <span>{order === "change" ? `revision ${modRevision}` : bytesText(bytes)}</span>
    </span>
  );
  if (!isFolder)
    return (
      <li>
        <button
          type="button"
          class="entry"
          aria-label={name}
          aria-describedby={detailsId}
          aria-current={hasSelected && selected.length === key.length}
          onClick={() => onSelect(key)}
        >
          <span class="name">{name}</span>
          {details}
        </button>
      </li>
    );
  return (
    <li>
      <button
        type="button"
        class="entry folder"
        aria-label={name}
        aria-describedby={detailsId}
        aria-expanded={isOpen}
        onClick={() => setOpen(!isOpen)}
      >
        <span class="name">{name}</span>
        {details}
      </button>
      {isOpen && <Folder {...props} prefix={key} above={key} onLoaded={undefined} />}
    </li>
  );
}

/** Arrow keys move through the tree as in a list of files: right opens a folder, left closes it or goes to the one above. */
export function onTreeKey(event: KeyboardEvent): void {
  const tree = event.currentTarget as HTMLElement;
  const entries = [...tree.querySelectorAll<HTMLElement>(".entry")];
  const current = document.activeElement as HTMLElement;
  const at = entries.indexOf(current);
  const isSearch = current.matches("input[type=search]");
  if (at < 0 && !(isSearch && event.key === "ArrowDown")) return;
  const isOpen = current.getAttribute("aria-expanded");
  const next = (): HTMLElement | undefined => {
    switch (event.key) {
      case "ArrowDown":
        return entries[at + 1] ?? current;
      case "ArrowUp":
        return entries[at - 1] ?? tree.querySelector<HTMLElement>("input[type=search]") ?? current;
      case "Home":
        return entries[0];
      case "End":
        return entries.at(-1);
      case "ArrowRight":
        if (isOpen === "false") current.click();
        return isOpen === "true" ? entries[at + 1] : current;
      case "ArrowLeft":
        if (isOpen === "true") current.click();
        else
          return (
            current.closest("ul")?.parentElement?.querySelector<HTMLElement>(":scope > .entry") ?? current
          );
        return current;
      default:
        return undefined;
    }
  };
  const target = next();
  if (target === undefined) return;
  event.preventDefault();
  target.focus();
}
