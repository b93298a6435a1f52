/** The commands of `setup` for the days after the first: they change the directory, and `apply` takes that to the hosts. */
import { intFlag, listFlag, switchFlag, textFlag } from "../../../base/flags/flag-spec.js";
import type { CommandContext, Subcommand } from "../../command.js";
import { badArguments, cliError, failureText, onlyArgument, twoArguments } from "../../failure.js";
import {
  checkAppName,
  checkRevocable,
  replaceUsers,
  revoke,
  setAppAside,
  usersOf,
} from "../../setup/app-users.js";
import { apply } from "../../setup/apply/apply.js";
import { sshFlags } from "../../setup/apply/sessions.js";
import { asRoot } from "../../setup/as-root.js";
import { moveHost, readHosts, removeHosts, revokeHosts } from "../../setup/change-hosts.js";
import { continueRotation } from "../../setup/continue-rotation.js";
import { inDirectory, readPlan, save, saveHosts } from "../../setup/directory.js";
import {
  addFleetLockSecret,
  fleetLockSecrets,
  hasFleetLock,
  openFleetLock,
  setFleetLockSecrets,
} from "../../setup/fleet-lock.js";
import { applySteps, fleetLockSteps, revocationSteps, rotationSteps } from "../../setup/later-steps.js";
import { addFolders } from "../../setup/layout.js";
import { requireOwnUsers } from "../../setup/own-users.js";
import { hostText } from "../../setup/plan.js";
import { recover } from "../../setup/recover.js";
import { cancelRestore, planRestore } from "../../setup/restore.js";
import { beginRotation, hadMoreRecipients } from "../../setup/rotation.js";
import { recipientsFile } from "../../setup/settings.js";
import { targetFlags } from "../backups/restore-flags.js";

export function noArguments({ positional }: CommandContext, command: string): void {
  if (positional.length > 0)
    throw badArguments(`setup ${command} takes no arguments; name the directory with --dir`);
}

const nowFlag = switchFlag("now", "after a leak: drop the old CAs, although clients still connect with them");

const applyCommand: Subcommand = {
  use: "apply [options]",
  summary: "Makes the hosts agree with the directory, over SSH",
  description: `Looks at every host, prints the plan, and carries it out: it installs the package and the folders, starts members, restarts
them one at a time with the leader last, and adds or removes members. After a failure or an interruption, run it again.

Each host first checks its new files. After each change, the member must serve a new client, reach its peers and save backups as well as
before. Otherwise its host gets the earlier files and package back, and the run stops.

It runs the system's ssh, and logs in as root or as a user who may run sudo without a password. It also calls the members' client port.`,
  examples: `  quorate setup apply --package quorate_*.deb
  quorate setup apply --dry-run --ssh-user admin`,
  flags: [
    textFlag("package", "Debian package for all hosts; the directory keeps it for later ones"),
    switchFlag("dry-run", "print the plan, check the new files on each host, and change nothing"),
    listFlag("set-aside", "addresses of hosts whose other data may be moved aside"),
    switchFlag(
      "bootstrap",
      "create an empty cluster if no host has data, although the directory has had one",
    ),
    switchFlag("drop-old-ca", "finish a rotation, unless clients still connect with the old CA"),
    nowFlag,
    ...sshFlags,
  ],
  run: inDirectory((context, draft) => {
    noArguments(context, "apply");
    return apply(context, draft);
  }),
};

const moveHostCommand: Subcommand = {
  use: "move-host <old name or address> <address[:port]>",
  summary: "Gives a host another address, and keeps its member and data",
  description: `Run it when the host has its new address. The other members must have a quorum. For another machine, use replace-host.`,
  run: inDirectory((context, draft) => {
    const [old, moved] = twoArguments(
      context.positional,
      "setup move-host needs the host and its new address",
    );
    return moveHost(context, draft, old, moved);
  }),
};

