/**
 * The tasks by which a member verifies its stored role: after a start, and after a long time without a leader (transition.ts).
 *
 * A fenced primary asks the other site whether it was promoted meanwhile. If so, the cluster is demoted. If nobody answers, it accepts
 * writes again: a lost standby never costs the primary its service. A TLS error is not silence, because a server is there. The fence
 * then stays until that site answers, a standby connects, or an operator runs `standby resume`.
 */
import { AssertionError } from "../../base/assert.js";
import { LoggedReasons } from "../../base/logged-reasons.js";
import type { Logger } from "../../base/logger.js";
import { shell } from "../../base/printed-text.js";
import { ownServer } from "../../core/auth/caller.js";
import type { Clock } from "../../core/ports/clock.js";
import { commonPosition } from "../../core/replication/timelines.js";
import type { Member } from "../../member/contract.js";
import type { Conditions } from "./conditions.js";
import { primaryAmong, survey, withRemedy } from "./other-site.js";
import type { StandbyPorts } from "./ports.js";
import type { RoleMachine } from "./role-machine.js";
import type { Source } from "./source.js";
import { beginToFollow, writeStep } from "./steps.js";

const caller = "extras/standby";
const retryMs = { first: 50, max: 500, flag: 5_000 } as const;
/** How long the other site may stay silent. A flag says that there should be one, so it gets more time. */
const silentMsMax = { withFlag: 3_000, without: 750 } as const;

export interface VerificationDeps extends Pick<StandbyPorts, "connect"> {
  readonly member: Member;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly conditions: Conditions;
  readonly roles: Pick<RoleMachine, "dispatch" | "otherSites">;
  readonly source: Pick<Source, "timelines" | "leave">;
  /** True if a standby that is no drill replicates from this member. */
  readonly hasStandby: () => boolean;
  /** Those of --standby-of. */
  readonly urls: readonly string[];
}

export class Verification {
  /** Why the fence stays; "" while it is expected to lift by itself. */
  fenceProblem = "";
  /** Why --standby-of has no effect; "" if it has one, or needs none. */
  flagProblem = "";
  private readonly logged = new LoggedReasons();

  constructor(private readonly deps: VerificationDeps) {}

  catchUp(signal: AbortSignal): Promise<void> {
    return this.verify(signal, async () => true);
  }

  /** Ends when the role changes: the entry has made this cluster a standby, or the log turns out to have data. */
  join(signal: AbortSignal): Promise<void> {
    return this.verify(signal, async () => {
      await beginToFollow(this.deps, { endpoints: this.deps.urls }, ownServer);
      return false;
    });
  }

  async findSuccessor(signal: AbortSignal): Promise<void> {
    const { member, clock, roles, urls, hasStandby } = this.deps;
    let untilMs: number | undefined;
    await this.verify(signal, async () => {
      if (await member.cluster.isSettled()) return true;
      untilMs ??= clock.monotonicMs() + (urls.length > 0 ? silentMsMax.withFlag : silentMsMax.without);
      const timeline = member.access.standby.timelines.at(-1)?.id ?? "";
      const { answers, failures } = await survey(roles.otherSites, this.deps);
      const successor = primaryAmong(
        answers.filter(({ status }) => status.histories.slice(0, -1).some(({ id }) => id === timeline)),
      );
      if (signal.aborted) return false;
      if (successor.length > 0) return this.demote(successor, timeline);
      // A cluster that says so, or that replicates from this one, is no primary.
      if (answers.some(({ status }) => status.role !== "active") || hasStandby()) return true;
      const blocked = failures.find(({ isTls }) => isTls);
      if (blocked === undefined) return answers.length > 0 || clock.monotonicMs() > untilMs;
      this.noteFence(withRemedy(blocked.error));
      return false;
    });
    this.fenceProblem = "";
    this.logged.forget();
  }

  /** A demoted cluster accepts no writes anyway, so it waits for the cluster of the flag however long that takes. */
  async rejoin(signal: AbortSignal): Promise<void> {
    const { member, source, urls } = this.deps;
    await this.verify(signal, async () => {
      // The cluster has been running. One member that restarts with a flag changes no role.
      if (await member.cluster.isSettled()) return true;
      if (!this.isLeader) return false;
      try {
        const theirs = await source.timelines(signal);
        if (!signal.aborted) await beginToFollow(this.deps, { endpoints: urls, theirs }, ownServer);
      } catch (error) {
        source.leave?.();
        this.flagProblem = withRemedy(error as Error);
      }
      return false;
    });
    this.flagProblem = "";
  }

  /** A flag that was left from an earlier switchover is harmless. One that names an unrelated cluster is a mistake. */
  async checkFlag(signal: AbortSignal): Promise<void> {
    const { member, logger, conditions, roles, urls, source } = this.deps;
    while (!signal.aborted) {
      const theirs = await source.timelines(signal).catch(() => undefined);
      if (theirs !== undefined && commonPosition(member.timelines.history, theirs) === undefined) {
        const text = `--standby-of ${urls.join(",")} has no effect, because this cluster has data of its own`;
        this.flagProblem = `${text}; a standby begins with empty data directories`;
        logger.warn(caller, this.flagProblem);
      }
      if (theirs !== undefined) return roles.dispatch({ type: "flagChecked" });
      await conditions.sleep(retryMs.flag, signal);
    }
  }

  /**
   * Repeats `attempt` until it returns true, and then reports the role as verified. Before each attempt the member applies the whole log,
   * whose newest entries may change the role and so end this task.
   */
  private async verify(signal: AbortSignal, attempt: () => Promise<boolean>): Promise<void> {
    const { member, conditions, roles } = this.deps;
    for (
      let pauseMs: number = retryMs.first;
      !signal.aborted;
      pauseMs = Math.min(1.5 * pauseMs, retryMs.max)
    ) {
      try {
        await member.requests.linearize(ownServer);
        if (!signal.aborted && (await attempt()) && !signal.aborted)
          return roles.dispatch({ type: "verified" });
      } catch (error) {
        if (error instanceof AssertionError) throw error;
      }
      await conditions.sleep(pauseMs, signal);
    }
  }

  private get isLeader(): boolean {
    const { cluster, memberId } = this.deps.member;
    return cluster.leader === memberId;
  }

  /** Only the leader writes the entry. Until it is applied, all members stay fenced. */
  private async demote(successor: readonly string[], ofHistory: string): Promise<false> {
    const { member, logger, urls } = this.deps;
    if (!this.isLeader) return false;
    const value = { successors: [...successor], id: "", isFinal: true, atMs: 0n, ofHistory };
    await writeStep(member, { $case: "handOver", value }, ownServer);
    logger.warn(caller, "demoted this cluster, because its standby was promoted while it was unavailable", {
      successor,
      advice:
        urls.length > 0 ? "it follows that one now" : shell`quorate standby follow ${successor.join(",")}`,
    });
    return false;
  }

  private noteFence(problem: string): void {
    this.fenceProblem = problem;
    if (this.logged.isNew(problem))
      this.deps.logger.warn(
        caller,
        "rejects writes, because it cannot ask whether its standby was promoted",
        {
          error: problem,
          advice: "if it was not: quorate standby resume",
        },
      );
  }
}
