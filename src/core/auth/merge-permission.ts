/** How a role takes another permission. A role has more than one with the same first key only if their ends differ. */
import { compareBytes } from "../../base/bytes.js";
import type { KeySpan } from "../../base/collections/key-interval.js";
import type { Permission } from "../../gen/auth.js";
import { sortAsGo } from "./go-sort.js";

/**
 * Adds a permission as etcd does, which looks for the same range only at the first permission with this key. So a role can hold one range
 * twice, and both types then count.
 *
 * Example: `a–b` is read only, `a–c` too. Granting `a–c` for writing adds a third permission; granting `a–b` changes the first.
 */
export function mergeAsEtcd(held: readonly Permission[], added: Permission): readonly Permission[] {
  const at = held.findIndex(({ key }) => compareBytes(key, added.key) >= 0);
  if (at >= 0 && isSameRange(held[at]!, added)) return held.with(at, added);
  const permissions = [...held, added];
  sortAsGo(permissions, (a, b) => compareBytes(a.key, b.key) < 0);
  return permissions;
}

/** The effect of entries without the mark of `GrantEntry`: each range is there once. */
export function replacePermission(held: readonly Permission[], added: Permission): readonly Permission[] {
  const others = held.filter((other) => !isSameRange(other, added));
  return [...others, added].sort((a, b) => compareBytes(a.key, b.key));
}

export function isSameRange(a: KeySpan, b: KeySpan): boolean {
  return compareBytes(a.key, b.key) === 0 && compareBytes(a.rangeEnd, b.rangeEnd) === 0;
}
