/** `reboot group`: the groups of FleetLock and their rules. */

import { durationFlag, intFlag, listFlag, switchFlag, textFlag } from "../../../base/flags/flag-spec.js";
import type { FlagValues } from "../../../base/flags/flag-values.js";
import { formatDurationMs } from "../../../base/go/values.js";
import { clusterStore } from "../../../client/recipes/reboots/cluster-store.js";
import { groupNamed } from "../../../client/recipes/reboots/reboot-lock.js";
import { changeSettings, deleteGroup } from "../../../fleet/rules/change-settings.js";
import {
  defaultGroup,
  defaultSettings,
  type Group,
  type GroupSettings,
  readGroup,
  readGroups,
  settingsProblem,
} from "../../../fleet/rules/group.js";
import { readIdentity } from "../../../fleet/rules/identity.js";
import { changeLocksmith, readLocksmith } from "../../../fleet/rules/locksmith.js";
import { airlockFolder, airlockPrefix, locksmithPrefix } from "../../../fleet/rules/semaphore.js";
import { type CommandSpec, type Subcommand, subcommands } from "../../command.js";
import { badArguments, cliError } from "../../failure.js";
import { commitChange, groupFlag, locksmithFlag } from "../../reboot-client.js";

/** The slots of a group that is created without --slots. */
const newSlots = 1;

const listCommand: Subcommand = {
  use: "list",
  summary: "Lists groups and their rules",
  async run({ session: open }) {
    const session = await open();
    const { groups } = readGroups(await clusterStore(session.client()).read(airlockPrefix));
    session.printer.print({
      kind: "rows",
      header: ["group", "slots", "pause", "windows", "time_zone", "overdue", "free_overdue", "drain"],
      rows: groups.map(({ name, semaphore, settings }) => [
        name,
        String(semaphore.slots),
        formatDurationMs(settings.pauseMs),
        settings.windows.join(", ") || "any time",
        settings.timeZone,
        formatDurationMs(settings.overdueMs),
        String(settings.freeOverdue),
        formatDurationMs(settings.drainMs),
      ]),
      data: {
        groups: groups.map(({ name, settings, semaphore: { slots } }) => ({ name, ...settings, slots })),
      },
    });
  },
};

const setCommand: Subcommand = {
  use: "set <name>",
  summary: "Creates or changes a group",
  description: "Creates a group of machines, or changes the rules that are given.",
  examples: `quorate reboot group set workers --slots 2 --pause 5m --window "Mon-Fri 22:00-04:00" --time-zone Europe/Berlin`,
  flags: [
    intFlag("slots", "machines that may reboot at once", BigInt(newSlots)),
    durationFlag("pause", "time after a machine came back"),
    durationFlag(
      "drain",
      "time in which readers can notice that a machine's instances have left",
      `${defaultSettings.drainMs}ms`,
    ),
    listFlag("window", 'times at which machines may reboot, like "Sat-Sun 00:00-24:00"; empty: any time'),
    textFlag("time-zone", "time zone of the windows", defaultSettings.timeZone),
    durationFlag(
      "overdue",
      "report a machine that has not come back after this time",
      `${defaultSettings.overdueMs}ms`,
    ),
    switchFlag(
      "free-overdue",
      "give the slot of such a machine to the next one",
      defaultSettings.freeOverdue,
    ),
  ],
  async run({ positional, flags, session, host }) {
    const name = oneGroup(positional);
    const client = (await session()).client();
    await commitChange(client, airlockPrefix, (pairs) => {
      const group = readGroup(name, pairs, undefined) ?? readGroup(name, pairs, newSlots)!;
      const settings = changedSettings(group, flags);
      const problem = settingsProblem(settings);
      if (problem !== undefined) throw badArguments(problem);
      return { change: changeSettings(group, settings, pairs, Date.now()) };
    });
    host.out(`Group ${name} updated\n`);
  },
};

function changedSettings({ settings }: Group, flags: FlagValues): GroupSettings {
  return {
    // Without the flag, those of the members' --fleetlock-groups still count.
    slots: flags.isGiven("slots") ? flags.number("slots") : settings.slots,
    pauseMs: flags.isGiven("pause") ? flags.durationMs("pause") : settings.pauseMs,
    drainMs: flags.isGiven("drain") ? flags.durationMs("drain") : settings.drainMs,
    windows: flags.isGiven("window") ? flags.list("window").filter((text) => text !== "") : settings.windows,
    timeZone: flags.isGiven("time-zone") ? flags.text("time-zone") : settings.timeZone,
    overdueMs: flags.isGiven("overdue") ? flags.durationMs("overdue") : settings.overdueMs,
    freeOverdue: flags.isGiven("free-overdue") ? flags.bool("free-overdue") : settings.freeOverdue,
  };
}

const deleteCommand: Subcommand = {
  use: "delete <name>",
  summary: "Deletes a group",
  description: "Deletes a group with its history. Its machines must have released their slots.",
  async run({ positional, session, host }) {
    const name = oneGroup(positional);
    const client = (await session()).client();
    await commitChange(client, airlockPrefix, (pairs) => {
      const group = groupNamed(name, pairs);
      const { semaphore } = group;
      if (semaphore.holders.length > 0)
        throw cliError(`machines hold slots: ${semaphore.holders.join(", ")}`);
      return { change: deleteGroup(group) };
    });
    await client.kv.delete(airlockFolder(name), { prefix: true });
    host.out(`Group ${name} deleted\n`);
  },
};

function oneGroup(positional: readonly string[]): string {
  const [group = ""] = positional;
  const checked = readIdentity(JSON.stringify({ client_params: { id: "any", group } }));
  if (positional.length !== 1) throw badArguments("expected the name of a group");
  if ("kind" in checked) throw badArguments(checked.text);
  return group;
}

/** `reboot set-max`: prints what locksmith's command of this name prints. */
export const rebootSetMaxCommand: CommandSpec = {
  use: "set-max <slots>",
  description: "Sets how many machines of a group may reboot at once. Machines that hold a slot keep it.",
  flags: [groupFlag, locksmithFlag],
  async run({ positional, flags, session, host }) {
    const slots = Number(positional[0]);
    if (positional.length !== 1 || !/^\d{1,9}$/.test(positional[0]!))
      throw badArguments("set-max needs the number of slots");
    const client = (await session()).client();
    const name = flags.text("group");
    const { old } = await (flags.bool("locksmith")
      ? commitChange(client, locksmithPrefix, (pairs) => {
          const group = readLocksmith(name, pairs);
          const { semaphore } = group;
          return { old: semaphore.slots, change: changeLocksmith(group, { ...semaphore, slots }) };
        })
      : commitChange(client, airlockPrefix, (pairs) => {
          const group = groupNamed(name || defaultGroup, pairs);
          const settings = { ...group.settings, slots };
          return { old: group.semaphore.slots, change: changeSettings(group, settings, pairs, Date.now()) };
        }));
    host.out(`Old-Max: ${old}\nMax: ${slots}\n`);
  },
};

export const rebootGroupCommand: CommandSpec = {
  use: "group <subcommand>",
  children: subcommands(listCommand, setCommand, deleteCommand),
};
