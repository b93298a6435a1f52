/**
 * The tasks by which a member verifies its stored role: after a start, and after a long time without a leader (transition.ts).
 *
 * A fenced primary waits for the other sites to say whether it was replaced meanwhile (fence.ts). If they do not answer in time, for
 * whatever reason, it accepts writes again: a standby never costs the primary its service. Only a standby that was seeded without a
 * timeline id stays fenced.
 */
import { AssertionError } from "../../base/assert.js";
import { ownServer } from "../../core/auth/caller.js";
import { areRelated, descendsFrom } from "../../core/timelines/precedence.js";
import { isDerived } from "../backups/choose-series.js";
import type { Conditions } from "./conditions.js";
import type { Fence } from "./fence.js";
import type { TimelineDeps } from "./new-timeline.js";
import { withRemedy } from "./other-site.js";
import type { Probe } from "./probe.js";
import type { RoleMachine } from "./role-machine.js";
import type { Source } from "./source.js";
import { beginToFollow, isUrl } from "./steps.js";

const caller = "extras/standby";
const seededText =
  "this restored cluster accepts no writes: it has --standby-of, but its snapshot had no timeline ID, so no primary recognizes it. " +
  "To make it a standby, start it with empty data directories. To accept writes here: quorate standby promote --force";
const retryMs = { first: 50, max: 500, flag: 5_000 } as const;

interface VerificationDeps extends TimelineDeps {
  readonly conditions: Conditions;
  readonly roles: Pick<
    RoleMachine,
    "dispatch" | "probeFlag" | "yields" | "isSeededWithoutId" | "acceptsWrites" | "noteCaughtUp"
  >;
  readonly source: Pick<Source, "timelines" | "leave">;
  readonly probe: Pick<Probe, "ask">;
  readonly fence: Pick<Fence, "demoteIfReplaced">;
  /** The URLs of --standby-of. */
  readonly urls: readonly string[];
}

export class Verification {
  private foundProblem = "";

  constructor(private readonly deps: VerificationDeps) {}

  /** Why --standby-of has no effect; "" if it has one, or needs none. */
  get flagProblem(): string {
    const { roles } = this.deps;
    if (roles.isSeededWithoutId) return seededText;
    if (this.foundProblem !== "" || !roles.yields || !roles.acceptsWrites) return this.foundProblem;
    return "this restored cluster accepts writes, because it finds no primary at --standby-of that has all its data";
  }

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

  findSuccessor(signal: AbortSignal): Promise<void> {
    const { member, probe, fence, roles } = this.deps;
    return this.verify(signal, async () => {
      if (!(await member.cluster.isSettled())) await probe.ask(signal);
      await fence.demoteIfReplaced();
      return member.access.standby.role.kind !== "demoted" && !roles.isSeededWithoutId;
    });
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
        this.foundProblem = withRemedy(error as Error);
      }
      return false;
    });
    this.foundProblem = "";
  }

  /** A flag that was left from an earlier switchover is harmless. One that names an unrelated cluster is a mistake. */
  async checkFlag(signal: AbortSignal): Promise<void> {
    const { member, logger, conditions, roles, urls, source } = this.deps;
    // A promoted standby has followed this directory, whatever is in it by now.
    const isLeftOver = !urls.some(isUrl) && member.access.standby.timelines.some(isDerived);
    while (!signal.aborted) {
      const theirs = await source.timelines(signal).catch(() => (isLeftOver ? [] : undefined));
      if (theirs !== undefined && !isLeftOver && !areRelated(theirs, member.access.standby.timelines)) {
        const text = `--standby-of ${urls.join(",")} has no effect, because this cluster has data of its own`;
        this.foundProblem = `${text}; a standby begins with empty data directories`;
        logger.warn(caller, this.foundProblem);
      }
      const isSuccessor = descendsFrom(theirs?.slice(0, -1) ?? [], member.access.standby.timelines);
      if (isSuccessor && urls.every(isUrl)) roles.probeFlag();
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
        roles.noteCaughtUp();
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
}
