/** The commands that change a cluster's role: `standby promote`, `follow` and `resume`. Each can be repeated, at any member. */
import type { Revision } from "../../base/brand.js";
import { refusalError } from "../../base/etcd/errors.js";
import { shell } from "../../base/text/printed-text.js";
import type { QuorateClient } from "../../client/client.js";
import { QuorateClientError } from "../../client/errors.js";
import { type Caller, withoutCancel } from "../../core/auth/caller.js";
import { writesElsewhere } from "../../core/timelines/errors.js";
import { areRelated } from "../../core/timelines/precedence.js";
import type { Timeline } from "../../core/timelines/timelines.js";
import {
  type StandbyBeginRequest,
  type StandbyBeginResponse,
  StandbyDefinition,
  type StandbyHandOverRequest,
  type StandbyHandOverResponse,
  type StandbyPromoteRequest,
  type StandbyPromoteResponse,
} from "../../gen/quorate.js";
import { randomId } from "../../member/cluster/timelines.js";
import { administration } from "../../net/api/call-row.js";
import { generatedHeader } from "../../net/api/header.js";
import { type ServiceMethod, unary } from "../../net/api/service.js";
import type { Conditions } from "./conditions.js";
import { DirectorySource } from "./directory-source.js";
import { divergedRevision } from "./divergence.js";
import { adopts, type Fence, hasReplaced, type SiteState } from "./fence.js";
import { standbyLimits } from "./limits.js";
import { promoteByForce, promoteWithGap, type TimelineDeps } from "./new-timeline.js";
import { isOtherTimeline, otherPrimaryAmong, tryLogin, withRemedy } from "./other-site.js";
import type { StandbyPorts } from "./ports.js";
import { nameTimeline } from "./primary.js";
import type { Probe } from "./probe.js";
import type { Replicator } from "./replicator.js";
import type { RoleMachine } from "./role-machine.js";
import type { Source } from "./source.js";
import type { StandbyStatus } from "./status.js";
import { beginToFollow, clientUrlsOf, writeRoleStep, writeStep } from "./steps.js";
import type { Switchover } from "./switchover.js";

/** The timeout of each call to the other cluster. */
const timeoutMs = 3_000;

interface CommandsDeps extends TimelineDeps, Pick<StandbyPorts, "connect"> {
  readonly conditions: Conditions;
  readonly roles: RoleMachine;
  readonly source: Source;
  readonly own: () => SiteState;
  readonly fence: Pick<Fence, "nextTimelineId">;
  readonly probe: Pick<Probe, "ask">;
  readonly status: Pick<StandbyStatus, "lag">;
  readonly replicator: Pick<Replicator, "primaryRevision">;
  readonly switchover: Pick<Switchover, "demotePrimary">;
}

export class StandbyCommands {
  /** `isPractice`: --standby-practice. */
  constructor(
    private readonly options: { readonly isPractice: boolean },
    private readonly deps: CommandsDeps,
  ) {}

  get methods(): readonly ServiceMethod[] {
    const row = { ...administration, limited: false } as const;
    return [
      unary(StandbyDefinition, "standbyPromote", {
        json: ["standby/promote"],
        ...row,
        handle: (request, caller) => this.promote(request, caller),
      }),
      unary(StandbyDefinition, "standbyBegin", {
        json: ["standby/begin"],
        ...row,
        handle: (request, caller) => this.follow(request, caller),
      }),
      unary(StandbyDefinition, "standbyHandOver", {
        json: ["standby/hand-over"],
        ...row,
        handle: (request, caller) => this.switchOver(request, caller),
      }),
    ];
  }

  private async promote(
    { afterLastWrite, isPractice, force = false }: StandbyPromoteRequest,
    caller: Caller,
  ): Promise<StandbyPromoteResponse> {
    const { member, fence, status, replicator, switchover } = this.deps;
    if (force && (afterLastWrite || isPractice))
      throw refusalError(
        "InvalidArgument",
        "--force cannot be combined with --after-last-write or --practice",
      );
    await member.requests.linearize(caller);
    const { follows, isPartial } = member.access.standby;
    if (isPartial)
      throw refusalError("FailedPrecondition", "this standby has not completed its full resync yet");
    if (!follows && force) return this.promoteAgain(caller);
    // Somebody else has typed it too, or the answer was lost.
    if (!follows) return this.promotedBefore();
    if (this.options.isPractice && afterLastWrite)
      throw refusalError(
        "FailedPrecondition",
        "a copy with --standby-practice must not end the writes of the primary",
      );
    if (isPractice || this.options.isPractice) return this.promoteDrill(caller);
    if (afterLastWrite) {
      if (!(await switchover.demotePrimary(caller))) return this.promotedBefore();
      const value = { history: fence.nextTimelineId(), firstRevision: 0n, isPractice: false };
      await writeStep(member, { $case: "promotion", value }, withoutCancel(caller));
    } else {
      const revision = Math.max(member.header().revision, replicator.primaryRevision);
      await promoteWithGap(
        this.deps,
        fence.nextTimelineId(),
        { revision, ageMs: status.lag().ageMs },
        caller,
      );
    }
    return this.promoted({ wasPromoted: false });
  }

