/**
 * Interrupts each day of a cluster's life at every step, takes hosts down, and lets a second admin run with an old copy. If this fails,
 * `setup apply` can cost a quorum or data, or does not finish when it is run again.
 */
import { ok } from "node:assert";
import { expect, test } from "vitest";
import { nextStep } from "../../../../src/cli/setup/apply/next-step.js";
import { Dice } from "../../../support/dice.js";
import { runs } from "../../../support/vitest/runs.js";
import { Admin } from "./admin.js";
import { Directory, type Flags, hostAt } from "./directory.js";
import { planted } from "./planted.js";
import { World } from "./world.js";

interface Day {
  /** Changes the directory and the hosts of a running cluster, and returns the flags of `apply`. */
  begin(directory: Directory, world: World): Flags | undefined;
  /** The failure with which it must end. */
  readonly fails?: string;
  /** The cluster does not run before it. */
  readonly isFirst?: true;
}

const change = (values: Partial<Directory>, flags: Flags = {}): Day => ({
  begin: (directory) => Object.assign(directory, values) && flags,
});
const addressesOf = ({ hosts }: Directory) => hosts.map(({ address }) => address);
const newHosts = [hostAt(7), hostAt(8), hostAt(9)];

function replace(isLost: boolean): Day["begin"] {
  return (directory, world) => {
    const [first, old, ...others] = directory.hosts;
    world.clusters[0]!.members.push({ host: newHosts[0]!, isLearner: true });
    if (isLost) world.at(old!).condition = "off";
    return void directory.setHosts([first!, newHosts[0]!, ...others]);
  };
}

function addStranger(directory: Directory, world: World): undefined {
  const stranger = Object.assign(world.at(newHosts[0]!), {
    history: ["theirs"],
    files: new Map(directory.filesOf(newHosts[0]!)),
  });
  world.found("stranger", [stranger]);
  directory.setHosts([...directory.hosts, ...newHosts.slice(0, 2)]);
}

function wipe(directory: Directory, world: World): undefined {
  for (const host of directory.hosts)
    Object.assign(world.at(host), { data: undefined, process: undefined, isEnabled: false });
}

function restore(directory: Directory, hosts = directory.hosts): undefined {
  directory.setHosts(hosts);
  Object.assign(directory, { generation: "restored", isRestoring: true });
}

const days: Readonly<Record<string, Day>> = {
  "the first cluster": { ...change({}), isFirst: true },
  "a renewal": change({ renewals: 1 }),
  "an upgrade": change({ package: "second" }),
  "a new setting": change({ setting: "new" }),
  "a setting with which members exit": { ...change({ setting: "fatal" }), fails: "exits" },
  "a setting with which members never serve": { ...change({ setting: "useless" }), fails: "is not ready" },
  "a folder was installed by hand": {
    begin: (directory, world) => {
      directory.setting = "new";
      for (const machine of world.machines) machine.files.set("members.env", "new");
    },
  },
  "a revocation": change({ revokedUsers: ["shop"] }),
  "a rotation that waits": change({ ca: 2, phase: "trust" }),
  "a whole rotation": change({ ca: 2, phase: "trust", renewals: 1 }, { dropsOldCa: "now" }),
  "a rotation after the theft of a host": {
    begin: (directory, world) => {
      const [stolen, ...others] = directory.hosts;
      world.at(stolen!).condition = "off";
      Object.assign(directory, { ca: 2, phase: "trust" }).setHosts([...others, newHosts[0]!]);
      return { dropsOldCa: "now" };
    },
  },
  "the cluster shrinks to one": {
    begin: (directory) => void directory.setHosts(directory.hosts.slice(0, 1)),
    fails: "member scale 1",
  },
  "a running host is replaced": { begin: replace(false) },
  "a lost host is replaced": { begin: replace(true) },
  "a host moves": {
    begin: (directory, world) => {
      const [old, ...others] = directory.hosts;
      const moved = hostAt(7, old!.name);
      world.at(old!).address = moved.address;
      world.clusters[0]!.members[0] = { host: moved, isLearner: false };
      return void directory.setHosts([moved, ...others]);
    },
  },
  "two hosts are added": {
    begin: (directory) => void directory.setHosts([...directory.hosts, ...newHosts.slice(0, 2)]),
  },
  "two hosts are exchanged": {
    begin: (directory) => void directory.setHosts([...directory.hosts.slice(2), ...newHosts.slice(0, 2)]),
  },
  "the cluster shrinks to three": {
    begin: (directory) => void directory.setHosts(directory.hosts.slice(-3)),
  },
  "a host loses its disk": {
    begin: (directory, world) =>
      wipe(Object.assign(directory.copy(), { hosts: [directory.hosts[0]] }), world),
  },
  "all members are stopped": {
    begin: (directory, world) => {
      for (const machine of world.machines) machine.process = undefined;
      directory.setting = "new";
    },
  },
  "a new host has other data": { begin: addStranger, fails: "--set-aside 10.0.0.7" },
  "other data are set aside": {
    begin: (directory, world) => addStranger(directory, world) ?? { setAside: ["10.0.0.7"] },
  },
  "all hosts are empty": { begin: wipe, fails: "has had a cluster" },
  "all hosts are lost": {
    begin: (directory, world) => {
      for (const machine of world.machines) machine.condition = "off";
      return restore(directory, newHosts);
    },
  },
  "a restore onto empty hosts": { begin: (directory, world) => wipe(directory, world) ?? restore(directory) },
  "a restore beside the running cluster": {
    begin: (directory) => restore(directory, newHosts),
    fails: "from before the restore",
  },
  "a restore over the running cluster": {
    begin: (directory) => restore(directory) ?? { setAside: addressesOf(directory) },
  },
};

