/**
 * Watches the other site. It finds split brain, and what would make a failover or a failback fail: the site cannot be reached or
 * logged in to from this member, the clocks differ, or a quota is too small. It only reports; an operator decides.
 */
import type { EpochMs } from "../../base/brand.js";
import { AuthError } from "../../client/errors.js";
import type { Clock } from "../../core/ports/clock.js";
import { commonPosition } from "../../core/replication/timelines.js";
import type { Member } from "../../member/contract.js";
import type { TroubleKind } from "../../net/api/troubles.js";
import type { Conditions } from "./conditions.js";
import { standbyLimits } from "./limits.js";
import { type Answer, type Failure, primaryAmong, survey, tryLogin, withRemedy } from "./other-site.js";
import type { StandbyPorts } from "./ports.js";
import type { RoleMachine } from "./role-machine.js";
import type { Source } from "./source.js";

const intervalMs = 5_000;
/** A login hashes a password and appears in the audit log. So it is repeated only when the users change, or this long after a failure. */
const loginRetryMs = 30_000;
const loginMsMax = 3_000;
/** The limit at which etcd warns about the clocks of its members. */
const clocksDifferMsMax = 1_000;
/** The share of a quota from which `why` warns about this cluster's own. */
const fullShare = 0.8;

export interface ProbeDeps extends Pick<StandbyPorts, "connect"> {
  readonly member: Member;
  readonly clock: Clock;
  readonly conditions: Conditions;
  readonly roles: Pick<RoleMachine, "role" | "dispatch">;
  readonly source: Pick<Source, "names">;
}

type RiskKind = "unreachable" | "login" | "clock" | "quota";

export class Probe {
  /** What would make a failover or a failback fail. */
  risks: readonly TroubleKind[] = [];
  private otherPrimaryUrls: readonly string[] = [];
  /** The primary's wall clock minus this member's monotonic one, rounded up. Undefined unless the wall clocks are known to differ. */
  private primaryClockOffsetMs: number | undefined;
  private login: { readonly authRevision: number; readonly atMs: number; readonly error: string } | undefined;

  constructor(private readonly deps: ProbeDeps) {}

  /** Client URLs of a related cluster that accepts writes too; empty if none is known. */
  get otherPrimary(): readonly string[] {
    return this.deps.roles.role.kind === "primary" ? this.otherPrimaryUrls : [];
  }

  /** The time on the primary's wall clock. The ages of a standby's data are measured on it. */
  get primaryNowMs(): EpochMs {
    const { clock } = this.deps;
    const offsetMs = this.primaryClockOffsetMs;
    return offsetMs === undefined ? clock.nowMs() : Math.ceil(clock.monotonicMs() + offsetMs);
  }

  async run(signal: AbortSignal): Promise<void> {
    const { member, clock, conditions, roles } = this.deps;
    while (!signal.aborted) {
      const { kind } = roles.role;
      const { relatedSites, timelines } = member.access.standby;
      const isOutdated = (): boolean =>
        roles.role.kind !== kind ||
        member.access.standby.relatedSites !== relatedSites ||
        member.access.standby.timelines !== timelines;
      await this.look();
      const dueMs = clock.monotonicMs() + intervalMs;
      await conditions.until(isOutdated, { signal, limitMs: intervalMs });
      // This is the only timer of a healthy primary, so it is the one that notices a frozen process or host.
      if (clock.monotonicMs() - dueMs > standbyLimits.frozenMsMax) roles.dispatch({ type: "thawed" });
    }
    this.risks = [];
    this.otherPrimaryUrls = [];
  }

  private get urls(): readonly string[] {
    const { member, source } = this.deps;
    const { follows, others, relatedSites } = member.access.standby;
    if (follows) return source.names;
    return [...new Set([...others, ...relatedSites.flatMap(({ endpoints }) => endpoints)])];
  }

  private async look(): Promise<void> {
    const { member, clock } = this.deps;
    const { urls } = this;
    const before = member.timelines.history;
    const { kind } = this.deps.roles.role;
    const wallMinusMonotonicMs = clock.nowMs() - clock.monotonicMs();
    const { answers, failures } = await survey(urls, this.deps);
    // An answer from before a promotion would look like split brain.
    if (this.deps.roles.role.kind !== kind) return;
    // An unrelated cluster may have got an old address. One without a timeline is a standby before its first data.
    const isRelated = ({ status }: Answer): boolean =>
      status.role === "standby" ||
      before.timelines.length === 0 ||
      commonPosition(before, status.histories) !== undefined;
    const related = answers.filter(isRelated);
    const strangers = answers.filter((answer) => !isRelated(answer)).map(({ url }) => url);
    // A site that is silent may still accept writes.
    if (answers.length > 0) this.noteOtherPrimary(related);
    if (related.length > 0) this.noteClocks(related, wallMinusMonotonicMs);
    const relevant = failures.filter(({ url }) => !strangers.includes(url));
    const verified = related.filter(({ url }) => !failures.some((failure) => failure.url === url));
    this.risks = [
      ...unreachable(urls, related, relevant),
      ...(await this.loginRisk(verified)),
      ...clockRisk(related),
      ...quotaRisk(related, member),
    ];
  }