const removeHostCommand: Subcommand = {
  use: "remove-host [options] <name or address>...",
  summary: "Removes hosts from the directory",
  description: `The next apply stops their members, removes them from the cluster, sets its size, and revokes their certificates. Their data stay.`,
  flags: [
    switchFlag(
      "revoke",
      "without apply: revoke the certificates of removed or replaced hosts, once they are no members",
    ),
  ],
  run: inDirectory((context, draft) => {
    if (context.positional.length === 0) throw badArguments("setup remove-host needs a host");
    return (context.flags.bool("revoke") ? revokeHosts : removeHosts)(context, draft, context.positional);
  }),
};

const revokeCommand: Subcommand = {
  use: "revoke <application>",
  summary: "Takes all rights from an application's key, and writes a new one",
  description: `Replaces the application's user by one with the same roles and limit, called NAME@ and some digits. That ends the rights and the
watches of the old key at once. Its certificates go into a revocation list, which ends its connections after the next apply.

The new key is in apps/<name>. To withdraw the application, give it to nobody.`,
  run: inDirectory(async (context, draft) => {
    const name = onlyArgument(context.positional, "setup revoke needs the name of one application");
    checkAppName(name);
    const before = readPlan(draft);
    if (!draft.has(`apps/${name}`) && !draft.has(`serials/${name}`))
      throw badArguments(`${draft.pathOf("apps")} has no application ${name}`);
    checkRevocable(draft, before, name);
    await asRoot(context, { draft, plan: before }, async (client) => {
      await requireOwnUsers(client, "revoke the application there, which ends its rights at both sites");
      await usersOf(client.auth, before, name);
    });
    await setAppAside(context, draft, before, name);
    const plan = revoke(draft, before, name);
    await save(draft, context);
    await asRoot(context, { draft, plan }, (client) => replaceUsers(client, plan)).catch((error: unknown) => {
      throw cliError(
        `the old key still has its rights: ${failureText(error)}. Repeat this command, or run apply`,
      );
    });
    context.host.out(revocationSteps(draft, plan, name));
  }),
};

const fleetLockCommand: Subcommand = {
  use: "fleetlock [options]",
  summary: "Opens FleetLock for Zincati, with a secret in its URL",
  description: `Lets the members serve FleetLock at the third port after the client port, by default 2382, with TLS and without client
certificates. Only who has the secret can take or free a slot there. The folder zincati gets the files for the machines.
To close the port again, delete fleetlock-secrets.txt, and run apply.`,
  flags: [
    switchFlag("new-secret", "give the machines' file a new secret; the earlier ones stay valid"),
    switchFlag("drop-old-secrets", "end all secrets but the newest"),
  ],
  run: inDirectory(async (context, draft) => {
    const { flags, host } = context;
    noArguments(context, "fleetlock");
    const plan = readPlan(draft);
    const [isNew, dropsOld] = [flags.bool("new-secret"), flags.bool("drop-old-secrets")];
    if (!hasFleetLock(draft) && (isNew || dropsOld))
      throw badArguments("FleetLock is not open, so it has no secret; to open it, leave the options out");
    openFleetLock(draft);
    if (isNew) addFleetLockSecret(draft);
    if (dropsOld) setFleetLockSecrets(draft, fleetLockSecrets(draft).slice(0, 1));
    addFolders(draft, plan, "none");
    const isWritten = (await save(draft, context)).length > 0;
    host.out(
      `${isWritten ? "Wrote the files for FleetLock" : "Nothing has changed"}.\n${fleetLockSteps(draft, plan)}`,
    );
  }),
};

