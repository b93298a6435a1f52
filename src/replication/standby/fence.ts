/**
 * The fencing rule (docs/recover/fencing.md): a site stops accepting writes when it learns that a related site has replaced its timeline
 * (core/replication/precedence.ts). Nothing else demotes it. probe.ts is how it learns that.
 */
import type { EpochMs } from "../../base/brand.js";
import { shell } from "../../base/printed-text.js";
import { ownServer } from "../../core/auth/caller.js";
import {
  compareTimelines,
  descendsFrom,
  isOlderCopy,
  lastPromotionMs,
  mayHaveResumed,
  promotionId,
} from "../../core/replication/precedence.js";
import { isNamed, positionOf, type Timeline } from "../../core/replication/timelines.js";
import type { StandbyStatusResponse } from "../../gen/quorate.js";
import { randomId } from "../../member/timelines.js";
import type { TimelineDeps } from "./new-timeline.js";
import { writeStep } from "./steps.js";

/** What a member says of its cluster, and the client URLs of that cluster. */
export interface SiteState {
  readonly status: StandbyStatusResponse;
  readonly urls: readonly string[];
  /** True if it was heard when this whole cluster returned from a stop, a freeze or a lost quorum. */
  readonly isAfterOutage?: boolean;
}

/** True if `other` proves that `site` must not accept writes. Two primaries never prove it to each other. */
export function replaces(
  { status: other, isAfterOutage }: SiteState,
  { status: own, urls }: SiteState,
): boolean {
  const order = compareTimelines(other.histories, own.histories);
  // The cluster may have reached itself, at a member that does not know the name of its restored timeline yet.
  const isItself = other.header?.clusterId === own.header?.clusterId && !isNamed(other.histories);
  if (own.role === "standby" || order === 0 || (isItself && !own.yields)) return false;
  const isSuccessor = descendsFrom(other.histories, own.histories);
  // A copy is the recovery of this site only if this site was away. Beside one that serves, it is a split brain for an operator.
  // It must also be alive: the standby of this site still has a copy that was restored here and then given up.
  const isAlive = other.role === "active" || other.firstRevision > 0n;
  const mayBeLost = own.yields || (isAfterOutage === true && isSuccessor && isAlive);
  if (!mayBeLost && isOlderCopy(other.histories, own.histories)) return false;
  if (!own.yields && mayHaveResumed(own.histories, other.histories)) return false;
  if (other.role === "active") {
    const yielding = Number(own.yields) - Number(other.yields);
    return (compareTimelines(claimed(other), claimed(own)) || yielding || order) > 0;
  }
  // A site that accepts no writes testifies for a third one. What it has of this site before a restore is no evidence.
  if (compareTimelines(claimed(other), own.histories) <= 0) return false;
  // The list is empty for a caller without a login (status.ts). That of a standby also has the URLs of a flag that was left behind.
  const third = other.others.filter((url) => !urls.includes(url));
  if (third.length === 0) return false;
  if (other.role === "standby") return other.timeMs > 0n && (isSuccessor || other.firstRevision > 0n);
  return third.length === other.others.length;
}

function claimed({ histories, yields }: StandbyStatusResponse): readonly Timeline[] {
  return yields ? histories.slice(0, -1) : histories;
}

export interface FenceDeps extends TimelineDeps {
  readonly own: () => SiteState;
}

export class Fence {
  /** Kept until the demotion is in the log, which needs a quorum. */
  private evidence: SiteState | undefined;
  private demotion: Promise<void> | undefined;
  private latestPromotionMs: EpochMs = 0;

  constructor(private readonly deps: FenceDeps) {}

  /** The id of a timeline that replaces all those that this member has heard of. */
  nextTimelineId(): string {
    const { member, clock, random } = this.deps;
    const afterMs = Math.max(this.latestPromotionMs, lastPromotionMs(member.access.standby.timelines));
    return promotionId(randomId(random), clock.nowMs(), afterMs);
  }

  /** Errors: as of `demoteIfReplaced`. */
  async learn(other: SiteState): Promise<void> {
    const own = this.deps.own();
    if (compareTimelines(other.status.histories, own.status.histories) > 0)
      this.latestPromotionMs = Math.max(this.latestPromotionMs, lastPromotionMs(other.status.histories));
    if (other.urls.length > 0 && replaces(other, own)) this.evidence = other;
    await this.demoteIfReplaced();
  }

  /** Errors: as of `Requests.propose`; FailedPrecondition if the log had a newer timeline than this member. */
  async demoteIfReplaced(): Promise<void> {
    const { member, own } = this.deps;
    if (this.evidence === undefined) return;
    if (member.access.standby.role.kind === "demoted" || !replaces(this.evidence, own())) {
      this.evidence = undefined;
      return;
    }
    this.demotion ??= this.demote(this.evidence).finally(() => {
      this.demotion = undefined;
    });
    await this.demotion;
  }

  private async demote({ status, urls }: SiteState): Promise<void> {
    const { member, clock, logger, own } = this.deps;
    const ownUrls = own().urls;
    const named = (status.role === "active" ? urls : status.others).filter((url) => !ownUrls.includes(url));
    const successors = named.length > 0 ? named : [...urls];
    const ofHistory = positionOf(member.timelines.history).timeline;
    const value = { successors, id: "", isFinal: true, atMs: BigInt(Math.round(clock.nowMs())), ofHistory };
    await writeStep(member, { $case: "handOver", value }, ownServer);
    logger.warn("extras/standby", "demoted this cluster, because another site has replaced it", {
      successor: successors,
      advice: shell`unless --standby-of does it: quorate standby follow ${successors.join(",")}`,
    });
  }
}