  /** Gives a cluster that is no standby the latest promotion. */
  private async promoteAgain(caller: Caller): Promise<StandbyPromoteResponse> {
    const { member, clock, roles, fence, probe, own } = this.deps;
    if (roles.role.kind === "joining")
      throw refusalError("FailedPrecondition", "this standby has no data yet");
    await nameTimeline(this.deps);
    // The other sites' promotions count as earlier then, whatever their clocks say.
    await probe.ask();
    const { rivals } = own().status;
    const known = { revision: member.header().revision, ageMs: 0 };
    await promoteByForce(this.deps, fence.nextTimelineId(), known, caller);
    roles.dispatch({ type: "verified" });
    // Another primary that does not know this cluster continues. On the list, it is reported until it follows.
    if (rivals.some((url) => !roles.sites.flat().includes(url))) await nameTimeline(this.deps, rivals);
    return { ...this.promoted({ wasPromoted: false }), timeMs: BigInt(Math.round(clock.nowMs())) };
  }

  /** Succeeds only at a cluster that accepts writes. */
  private async promotedBefore(): Promise<StandbyPromoteResponse> {
    const { member, conditions, roles } = this.deps;
    await conditions.until(() => roles.role.kind !== "fenced", { limitMs: 1.5 * standbyLimits.fenceMsMax });
    const { isDemoted, others, timelines } = member.access.standby;
    const nothing = "this cluster follows no other one, so there is nothing to promote";
    const resume = "to let it accept writes again: quorate standby resume";
    if (isDemoted)
      throw refusalError(
        "FailedPrecondition",
        `${nothing}; it has handed over to ${others.join(",")}; ${resume}`,
      );
    if (roles.role.kind === "fenced")
      throw refusalError("FailedPrecondition", `${nothing}; it still asks whether it was replaced`);
    const force = "to make it win against another primary, whose diverged writes are then lost: --force";
    if (!roles.acceptsWrites || !wasPromoted(timelines))
      throw refusalError("FailedPrecondition", `${nothing}; ${force}`);
    return this.promoted({ wasPromoted: true });
  }

  /** The copy becomes a standalone cluster. The primary continues with its other standbys, and forgets this one. */
  private async promoteDrill(caller: Caller): Promise<StandbyPromoteResponse> {
    const { member, source, random } = this.deps;
    const { timelines, logPosition } = member.access.standby;
    const left = clientUrlsOf(member);
    const value = { history: randomId(random), firstRevision: 0n, isPractice: true };
    // First, while the connection is in use.
    await source.confirm?.({ history: timelines.at(-1)?.id ?? "", revision: 0n, left }).catch(() => {});
    await writeRoleStep(member, { $case: "promotion", value }, caller);
    const header = generatedHeader(member);
    return { header, revision: header.revision, timeMs: BigInt(logPosition.timeMs), wasPromoted: false };
  }

  private promoted(how: { readonly wasPromoted: boolean }): StandbyPromoteResponse {
    const { member } = this.deps;
    const ended = member.access.standby.timelines.at(-2);
    const [revision, timeMs] = [ended?.lastRevision ?? 0n, ended?.endedMs ?? 0n];
    return { header: generatedHeader(member), revision, timeMs, ...how };
  }

