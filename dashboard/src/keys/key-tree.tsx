import { useEffect, useId, useState } from "preact/hooks";
import { bytesText, countText } from "../../../src/base/text/quantities.js";
import { sameBytes, shownKey } from "../api/bytes.js";
import { usePolled } from "../api/polled.js";
import { Empty, Loaded } from "../parts/states.js";
import { firstEntries, type KeyEntry, type KeyList, type KeyOrder, listedMax } from "./key-list.js";

const pageEntries = 200;
const intervalMs = 3_000;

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
  /** Receives each loaded list. */
  readonly onLoaded?: ((list: KeyList | undefined) => void) | undefined;
}

/** The keys and folders below a prefix. The member sorts them, and reads no values for them. */
export function Folder(props: FolderProps) {
  const { prefix, order, contains = "", changes, above, onLoaded } = props;
  const [wanted, setWanted] = useState(pageEntries);
  const options = { prefix, order, contains, isFlat: contains !== "" };
  const level = usePolled((signal) => firstEntries(options, wanted, signal), intervalMs, [
    shownKey(prefix),
    order,
    contains,
    changes,
    wanted,
  ]);
  useEffect(() => onLoaded?.(level.value), [level.value]);
  const list = ({ entries, entryCount }: KeyList) => {
    if (entries.length === 0) return <Empty title="No keys" />;
    const left = entryCount - entries.length;
    const hasMore = order === "name" || entries.length < listedMax;
    return (
      <ul class="tree">
        {entries.map((entry) => (
          <Entry key={shownKey(entry.key)} {...props} entry={entry} isAlone={entryCount === 1} />
        ))}
        {left > 0 && (
          <li>
            {hasMore ? (
              <button type="button" class="plain" onClick={() => setWanted(entries.length + pageEntries)}>
                {countText(left)} more…
              </button>
            ) : (
              <span class="quiet">{countText(left)} more. Search for a name to find others.</span>
            )}
          </li>
        )}
      </ul>
    );
  };
  // The top folder marks the whole tree as old.
  return above !== undefined && level.value !== undefined ? (
    list(level.value)
  ) : (
    <Loaded from={level}>{list}</Loaded>
  );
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
        </button>
        {details}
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
      </button>
      {details}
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
