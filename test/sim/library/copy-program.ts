/** A program far from the members that keeps a live copy, and compares it with what has really happened. */
import { checkFreshReads } from "../../../cluster-test/workloads/fresh-reads.js";
import { type LiveCopy, type QuorateClient, QuorateClientError } from "../../../src/client/index.js";
import { Dice } from "../../support/dice.js";
import { clientIn, copied, type Ground, type Programs, untilAnswered } from "./ground.js";
import { Meter } from "./meter.js";

const lookUs = 300_000;
const patientMs = 60_000;
/** `asOf` has whole milliseconds. */
const roundingMs = 2;

/** An answered write, as the store named it. */
interface Acknowledged {
  readonly revision: number;
  /** By the clock of the program, as `asOf`. */
  readonly atMs: number;
  readonly epoch: number;
}

export function copyPrograms(names: readonly string[], ground: Ground): Programs {
  const programs = names.map((name) => new CopyProgram(name, ground));
  return {
    start() {
      for (const program of programs) void program.run();
    },
    stop() {
      for (const program of programs) program.stop();
    },
    async finish() {
      for (const program of programs) await program.finish();
    },
  };
}

class CopyProgram {
  private readonly dice: Dice;
  private readonly meter: Meter;
  private readonly client: QuorateClient;
  private stopped = false;
  private copy: LiveCopy<string> | undefined;
  /** What the changes of the loop lead to. */
  private readonly followed = new Map<string, string>();
  private readonly seen: Acknowledged[] = [];

  constructor(
    readonly name: string,
    private readonly ground: Ground,
  ) {
    this.dice = Dice.of(ground.options.seed, `copy ${name}`);
    this.meter = new Meter(name, ground);
    this.client = clientIn("b", ground, this.meter);
  }

  stop(): void {
    this.stopped = true;
  }

  async run(): Promise<void> {
    const { world } = this.ground;
    await world.pause(this.dice.exponential(2_000_000));
    this.copy = await untilAnswered(world, () =>
      this.client.live(copied, { timeoutMs: Number.POSITIVE_INFINITY }),
    );
    for (const [key, value] of this.copy) this.followed.set(key, value);
    const firstLoopUs = this.dice.pick([0, 0, 3_000_000]);
    if (firstLoopUs > 0) await world.pause(this.dice.exponential(firstLoopUs));
    void this.follow(this.copy);
    while (!this.stopped) {
      this.note();
      await world.pause(this.dice.exponential(lookUs));
      this.checkAge(this.copy);
      if (this.dice.chance(0.3)) await this.checkFresh(this.copy, undefined);
    }
  }

  /** All faults are over. Resolves when the copy was compared with the store. */
  async finish(): Promise<void> {
    const { copy, followed, ground } = this;
    if (copy === undefined) return ground.broken("right copy", `${this.name} has got no copy`);
    // A member that follows the other cluster refuses the question, and the next one answers it.
    await untilAnswered(ground.world, () => copy.fresh({ timeoutMs: patientMs }));
    await this.checkFresh(copy, patientMs);
    await ground.world.pause(1_000_000);
    if (!isSame(followed, copy))
      ground.broken(
        "every change",
        `the changes that ${this.name} got lead to ${shown(followed)}, and not to ${shown(copy)}`,
      );
    this.checkCost(copy);
    copy.close();
    await ground.world.pause(1_000_000);
    this.meter.checkReleased(this.client, undefined);
  }

  private checkCost(copy: LiveCopy<string>): void {
    const { journal, options } = this.ground;
    const stateBytes = [...copy].reduce((sum, [key, value]) => sum + key.length + value.length, 0);
    // Without a proof of the timeline, each watch that begins again costs a comparison.
    const comparisons = options.faults.includes("etcd") ? 2 * this.meter.watches : 0;
    // After a restore, the first page is read several times, until it is clear that the member does not just lag.
    this.meter.check(journal.changedBytes + stateBytes * (1 + 2 * journal.breaks + comparisons));
  }

  private async follow(copy: LiveCopy<string>): Promise<void> {
    const { followed, ground, name } = this;
    try {
      for await (const { key, oldValue, newValue, revision } of copy) {
        if (followed.get(key) !== oldValue)
          ground.broken(
            "every change",
            `${name} was told that ${key} was ${oldValue} before revision ${revision}, but it had got ${followed.get(key)}`,
          );
        if (newValue === undefined) followed.delete(key);
        else followed.set(key, newValue);
      }
    } catch (error) {
      ground.broken("every change", `the loop of ${name} has ended: ${(error as Error).message}`);
    }
  }

  private note(): void {
    const { journal } = this.ground;
    this.seen.push({ revision: journal.acknowledged, atMs: Date.now(), epoch: journal.epoch });
  }

  private checkAge(copy: LiveCopy<string>): void {
    const { journal } = this.ground;
    const asOfMs = copy.asOf.getTime() - roundingMs;
    const missing = this.seen.find(
      ({ revision, atMs, epoch }) =>
        epoch === journal.epoch && atMs < asOfMs && this.isMissing(copy, revision),
    );
    if (missing !== undefined)
      this.ground.broken(
        "true age",
        `the copy of ${this.name} is at revision ${copy.revision}, and has less than revision ${missing.revision}`,
      );
  }

  private async checkFresh(copy: LiveCopy<string>, timeoutMs: number | undefined): Promise<void> {
    const { journal, world, broken } = this.ground;
    const { acknowledged, epoch } = journal;
    const startedMs = world.nowMs;
    try {
      this.meter.calls++;
      await copy.fresh({ timeoutMs });
    } catch (error) {
      if (!(error instanceof QuorateClientError)) throw error;
      if (timeoutMs !== undefined) broken("true age", `${this.name} got no fresh copy: ${error.message}`);
      return;
    }
    const times = { client: this.name, startedMs, endedMs: world.nowMs };
    // The journal is beside the members, and never far behind.
    const [revision, state] = [Number(copy.revision), new Map(copy)];
    await world.pause(1_000);
    if (journal.epoch !== epoch || journal.revision < revision) return;
    const expected = journal.stateAt(Math.max(revision, acknowledged), copied);
    if (revision >= acknowledged && !isSame(state, expected))
      broken(
        "right copy",
        `${this.name} has ${shown(state)} at revision ${revision}, and the store had ${shown(expected)}`,
      );
    const newest = journal.between(0, acknowledged, copied).at(-1)?.revision ?? 0;
    const [breach] = checkFreshReads([{ ...times, acknowledged: newest, seen: revision }]);
    if (breach !== undefined) broken("true age", `after fresh(), ${breach.what}`);
  }

  /** The store has changes of these keys up to `revision` that the copy lacks. */
  private isMissing(copy: LiveCopy<string>, revision: number): boolean {
    return this.ground.journal.between(Number(copy.revision), revision, copied).length > 0;
  }
}

function isSame(one: ReadonlyMap<string, string>, other: ReadonlyMap<string, string>): boolean {
  return one.size === other.size && [...one].every(([key, value]) => other.get(key) === value);
}

function shown(state: ReadonlyMap<string, string>): string {
  return [...state]
    .sort()
    .map(([key, value]) => `${key}=${value.slice(-10)}`)
    .join(" ");
}