const rotateCommand: Subcommand = {
  use: "rotate [options]",
  summary: "Replaces both CAs, the root password and the backup key",
  description: `Writes new CAs and secrets, and new files for root and all applications. It needs no old key, and keeps the old backup keys.

A rotation has three phases: members trust both CAs, present new certificates, and trust only the new CAs. apply takes the first, and lists
who still connects with the old CA. "apply --drop-old-ca" takes the other two, and sets the password.`,
  flags: [
    switchFlag("continue", "without apply: go to the next phase, if all members are in the present one"),
    nowFlag,
  ],
  run: inDirectory(async (context, draft) => {
    const { flags, host } = context;
    noArguments(context, "rotate");
    let plan = readPlan(draft);
    const isForced = flags.bool("now");
    if (!flags.bool("continue")) {
      if (isForced)
        throw badArguments('--now belongs to the next command: "apply --now", or "rotate --continue --now"');
      if (plan.rotation === undefined) plan = beginRotation(draft, plan, { lacksApps: false });
      else
        host.error(
          "Warning: a rotation is under way, so the keys stay. If its new keys have leaked, finish it, and rotate again\n",
        );
    } else if (plan.rotation === undefined) throw badArguments("no rotation is under way");
    addFolders(draft, plan, "none");
    const begun = { draft, plan };
    if (flags.bool("continue"))
      plan = await asRoot(context, begun, (client) => continueRotation(client, begun, { isForced }));
    await save(draft, context);
    if (plan.rotation?.phase === "trust" && hadMoreRecipients(draft, plan.rotation))
      host.error(
        `Warning: ${recipientsFile} has only the new key; add your other recipients again, unless they have leaked\n`,
      );
    host.out(rotationSteps(draft, plan));
  }),
};

const recoverCommand: Subcommand = {
  use: "recover [options] <address>...",
  summary: "Makes a new directory for a running cluster whose directory is lost",
  description: `Reads the settings and certificates of the hosts over SSH, and begins a rotation, because the keys of the CAs are lost. apply then
writes the folders of the applications; repeat "setup app" for those that need --json. Without the old backup key, only the backups
from now on can be read, and only with the new key. Name all hosts, also one that is down.`,
  flags: sshFlags,
  run: inDirectory(async (context, draft) => {
    const plan = await recover(context, draft);
    await save(draft, context);
    context.host.out(
      `Wrote ${draft.directory} for ${plan.hosts.map(hostText).join(" ")}, with new CAs. Keep a copy of it in a safe place.\n${applySteps(draft, plan, [])}` +
        '\nThe hosts do not know which applications log in by JSON, such as Patroni. After apply, repeat "setup app" with --json for those.\n',
    );
  }),
};

const restoreCommand: Subcommand = {
  use: "restore [options] [[name=]address[:port]]...",
  summary: "Plans to restore the backups onto these hosts, or onto the present ones",
  description: `The next apply restores the backups on the first host, prints their revision and time, and only then stops any member. The others join
that host. Without --to-revision or --to-time, it refuses backups that may lack writes.

The CAs stay, so applications only need the new endpoints. Writes after the restored state are lost.
Hosts that still have data keep them: apply asks for --set-aside.

The restored cluster saves its backups where the original does, so this is no way to make a copy for staging.`,
  examples: `  quorate setup restore 10.0.1.1 10.0.1.2 10.0.1.3
  quorate setup restore --to-time 2026-12-19T18:04:05Z`,
  flags: [
    ...targetFlags,
    textFlag(
      "from",
      "other backups than the cluster's: a URL, or a directory or snapshot file on the first host",
    ),
    intFlag(
      "bump-revision",
      "add this to the revision, and compact the history (default: above all earlier revisions, and the history stays)",
    ),
    switchFlag(
      "cancel",
      "take back a restore that apply has not finished; the next apply brings the earlier data back",
    ),
  ],
  run: inDirectory(async (context, draft) => {
    const before = readHosts(draft);
    const isCancelled = context.flags.bool("cancel");
    const plan = isCancelled ? cancelRestore(draft, before) : planRestore(context, draft, before);
    await saveHosts(context, draft, plan, { keepsLeaving: true });
    const hosts = plan.hosts.map(hostText).join(" ");
    context.host.out(
      `${plan.restore === undefined ? `The restore is cancelled, and the hosts are ${hosts}` : `The backups in ${plan.restore.source[0]} will be restored onto ${hosts}`}.\n${applySteps(draft, plan, [])}`,
    );
  }),
};

export const laterCommands: readonly Subcommand[] = [
  applyCommand,
  moveHostCommand,
  removeHostCommand,
  revokeCommand,
  fleetLockCommand,
  rotateCommand,
  recoverCommand,
  restoreCommand,
];
