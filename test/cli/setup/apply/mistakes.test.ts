/**
 * Draws the life of a cluster: ordinary days, the admin's mistakes, interruptions and corrections. If this fails, one mistake can take a
 * serving cluster down, pass for a success, or cost data.
 */
import { ok } from "node:assert";
import { expect, test } from "vitest";
import { nextStep } from "../../../../src/cli/setup/apply/next-step.js";
import { Dice } from "../../../support/dice.js";
import { runs } from "../../../support/vitest/runs.js";
import { Admin, type Outcome } from "./admin.js";
import { badCertificates, badSettings, Directory, type Flags, hostAt } from "./directory.js";
import { type Cluster, type Machine, ownFile } from "./machine.js";
import { planted } from "./planted.js";
import { World } from "./world.js";

const daysPerLife = 6;

class Life {
  readonly dice: Dice;
  readonly world: World;
  readonly directory = new Directory();
  readonly admin: Admin;
  #serial = 10;

  constructor(
    readonly decide: typeof nextStep,
    seed: number,
  ) {
    this.dice = Dice.of(seed, "life");
    this.world = new World(this.dice);
    this.admin = new Admin(decide, this.world, this.directory);
    this.directory.hosts = [1, 2, 3, 4, 5].slice(0, this.dice.pick([3, 5])).map((number) => hostAt(number));
  }

  get machines(): readonly Machine[] {
    return this.directory.hosts.map((host) => this.world.at(host));
  }

  get cluster(): Cluster {
    return this.machines[0]!.data!;
  }

  get allHosts(): Flags {
    return { setAside: [...this.directory.hosts, ...this.directory.leaving].map(({ address }) => address) };
  }

  next(): number {
    return this.#serial++;
  }

  /** Interrupted a few times, and then to its end. `check` runs after each attempt. */
  async apply(flags: Flags = {}, check = (): void => {}): Promise<Outcome> {
    for (let left = this.dice.below(3); ; left--) {
      const outcome = await this.admin.apply(flags, left > 0 ? this.dice.below(40) : Infinity);
      check();
      if (left === 0) return outcome;
    }
  }

  async succeeds(flags: Flags = {}): Promise<void> {
    const { end, reason } = await this.apply(flags);
    ok(end === "done", `rule 15: a correct directory is not applied: ${reason}`);
  }

  /** Each attempt leaves at most one member harmed, and the last one none. */
  async failsHarmlessly(flags: Flags = {}): Promise<void> {
    const { world, machines, cluster } = this;
    const harmed = () =>
      machines.filter(
        (one) => !one.process || !one.admitsClients || one.setting! in badSettings || one.data !== cluster,
      );
    const { end } = await this.apply(flags, () => {
      ok(harmed().length <= 1 && world.serves(cluster), "rule 15: a mistake has reached a second member");
    });
    ok(end === "failed", "rule 14: a mistake has passed for a success");
    ok(harmed().length === 0, "rule 15: a mistake was not taken back");
  }

  /** Returns what cancels it. */
  planRestore(hosts = this.directory.hosts): () => void {
    const { directory } = this;
    const { generation, hosts: before } = directory;
    directory.setHosts(hosts);
    Object.assign(directory, { generation: `restore ${this.next()}`, isRestoring: true });
    return () =>
      Object.assign(directory, { generation, isRestoring: false, isCancelling: true }).setHosts(before);
  }
}

type Day = (life: Life) => Promise<void>;

function change(values: (life: Life) => Partial<Directory>): Day {
  return (life) => Object.assign(life.directory, values(life)) && life.succeeds();
}

function mistake(field: "setting" | "certificate" | "package", value: string): Day {
  return async (life) => {
    const right = life.directory[field];
    const before = life.machines.map(({ process }) => process);
    life.directory[field] = value;
    await life.failsHarmlessly();
    if (value === "misspelt" || value === "early")
      ok(
        life.machines.every(({ process }, at) => process === before[at]),
        "rule 13: a member restarted for invalid files",
      );
    life.directory[field] = right;
    await life.succeeds();
  };
}

