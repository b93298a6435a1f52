/** Cuts the link to the programs, compacts the history, and replaces the store by one from a backup or a journal. */
import { type QuorateClient, QuorateClientError, WatchCanceledError } from "../../../src/client/index.js";
import { Dice } from "../../support/dice.js";
import { clientIn, copied, type Ground, untilAnswered } from "./ground.js";
import { type TroubleKind, troubles } from "./options.js";

const everyUs = 2_000_000;
/** Longer than any lease of the programs. */
const outageUs = 9_000_000;

export class Trouble {
  private readonly dice: Dice;
  private stopped = false;

  constructor(private readonly ground: Ground) {
    this.dice = Dice.of(ground.options.seed, "trouble");
  }

  stop(): void {
    this.stopped = true;
  }

  /** Resolves after `stop`, when the last trouble is over. */
  async run(): Promise<void> {
    const { world, options } = this.ground;
    void this.keepJournal(clientIn("a", this.ground));
    const kinds = troubles.filter((kind) => options.faults.includes(kind));
    while (!this.stopped && kinds.length > 0) {
      await world.pause(this.dice.exponential(everyUs));
      if (this.stopped) return;
      const kind = this.dice.pick(kinds);
      world.trace.event(`trouble: ${kind}`);
      await this.make(kind);
    }
  }

  /** After a failover that has lost writes, the journal continues on the new timeline. */
  private async keepJournal(client: QuorateClient, startRevision?: number): Promise<void> {
    const { options, journal } = this.ground;
    try {
      await journal.follow(client, startRevision);
    } catch (error) {
      if (!(error instanceof WatchCanceledError && options.faults.includes("failover"))) throw error;
      await this.keepJournal(client, Number(error.compactRevision));
    }
  }

  private async make(kind: TroubleKind): Promise<void> {
    const { world } = this.ground;
    const { link } = world;
    if (kind === "compact") return this.compact();
    if (kind === "restore") return this.restore();
    if (kind === "cut" || kind === "outage") {
      link.cut();
      const cutUs = this.dice.exponential(this.dice.pick([100_000, 2_000_000]));
      await world.pause(kind === "cut" ? cutUs : outageUs);
      if (this.ground.options.faults.includes("compact") && this.dice.chance(0.5)) await this.compact();
    }
    link.reset();
    link.heal();
  }

  private async compact(): Promise<void> {
    const { journal } = this.ground;
    journal.breaks++;
    await clientIn("a", this.ground).kv.compact(journal.revision, { timeoutMs: 1_000 }).catch(refused);
  }

  /**
   * The store is lost. It comes back from a backup, or an operator makes the same changes again from a journal in which one value is
   * wrong.
   */
  private async restore(): Promise<void> {
    const { world, journal } = this.ground;
    journal.isClosed = true;
    while (journal.isWriting) await world.pause(10_000);
    const isWhole = this.dice.chance(0.5);
    const revision = isWhole ? journal.revision : 1 + this.dice.below(journal.revision);
    const current = journal.stateAt(revision, copied);
    const wrongKey = this.dice.pick([...current.keys()]);
    const wrong =
      wrongKey === undefined
        ? undefined
        : journal.between(0, revision, copied).findLast(({ key }) => key === wrongKey);
    world.link.cut();
    journal.lost();
    const cluster = world.replace("a");
    const client = world.client("a", cluster.urls);
    await untilAnswered(world, () => client.kv.get(copied));
    await journal.repeat(client, revision, ({ revision: at, key, value }) =>
      isWhole && at === wrong?.revision && key === `${copied}${wrongKey}` ? `${value}!` : value,
    );
    void journal.follow(client);
    cluster.trouble();
    world.link.reset();
    world.link.heal();
    world.trace.event(`the store is back with revision ${revision}`);
  }
}

function refused(error: unknown): void {
  if (!(error instanceof QuorateClientError)) throw error;
}