  private noteOtherPrimary(related: readonly Answer[]): void {
    const { member, roles } = this.deps;
    const own = member.access.standby.timelines.at(-1)?.id;
    // This cluster itself may have got an address of the other one.
    const forks = related.filter(({ status }) => status.histories.at(-1)?.id !== own);
    this.otherPrimaryUrls = roles.role.kind === "primary" ? primaryAmong(forks) : [];
  }

  private noteClocks(related: readonly Answer[], wallMinusMonotonicMs: number): void {
    const primary = related.filter(({ status }) => status.role !== "standby" && status.nowMs > 0n);
    const aheadMs = Math.max(...primary.map(({ status, askedMs }) => Number(status.nowMs) - askedMs));
    const differs = primary.some((answer) => clockAheadMs(answer) !== 0);
    this.primaryClockOffsetMs = differs ? aheadMs + wallMinusMonotonicMs : undefined;
  }

  private async loginRisk(verified: readonly Answer[]): Promise<readonly TroubleKind[]> {
    const { member, clock, connect } = this.deps;
    const revisionOf = (answer: Answer): number => authRevisionOf(answer, member);
    const authRevision = Math.max(0, ...verified.map(revisionOf));
    if (authRevision === 0) return [];
    const endpoints = verified.filter((one) => revisionOf(one) === authRevision).map(({ url }) => url);
    const { login } = this;
    const atMs = clock.monotonicMs();
    if (login?.authRevision !== authRevision || (login.error !== "" && atMs - login.atMs > loginRetryMs)) {
      try {
        await using client = connect(endpoints);
        await tryLogin(client, loginMsMax);
        this.login = { authRevision, atMs, error: "" };
      } catch (error) {
        if (error instanceof AuthError) this.login = { authRevision, atMs, error: withRemedy(error) };
      }
    }
    const error = this.login?.error ?? "";
    return error === "" ? [] : [risk("login", endpoints, error)];
  }
}

/** 0: no login is needed there. An earlier release does not say it, and has the users of this store once it has any data. */
function authRevisionOf({ status }: Answer, { access: { auth } }: Member): number {
  if (status.nowMs > 0n) return Number(status.authRevision);
  const hasData = status.role !== "standby" || status.timeMs > 0n;
  return auth.enabled && hasData ? auth.revision : 0;
}

/** One member that answers is enough, but a TLS error is a mistake of the setup wherever it occurs. */
function unreachable(
  urls: readonly string[],
  related: readonly Answer[],
  failures: readonly Failure[],
): readonly TroubleKind[] {
  const tls = failures.filter(({ isTls }) => isTls);
  const [first] = tls;
  if (first !== undefined) {
    const endpoints = tls.map(({ url }) => url);
    return [risk("unreachable", endpoints, withRemedy(first.error))];
  }
  if (related.length > 0 || urls.length === 0) return [];
  return [risk("unreachable", urls, failures[0]?.error.message ?? "an unrelated cluster answers there")];
}

/** How far the other member's clock is at least ahead, or behind if negative. 0 if they agree, and for a release that does not say. */
function clockAheadMs({ status, askedMs, answeredMs }: Answer): number {
  const theirsMs = Number(status.nowMs);
  if (theirsMs === 0) return 0;
  const aheadMs = theirsMs - Math.min(Math.max(theirsMs, askedMs), answeredMs);
  return Math.abs(aheadMs) > clocksDifferMsMax ? aheadMs : 0;
}

function clockRisk(related: readonly Answer[]): readonly TroubleKind[] {
  const differing = related.filter((answer) => clockAheadMs(answer) !== 0);
  if (differing.length === 0) return [];
  const aheadMs = clockAheadMs(differing[0]!);
  const endpoints = differing.map(({ url }) => url);
  const state = `${Math.round(Math.abs(aheadMs) / 1_000)} s ${aheadMs > 0 ? "ahead" : "behind"}`;
  return [risk("clock", endpoints, state)];
}

/** Equal quotas are no risk of a failover: the store is then equally full at both sites. */
function quotaRisk(related: readonly Answer[], { upkeep }: Member): readonly TroubleKind[] {
  const { quotaBytes, storeBytesInUse } = upkeep.status();
  const limitOf = (bytes: number): number => (bytes > 0 ? bytes : Number.POSITIVE_INFINITY);
  const own = limitOf(quotaBytes);
  // An earlier release reports neither its time nor its quota.
  for (const { url, status } of related.filter((answer) => answer.status.nowMs > 0n)) {
    const theirs = limitOf(Number(status.quotaBytes));
    const smaller = Math.min(own, theirs);
    if (theirs === own || storeBytesInUse <= fullShare * smaller) continue;
    const state = `the store has ${storeBytesInUse} bytes, and the quota ${theirs < own ? "there" : "here"} is ${smaller}`;
    return [risk("quota", [url], state)];
  }
  return [];
}

function risk($case: RiskKind, endpoints: readonly string[], state: string): TroubleKind {
  return { $case, value: { endpoints: [...endpoints], state } };
}
