/**
 * Before a cluster takes writes after a start, it asks the clusters of the other place whether one of them was promoted meanwhile. If so,
 * it follows that one where --standby-of says so, and else refuses writes until somebody chooses. If nobody answers, it takes writes: a
 * standby never costs the first place its service.
 *
 * Only a start counts, in which no member has run on. A cluster that takes writes never begins to follow by itself, whatever flag was left.
 */
import type { Logger } from "../../base/logger.js";
import type { Standby } from "../../core/apply/standby.js";
import { ownServer } from "../../core/auth/caller.js";
import type { Clock } from "../../core/ports/clock.js";
import { commonPosition } from "../../core/timeline/history.js";
import type { Member } from "../../member/contract.js";
import { pause } from "../../member/pause.js";
import type { Rivals } from "./rivals.js";
import type { Source } from "./source.js";
import { beginToFollow, writeStep } from "./steps.js";

const caller = "extras/standby";
const lookMs = 50;
const retryMs = 500;
const compareMs = 5_000;
/** From the first leader on. A flag says that there should be another cluster, so it gets more time. */
const decisionMsMax = { withFlag: 3_000, without: 1_000 } as const;

export interface OpeningDeps {
  readonly member: Member;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly rivals: Rivals;
  readonly source: Pick<Source, "histories">;
  /** Those of --standby-of, or none. */
  readonly urls: readonly string[];
}

export class Opening {
  /** Why the flag has no effect; "" if it has one, or needs none. */
  problem = "";
  private readonly ended = new AbortController();

  constructor(private readonly deps: OpeningDeps) {}

  /** The clusters that are asked, while this member refuses writes; undefined: the store says who takes them. */
  get awaited(): readonly string[] | undefined {
    const { standby } = this;
    if (standby.isSettled || standby.isClosed || this.asked.length === 0) return undefined;
    return this.asked;
  }

  /** Never rejects. */
  async run(): Promise<void> {
    const { clock, urls } = this.deps;
    let untilMs = Number.POSITIVE_INFINITY;
    while (!this.ended.signal.aborted && !this.standby.isSettled) {
      const { leader } = this.deps.member.cluster;
      if (leader !== 0n && untilMs === Number.POSITIVE_INFINITY)
        untilMs = clock.monotonicMs() + (urls.length > 0 ? decisionMsMax.withFlag : decisionMsMax.without);
      const mustFollow = this.isNewStandby || this.hasHandedOver;
      const isLate = clock.monotonicMs() > untilMs && !mustFollow;
      if (isLate || (await this.isDecided().catch((error) => this.noteFailure(error))))
        this.standby.isSettled = true;
      else await pause(clock, this.hasHandedOver ? retryMs : lookMs);
    }
    this.problem = "";
    if (urls.length > 0) await this.compareData();
  }

  close(): void {
    this.ended.abort();
  }

  /** Another object after the store was replaced. */
  private get standby(): Standby {
    return this.deps.member.access.standby;
  }

  private get asked(): readonly string[] {
    return [...this.deps.urls, ...this.standby.relatives.flatMap(({ endpoints }) => endpoints)];
  }

  /** It has a flag and no data. So it waits for the other cluster, however long that takes. */
  private get isNewStandby(): boolean {
    const { member, urls } = this.deps;
    return urls.length > 0 && this.standby.histories.length === 0 && member.header().revision === 1;
  }

  /** It takes no writes, so it can wait for the cluster of the flag, too. Only that one knows when both parted. */
  private get hasHandedOver(): boolean {
    const { role } = this.standby;
    return this.deps.urls.length > 0 && role.kind === "handed over" && role.isFinal;
  }

  private noteFailure(error: unknown): false {
    if (this.hasHandedOver) this.problem = error instanceof Error ? error.message : String(error);
    return false;
  }

  /** A flag that was left from an earlier change is harmless. One that names a stranger is a mistake. */
  private async compareData(): Promise<void> {
    const { member, clock, logger, urls, source } = this.deps;
    const { signal } = this.ended;
    for (; !signal.aborted && !this.standby.isClosed; await pause(clock, compareMs)) {
      try {
        const theirs = await source.histories(signal);
        const own = { timelines: this.standby.histories, revision: member.header().revision };
        if (commonPosition(own, theirs) !== undefined) return;
        const text = `--standby-of ${urls.join(",")} has no effect, because this cluster has data of its own`;
        this.problem = `${text}; a standby begins with empty data directories`;
        logger.warn(caller, this.problem);
        return;
      } catch {}
    }
  }

  private async isDecided(): Promise<boolean> {
    const { member, urls } = this.deps;
    const { cluster, memberId } = member;
    if (this.standby.follows) return true;
    if (this.isNewStandby) {
      await beginToFollow(this.deps, { endpoints: urls }, ownServer);
      return this.standby.follows;
    }
    if (cluster.leader === 0n) return false;
    if (await cluster.isSettled()) return true;
    if (cluster.leader !== memberId) return false;
    await member.requests.linearize(ownServer);
    // Not before: the newest entries of the log may be the first that name another cluster.
    if (this.asked.length === 0) return true;
    if (this.hasHandedOver) await this.followAgain();
    if (this.standby.isClosed) return true;
    const ofHistory = this.standby.histories.at(-1)?.id ?? "";
    const successor = await this.deps.rivals.findSuccessor(this.asked);
    if (successor === "silent") return false;
    if (successor.length > 0) await this.yieldTo(successor, ofHistory);
    return true;
  }

  /** `successor`: the client URLs of a cluster that was promoted from `ofHistory` while this one was away. */
  private async yieldTo(successor: readonly string[], ofHistory: string): Promise<void> {
    const { member, logger, urls } = this.deps;
    // First, because an old member or a silent one can delay the other entry.
    const value = { successors: [...successor], id: "", isFinal: true, atMs: 0n, ofHistory };
    await writeStep(member, { $case: "handOver", value }, ownServer);
    const isChosen = urls.length > 0;
    logger.warn(caller, "another cluster has taken the place of this one while it was away", {
      successor,
      advice: isChosen ? "it follows that one now" : `quorate standby follow ${successor.join(",")}`,
    });
    if (isChosen) await this.followAgain();
  }

  private async followAgain(): Promise<void> {
    const { urls, source } = this.deps;
    const theirs = await source.histories(this.ended.signal);
    await beginToFollow(this.deps, { endpoints: urls, theirs }, ownServer);
  }
}
