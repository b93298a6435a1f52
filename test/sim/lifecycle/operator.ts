/** An operator who types what the product advises, without a thought. Only where that does not help, they open the manual. */
import type { Finding } from "../../../src/diagnosis/causes.js";
import type { Problem } from "../../../src/diagnosis/cluster-view.js";
import { choicesIn, type Step, stepsFor, stepsIn } from "../../support/manual/advised-commands.js";
import { Violation } from "../checks/violation.js";
import { listed } from "./copies.js";
import type { Host, Output } from "./host.js";
import { initialCluster, type Site } from "./site.js";
import type { World } from "./world.js";

const roundsMax = 10;
/** In these first rounds, the manual stays closed as long as there is advice. */
const adviceRounds = 4;
/** More than the 5 s for which members must be connected before a change. */
const patienceSeconds = 7;

export class Operator {
  /** The keys that the cluster had when it was last whole. */
  known: readonly string[] = [];

  constructor(
    private readonly world: World,
    private readonly site: Site,
  ) {}

  /** Acts until the cluster is whole. Throws Violation if it never is. */
  async recover(): Promise<void> {
    const { world, site } = this;
    for (let round = 0; !(await world.soon(3, () => site.isWhole())); round++) {
      if (round === roundsMax)
        throw new Violation("liveness", "neither the advice nor the manual has made the cluster whole");
      const asks = round < adviceRounds || round % 2 === 1;
      if (!asks || !(await this.followAdvice(site))) await this.followManual();
    }
    world.trace.event("the cluster is whole");
    this.known = (await site.read(site.hosts[0]!)) ?? [];
  }

  /** Asks `why` at any member, and types one of the commands that it or the log of a failed member names. False if there is none. */
  async followAdvice(site: Site): Promise<boolean> {
    const { dice } = this.world;
    const host = dice.pick(site.hosts);
    const endpoints = dice.pick([host.clientUrl, site.endpoints]);
    const problems = await this.problemsAt(host, endpoints);
    const steps = [
      ...problems.flatMap(stepsFor),
      ...site.hosts.flatMap(({ lastError }) => stepsIn(lastError)),
    ];
    if (steps.length === 0) return false;
    await this.take(dice.pick(steps), site, host, endpoints);
    return true;
  }

  /** As `recover`, but without the manual. This operator waits before each step, and forces no member while a cluster serves. */
  async recoverByAdvice(): Promise<void> {
    const { world, site } = this;
    for (let round = 0; !(await world.soon(patienceSeconds, () => site.isWhole())); round++) {
      if (round === adviceRounds)
        throw new Violation("advice", "following it has not made the cluster whole");
      const texts = site.hosts.map(({ lastError }) => lastError);
      let serving: Host | undefined;
      for (const host of site.hosts) {
        for (const { text, advice } of await this.problemsAt(host))
          texts.push(`${text}. ${advice.replace("restart this member", `restart ${text.split(" ")[0]}`)}`);
        if ((await site.write(host)) !== undefined) serving = host;
      }
      const steps = texts.flatMap(stepsIn).filter((step) => {
        const typed = step.kind === "command" ? step.words.join(" ") : step.flag;
        return (serving === undefined ? /force|repair/ : /discard|repair/).test(typed);
      });
      const host = serving ?? site.hosts[0]!;
      if (steps.length > 0) await this.take(world.dice.pick(steps), site, host, host.clientUrl);
    }
  }

  async problemsAt(host: Host, endpoints = host.clientUrl): Promise<readonly Problem[]> {
    const { lines } = await this.type(host, ["quorate", "why", "-w", "json"], endpoints);
    // A `why` that reaches nobody prints only its error.
    const findings: Finding[] = lines[0]?.startsWith("{") ? JSON.parse(lines.join("")).problems : [];
    return findings.flatMap((one) => [one, ...one.related]);
  }

  /** Types a subcommand of `member`, once the links count as steady. */
  async changeMembers(words: readonly string[]): Promise<Output> {
    await this.world.pause(patienceSeconds);
    return this.type(this.site.hosts[0]!, ["quorate", "member", ...words], this.site.endpoints);
  }

