/** The keys that one caller may read and write. */

import { bytesToLatin1 } from "../../base/bytes.js";
import {
  clientKeys,
  type KeyInterval,
  KeySet,
  type KeySpan,
  rangeOf,
} from "../../base/collections/key-interval.js";
import { Permission_Type } from "../../gen/auth.js";
import type { Role } from "./records.js";

export interface Grants {
  mayRead(range: KeyInterval): boolean;
  mayWrite(range: KeyInterval): boolean;
  /** True if a whole permission lies in `gap`. */
  hasPartIn(gap: KeyInterval): boolean;
  /** The ranges in ascending order, with a gap between each two. */
  readonly writable: readonly KeyInterval[];
}

/** The grants of the role root, of this server, and of everybody while authentication is off. */
export const fullGrants: Grants = {
  mayRead: () => true,
  mayWrite: () => true,
  hasPartIn: () => false,
  writable: [clientKeys],
};

/** The permissions of several roles unite. */
export function grantsOfRoles(roles: readonly Role[]): Grants {
  const permissions = roles.flatMap((role) => role.permissions);
  const ranges = permissions.map((span) => (isCopied(span) ? rangeOf(span) : new LongRange(span)));
  const withoutType = (type: Permission_Type): KeySet =>
    new KeySet(ranges.filter((_, at) => permissions[at]!.permType !== type));
  const readable = withoutType(Permission_Type.WRITE);
  const writable = withoutType(Permission_Type.READ);
  return {
    mayRead: (range) => readable.holds(range),
    mayWrite: (range) => writable.holds(range),
    hasPartIn: (gap) => readable.hasPartIn(gap) || writable.hasPartIn(gap),
    writable: writable.ranges,
  };
}

/**
 * The bounds of one permission are copied only up to this size. Nothing can refuse a caller's grants, so they must take little more memory
 * than its roles.
 */
const copiedBytesMax = 512;

function isCopied({ key, rangeEnd }: KeySpan): boolean {
  return key.length + rangeEnd.length <= copiedBytesMax;
}

/** The range of a long permission. Its bounds are not kept: a comparison makes the part that it needs. */
class LongRange implements KeyInterval {
  constructor(private readonly span: KeySpan) {}

  get start(): string {
    return bytesToLatin1(this.span.key);
  }

  get end(): string | undefined {
    return rangeOf(this.span).end;
  }

  cut(length: number): KeyInterval {
    const { key, rangeEnd } = this.span;
    return rangeOf({ key: key.subarray(0, length), rangeEnd: rangeEnd.subarray(0, length) });
  }
}

/** The objects of one permission in both sets. */
const intervalBytes = 240;

/** Estimates the memory that `grantsOfRoles` takes. */
export function grantsBytes(roles: readonly Role[]): number {
  let bytes = 0;
  for (const { permissions } of roles)
    for (const span of permissions)
      bytes += intervalBytes + (isCopied(span) ? 2 * span.key.length + span.rangeEnd.length : 0);
  return bytes;
}
