import { type KeySpan, oneKey, prefixSpan } from "../../../src/base/collections/key-interval.js";
import { utf8 } from "../api/bytes.js";
import type { Rights } from "../api/rights.js";
import { Choice } from "../parts/choice.js";

const searchKinds = { prefix: "Begins with", contains: "Contains", exact: "Exactly" } as const;
type SearchKind = keyof typeof searchKinds;

export interface Search {
  readonly kind: SearchKind;
  readonly text: string;
}

export const allKeys: Search = { kind: "prefix", text: "" };

/** The keys that a search looks at. */
export function spanOf({ kind, text }: Search): KeySpan {
  return kind === "exact" ? oneKey(utf8(text)) : prefixSpan(utf8(kind === "prefix" ? text : ""));
}

export function maySearch(rights: Rights, search: Search): boolean {
  const { key, rangeEnd } = spanOf(search);
  return rights.mayRead(key, rangeEnd);
}

const placeholders: Readonly<Record<SearchKind, string>> = {
  prefix: "Keys that begin with…",
  contains: "Keys that contain…",
  exact: "The whole name of a key",
};

interface KeySearchProps {
  readonly search: Search;
  readonly onChange: (search: Search) => void;
}

/** The letter "/" goes to the field. */
export function KeySearch({ search, onChange }: KeySearchProps) {
  return (
    <search>
      <input
        type="search"
        placeholder={placeholders[search.kind]}
        aria-label="Search"
        autocapitalize="none"
        autocomplete="off"
        spellcheck={false}
        value={search.text}
        onInput={({ currentTarget }) => onChange({ ...search, text: currentTarget.value })}
      />
      <Choice
        label="How names are searched"
        options={searchKinds}
        value={search.kind}
        onChange={(kind) => onChange({ ...search, kind })}
      />
    </search>
  );
}