  /** Restores all members of `site` from the backup directory, as manual-recovery.md says. Throws Violation if it silently gets other data. */
  async restore(site: Site): Promise<void> {
    const { dice, copies, backups } = this.world;
    const archived = copies.in(backups);
    const flags = [
      initialCluster(site.hosts),
      ...dice.pick([[], ["--bump-revision=1000000000", "--mark-compacted"]]),
    ];
    for (const host of site.hosts) host.mount();
    // Each member must get the same state, also while another cluster archives.
    const frozen = backups.copy();
    let choice: string | undefined;
    for (const host of site.hosts) {
      const restore = () =>
        host.type(["etcdutl", "snapshot", "restore", choice ?? "/backups", ...host.identityFlags, ...flags]);
      host.root.set("backups", frozen);
      let output = await restore();
      if (output.status !== 0 && choicesIn(output.lines).length > 0) {
        choice = dice.pick(choicesIn(output.lines));
        output = await restore();
      }
      if (output.lines.join().includes("Restore all members without --bump-revision")) {
        flags.splice(1);
        output = await restore();
      }
      host.root.set("backups", backups);
      if (output.status !== 0 && archived.size > 0)
        throw new Violation("restore", `${host.label}: ${output.lines.at(-1)}`);
      const restored = copies.in(host.volume);
      const missing = this.known.filter((key) => archived.has(key) && !restored.has(key));
      if (choice === undefined && missing.length > 0)
        throw new Violation(
          "right backup",
          `${host.label} was restored without a question, and lacks ${listed(missing)}`,
        );
    }
    site.start();
  }

  /** members.md if a member serves, and manual-recovery.md otherwise. */
  private async followManual(): Promise<void> {
    const { site, world } = this;
    world.trace.event("the operator opens the manual");
    const serving: Host[] = [];
    for (const host of site.hosts) if ((await site.write(host)) !== undefined) serving.push(host);
    const kept = serving[0] ?? (await this.forceCluster());
    const key = await site.write(kept);
    if (key === undefined) return;
    for (const host of site.hosts)
      if (!(await site.read(host))?.includes(key)) await this.rebuild(host, kept);
  }

  private async forceCluster(): Promise<Host> {
    const { site, world } = this;
    const writesAt = ({ data }: Host): number => world.copies.in(data).size;
    const survivor = site.hosts.toSorted((a, b) => writesAt(b) - writesAt(a))[0]!;
    site.stop();
    const start = (...flags: string[]): Promise<void> => {
      survivor.stop();
      survivor.start(flags);
      return world.pause(5);
    };
    await start("--force-new-cluster");
    // A member that has served with the flag obeys it again only after a start without it.
    if ((await this.problemsAt(survivor)).some(({ code }) => code === "force_ignored")) {
      await start();
      await start("--force-new-cluster");
    }
    return survivor;
  }

  /** Makes `host` a member of the cluster of `kept`. */
  async rebuild(host: Host, kept: Host): Promise<void> {
    const { site, world } = this;
    const members = await site.members(kept);
    const memberAt = ({ peerUrl }: Host) => members.find(({ peerURLs }) => peerURLs.includes(peerUrl));
    const change = (...words: string[]) => this.type(kept, ["etcdctl", "member", ...words], kept.clientUrl);
    host.stop();
    const old = memberAt(host);
    if (old !== undefined) await change("remove", old.ID.toString(16));
    const { status } = await change(
      "add",
      host.name,
      "--learner",
      "--auto-promote",
      `--peer-urls=${host.peerUrl}`,
    );
    if (status !== 0) return;
    const hosts = site.hosts.filter((one) => one === host || memberAt(one) !== undefined);
    const join = (): Promise<void> => {
      host.start([initialCluster(hosts), "--initial-cluster-state=existing"]);
      return world.pause(8);
    };
    const forgetsToEmpty = world.dice.chance(0.5);
    if (forgetsToEmpty) {
      await join();
      if ((await site.members(kept)).some(({ name }) => name === host.name)) return;
    }
    host.mount();
    await join();
  }

  async take(step: Step, site: Site, host: Host, endpoints: string): Promise<void> {
    // Restores are an accident of their own.
    if (step.kind === "command" && step.words[1] === "snapshot") await site.beginEmpty();
    else if (step.kind === "command") await this.type(host, step.words, endpoints);
    else for (const named of site.hosts) if (step.names.includes(named.name)) this.restart(named, step.flag);
  }

  private restart(host: Host, flag: string): void {
    host.stop();
    // The one way to name a loss.
    if (flag.startsWith("--discard-data=")) this.world.copies.giveUp(host.data);
    const [once, ...lasting] = flag.split(" ");
    host.flags = [...host.flags, ...lasting];
    host.start([once!]);
  }

  private type(host: Host, words: readonly string[], endpoints: string): Promise<Output> {
    const hasEndpoints = words.some((word) => word.startsWith("--endpoints"));
    return host.type(hasEndpoints ? words : [...words, `--endpoints=${endpoints}`]);
  }
}