/** As by hand, or by a release that proved nothing. */
function reachedAll(setting: string): Day {
  return async (life) => {
    const right = life.directory.setting;
    for (const machine of life.machines) {
      machine.files.set("members.env", setting);
      machine.start(life.dice);
    }
    life.directory.setting = setting;
    const { end } = await life.admin.apply({});
    ok(end === "failed" || setting === "worrying", "rule 14: a broken cluster has passed for a success");
    life.directory.setting = right;
    await life.succeeds();
  };
}

function uselessBackups(condition: "stale" | "unreadable"): Day {
  return async (life) => {
    life.world.backups.condition = condition;
    for (let tick = 0; tick < 3; tick++) life.world.tick();
    const cancel = life.planRestore();
    await life.failsHarmlessly(life.allHosts);
    cancel();
    life.world.backups.condition = "fine";
    await life.succeeds();
  };
}

function cancelledRestore(isElsewhere: boolean): Day {
  return async (life) => {
    const { cluster, directory, world } = life;
    const cancel = life.planRestore(isElsewhere ? directory.hosts.map(() => hostAt(life.next())) : undefined);
    const earlier = [...world.clusters];
    await life.admin.apply(life.allHosts, life.dice.below(45));
    if (!directory.isRestoring) return life.succeeds();
    const hasServed = world.machines.some(
      ({ data, isUnserved }) => data !== undefined && !earlier.includes(data) && !isUnserved,
    );
    const { resumptions } = directory;
    cancel();
    await life.succeeds(hasServed ? life.allHosts : {});
    ok(!hasServed || directory.resumptions > resumptions, "rule 16: the members still count as replaced");
    ok(life.cluster === cluster, "rule 16: --cancel has not led back");
  };
}

async function replacement(life: Life): Promise<void> {
  const hosts = [...life.directory.hosts.slice(1), hostAt(life.next())];
  const listsQuorum = ({ initialAddresses }: Machine): boolean =>
    hosts.filter(({ address }) => initialAddresses!.includes(address)).length > hosts.length / 2;
  const kept = life.machines.slice(1).filter(listsQuorum);
  const processes = kept.map(({ process }) => process);
  life.directory.setHosts(hosts);
  await life.succeeds();
  ok(
    kept.every(({ process }, at) => process === processes[at]),
    "a member restarted only for the list of members",
  );
  ok(life.machines.every(listsQuorum), "a leader would refuse the members by its old list");
}

const named = (names: readonly string[], title: string, day: (name: string) => Day) =>
  Object.fromEntries(names.map((name) => [`${title}: ${name}`, day(name)]));

const days: Readonly<Record<string, Day>> = {
  setting: change((life) => ({ setting: `setting ${life.next()}` })),
  renewal: change((life) => ({ renewals: life.next() })),
  upgrade: change((life) => ({ package: `package ${life.next()}` })),
  "new data directory": change((life) => ({ dataDir: `directory ${life.next()}` })),
  replacement,
  async "two replacements"(life) {
    await replacement(life);
    await replacement(life);
  },
  async restore(life) {
    life.planRestore();
    await life.succeeds(life.allHosts);
  },
  ...named(Object.keys(badSettings), "setting", (name) => mistake("setting", name)),
  ...named(Object.keys(badCertificates), "certificate", (name) => mistake("certificate", name)),
  "package that exits": mistake("package", "fatal"),
  ...named(Object.keys(badSettings).slice(1), "correction", reachedAll),
  ...named(["stale", "unreadable"], "backups", (name) => uselessBackups(name as "stale")),
  ...named(["in place", "elsewhere"], "cancelled restore", (name) => cancelledRestore(name === "elsewhere")),
  async "new data directory while all are stopped"(life) {
    const { directory, machines } = life;
    const right = directory.dataDir;
    for (const machine of machines) machine.process = undefined;
    directory.dataDir = `directory ${life.next()}`;
    await life.apply();
    ok(
      machines.every(({ process }) => process === undefined),
      "rule 7: a member has started without its data",
    );
    directory.dataDir = right;
    await life.succeeds();
  },
  async "a bad setting in each host's own file, and a second run"(life) {
    const { admin, machines } = life;
    for (const { files } of machines) files.set(ownFile, "deaf");
    await admin.apply({});
    await life.apply();
    ok(
      machines.filter(({ admitsClients }) => !admitsClients).length === 1,
      "rule 15: a mistake has reached a second member",
    );
    for (const { files } of machines) files.set(ownFile, "usual");
    await life.succeeds();
  },
  async "another host fails during a change"(life) {
    const { admin, directory, machines, dice } = life;
    directory.setting = `setting ${life.next()}`;
    await admin.apply({}, dice.below(25));
    life.world.tick();
    const other = dice.pick(machines.filter(({ trial }) => trial === undefined));
    other.condition = "off";
    await admin.apply({});
    other.condition = "up";
    await life.succeeds();
  },
  async "a member was removed by hand"(life) {
    const { cluster, directory } = life;
    const removed = cluster.members.pop()!;
    directory.setting = `setting ${life.next()}`;
    await life.apply();
    ok(
      !cluster.members.some(({ host }) => host.name === removed.host.name),
      "a removed member was added again",
    );
    cluster.members.push(removed);
    await life.succeeds();
  },
  async "swapped SSH names"(life) {
    const [one, other] = life.directory.hosts.map(({ address }) => address);
    life.world.sshNames.set(one!, other!).set(other!, one!);
    await life.failsHarmlessly(life.allHosts);
    life.world.sshNames.clear();
  },
  async "early copy, and wiped hosts"(life) {
    const { machines, world, directory } = life;
    const stores = machines.map((machine) => [...machine.stores]);
    for (const machine of machines) Object.assign(machine, { process: undefined }).stores.clear();
    await new Admin(life.decide, world, Object.assign(directory.copy(), { isNew: true })).apply({});
    for (const [at, machine] of machines.entries())
      for (const [dir, data] of stores[at]!) machine.stores.set(dir, data);
    await life.succeeds();
  },
};

