/** What an import does with a key, for the command and the dashboard. */

export type ChangeKind = "create" | "change" | "delete";

/** "hadLease": in the input. "hasLease": in the cluster. */
export type Verdict = ChangeKind | "equal" | "hadLease" | "hasLease";

export interface KeyState {
  /** The revision of the key's last change; 0 if the key does not exist. */
  readonly revision: bigint;
  readonly lease: bigint;
  readonly isAsWanted: boolean;
}

/**
 * A lease shows that a running program owns a key, such as a lock or a registration. So by default neither an old copy of such a key is
 * written, nor a live one changed. A live one is never deleted: it ends with its lease. `pair`: undefined if the input lacks the key.
 */
export function verdictOf(
  pair: { readonly lease: bigint } | undefined,
  state: KeyState,
  includesLeased: boolean,
): Verdict {
  if (pair !== undefined && pair.lease !== 0n && !includesLeased) return "hadLease";
  if (state.isAsWanted) return "equal";
  if (state.lease !== 0n && (pair === undefined || !includesLeased)) return "hasLease";
  if (pair === undefined) return "delete";
  return state.revision === 0n ? "create" : "change";
}
