import { useEffect, useState } from "preact/hooks";
import { bytesText } from "../../../src/base/text/quantities.js";
import { shownKey, utf8 } from "../api/bytes.js";
import { keysText } from "../numbers.js";
import { Choice } from "../parts/choice.js";
import { Page } from "../parts/page.js";
import { Empty, Notice } from "../parts/states.js";
import type { PanelProps } from "../shell/panel-props";
import { setNewKey, useDrafts } from "./drafts.js";
import { ExactKey } from "./exact-key.js";
import { Exchange } from "./exchange.js";
import { goTo, useKeyInAddress } from "./key-address.js";
import type { KeyList, KeyOrder } from "./key-list.js";
import { KeySearch, type Search } from "./key-search.js";
import { Folder, type FolderProps, onTreeKey } from "./key-tree.js";
import { KeyView } from "./key-view.js";
import { NewKey } from "./new-key.js";
import { ReadableKeys } from "./readable-keys.js";

const orders = { name: "Name", size: "Size", change: "Last change" } as const;
/** The pause after a keystroke that counts as the end of typing. */
const typingPauseMs = 150;

/** The search survives a visit to other pages. */
let lastSearch: Search = { kind: "prefix", text: "" };
let lastOrder: keyof typeof orders = "name";

/** The tree of keys, and the one that the address names. */
export function Keys({ readOnly }: PanelProps) {
  const selected = useKeyInAddress("keys");
  /** The tree is loaded again after a change. */
  const [changes, setChanges] = useState(0);
  const { newKey } = useDrafts();
  const [isFormOpen, setFormOpen] = useState(newKey !== undefined);
  const isAdding = isFormOpen && newKey !== undefined && !readOnly;
  const add = (): void => {
    if (newKey === undefined) setNewKey({ key: folderOf(selected), value: "" });
    setFormOpen(true);
  };
  const goBack = (): void => {
    setFormOpen(false);
    goTo("keys", undefined);
  };
  const changed = (next: Uint8Array | undefined): void => {
    setChanges((old) => old + 1);
    goTo("keys", next);
  };
  const actions = !readOnly && (
    <button type="button" disabled={isAdding} onClick={add}>
      New key…
    </button>
  );
  return (
    <Page title="Keys" actions={actions}>
      <div class={`browser ${selected || isAdding ? "has-key" : ""}`}>
        <Browser {...{ selected, changes, readOnly }} onChanged={() => changed(selected)} />
        <div class="chosen">
          <button type="button" class="plain back" onClick={goBack}>
            ‹ All keys
          </button>
          {isAdding && <NewKey draft={newKey} onAdded={changed} />}
          {selected ? (
            <KeyView key={shownKey(selected)} of={selected} readOnly={readOnly} onChanged={changed} />
          ) : (
            !isAdding && (
              <Empty title="No key is open">
                Choose one from the tree. Each key has its own address, which you can send to somebody.
              </Empty>
            )
          )}
        </div>
      </div>
    </Page>
  );
}

interface BrowserProps {
  readonly selected: Uint8Array | undefined;
  readonly changes: number;
  readonly readOnly: boolean;
  readonly onChanged: () => void;
}

/** The search field with the tree, or with what was found. */
function Browser({ selected, changes, readOnly, onChanged }: BrowserProps) {
  const [search, setSearch] = useState(lastSearch);
  const [order, setOrder] = useState<KeyOrder & keyof typeof orders>(lastOrder);
  const [found, setFound] = useState<KeyList>();
  useEffect(() => {
    lastSearch = search;
    lastOrder = order;
  }, [search, order]);
  const { kind, text } = useSettled(search, typingPauseMs);
  const prefix = utf8(kind === "prefix" ? text : "");
  const onSelect = (key: Uint8Array): void => goTo("keys", key);
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: the keys move the focus between the buttons inside.
    <div class="card tree-card" onKeyDown={onTreeKey}>
      <KeySearch search={search} onChange={setSearch} />
      <Unsaved onSelect={onSelect} />
      {kind === "exact" && text !== "" ? (
        <ExactKey name={text} {...{ changes, onSelect }} />
      ) : (
        <>
          <div class="row">
            <output class="quiet rest">
              {found && `${keysText(found.total.keys)}, ${bytesText(found.total.bytes)}`}
            </output>
            <Choice label="Order" options={orders} value={order} onChange={setOrder} />
          </div>
          <Folder
            key={`${kind} ${text}`}
            {...{ prefix, order, selected, changes, onSelect }}
            contains={kind === "contains" ? text : ""}
            denied={<ReadableKeys onChoose={setSearch} />}
            onLoaded={setFound}
          />
        </>
      )}
      <Exchange prefix={prefix} readOnly={readOnly} onImported={onChanged} />
    </div>
  );
}

/** The way back to values that were changed and not saved. */
function Unsaved({ onSelect }: Pick<FolderProps, "onSelect">) {
  const drafts = [...useDrafts().values];
  if (drafts.length === 0) return null;
  return (
    <Notice kind="warn">
      Not saved:
      {drafts.map(([name, { of }]) => (
        <button key={name} type="button" class="plain" onClick={() => onSelect(of.key)}>
          {name}
        </button>
      ))}
    </Notice>
  );
}

/** The folder of a key, where a new key probably belongs too. */
function folderOf(key: Uint8Array | undefined): string {
  const name = key === undefined ? "" : shownKey(key);
  return name.slice(0, name.lastIndexOf("/") + 1);
}

/** Follows a value that somebody types, after a pause of `pauseMs`. */
function useSettled<Value>(value: Value, pauseMs: number): Value {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), pauseMs);
    return () => clearTimeout(timer);
  }, [value, pauseMs]);
  return settled;
}
