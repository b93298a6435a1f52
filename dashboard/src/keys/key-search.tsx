import { Choice } from "../parts/choice.js";

const searchKinds = { prefix: "Begins with", contains: "Contains", exact: "Exactly" } as const;
type SearchKind = keyof typeof searchKinds;

export interface Search {
  readonly kind: SearchKind;
  readonly text: string;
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
