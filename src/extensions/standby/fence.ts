/**
 * The fencing rule (docs/reference/standby.md): a site stops only for a later promotion (core/timelines/precedence.ts), heard from a site
 * on its own list. Beside that, a site that was restored to be a standby becomes one. probe.ts is how a site hears of others.
 */
import type { EpochMs } from "../../base/brand.js";
import { shell } from "../../base/text/printed-text.js";
import { ownServer } from "../../core/auth/caller.js";
import {
  areRelated,
  descendsFrom,
  hasAllWrites,
  lastPromotionMs,
  promotionId,
  supersedes,
} from "../../core/timelines/precedence.js";
import { type History, isNamed, positionOf } from "../../core/timelines/timelines.js";
import type { StandbyStatusResponse } from "../../gen/quorate.js";
import { randomId } from "../../member/cluster/timelines.js";
import type { TimelineDeps } from "./new-timeline.js";
import { isOtherTimeline } from "./other-site.js";
import type { RoleMachine } from "./role-machine.js";
import { beginToFollow, writeStep } from "./steps.js";

/** What a member says of its cluster, and the client URLs of that cluster. */
export interface SiteState {
  readonly status: StandbyStatusResponse;
  readonly urls: readonly string[];
}

/** True if `other` has, or testifies to, a promotion for which `site` must stop. Two primaries never prove that to each other. */
export function hasReplaced({ status: other }: SiteState, { status: own, urls }: SiteState): boolean {
  if (own.role === "standby" || !supersedes(other.histories, own.histories)) return false;
  if (other.role === "active") return true;
  // A site that accepts no writes testifies for a third one. What it has of this site before a restore is no evidence.
  const isSuccessor = descendsFrom(other.histories, own.histories);
  // The list is empty for a caller without a login (status.ts). That of a standby also has the URLs of a flag that was left behind.
  const third = other.others.filter((url) => !urls.includes(url));
  if (third.length === 0) return false;
  if (other.role === "standby") return other.timeMs > 0n && (isSuccessor || other.firstRevision > 0n);
  return third.length === other.others.length;
}

/** True if `site` was restored to be a standby, and `other` is a primary that has all its data. */
export function adopts({ status: other }: SiteState, { status: own }: SiteState): boolean {
  if (!own.yields || own.role !== "active" || other.role !== "active") return false;
  // The cluster may have reached itself, at a member that does not know the name of its restored timeline yet.
  const mayBeItself = other.header?.clusterId === own.header?.clusterId && !isNamed(other.histories);
  if (mayBeItself || !isOtherTimeline(other.histories, own.histories) || !covers(other, own)) return false;
  if (!other.yields || !covers(own, other)) return true;
  // Both have the same data, and each names the other. Their random ids decide, so that only one follows.
  const areNamed = isNamed(other.histories) && isNamed(own.histories);
  return areNamed && other.histories.at(-1)!.id > own.histories.at(-1)!.id;
}

function covers(one: StandbyStatusResponse, other: StandbyStatusResponse): boolean {
  return hasAllWrites(historyOf(one), historyOf(other)) && !supersedes(other.histories, one.histories);
}

function historyOf({ histories, header }: StandbyStatusResponse): History {
  return { timelines: histories, revision: Number(header?.revision ?? 0n) };
}

interface FenceDeps extends TimelineDeps {
  readonly roles: Pick<RoleMachine, "sites" | "flaggedSite">;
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
    if (areRelated(other.status.histories, this.deps.member.access.standby.timelines))
      this.latestPromotionMs = Math.max(this.latestPromotionMs, lastPromotionMs(other.status.histories));
    if (this.verdictOn(other) !== "continue") this.evidence = other;
    await this.demoteIfReplaced();
  }

  /** Errors: as of `Requests.propose`; FailedPrecondition if the log had a newer timeline than this member. */
  async demoteIfReplaced(): Promise<void> {
    const { evidence } = this;
    if (evidence === undefined) return;
    const verdict = this.verdictOn(evidence);
    if (verdict === "continue") {
      this.evidence = undefined;
      return;
    }
    this.demotion ??= (verdict === "stop" ? this.demote(evidence) : this.follow(evidence)).finally(() => {
      this.demotion = undefined;
    });
    await this.demotion;
  }

  private verdictOn(other: SiteState): "continue" | "stop" | "follow" {
    const { member, roles, own } = this.deps;
    const isAt = (urls: readonly string[]): boolean => urls.some((url) => other.urls.includes(url));
    if (member.access.standby.role.kind === "demoted") return "continue";
    if (roles.sites.some(isAt) && hasReplaced(other, own())) return "stop";
    return isAt(roles.flaggedSite) && adopts(other, own()) ? "follow" : "continue";
  }

  private async follow(other: SiteState): Promise<void> {
    const { member, logger } = this.deps;
    // This member may not have applied a client's write yet. One that comes later makes the standby wait (divergence.ts).
    await member.requests.linearize(ownServer);
    if (this.verdictOn(other) !== "follow") return;
    await beginToFollow(this.deps, { endpoints: other.urls, theirs: other.status.histories }, ownServer);
    logger.info("extras/standby", "follows the primary, which has all data of this restored cluster", {
      of: other.urls,
    });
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
      advice: shell`to make it a standby, which moves the writes that only it has into a file: quorate standby follow ${successors.join(",")}`,
    });
  }
}
