import type { Rights } from "../api/rights.js";

/** True if there is a key that this user may write. */
export function mayWriteSome({ isAdmin, permissions }: Rights): boolean {
  return isAdmin || permissions.some(({ mayWrite }) => mayWrite);
}