/** Returns false if the day has ended before the interruption. */
async function simulate(
  decide: typeof nextStep,
  day: Day,
  seed: number,
  interruptAt: number,
): Promise<boolean> {
  const dice = Dice.of(seed, `day ${interruptAt}`);
  const world = new World(dice);
  const admin = new Admin(decide, world, new Directory());
  const { directory } = admin;
  directory.hosts = [1, 2, 3, 4, 5].slice(0, seed % 2 === 0 ? 3 : 5).map((number) => hostAt(number));
  if (!day.isFirst) ok((await admin.apply({})).end === "done", "no cluster");
  const second = new Admin(decide, world, directory.copy());
  const flags = day.begin(directory, world) ?? {};
  const first = await admin.apply(flags, interruptAt);

  const lost = world.machines.filter(({ condition }) => condition === "off");
  for (let round = dice.below(3); round > 0; round--) {
    const down = world.machines.filter((machine) => !lost.includes(machine) && dice.chance(0.25));
    for (const machine of down) machine.condition = dice.pick(["off", "no ssh"]);
    const isRival = !day.isFirst && dice.chance(0.3);
    if (isRival) second.directory.setting = "of the second admin";
    const { parts } = isRival ? await second.apply({}) : await admin.apply(flags, dice.below(40));
    for (const machine of down) machine.condition = "up";
    // It has come first, so the first admin's copy is the stale one now.
    if (isRival && parts > 0) return (await admin.apply(flags)) && first.end === "interrupted";
  }
  const last = await admin.apply(flags);
  ok(
    world.clusters.filter(({ origin }) => origin === "bootstrap").length === 1,
    "rule 7: a second bootstrap",
  );
  if (day.fails !== undefined)
    ok(last.reason?.includes(day.fails), `rule 4: it ended with ${JSON.stringify(last)}`);
  else {
    ok(last.end === "done", `rule 5: running again ends with: ${last.reason}`);
    ok((await admin.apply(flags)).parts === 0, "rule 1: a second run changed something");
  }
  return first.end === "interrupted";
}

/** Throws at the first broken rule. Returns the number of interruptions. */
async function simulateDay(decide: typeof nextStep, name: string, seeds: number): Promise<number> {
  let count = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    let at = 0;
    try {
      while (await simulate(decide, days[name]!, seed, at)) at++;
    } catch (error) {
      throw new Error(`${name}, seed ${seed}, interrupted at ${at}: ${(error as Error).message}`, {
        cause: error,
      });
    }
    count += at;
  }
  return count;
}

test.for(Object.keys(days))("%s keeps the rules, wherever it is interrupted", async (name) => {
  const interruptions = await simulateDay(nextStep, name, runs(4));
  if (days[name]!.fails === undefined) expect(interruptions).toBeGreaterThan(0);
});

test.for([
  ["rule 3", "a new setting", "view.ts", "readyCountOf(view, host) >= quorumOf(voterCountOf(view))", "true"],
  ["rule 3", "an upgrade", "next-step.ts", "Number(a.state.isLeader) - Number(b.state.isLeader)", "0"],
  ["rule 5", "a folder was installed by hand", "view.ts", "state.isRestartDue ||", ""],
  ["rule 6", "a renewal", "refusals.ts", "isAhead(wanted, state)) {", "false) {"],
  ["rule 7", "all hosts are empty", "refusals.ts", 'wanted.origin === "none"', "false"],
  [
    "only the admin gives data up",
    "a new host has other data",
    "refusals.ts",
    "wanted.setAside.includes(address)",
    "true",
  ],
  ["rule 8", "a whole rotation", "next-step.ts", "absent !== undefined", "false"],
  ["rule 8", "a whole rotation", "next-step.ts", 'name.endsWith(".key")', "false"],
] as const)("a mistake against %s is found in: %s", async ([rule, name, file, right, wrong]) => {
  const decide = await planted(file, right, wrong);
  await expect(simulateDay(decide, name, 4)).rejects.toThrow(rule);
});
