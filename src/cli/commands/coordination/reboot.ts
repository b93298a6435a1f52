/** `reboot`: which machines may reboot, for people and scripts. etcd has no such command. */

import { escapeControls } from "../../../base/text/printed-text.js";
import { timestampText } from "../../../base/text/quantities.js";
import { clusterStore } from "../../../client/recipes/reboots/cluster-store.js";
import { votersOf } from "../../../client/recipes/reboots/voters.js";
import { type Group, type RebootEventKind, readGroups } from "../../../fleet/rules/group.js";
import { locksmithGroups, readLocksmith } from "../../../fleet/rules/locksmith.js";
import { labelOf } from "../../../fleet/rules/reboot.js";
import { roundedDuration, type SlotContext } from "../../../fleet/rules/refusals.js";
import {
  airlockPrefix,
  locksmithPrefix,
  type Pair,
  RebootDataError,
} from "../../../fleet/rules/semaphore.js";
import { hasWaiters, type MachineStatus, machinesOf } from "../../../fleet/rules/status.js";
import { allInstances } from "../../../fleet/survey.js";
import { type CommandSpec, type Subcommand, subcommands } from "../../command.js";
import { cliError } from "../../failure.js";
import { groupFlag, memberClients, readIfAllowed } from "../../reboot-client.js";
import { rebootLockCommand, rebootUnlockCommand } from "./reboot-lock.js";

interface GroupStatus {
  readonly name: string;
  readonly kind: "fleetlock" | "locksmith";
  readonly slots: number;
  readonly free: number;
  readonly machines: readonly MachineStatus[];
}

const rebootStatusCommand: Subcommand = {
  use: "status",
  summary: "Shows which machines reboot, and why others wait",
  description: `Shows which machines hold a slot, which ones wait and why. A machine drains before its reboot, and recovers afterwards
until its services are healthy again. It is overdue if it has not come back in the time that its group allows.
"reboot unlock MACHINE" frees its slot.`,
  flags: [groupFlag],
  async run({ flags, session: open, host }) {
    const session = await open();
    const client = session.client();
    const store = clusterStore(client);
    const pairs = await store.read(airlockPrefix);
    const { groups, problems } = readGroups(pairs);
    // If a proxy hides the voters, the table only lacks the quorum among its reasons.
    const voters = await votersOf(client, {
      matter: () => hasWaiters(groups),
      clientAt: memberClients(session),
    }).catch(() => []);
    const around = {
      nowMs: Date.now(),
      pairs,
      voters,
      instances: await allInstances(store),
      heldForMs: () => 0,
    };
    const locksmith = locksmithStatus(await readIfAllowed(client, locksmithPrefix));
    const wanted = flags.text("group");
    const all = [...groups.map((group) => fleetLockStatus(group, around)), ...locksmith.groups];
    const shown = all.filter(({ name }) => wanted === "" || name === wanted);
    session.printer.print({
      kind: "rows",
      header: ["group", "free", "machine", "state", "since", "age", "reason"],
      rows: shown.flatMap((group) => rowsOf(group, around.nowMs)),
      data: { groups: shown },
    });
    const damaged = [...problems, ...locksmith.problems];
    for (const problem of damaged) host.error(`${escapeControls(problem)}\n`);
    if (damaged.length > 0) throw cliError("some groups cannot be read");
  },
};

function fleetLockStatus(group: Group, around: SlotContext): GroupStatus {
  const { name, semaphore } = group;
  const free = Math.max(0, semaphore.slots - semaphore.holders.length);
  return { name, kind: "fleetlock", slots: semaphore.slots, free, machines: machinesOf(group, around) };
}

function locksmithStatus(pairs: readonly Pair[]): {
  readonly groups: readonly GroupStatus[];
  readonly problems: readonly string[];
} {
  const groups: GroupStatus[] = [];
  const problems: string[] = [];
  for (const name of locksmithGroups(pairs)) {
    try {
      const { slots, holders } = readLocksmith(name, pairs).semaphore;
      const machines = holders.map((machine) => ({ machine, state: "reboots", sinceMs: undefined }) as const);
      groups.push({ name, kind: "locksmith", slots, free: Math.max(0, slots - holders.length), machines });
    } catch (error) {
      if (!(error instanceof RebootDataError)) throw error;
      problems.push(error.message);
    }
  }
  return { groups, problems };
}

function rowsOf({ name, kind, slots, free, machines }: GroupStatus, nowMs: number): readonly string[][] {
  const start = [kind === "fleetlock" ? name : `locksmith ${name}`.trimEnd(), `${free} of ${slots}`];
  if (machines.length === 0) return [[...start, "-", "-", "-", "-", ""]];
  return machines.map(({ machine, host, state, sinceMs, reason }) => {
    const times =
      sinceMs === undefined ? ["-", "-"] : [timestampText(sinceMs), roundedDuration(nowMs - sinceMs)];
    const done = state === "waits" ? "gets a slot when it asks again" : "is healthy again";
    return [
      ...start,
      labelOf({ machine, hostName: host ?? "" }),
      state,
      ...times,
      reason === "" ? done : (reason ?? ""),
    ];
  });
}

const words: Readonly<Record<RebootEventKind, string>> = {
  taken: "got a slot",
  returned: "came back",
  freed: "was unlocked by a person",
  expired: "lost its slot: it did not come back",
  slots: "slots",
};

/** Locksmith keeps no history. */
const rebootHistoryCommand: Subcommand = {
  use: "history",
  summary: "Lists the last reboots",
  description: "Lists the last reboots of each group, the newest last.",
  flags: [groupFlag],
  async run({ flags, session: open }) {
    const session = await open();
    const wanted = flags.text("group");
    const { groups } = readGroups(await clusterStore(session.client()).read(airlockPrefix));
    const events = groups
      .filter(({ name }) => wanted === "" || name === wanted)
      .flatMap(({ name, record }) => record.events.map((event) => ({ group: name, ...event })))
      .sort((a, b) => a.atMs - b.atMs);
    session.printer.print({
      kind: "rows",
      header: ["time", "group", "machine", "event"],
      rows: events.map(({ atMs, group, kind, subject, note }) =>
        kind === "slots"
          ? [timestampText(atMs), group, "-", `may reboot at once: ${subject}`]
          : [timestampText(atMs), group, subject, note ?? words[kind]],
      ),
      data: { events },
    });
  },
};

export const rebootCommand: CommandSpec = {
  use: "reboot <subcommand>",
  children: [
    ...subcommands(rebootStatusCommand, rebootLockCommand, rebootUnlockCommand, rebootHistoryCommand),
    {
      name: "set-max",
      summary: "Sets how many machines of a group may reboot at once",
      load: async () => (await import("./reboot-group.js")).rebootSetMaxCommand,
    },
    {
      name: "group",
      summary: "Lists, changes and deletes groups of machines",
      load: async () => (await import("./reboot-group.js")).rebootGroupCommand,
    },
  ],
};
