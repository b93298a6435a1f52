/** What happens to a self-managed cluster. Each accident includes the only commands that its recovery may take. */
import { quorumOf } from "../../../../src/base/quorum.js";
import { stepsIn } from "../../../support/manual/advised-commands.js";
import { Violation } from "../../checks/violation.js";
import { noticeSeconds } from "../accidents.js";
import { type AutoAccident, hasBackups } from "../options.js";
import type { Folder } from "../system/volume.js";
import type { World } from "../world.js";
import type { Checks } from "./checks.js";
import type { Pod } from "./pod.js";
import { autoFlags, StatefulSet } from "./stateful-set.js";
import type { Trouble } from "./trouble.js";

interface Snapshot {
  readonly pod: Pod;
  readonly volume: Folder;
  /** The number of bootstraps and restores before it. */
  readonly cluster: number;
  readonly size: number;
}

export class AutoAccidents implements Record<AutoAccident, () => Promise<void>> {
  private readonly snapshots: Snapshot[] = [];
  private cluster = 0;
  private mayHaveRebuilt = false;

  constructor(
    private readonly world: World,
    private readonly set: StatefulSet,
    private readonly trouble: Trouble,
    private readonly checks: Checks,
  ) {}

  snapshotVolumes(): void {
    const { cluster } = this;
    for (const pod of this.set.hosts)
      this.snapshots.push({ pod, volume: pod.volume.copy(), cluster, size: this.set.hosts.length });
  }

  afterIntervention(mayBeNewCluster: boolean): void {
    if (mayBeNewCluster) this.cluster++;
    this.mayHaveRebuilt = true;
    this.snapshotVolumes();
  }

  /** Starts empty pods, of which one may lose its volume again on the way. */
  async bootstrap(): Promise<void> {
    this.trouble.wipesOnce = this.world.dice.chance(0.5);
    await this.startOneByOne();
  }

  async restartAll(): Promise<void> {
    this.set.stop();
    await this.startOneByOne();
  }

  async wipeOne(): Promise<void> {
    this.world.dice.pick(this.set.hosts).mount();
    await this.startOneByOne();
  }

  async wipeMost(): Promise<void> {
    await this.loseQuorum(this.anyQuorum());
  }

  /** Only the Service leads to the survivors. */
  async wipeInitial(): Promise<void> {
    await this.set.resize(5);
    await this.checks.recovery();
    await this.loseQuorum(this.set.initial);
  }

  async wipeAll(): Promise<void> {
    const { world, set, checks } = this;
    const isArchived = async () => world.copies.in(world.backups).has(checks.known.at(-1)!);
    if (hasBackups(world.options)) await world.soon(noticeSeconds, isArchived);
    for (const pod of set.pods) pod.mount();
    this.cluster++;
    const archived = world.copies.in(world.backups);
    checks.known = checks.known.filter((key) => archived.has(key));
    checks.mayLoseLatest();
    if (hasBackups(world.options)) {
      set.start();
      await checks.noNewCluster();
      set.setFlags([...autoFlags, "--restore-from=/backups"]);
      set.stop();
    }
    await this.bootstrap();
  }

  async corruptOne(): Promise<void> {
    const pod = this.world.dice.pick(this.set.hosts);
    pod.corrupt();
    await this.rebuild(pod);
  }

  /** Nothing may be touched, so that an expert can still repair the files. */
  async corruptAll(): Promise<void> {
    const { set, checks } = this;
    const mends = set.hosts.map((pod) => pod.corrupt());
    set.start();
    await checks.noNewCluster();
    for (const mend of mends) mend();
    await this.restartAll();
  }

  /** One volume returns to any earlier time. */
  async oldVolume(): Promise<void> {
    await this.rollBack(
      this.world.dice.pick(this.snapshots.filter(({ pod }) => this.set.hosts.includes(pod))),
    );
  }

  /** The volume is from a time when its member was a quorum by itself. */
  async oldSoleVoter(): Promise<void> {
    await this.scaleToOne();
    await this.checks.recovery();
    await this.rollBack(this.snapshots.at(-1)!);
  }

  /** The operator has forced a survivor, but the others were only down. They are a quorum of the old members. */
  async lostComeBack(): Promise<void> {
    const lost = this.anyQuorum();
    for (const pod of lost) pod.stop();
    await this.force(this.set.hosts.filter((pod) => !lost.includes(pod)));
    await this.startOneByOne();
  }

  /** For a while, a second pod has a member's name and an empty volume. DNS leads to either. */
  async sameName(): Promise<void> {
    const { world, set } = this;
    const pod = world.dice.pick(set.hosts);
    const twin = set.newHost(9, pod.name);
    twin.flags = pod.flags;
    twin.mountSize(set.hosts.length);
    twin.start();
    await world.pause(world.dice.exponential(3));
    if (world.dice.chance(0.7)) pod.crash();
    await world.pause(world.dice.exponential(1));
    world.dice.pick([pod, twin]).publish();
    await world.pause(world.dice.between(1, 15));
    twin.delete();
    pod.publish();
  }

