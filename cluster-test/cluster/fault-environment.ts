/** Where the members of a mixed run live: relays between them, small disks, wrong clocks and failpoints. */
import { readdir, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { InOrder } from "../../src/base/async/in-order.js";
import type { Dice } from "../../test/support/dice.js";
import { freePorts } from "../../test/support/network/ports.js";
import type { ClusterPlan, MemberPlan } from "../../test/support/processes/cluster.js";
import type { Environment } from "../../test/support/processes/process-cluster.js";
import { fillDisk, mountRefusal, SmallDisks } from "../../test/support/processes/small-disks.js";
import { FaultyDisks } from "../faults/disks/faulty-disks.js";
import { Links, memberRelaysOption } from "../faults/network/links.js";

const skewedClock = `--import=${fileURLToPath(new URL("../../test/support/processes/skewed-clock.mjs", import.meta.url))}`;

const diskMib = 256;

/** The parts that not every host can provide, and why one is absent. */
export const equipmentNeeds = {
  disks: "this system cannot mount small disks",
  faultyDisks: "failing disks need Linux and cc",
} as const;
export type Equipment = keyof typeof equipmentNeeds;

interface EnvironmentOptions {
  readonly clockRates: readonly number[];
  /** For members of any program: returns the process of a running member. Undefined if all members are ours. */
  readonly pidOf: ((member: number) => number | undefined) | undefined;
}

export class FaultEnvironment implements Environment {
  /** How often a member has lost all its data. */
  lostDisks = 0;
  /**
   * For each member, the faults that change its files from outside. They run in order. Otherwise a disk that is being filled and emptied at the
   * same time would never be full, and a power failure would look for a file that is just removed.
   */
  private readonly disturbances: readonly InOrder[];

  private constructor(
    private readonly members: readonly MemberPlan[],
    private readonly clockRates: readonly number[],
    readonly links: Links,
    /** Undefined if this system cannot mount them, or a member runs etcd. */
    readonly disks: SmallDisks | undefined,
    /** Undefined if there is no compiler for its library. */
    readonly faultyDisks: FaultyDisks | undefined,
    private readonly failpointPorts: readonly number[],
  ) {
    this.disturbances = members.map(() => new InOrder());
  }

  static async build(
    { members }: ClusterPlan,
    { clockRates, pidOf }: EnvironmentOptions,
  ): Promise<FaultEnvironment> {
    const ports = await freePorts(members.length);
    const links =
      pidOf === undefined
        ? await Links.open(members)
        : await Links.openShared(members, (member) => pidOf(members.indexOf(member)));
    // The log of an etcd member fills one by itself.
    const canMount = pidOf === undefined && (await mountRefusal()) === undefined;
    const disks = canMount ? await SmallDisks.mount(members, diskMib) : undefined;
    return new FaultEnvironment(members, clockRates, links, disks, await FaultyDisks.build(members), ports);
  }

  command(member: MemberPlan, path: string, args: readonly string[]): readonly string[] {
    const at = this.members.indexOf(member);
    if (at < 0) {
      // Only the relays of the members lead to them, but a guest calls them directly.
      const direct = this.members.map((one) => `${one.advertisedPeerPort}:${one.peerPort}`).join();
      return ["env", `NODE_OPTIONS=${memberRelaysOption}`, `QUORATE_RELAYS=${direct}`, path, ...args];
    }
    const environment = [
      `GOFAIL_HTTP=127.0.0.1:${this.failpointPorts[at]}`,
      `NODE_OPTIONS=${skewedClock} ${memberRelaysOption}`,
      `QUORATE_RELAYS=${this.links.relaysOf(at)}`,
      `QUORATE_CLOCK_RATE=${this.clockRates[at]}`,
      `QUORATE_CLOCK_FILE=${clockFile(member)}`,
    ];
    const disk = this.faultyDisks?.environment(member) ?? [];
    return [...(this.disks?.prefix ?? []), "env", ...environment, ...disk, path, ...args];
  }

  /** For a member that is there for a while, without TLS. The faults of the environment do not reach it. */
  async planGuest(): Promise<MemberPlan> {
    const [clientPort, peerPort] = (await freePorts(2)) as [number, number];
    const name = `guest-${clientPort}`;
    const dataDir = join(dirname(this.members[0]!.dataDir), name);
    return { name, dataDir, clientPort, peerPort, advertisedPeerPort: peerPort };
  }

  /** Sets the clock of the day wrong by `jumpMs`; 0 sets it right. */
  async setClock(member: MemberPlan, jumpMs: number): Promise<void> {
    await writeFile(clockFile(member), String(jumpMs));
  }

  /** Makes each write to the member's Raft log take `delayMs` longer; 0 ends that. A member that is down has no effect of it. */
  async slowDisk(member: MemberPlan, delayMs: number): Promise<void> {
    const url = `http://127.0.0.1:${this.failpointPorts[this.members.indexOf(member)]}/raftBeforeSave`;
    const request = delayMs === 0 ? { method: "DELETE" } : { method: "PUT", body: `sleep(${delayMs})` };
    await fetch(url, { ...request, signal: AbortSignal.timeout(5_000) }).catch(() => undefined);
  }

  /**
   * Another program takes all space that is left. Returns what gives it back, also the space that a second such fault has taken.
   * Undefined if this system cannot mount small disks.
   */
  async fillDisk(member: MemberPlan): Promise<(() => Promise<void>) | undefined> {
    if (this.disks === undefined) return undefined;
    const other = join(this.disks.directory(member), "other");
    await this.disturb(member, () => fillDisk(other));
    return () => this.disturb(member, () => rm(other, { force: true }));
  }

  /** The member must be down. */
  loseData(member: MemberPlan): Promise<void> {
    return this.disturb(member, async () => {
      await emptyDirectory(this.directory(member));
      await this.faultyDisks?.forget(member);
      this.lostDisks++;
    });
  }

  /** The member must be down. It loses some of what it had not synced. */
  losePower(member: MemberPlan, dice: Dice): Promise<void> {
    return this.disturb(member, async () =>
      this.faultyDisks?.losePower(member, this.directory(member), dice),
    );
  }

  private disturb(member: MemberPlan, change: () => Promise<void>): Promise<void> {
    return this.disturbances[this.members.indexOf(member)]!.run(change);
  }

  /** The data directory, seen from outside of the member. */
  private directory(member: MemberPlan): string {
    return this.disks?.directory(member) ?? member.dataDir;
  }

  async remove(): Promise<void> {
    this.links.close();
    await this.disks?.unmount();
  }
}

/** Removes all data of a member, but not the directory itself, on which a disk may be mounted. */
async function emptyDirectory(path: string): Promise<void> {
  const names = await readdir(path);
  await Promise.all(names.map((name) => rm(join(path, name), { recursive: true, force: true })));
}

function clockFile(member: MemberPlan): string {
  return `${member.dataDir}.clock`;
}
