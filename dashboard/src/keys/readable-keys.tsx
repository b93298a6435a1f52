import { prefixEnd, readableText, sameBytes } from "../api/bytes.js";
import { call } from "../api/gateway.js";
import { neverMs, usePolled } from "../api/polled.js";
import { session } from "../api/session.js";
import { keysText, loadRole, type Permission } from "../users/users-data.js";
import type { Search } from "./key-search.js";

interface ReadableKeysProps {
  readonly onChoose: (search: Search) => void;
}

/** Shows the ranges that a user may read, if that user may not list all keys. */
export function ReadableKeys({ onChoose }: ReadableKeysProps) {
  const { value: permissions = [] } = usePolled(loadOwn, neverMs);
  if (permissions.length === 0) return null;
  return (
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
  );
}

/** The search that shows a permission's keys; undefined for a range that is not a prefix. */
function searchFor({ key, end }: Permission): Search | undefined {
  const text = readableText(key);
  if (text === undefined) return undefined;
  if (end.length === 0) return { kind: "exact", text };
  return sameBytes(end, prefixEnd(key)) ? { kind: "prefix", text } : undefined;
}

/** Users may look at themselves and at their roles. */
async function loadOwn(signal: AbortSignal): Promise<readonly Permission[]> {
  const current = session();
  if (current.kind !== "loggedIn") return [];
  const { roles = [] } = await call<{ roles?: readonly string[] }>(
    "auth/user/get",
    { name: current.user },
    { signal },
  );
  const own = await Promise.all(roles.map((role) => loadRole(role, signal)));
  return own.flatMap(({ permissions }) => permissions.filter(({ access }) => access !== "WRITE"));
}