  private async follow({ endpoints }: StandbyBeginRequest, caller: Caller): Promise<StandbyBeginResponse> {
    const { member, roles, connect, own } = this.deps;
    if (endpoints.length === 0)
      throw refusalError("InvalidArgument", "name the client URLs of a cluster to follow");
    await member.requests.linearize(caller);
    try {
      await using other = connect(endpoints);
      await tryLogin(other, timeoutMs);
      const status = await other.standby.status({ timeoutMs });
      const { role, histories, others } = status;
      if (role === "standby") throw writesElsewhere({ others, follows: true });
      await this.checkDirectory(histories);
      this.checkRelated(histories);
      const { history } = member.timelines;
      // No client of the primary has seen the revisions of a drill.
      const diverged = this.options.isPractice ? undefined : divergedRevision(histories, member);
      const mayLoseWrites =
        !member.access.standby.isReadOnly || isOtherTimeline(histories, history.timelines);
      const chosenTimeline = mayLoseWrites ? histories.at(-1)?.id : undefined;
      const urls = clientUrlsOf(member);
      const site = { status, urls: endpoints };
      // It may learn at any moment that it was replaced, and then both would stop. So it stops now, and resumes on a timeline that wins.
      const mustStop =
        role === "active" &&
        roles.role.kind === "primary" &&
        (hasReplaced(own(), site) || adopts(own(), site));
      if (mustStop) await other.standby.handOver(urls, { timeoutMs });
      // Before clients are sent there. The few writes that come meanwhile fall into the gap, too.
      else if (role === "active") await reportDiverged(other, diverged);
      await beginToFollow(this.deps, { endpoints, theirs: histories, chosenTimeline }, caller);
      // It had handed over to this cluster, which is now its standby.
      if (mustStop || (role === "handed over" && others.some((url) => urls.includes(url)))) {
        await other.standby.handOver([], { force: true, timeoutMs });
        await reportDiverged(other, diverged);
      }
      return { header: generatedHeader(member) };
    } catch (error) {
      if (!(error instanceof QuorateClientError)) throw error;
      throw refusalError("FailedPrecondition", `the cluster at ${endpoints.join(",")}: ${withRemedy(error)}`);
    }
  }

  /** The source is chosen at the start, and a resync from the backups of another timeline would roll the store back. */
  private async checkDirectory(theirs: readonly Timeline[]): Promise<void> {
    const { source } = this.deps;
    if (!(source instanceof DirectorySource)) return;
    const id = await source.newestTimelineId();
    if (id === undefined || id !== theirs.at(-1)?.id)
      throw refusalError(
        "FailedPrecondition",
        "--standby-of names a directory without current backups of that cluster; wait for them, or restart the members without the flag",
      );
  }

  private checkRelated(theirs: readonly Timeline[]): void {
    const { member } = this.deps;
    const own = member.timelines.history;
    const isSame = !member.access.standby.isReadOnly && theirs.at(-1)?.id === own.timelines.at(-1)?.id;
    if (isSame && theirs.length > 0) throw refusalError("InvalidArgument", "a cluster cannot follow itself");
    if (own.revision > 1 && !areRelated(theirs, own.timelines))
      throw refusalError(
        "FailedPrecondition",
        "both clusters have data of their own; a standby of another cluster begins with empty data directories",
      );
  }

  /** A step of a switchover, a demotion by an operator, or `standby resume`. */
  private async switchOver(
    request: StandbyHandOverRequest,
    caller: Caller,
  ): Promise<StandbyHandOverResponse> {
    const { member, clock, roles, fence } = this.deps;
    const { successors, id, isFinal, force = false } = request;
    const isResume = successors.length === 0 && id === "";
    await nameTimeline(this.deps);
    if (isResume && !force && !roles.acceptsWrites) await this.checkNoOtherPrimary();
    if (isResume && roles.role.kind === "demoted") {
      // The other cluster may have given out the next revisions.
      await promoteWithGap(
        this.deps,
        fence.nextTimelineId(),
        { revision: member.header().revision, ageMs: 0 },
        caller,
      );
    } else {
      const value = { successors, id, isFinal, atMs: BigInt(clock.nowMs()), ofHistory: "" };
      await writeStep(member, { $case: "handOver", value }, caller);
    }
    if (isResume) roles.dispatch({ type: "verified" });
    return { header: generatedHeader(member), index: BigInt(member.log.applied) };
  }

  /** A site that does not answer is lost, for all that the operator and this cluster know. */
  private async checkNoOtherPrimary(): Promise<void> {
    const { member, probe } = this.deps;
    const other = otherPrimaryAmong(await probe.ask(), member.access.standby.timelines).join(",");
    if (other === "") return;
    const advice = shell`to make this one its standby: quorate standby follow ${other}`;
    const text = `the cluster at ${other} is a primary, so resuming here would cause a split brain`;
    throw refusalError("FailedPrecondition", `${text}; ${advice}; to resume anyway: --force`);
  }
}

/** A timeline that a restore or a resume has ended has no time at its end. */
function wasPromoted(timelines: readonly Timeline[]): boolean {
  return (timelines.at(-2)?.endedMs ?? 0n) !== 0n;
}

/** The other cluster then continues above the revisions that clients have seen here (new-timeline.ts). */
async function reportDiverged(other: QuorateClient, revision: Revision | undefined): Promise<void> {
  if (revision === undefined) return;
  await other.standby.confirm(
    { history: "", revision: 0n, left: [], divergedRevision: BigInt(revision) },
    { timeoutMs },
  );
}