/** Rejects at the first broken rule. Resolves to the days that it has drawn. */
async function live(decide: typeof nextStep, seed: number): Promise<readonly string[]> {
  const life = new Life(decide, seed);
  const drawn: string[] = [];
  try {
    await life.succeeds();
    while (drawn.length < daysPerLife) {
      drawn.push(life.dice.pick(Object.keys(days)));
      await days[drawn.at(-1)!]!(life);
      ok(
        life.world.clusters.filter(({ origin }) => origin === "bootstrap").length === 1,
        "rule 7: a second bootstrap",
      );
    }
  } catch (error) {
    throw new Error(`seed ${seed}, after ${drawn.join("; ")}: ${(error as Error).message}`, { cause: error });
  }
  return drawn;
}

async function liveAll(decide: typeof nextStep, seeds: number): Promise<ReadonlySet<string>> {
  const drawn: string[] = [];
  for (let seed = 1; seed <= seeds; seed++) drawn.push(...(await live(decide, seed)));
  return new Set(drawn);
}

test("a serving cluster keeps serving, status 0 means that clients and backups work, and no data are lost", async () => {
  expect(await liveAll(nextStep, runs(200))).toEqual(new Set(Object.keys(days)));
});

test.for([
  ["rule 13", "refusals.ts", "objections(view) ??", ""],
  ["rule 7", "refusals.ts", "lostSightOfData(view) ??", ""],
  ["rule 7", "refusals.ts", "state.knowsCluster", "false"],
  ["rule 15", "trial.ts", "!before.includes(id)", "false"],
  ["rule 15", "trial.ts", "state.isReady && !mayRestart(view, host)", "true"],
  ["rule 3", "trial.ts", "state.isReady && !mayRestart(view, host)", "false"],
  ["rule 15", "next-step.ts", "isDown ||", ""],
  ["rule 15", "next-step.ts", "next !== undefined && mayRestart(view, next.host)", "false"],
  ["rule 15", "next-step.ts", "lockout !== undefined", "false"],
  ["rule 14", "next-step.ts", "failing === undefined", "true"],
  ["backups: stale: rule", "restore-steps.ts", "revision < earlierRevision", "false"],
  ["added again", "next-step.ts", "outsider !== undefined", "false"],
  ["by its old list", "view.ts", "unlisted.length >= quorumOf(hosts.length)", "false"],
  ["only for the list", "view.ts", "&& keepsSettings", "&& false"],
] as const)("a mistake against %s is found in %s: %s", async ([rule, file, right, wrong]) => {
  await expect(liveAll(await planted(file, right, wrong), 200)).rejects.toThrow(rule);
});
