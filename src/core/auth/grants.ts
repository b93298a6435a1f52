/** The keys that one caller may read and write. */

import { clientKeys, type KeyInterval, KeySet, rangeOf } from "../../base/key-interval.js";
import { Permission_Type } from "../../gen/auth.js";
import type { Role } from "./records.js";

export interface Grants {
  mayRead(range: KeyInterval): boolean;
  mayWrite(range: KeyInterval): boolean;
  /** True if a whole permission lies in `gap`. */
  hasPartIn(gap: KeyInterval): boolean;
  /** Ascending, with a gap between each two. */
  readonly writable: readonly KeyInterval[];
}

/** Of the role root, of this server, and of everybody while authentication is off. */
export const everything: Grants = {
  mayRead: () => true,
  mayWrite: () => true,
  hasPartIn: () => false,
  writable: [clientKeys],
};

/** The permissions of several roles unite. */
export function grantsOfRoles(roles: readonly Role[]): Grants {
  const permissions = roles.flatMap((role) => role.permissions);
  const withoutType = (type: Permission_Type): KeySet =>
    new KeySet(permissions.filter(({ permType }) => permType !== type).map(rangeOf));
  const readable = withoutType(Permission_Type.WRITE);
  const writable = withoutType(Permission_Type.READ);
  return {
    mayRead: (range) => readable.holds(range),
    mayWrite: (range) => writable.holds(range),
    hasPartIn: (gap) => readable.hasPartIn(gap) || writable.hasPartIn(gap),
    writable: writable.ranges,
  };
}

/** The objects of one permission in one of the two sets. */
const intervalBytes = 120;

/** About the memory that `grantsOfRoles` takes. */
export function grantsBytes(roles: readonly Role[]): number {
  let bytes = 0;
  for (const { permissions } of roles)
    for (const { key, rangeEnd } of permissions) bytes += 2 * (intervalBytes + key.length + rangeEnd.length);
  return bytes;
}