  /** The same manifest in another namespace, with the same backup directory. */
  async emptyTwin(): Promise<void> {
    const { world, set, checks } = this;
    const twin = new StatefulSet(world, "t", set.manifest);
    twin.start();
    await checks.noNewCluster([...world.copies.in(world.backups)], twin);
    twin.stop();
  }

  /** From three to five, or back. Surplus pods are gone before any member knows the size. */
  async resize(): Promise<void> {
    const resized = this.set.resize(this.otherSize);
    this.set.deleteSurplus();
    await resized;
  }

  async resizeAndBack(): Promise<void> {
    await this.resize();
    await this.world.pause(this.world.dice.exponential(3));
    await this.resize();
    // The leader may still act on the first size.
    await this.world.pause(noticeSeconds);
  }

  /** Surplus pods stay until the end, because the quorum needs them. */
  async resizeAndWipe(): Promise<void> {
    const { world, set, checks } = this;
    await set.resize(this.otherSize);
    await world.pause(world.dice.exponential(2));
    await this.wipeOne();
    await checks.recovery();
    set.deleteSurplus();
  }

  /** By command, and back. The removed members keep running. */
  async scaleToOne(): Promise<void> {
    const size = this.set.hosts.length;
    await this.scale(1);
    await this.checks.recovery();
    this.snapshotVolumes();
    await this.scale(size);
  }

  private get otherSize(): number {
    return this.set.hosts.length === 3 ? 5 : 3;
  }

  private anyQuorum(): readonly Pod[] {
    const pods = [...this.set.hosts];
    while (pods.length > quorumOf(this.set.hosts.length)) pods.splice(this.world.dice.below(pods.length), 1);
    return pods;
  }

  private async startOneByOne(): Promise<void> {
    const { world, set } = this;
    const meanSeconds = world.dice.pick([0.01, 2]);
    await Promise.all(
      set.hosts.map((pod) => world.pause(world.dice.exponential(meanSeconds)).then(() => pod.start())),
    );
  }

  /** The operator must give up a volume of an earlier cluster, and one whose member has continued its log alone. */
  private async rollBack({ pod, volume, cluster, size }: Snapshot): Promise<void> {
    const { world, checks } = this;
    pod.mount(volume.copy());
    checks.mayLoseLatest();
    if (cluster === this.cluster && size > 1) return this.rebuild(pod);
    pod.start();
    await this.trouble.end();
    await world.pause(noticeSeconds + 1);
    await checks.oneCluster();
    pod.mount();
    pod.start();
  }

  /** The second rebuild in an hour takes the command that `why` prints. */
  private async rebuild(pod: Pod): Promise<void> {
    const other = this.set.hosts.find((one) => one !== pod)!;
    pod.start();
    await this.checks.recovery(async () => this.mayHaveRebuilt && this.typeAdvised("repair", pod, other));
    this.mayHaveRebuilt = true;
  }

  private async loseQuorum(lost: readonly Pod[]): Promise<void> {
    const { world, set, checks } = this;
    if (world.dice.chance(0.5)) set.stop();
    for (const pod of lost) pod.mount();
    for (const pod of lost) pod.start();
    await checks.noNewCluster();
    set.start();
    await this.force(set.hosts.filter((pod) => !lost.includes(pod)));
  }

  /** The command is repeated only if it was refused, or a crash has cut it short. */
  private async force(survivors: readonly Pod[]): Promise<void> {
    const { world, set, checks } = this;
    checks.mayLoseLatest();
    let forced: Pod | undefined;
    await this.insist("member force", async () => {
      const pod = forced ?? world.dice.pick(survivors);
      if (await this.typeAdvised("force", pod, pod)) forced = pod;
      return forced !== undefined && world.soon(3, async () => (await set.write(pod)) !== undefined);
    });
  }

  private async scale(size: number): Promise<void> {
    const { set } = this;
    const pod = set.pods[0]!;
    const words = ["quorate", "member", "scale", `${size}`, `--endpoints=${pod.clientUrl}`];
    await this.insist("member scale", async () => (await pod.type(words)).status === 0);
    set.hosts = set.pods.slice(0, size);
  }

  private async insist(command: string, hasWorked: () => Promise<boolean>): Promise<void> {
    if (await this.world.soon(5, hasWorked)) return;
    await this.trouble.end();
    if (!(await this.world.soon(10, hasWorked)))
      throw new Violation("one command", `${command} does not work`);
  }

  /** True if `why` at `asked` names this subcommand of `member`, and that succeeds at `target`. */
  private async typeAdvised(subcommand: string, asked: Pod, target: Pod): Promise<boolean> {
    const { lines } = await asked.type(["quorate", "why", "-w", "json", `--endpoints=${asked.clientUrl}`]);
    const commands = stepsIn(lines.join(" ").replaceAll('\\"', '"')).filter(
      (step) => step.kind === "command",
    );
    // Each survivor has its own command to force it.
    const isForTarget = (word: string) => !word.startsWith("--endpoints") || word.includes(target.clientUrl);
    const words = commands
      .find((step) => step.words[2] === subcommand && step.words.every(isForTarget))
      ?.words.slice(0, 4);
    return (
      words !== undefined && (await target.type([...words, `--endpoints=${target.clientUrl}`])).status === 0
    );
  }
}
