/** A restore is complete, and its state is judged, before any member stops. */
import { backupAgeMsMax } from "../../commands/backups/restore-flags.js";
import type { PreparedRestore, Step } from "./state.js";
import { hasOwnData, readyCountOf, type View } from "./view.js";

/** True until a host has the restored data. The others then join it. */
export function awaitsRestore({ wanted, hosts }: View): boolean {
  return wanted.origin === "restore" && !hosts.some((one) => hasOwnData(wanted, one));
}

/** The next step of proving a restore; undefined if the members may stop, or if no restore is due. */
export function proveRestore(view: View): Step | undefined {
  if (!awaitsRestore(view)) return undefined;
  const { wanted, hosts, prepared, earlierRevision } = view;
  // Hosts are claimed only after the proof. An interrupted run has then stopped the cluster, whose last writes no backup has.
  const hasBegun =
    readyCountOf(view) === 0 && hosts.some(({ state }) => state.history?.version === wanted.history.at(-1));
  const isAccepted = wanted.hasTarget || hasBegun;
  if (prepared !== undefined) {
    const doubt = isAccepted ? undefined : doubtOf(prepared, earlierRevision);
    const remedy = `Name other backups with --from, or accept these: repeat "quorate setup restore" with --to-revision ${prepared.revision}`;
    return doubt === undefined ? undefined : { kind: "refuse", reason: `${doubt}. ${remedy}` };
  }
  const { host, state } = hosts[0]!;
  // The package brings the user who owns the data. A running member keeps its package until the restore is proved.
  const step = { kind: "prepare restore", host, withPackage: state.package === "none" } as const;
  if (isAccepted || earlierRevision === 0) return step;
  const reason = `the backups get revision ${earlierRevision} of the running members`;
  return { kind: "wait", reason, isBrief: true, otherwise: step };
}

function doubtOf(
  { revision, ageMs, warnings }: PreparedRestore,
  earlierRevision: number,
): string | undefined {
  // A snapshot file has only the state that the admin has named.
  if (ageMs === undefined) return undefined;
  if (revision < earlierRevision)
    return `the backups end at revision ${revision}, but a running member had revision ${earlierRevision}`;
  if (ageMs > backupAgeMsMax)
    return `the backups end ${Math.round(ageMs / 60_000)} minutes ago, so later writes may be missing`;
  return warnings.length > 0 ? `later writes may be missing: ${warnings[0]}` : undefined;
}
