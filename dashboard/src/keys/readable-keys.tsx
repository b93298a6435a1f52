import { prefixEnd, readableText, sameBytes } from "../api/bytes.js";
import { useRights } from "../api/rights.js";
import { NotAllowed } from "../parts/not-allowed.js";
import { keysText, type Permission } from "../users/users-data.js";
import type { Search } from "./key-search.js";

interface ReadableKeysProps {
  readonly onChoose: (search: Search) => void;
}

/** Stands in place of a search that the user may not make, and offers the ranges that it may read. */
export function ReadableKeys({ onChoose }: ReadableKeysProps) {
  const permissions = useRights().permissions.filter(({ mayRead }) => mayRead);
  if (permissions.length === 0) return <NotAllowed>You may read no key.</NotAllowed>;
  return (
    <>
      <NotAllowed>This search covers keys that you may not read.</NotAllowed>
      <div class="row">
        <span>You may read</span>
        {permissions.map((permission) => {
          const search = searchFor(permission);
          const text = keysText(permission);
          if (search === undefined) return <code key={text}>{text}</code>;
          return (
            <button key={text} type="button" onClick={() => onChoose(search)}>
              {text}
            </button>
          );
        })}
      </div>
    </>
  );
}

/** The search that shows a permission's keys; undefined for a range that is not a prefix. */
function searchFor({ key, end }: Pick<Permission, "key" | "end">): Search | undefined {
  const text = readableText(key);
  if (text === undefined) return undefined;
  if (end.length === 0) return { kind: "exact", text };
  return sameBytes(end, prefixEnd(key)) ? { kind: "prefix", text } : undefined;
}
