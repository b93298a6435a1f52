/** What a self-managed cluster promises, as its clients see it. */
import { Violation } from "../../checks/violation.js";
import { noticeSeconds } from "../accidents.js";
import { listed } from "../copies.js";
import type { World } from "../world.js";
import type { Pod } from "./pod.js";
import type { StatefulSet } from "./stateful-set.js";
import type { Trouble } from "./trouble.js";

/** The cluster has its size this long after the last crash, partition, late name or command. */
const recoverySecondsMax = 30;
/** Empty members that are going to bootstrap have done so after this much calm. */
const bootstrapSeconds = 6;
/** After a restart: an election, 5 s of steady links, and the join of another member before. */
const joinSeconds = 20;

export class Checks {
  /** The keys that all members had when the cluster was last whole. */
  known: readonly string[] = [];
  /** The writes that were acknowledged from this one on must survive too. */
  private owedFrom = 0;

  constructor(
    private readonly world: World,
    private readonly set: StatefulSet,
    private readonly trouble: Trouble,
  ) {}

  /** The accident destroys a quorum's copies of the latest writes, or lets a member forget that it has acknowledged them. */
  mayLoseLatest(): void {
    this.owedFrom = Number.POSITIVE_INFINITY;
  }

  /** Waits until the cluster is whole, and has all that it owes. `help` is asked now and then, and returns true if it has acted. */
  async recovery(help = async () => false): Promise<void> {
    const { world, set, trouble } = this;
    let sinceUs = world.scheduler.nowUs;
    while (!(await world.soon(3, () => this.isWhole()))) {
      if (await help()) sinceUs = world.scheduler.nowUs;
      await this.oneCluster();
      if (Math.min(trouble.calmSeconds, (world.scheduler.nowUs - sinceUs) / 1e6) < recoverySecondsMax)
        continue;
      for (const pod of set.hosts) await pod.type(["quorate", "why", `--endpoints=${pod.clientUrl}`]);
      throw new Violation(
        "full size",
        `no ${set.hosts.length} voters after ${recoverySecondsMax} calm seconds`,
      );
    }
    world.trace.event("the cluster is whole");
  }

  /** For a while, no pod of `set` serves without `keys`. */
  async noNewCluster(keys = this.known, set = this.set): Promise<void> {
    const check = async (pod: Pod) => checkHas("no new cluster", pod, await set.read(pod), keys);
    for (let seconds = 0; Math.min(seconds, this.trouble.calmSeconds) < bootstrapSeconds; seconds++)
      await Promise.all([this.world.pause(1), ...set.hosts.map(check)]);
  }

  /** For longer than a join takes, these pods serve no new write, and their volumes get none. */
  async keptOut(pods: readonly Pod[]): Promise<void> {
    const { world, set } = this;
    // A write that was under way at the removal may have reached them.
    await world.pause(noticeSeconds);
    const from = set.written.length;
    await world.pause(joinSeconds);
    const later = set.written.slice(from);
    for (const pod of pods) {
      const has = [...world.copies.in(pod.volume), ...((await set.read(pod, { serializable: true })) ?? [])];
      const leaked = later.filter((key) => has.includes(key));
      if (leaked.length > 0) throw new Violation("removed", `${pod.label} has ${listed(leaked)}`);
    }
  }

  /** Of the pods that reach each other, all that accept writes share them. */
  async oneCluster(): Promise<void> {
    const { set, trouble } = this;
    if (trouble.calmSeconds < noticeSeconds) return;
    const keys = await Promise.all(set.hosts.map((pod) => set.write(pod)));
    const writable = set.hosts.filter((_, at) => keys[at] !== undefined);
    const written = keys.filter((key) => key !== undefined);
    for (const pod of writable) checkHas("one cluster", pod, await set.read(pod), written);
  }

  private async isWhole(): Promise<boolean> {
    const { set } = this;
    const pod = set.hosts[0]!;
    const count = set.written.length;
    const keys = await set.read(pod);
    const isSized = async () => (await set.members(pod)).length === set.hosts.length;
    if (keys === undefined || !(await isSized()) || !(await set.isWhole())) return false;
    checkHas("kept writes", pod, keys, [...this.known, ...set.written.slice(this.owedFrom, count)]);
    this.known = keys;
    this.owedFrom = count;
    return true;
  }
}

function checkHas(
  check: string,
  pod: Pod,
  served: readonly string[] | undefined,
  keys: readonly string[],
): void {
  const missing = keys.filter((key) => served?.includes(key) === false);
  if (missing.length > 0) throw new Violation(check, `${pod.label} serves without ${listed(missing)}`);
}
