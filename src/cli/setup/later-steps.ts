/** The output of the commands that change an existing cluster: what to run next, and what to hand out. */
import { shell } from "../../base/text/printed-text.js";
import type { Draft } from "./draft.js";
import { fleetLockSecrets, hasFleetLock, zincatiFolder } from "./fleet-lock.js";
import { appsIn, rootPair } from "./layout.js";
import { installSteps, revokeHostSteps, section, setupCommand, zincatiSteps } from "./next-steps.js";
import { endpointsOf, type Host, hostText, type Plan } from "./plan.js";

/** `added`: hosts that the cluster does not all expect yet. */
export function applySteps(draft: Draft, plan: Plan, added: readonly Host[]): string {
  return (
    section("Next, run:", [setupCommand(draft, plan, "apply")]) +
    section(
      "Without SSH, add one host after the other, and follow the steps that each command prints:",
      added.map((host) => setupCommand(draft, plan, shell`add-host ${hostText(host)}`)),
    )
  );
}

export function removalSteps(draft: Draft, plan: Plan): string {
  const { hosts, leaving } = plan;
  // Stopping the last but one member would cost the quorum, and `apply` says what works.
  if (hosts.length === 1) return `The directory has one host now.\n${applySteps(draft, plan, [])}`;
  return (
    `The directory has ${hosts.length} hosts now.\n${applySteps(draft, plan, [])}` +
    section("Without SSH, stop and remove one member at a time. Then revoke their certificates:", [
      ...leaving.map(
        ({ name, address }) =>
          shell`systemctl disable --now quorate (on ${address}); quorate member remove ${name}`,
      ),
      ...(hosts.length % 2 === 1 ? [`quorate member scale ${hosts.length}`] : []),
      ...revokeHostSteps(draft, plan),
    ])
  );
}

export function departureSteps(draft: Draft, plan: Plan): string {
  return section(
    "The revocation list has their certificates. Install each folder, and restart its member if that asks for it:",
    installSteps(draft, plan.hosts),
  ).trimStart();
}

export function revocationSteps(draft: Draft, plan: Plan, app: string): string {
  return (
    `The old key of ${app} has no rights any more, and its watches have ended.\n` +
    section("To end its connections too, give the members the revocation list:", rolloutOf(draft, plan)) +
    section("To let the application continue, give it the new key in:", [draft.pathOf(`apps/${app}`)])
  );
}

export function fleetLockSteps(draft: Draft, plan: Plan): string {
  const hasOld = fleetLockSecrets(draft).length > 1;
  return (
    section(
      "First give the members their settings, which restarts them one at a time:",
      rolloutOf(draft, plan),
    ) +
    zincatiSteps(draft, plan) +
    section(
      "When all machines have the new secret, end the old one:",
      hasOld ? [setupCommand(draft, plan, "fleetlock --drop-old-secrets")] : [],
    )
  );
}

function rolloutOf(draft: Draft, plan: Plan): readonly string[] {
  if (!plan.isCompose) return [setupCommand(draft, plan, "apply")];
  return [plan.hosts.map(({ name }) => `docker compose up -d --wait --force-recreate ${name}`).join(" && ")];
}

/** The next steps for the rotation phase that the directory is in. */
export function rotationSteps(draft: Draft, plan: Plan): string {
  if (plan.rotation === undefined) return rotatedSteps(draft);
  const next = setupCommand(draft, plan, "rotate --continue");
  const byHand = plan.isCompose
    ? section("Restart the members one at a time, and continue:", [...rolloutOf(draft, plan), next])
    : section("Next, run:", rolloutOf(draft, plan)) +
      section("Without SSH, install each folder and restart its member, one at a time. Then continue:", [
        ...installSteps(draft, plan.hosts, " && systemctl restart quorate"),
        next,
      ]);
  if (plan.rotation.phase !== "trust")
    return `The rotation is in its ${plan.rotation.phase === "present" ? "second" : "last"} phase.\n${byHand}`;
  return (
    `The directory has new CAs and secrets. Keep a new copy of it in a safe place.\n${byHand}` +
    `\nThe new files in ${hasFleetLock(draft) ? `apps/, ${zincatiFolder}/` : "apps/"} and admin/ work once the members trust the new CA. Hand them out before the next phase.\n` +
    `After a leak, ${plan.isCompose ? "" : '"apply --now" or '}"rotate --continue --now" does not wait for that.\n`
  );
}

function rotatedSteps(draft: Draft): string {
  return (
    "The rotation is complete: the old CAs and the old root password no longer work. At a standby, the password stays its primary's.\n" +
    section(
      "Give each application its folder again, so that it stops trusting the old CA:",
      appFolders(draft),
    ) +
    section("For the dashboard, replace in your browser:", [
      draft.pathOf("ca.crt"),
      `${draft.pathOf(rootPair)}.p12`,
    ])
  );
}

function appFolders(draft: Draft): readonly string[] {
  const zincati = `${draft.pathOf(zincatiFolder)}, for each machine with Zincati. No list of clients shows those`;
  return [
    ...appsIn(draft).map((name) => draft.pathOf(`apps/${name}`)),
    ...(hasFleetLock(draft) ? [zincati] : []),
  ];
}

interface AppliedChange {
  readonly before: Plan;
  readonly after: Plan;
  /** Undefined unless a rotation waits. */
  readonly oldClients: readonly string[] | undefined;
  /** The former hosts that did not answer. */
  readonly lost: readonly Host[];
  /** The home directories that hold a copy of the host's folder, by its address. */
  readonly homeCopies: ReadonlyMap<string, readonly string[]>;
}

export function afterApplySteps(
  draft: Draft,
  { before, after, oldClients, lost, homeCopies }: AppliedChange,
): string {
  const hasMoved = before.leaving.length > 0 || before.restore !== undefined;
  const rotation =
    oldClients === undefined
      ? before.rotation && rotatedSteps(draft)
      : section("The members trust both CAs. Give each application its new files:", appFolders(draft)) +
        (section("These still connect with the old CA:", oldClients) ||
          "\nNo connected client uses the old CA.\n") +
        section("When all have their new files, end the rotation:", [
          setupCommand(draft, after, "apply --drop-old-ca"),
        ]);
  return (
    section("Give applications the endpoints:", hasMoved ? [endpointsOf(after).join()] : []) +
    (hasMoved ? zincatiSteps(draft, after) : "") +
    section(
      "These former hosts did not answer. Their certificates are revoked, but they still have the data:",
      lost.map(({ address }) => address),
    ) +
    section(
      "These folders have copies of a host's keys, and can be deleted:",
      [...homeCopies].flatMap(([address, homes]) => homes.map((home) => `${home}/${address} on ${address}`)),
    ) +
    (rotation ?? "")
  );
}
