/** Puts what a standby lacks of the store into its log, part by part, so that all its members get the same. */
import type { Random } from "../../base/prng.js";
import { draw48Bits } from "../../base/prng.js";
import { authPrefix } from "../../core/auth/records.js";
import type { StandbyTakeHead, StandbyTakeResponse, StoreRecord, StoreRevision } from "../../gen/quorate.js";
import type { StandbyStep } from "./steps.js";

/** Sorts after all keys of records, which are ASCII. */
const endOfKeys = "\x7f";

export class StoreReceiver {
  private part: bigint;
  private readonly records: StoreRecord[][] = [];
  private hasRevisions = false;
  /** The changes of the newest main revision so far, of which more may come. */
  private pending: StoreRevision[] = [];

  constructor(
    private readonly write: (steps: readonly StandbyStep[]) => Promise<void>,
    random: Random,
  ) {
    this.part = BigInt(1 + draw48Bits(random));
  }

  /**
   * `answers` begins with the answer after `head`. Errors: those of the answers. What was taken before is of use for the next attempt.
   */
  async take(head: StandbyTakeHead, answers: AsyncIterable<StandbyTakeResponse>): Promise<void> {
    await this.write([{ $case: "takeBegun", value: { ...head, firstPart: this.part } }]);
    for await (const answer of answers) {
      if (answer.records.length > 0) this.records.push(answer.records);
      if (answer.revisions.length > 0) await this.takeRevisions(answer.revisions);
      if (!answer.isLast) continue;
      await this.writeRevisions(this.pending);
      await this.writeRecords(true);
      await this.write([{ $case: "taken", value: { ...head, firstPart: this.part } }]);
      return;
    }
    throw new Error("the primary has not sent all of its store");
  }

  /** A part ends with a whole revision: reads see it, and another attempt may continue from there. */
  private async takeRevisions(revisions: readonly StoreRevision[]): Promise<void> {
    const all = [...this.pending, ...revisions];
    const newest = all.at(-1)!.main;
    const end = all.findIndex(({ main }) => main === newest);
    this.pending = all.slice(end);
    await this.writeRevisions(all.slice(0, end));
  }

  private async writeRevisions(revisions: StoreRevision[]): Promise<void> {
    if (!this.hasRevisions) {
      // A deleted user must not read the later keys, and keys can only be attached to leases that are there.
      await this.writeRecords(true, authPrefix);
      await this.writeRecords(false);
    }
    this.hasRevisions = true;
    if (revisions.length === 0) return;
    const revision = revisions.at(-1)!.main;
    await this.write([{ $case: "revisions", value: { part: this.part++, revisions, revision } }]);
  }

  private async writeRecords(isExact: boolean, prefix = ""): Promise<void> {
    let from = prefix;
    const found = this.records
      .map((records) => records.filter(({ key }) => key.startsWith(prefix)))
      .filter((records) => records.length > 0);
    const parts = found.length === 0 ? [[]] : found;
    for (const [at, records] of parts.entries()) {
      const to = at === parts.length - 1 ? prefix + endOfKeys : records.at(-1)!.key;
      await this.write([{ $case: "records", value: { part: this.part++, records, from, to, isExact } }]);
      from = `${to}\0`;
    }
  }
}
