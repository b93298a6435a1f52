/**
 * What a rotation does to the directory. It first copies the CAs, the passwords and the backup key to `rotations/NUMBER`, then records
 * its phase, and only then replaces them. All else follows from the phase, so any later command completes an interrupted one.
 */
import { assert } from "../../base/assert.js";
import { addCa, type Ca, cas, ownCaName } from "./certificates.js";
import type { Draft } from "./draft.js";
import { addFleetLockSecret, fleetLockSecrets, hasFleetLock, setFleetLockSecrets } from "./fleet-lock.js";
import { historyOf, setHistory } from "./history.js";
import type { Plan, Rotation } from "./plan.js";
import { planFile, planText } from "./plan-file.js";
import { addBackupKey, backupKeyFile, newPassword, newTag, passwordFile } from "./secrets.js";
import { fleetLockSecretsFile, recipientsFile } from "./settings.js";

const rotated = [
  ...cas.flatMap((ca) => [`${ca}.crt`, `${ca}.key`]),
  passwordFile,
  backupKeyFile,
  recipientsFile,
  fleetLockSecretsFile,
];

export const rotationsFolder = "rotations";

function oldPath({ number }: Rotation, name: string): string {
  return `${rotationsFolder}/${number}/${name}`;
}

/** Begins a rotation, which needs only the certificates of the old CAs. */
export function beginRotation(draft: Draft, plan: Plan, { lacksApps }: Pick<Rotation, "lacksApps">): Plan {
  assert(plan.rotation === undefined, "a second rotation would drop a CA that members still use");
  for (const ca of cas) ownCaName(draft, ca);
  const numbers = draft.list(rotationsFolder).map(Number).filter(Number.isSafeInteger);
  const rotation = { number: Math.max(0, ...numbers) + 1, phase: "trust", lacksApps } as const;
  // The cluster's ID comes from the old peer CA.
  if (!plan.isCompose) setHistory(draft, historyOf(draft));
  for (const name of rotated)
    if (draft.has(name) || name.endsWith(".crt")) draft.set(oldPath(rotation, name), draft.read(name).bytes);
  const next = { ...plan, rotation };
  draft.set(planFile, planText(next));
  return next;
}

/** Replaces what the rotation has not replaced yet. The public half of a pair is written last, and so shows that. */
export function replaceSecrets(draft: Draft, { rotation, backups }: Plan): void {
  if (rotation === undefined) return;
  const oldOf = (name: string) =>
    draft.has(oldPath(rotation, name)) ? draft.read(oldPath(rotation, name)).bytes : undefined;
  const isOld = (name: string): boolean =>
    draft.has(name)
      ? oldOf(name)?.equals(draft.read(name).bytes) === true
      : rotation.phase === "trust" && oldOf(name) === undefined;
  const tag = newTag();
  for (const ca of cas) if (draft.has(`${ca}.crt`) && isOld(`${ca}.crt`)) addCa(draft, ca, tag);
  if (isOld(passwordFile)) draft.set(passwordFile, newPassword());
  if (backups !== undefined && isOld(recipientsFile))
    addBackupKey(draft, oldOf(backupKeyFile)?.toString() ?? "");
  if (hasFleetLock(draft) && oldOf(fleetLockSecretsFile) !== undefined)
    replaceFleetLockSecrets(draft, rotation);
}

/** Machines get the new secret with the new CA, and the old ones end together. */
function replaceFleetLockSecrets(draft: Draft, rotation: Rotation): void {
  const old = fleetLockSecrets(draft, oldPath(rotation, fleetLockSecretsFile));
  const newOnes = () => fleetLockSecrets(draft).filter((secret) => !old.includes(secret));
  if (newOnes().length === 0) addFleetLockSecret(draft);
  if (rotation.phase === "only new") setFleetLockSecrets(draft, newOnes());
}

export function hadMoreRecipients(draft: Draft, rotation: Rotation): boolean {
  const path = oldPath(rotation, recipientsFile);
  return (
    draft.has(path) &&
    (draft
      .read(path)
      .bytes.toString()
      .match(/^[ \t]*age1/gm)?.length ?? 0) > 1
  );
}

/** The CAs that members and clients trust in this phase. */
export function bundleOf(draft: Draft, { rotation }: Plan, ca: Ca): Buffer {
  const own = draft.read(`${ca}.crt`).bytes;
  if (rotation === undefined || rotation.phase === "only new") return own;
  return Buffer.concat([own, draft.read(oldPath(rotation, `${ca}.crt`)).bytes]);
}
