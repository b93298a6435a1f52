/** `reboot lock` and `reboot unlock`: the recipe for scripts, and the same for the semaphore of Flatcar's locksmith. */
import { switchFlag } from "../../../base/flags/flag-spec.js";
import { escapeControls, shell } from "../../../base/text/printed-text.js";
import { pause } from "../../../base/timers.js";
import type { QuorateClient } from "../../../client/index.js";
import { askMs, RebootLock } from "../../../client/recipes/reboots/reboot-lock.js";
import { isTransient } from "../../../client/retry.js";
import { readMachineIds, thisMachine } from "../../../fleet/machine-ids.js";
import { changeLocksmith, locksmithGroups, readLocksmith } from "../../../fleet/rules/locksmith.js";
import { locksmithPrefix, withHolder, withoutHolder } from "../../../fleet/rules/semaphore.js";
import type { CommandContext, Subcommand } from "../../command.js";
import { badArguments, CliFailure, cliError, ExitCode, failureText } from "../../failure.js";
import {
  asCommandFailure,
  commitChange,
  groupFlag,
  locksmithFlag,
  machineOf,
  memberClients,
  readIfAllowed,
} from "../../reboot-client.js";

const overrides = { "any-time": "times", "ignore-services": "services", "ignore-quorum": "quorum" } as const;

interface Asking {
  readonly signal: AbortSignal;
  readonly onWait: (reason: string) => void;
}

export const rebootLockCommand: Subcommand = {
  use: "lock [machine]",
  summary: "Takes a slot for a machine that is about to reboot",
  description: `Takes a slot for a machine that is about to reboot, by default for this one, and takes its instances out of discovery.
If it gets no slot, the exit code is 1 and the reason is printed. A machine that has a slot may ask again. "reboot history"
shows each rule that was ignored. With --locksmith, only the number of slots counts.`,
  examples: "quorate reboot lock --wait && systemctl reboot",
  flags: [
    groupFlag,
    locksmithFlag,
    switchFlag("wait", "ask again until the machine has a slot"),
    switchFlag("any-time", "ignore the group's windows and its pause between reboots"),
    switchFlag(
      "ignore-services",
      "also if a service would have too few healthy instances, or has failed after another reboot",
    ),
    switchFlag("ignore-quorum", "also if the store would lose its quorum"),
  ],
  async run(context) {
    const { flags, host } = context;
    const id = machineOf(context);
    const signal = host.untilInterrupted();
    const onWait = (reason: string): void => host.error(`${escapeControls(`${id} waits: ${reason}`)}\n`);
    const take = flags.bool("locksmith") ? takeFromLocksmith : takeFromGroup;
    const refusal = await take(context, id, { signal, onWait }).catch((error: unknown) => {
      if (signal.aborted) throw new CliFailure(ExitCode.Interrupted, "interrupted");
      return asCommandFailure(error);
    });
    if (refusal !== undefined) throw cliError(escapeControls(refusal));
    host.out(`${escapeControls(id)} may reboot\n`);
  },
};

/** Returns the reason if the machine gets no slot. */
async function takeFromGroup(
  { flags, host, session: open }: CommandContext,
  machine: string,
  asking: Asking,
): Promise<string | undefined> {
  const session = await open();
  const group = flags.text("group") || undefined;
  const lock = new RebootLock(session.client(), { group, machine, clientAt: memberClients(session) });
  const onWarning = ({ message }: Error): void => host.error(`Warning: ${escapeControls(message)}\n`);
  const ignore = Object.entries(overrides).flatMap(([flag, rule]) => (flags.bool(flag) ? [rule] : []));
  if (flags.bool("wait")) return void (await lock.lock({ ...asking, ignore, onWarning }));
  const answer = await lock.tryLock({ ...asking, ignore, onWarning });
  return answer.mayReboot ? undefined : answer.reason;
}

async function takeFromLocksmith(
  { flags, session }: CommandContext,
  id: string,
  { signal, onWait }: Asking,
): Promise<string | undefined> {
  const client = (await session()).client();
  const waits = flags.bool("wait");
  for (let shown: string | undefined; ;) {
    const { refusal } = await commitChange(client, locksmithPrefix, (pairs) => {
      const group = readLocksmith(flags.text("group"), pairs);
      const { slots, holders } = group.semaphore;
      if (holders.includes(id)) return { change: undefined };
      if (holders.length < slots) return { change: changeLocksmith(group, withHolder(group.semaphore, id)) };
      return {
        change: undefined,
        refusal: `all ${slots} slots of locksmith are held, by ${holders.join(", ")}`,
      };
    }).catch((error: unknown) => {
      if (!waits || !isTransient(error, "long-command")) throw error;
      return { refusal: failureText(error) };
    });
    if (refusal === undefined || !waits) return refusal;
    if (refusal !== shown) onWait(refusal);
    shown = refusal;
    await pause(askMs, signal);
    signal.throwIfAborted();
  }
}

export const rebootUnlockCommand: Subcommand = {
  use: "unlock [machine]",
  summary: "Releases a machine's slots",
  description: `Releases all slots that a machine holds, in every group of FleetLock and of Flatcar's locksmith. It is no error if it
holds none. Without a name, this machine reports that it has started, and keeps its slot until its services are healthy again.`,
  flags: [
    switchFlag(
      "when-healthy",
      "let a machine that is named keep its slot until its services are healthy again",
    ),
  ],
  async run({ positional, flags, session, host }) {
    if (positional.length > 1) throw badArguments("expected at most one machine");
    const ids = positional.length === 0 ? Object.values(readMachineIds() ?? [thisMachine()]) : positional;
    const client = (await session()).client();
    const force = positional.length > 0 && !flags.bool("when-healthy");
    const lines = (
      await Promise.all(ids.map((id) => free(client, id, force))).catch(asCommandFailure)
    ).flat();
    for (const line of lines.length === 0 ? [`${ids[0]} holds no slot`] : lines)
      host.out(`${escapeControls(line)}\n`);
  },
};

/** Returns a line for each group in which the machine had a slot. */
async function free(client: QuorateClient, machine: string, force: boolean): Promise<readonly string[]> {
  const lines = (await new RebootLock(client, { machine }).unlock({ force })).flatMap(({ group, awaited }) =>
    awaited.length === 0 || force
      ? [
          `freed the slot in group ${group}`,
          ...awaited.map((text) => `although ${text}; other machines may now reboot`),
        ]
      : [
          `the slot in group ${group} is free once the services are healthy again: ${awaited.join("; ")}`,
          shell`to free it now: quorate reboot unlock ${machine}`,
        ],
  );
  for (const name of locksmithGroups(await readIfAllowed(client, locksmithPrefix))) {
    const { change } = await commitChange(client, locksmithPrefix, (pairs) => {
      const group = readLocksmith(name, pairs);
      const isHolder = group.semaphore.holders.includes(machine);
      return {
        change: isHolder ? changeLocksmith(group, withoutHolder(group.semaphore, machine)) : undefined,
      };
    });
    if (change !== undefined)
      lines.push(`freed the slot in ${name === "" ? "locksmith" : `locksmith's group ${name}`}`);
  }
  return lines;
}
