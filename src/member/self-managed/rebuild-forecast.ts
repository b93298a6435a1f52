/**
 * Says in advance what would stop a rebuild. Any voter may lead when a disk is lost. So each one puts the request that each other voter
 * would send through the leader's checks. It assumes that the rest are connected, because a member that is down is reported anyway.
 */
import type { MemberId } from "../../base/brand.js";
import { isStoreError } from "../../base/etcd/errors.js";
import { hasJoined } from "../../core/identity/origin.js";
import { type MemberRecord, votersOf } from "../../core/membership/member-record.js";
import type { AnswerOf } from "../../core/ports/peer-rpcs.js";
import { type Blocker, withoutAuto } from "../../core/self-managed/blockers.js";
import { joinStep } from "../../core/self-managed/leader-steps.js";
import { isAutomatic } from "../../core/self-managed/size.js";
import { askOthers } from "../cluster/ask-others.js";
import type { Joins } from "./joins.js";
import {
  failureReason,
  type ManagedLog,
  type SelfManagedDeps,
  type SelfManagedOptions,
} from "./managed-log.js";
import { storedUrlBlocker } from "./stored-urls.js";

export class RebuildForecast {
  /** The blockers that the last check found, each reason once. */
  blockers: readonly Blocker[] = [];
  /** What each peer has answered last, and when it was asked. A member of etcd tells nothing. */
  private readonly told = new Map<
    MemberId,
    { readonly atMs: number; readonly flags?: AnswerOf<"joinFlags"> }
  >();

  constructor(
    private readonly options: SelfManagedOptions,
    private readonly deps: SelfManagedDeps & { readonly log: ManagedLog; readonly joins: Joins },
  ) {}

  async look(): Promise<void> {
    const { cluster, joins } = this.deps;
    await this.askNewLinks();
    // A file that cannot be read is reported as such, if that lasts.
    const certificate = await joins.certificateBlocker().catch(() => undefined);
    const voters = votersOf(cluster.members()).filter(hasJoined);
    const others = voters.filter(({ id }) => id !== this.options.memberId);
    const mayLead = others.length < voters.length;
    const found = (mayLead ? others : [])
      .flatMap((lost) => [this.flagsBlocker(lost), certificate, this.changeBlocker(lost)])
      .concat(this.ownBlocker())
      .filter((blocker) => blocker !== undefined);
    this.blockers = [...new Map(found.map((blocker) => [blocker.reason, blocker])).values()];
  }

  /** Flags change only with a restart, which ends the link. */
  private async askNewLinks(): Promise<void> {
    const { cluster, peers, clock } = this.deps;
    const { memberId, requestTimeoutMs } = this.options;
    const atMs = clock.monotonicMs();
    const members = cluster.members().filter(({ id }) => {
      const [{ isActive, activeMs }, told] = [peers.about(id), this.told.get(id)];
      return isActive && (told === undefined || told.atMs < atMs - activeMs);
    });
    for (const heard of await askOthers("joinFlags", undefined, requestTimeoutMs, {
      memberId,
      members,
      peers,
    })) {
      if (heard.answer !== "silent") this.told.set(heard.id, { atMs, flags: heard.answer });
      else if (isStoreError(heard.error, "NotCapable")) this.told.set(heard.id, { atMs });
    }
  }

  /** Only a member knows its own flags. Without a leader, its URL cannot be updated, and the lost quorum is reported. */
  private ownBlocker(): Blocker | undefined {
    const { core, cluster, port } = this.deps;
    const own = core.state.membership.member(this.options.memberId);
    return own && hasJoined(own) && !cluster.isWithoutLeader ? storedUrlBlocker(own, port) : undefined;
  }

  private flagsBlocker({ id, name, peerUrls }: MemberRecord): Blocker | undefined {
    const { isAuto = true, token = this.deps.port.token } = this.told.get(id)?.flags ?? {};
    if (!isAuto) return { cause: "flags", reason: `${name} ${withoutAuto}` };
    return this.deps.joins.flagsBlocker({ token, peerUrls });
  }

  private changeBlocker(lost: MemberRecord): Blocker | undefined {
    const { log, decisions } = this.deps;
    const { id, name, peerUrls } = lost;
    const view = { ...log.view(), isReachable: (other: MemberId) => other !== id };
    // The cluster ends its own changes by itself.
    if (view.record.isShrinking || view.members.some((member) => isAutomatic(member, view))) return undefined;
    const step = joinStep({ name, peerUrls, disk: "empty", formerId: 0n, nonce: "" }, view, () => true);
    if (step.kind === "wait") return { cause: "members", reason: step.reason };
    // With a greater size, the missing members are reported.
    if (votersOf(view.members).length === 2 && view.record.size <= 2)
      return { cause: "members", reason: "one of two voters is no quorum" };
    return (
      blockerOf("release", () => log.checkPrograms()) ??
      blockerOf("members", () => decisions.checkLearners({ kind: "repair", id, peerUrls }))
    );
  }
}

function blockerOf(cause: Blocker["cause"], check: () => void): Blocker | undefined {
  try {
    check();
    return undefined;
  } catch (error) {
    return { cause, reason: failureReason(error) };
  }
}
