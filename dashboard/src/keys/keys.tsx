import { useEffect, useState } from "preact/hooks";
import { bytesText } from "../../../src/base/text/quantities.js";
import { shownKey, utf8 } from "../api/bytes.js";
import { useRights } from "../api/rights.js";
import { holdUserData } from "../api/session.js";
import { keysText } from "../numbers.js";
import { Choice } from "../parts/choice.js";
import { Page } from "../parts/page.js";
import { Empty, Notice } from "../parts/states.js";
import type { PanelProps } from "../shell/panel-props";
import { DeletePrefix } from "./delete-prefix.js";
import { setNewKey, useDrafts } from "./drafts.js";
import { ExactKey } from "./exact-key.js";
import { Exchange } from "./exchange.js";
import { goTo, useKeyInAddress } from "./key-address.js";
import type { KeyList } from "./key-list.js";
import { allKeys, KeySearch, maySearch, type Search } from "./key-search.js";
import { Folder, type FolderProps, onTreeKey } from "./key-tree.js";
import { KeyView } from "./key-view.js";
import { mayWriteSome } from "./may-write.js";
import { NewKey } from "./new-key.js";
import { ReadableKeys } from "./readable-keys.js";
import { useSettled } from "./settled.js";

const orders = { name: "Name", size: "Size", change: "Last change" } as const;

/** The search survives a visit to other pages. */
let lastSearch = allKeys;
let lastOrder: keyof typeof orders = "name";
holdUserData({
  forget() {
    lastSearch = allKeys;
    lastOrder = "name";
  },
});

/** The tree of keys, and the one that the address names. */
export function Keys({ readOnly }: PanelProps) {
  const selected = useKeyInAddress("keys");
  /** The tree is loaded again after a change. */
  const [changes, setChanges] = useState(0);
  const { newKey } = useDrafts();
  const mayAdd = mayWriteSome(useRights()) && !readOnly;
  const [isFormOpen, setFormOpen] = useState(newKey !== undefined);
  const isAdding = isFormOpen && newKey !== undefined && mayAdd;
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
  const actions = mayAdd && (
    <button type="button" disabled={isAdding} onClick={add}>
      New key…
    </button>
  );
  return (
    <Page title="Keys" actions={actions}>
      <div class={`browser ${selected || isAdding ? "has-key" : ""}`}>
        <Browser {...{ selected, changes, readOnly }} onChanged={() => setChanges((old) => old + 1)} />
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
  const [typed, setTyped] = useState(lastSearch);
  const [order, setOrder] = useState(lastOrder);
  useEffect(() => {
    lastSearch = typed;
    lastOrder = order;
  }, [typed, order]);
  const settled = useSettled(typed);
  const search = settled.text === "" ? allKeys : settled;
  const rights = useRights();
  const onSelect = (key: Uint8Array): void => goTo("keys", key);
  const isAllowed = maySearch(rights, search);
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: the keys move the focus between the buttons inside.
    <div class="card tree-card" onKeyDown={onTreeKey}>
      <KeySearch search={typed} onChange={setTyped} />
      <Unsaved onSelect={onSelect} />
      {!isAllowed && <ReadableKeys onChoose={setTyped} />}
      {isAllowed && (
        <Found
          key={`${search.kind} ${search.text}`}
          {...{ search, order, selected, changes, onSelect }}
          onOrder={setOrder}
        />
      )}
      {isAllowed && !readOnly && search.kind === "prefix" && search.text !== "" && (
        <DeletePrefix key={search.text} prefix={utf8(search.text)} onChanged={onChanged} />
      )}
      <Exchange search={isAllowed ? search : undefined} readOnly={readOnly} onImported={onChanged} />
    </div>
  );
}

interface FoundProps extends Pick<FolderProps, "selected" | "changes" | "onSelect"> {
  readonly search: Search;
  readonly order: keyof typeof orders;
  readonly onOrder: (order: keyof typeof orders) => void;
}

function Found({ search: { kind, text }, onOrder, ...props }: FoundProps) {
  const [found, setFound] = useState<KeyList>();
  if (kind === "exact") return <ExactKey name={text} {...props} />;
  return (
    <>
      <div class="row">
        <output class="quiet rest">
          {found && `${keysText(found.total.keys)}, ${bytesText(found.total.bytes)}`}
        </output>
        <Choice label="Order" options={orders} value={props.order} onChange={onOrder} />
      </div>
      <Folder
        {...props}
        prefix={utf8(kind === "prefix" ? text : "")}
        contains={kind === "contains" ? text : ""}
        onLoaded={setFound}
      />
    </>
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
