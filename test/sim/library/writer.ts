/** A program beside the members that changes some keys all the time, also while the others are cut off. */
import { del, put, QuorateClientError, type RequestOp } from "../../../src/client/index.js";
import { Dice } from "../../support/dice.js";
import { clientIn, copied, type Ground } from "./ground.js";

const keys = ["a", "b", "c", "d", "e", "f"];
const largeBytes = 20_000;
const thinkUs = 60_000;
const timeoutMs = 1_000;

export class Writer {
  answered = 0;
  private readonly dice: Dice;
  private stopped = false;
  private written = 0;

  constructor(private readonly ground: Ground) {
    this.dice = Dice.of(ground.options.seed, "writer");
  }

  stop(): void {
    this.stopped = true;
  }

  async run(): Promise<void> {
    const { world, journal } = this.ground;
    const client = clientIn("a", this.ground);
    let rare = this.rareChanges();
    while (!this.stopped) {
      await world.pause(this.dice.exponential(thinkUs));
      if (journal.isClosed) continue;
      journal.isWriting = true;
      try {
        const answer = await client
          .txn()
          .then(...this.changes(), ...rare)
          .commit({ timeoutMs });
        this.answered++;
        rare = [];
        journal.acknowledged = Math.max(journal.acknowledged, Number(answer.header!.revision));
      } catch (error) {
        if (!(error instanceof QuorateClientError)) throw error;
      } finally {
        journal.isWriting = false;
      }
    }
  }

  /** In half of the runs with copies, most of the data never changes. So it shows if a copy reads it again. */
  private rareChanges(): readonly RequestOp[] {
    if (this.ground.options.subject !== "copies" || this.dice.chance(0.5)) return [];
    return keys.map((key) => put(`${copied}${key}-large`, "v".repeat(largeBytes)));
  }

  /** One to all keys. The marker changes each time, so that each answered transaction has a revision. */
  private changes(): readonly RequestOp[] {
    const { dice } = this;
    const share = dice.pick([0.1, 0.1, 0.3, 1]);
    const value = String(++this.written);
    const changed = keys.filter(() => dice.chance(share));
    const change = (key: string): RequestOp =>
      dice.chance(0.2) ? del(`${copied}${key}`) : put(`${copied}${key}`, value);
    return [...changed.map(change), put("marker", value)];
  }
}
