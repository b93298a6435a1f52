/** Asks members of another cluster for their status. */
import type { EpochMs } from "../../base/brand.js";
import type { QuorateClient } from "../../client/client.js";
import { AuthError, TlsError } from "../../client/errors.js";
import type { CallOptions } from "../../client/options.js";
import type { Clock } from "../../core/ports/clock.js";
import { areRelated } from "../../core/timelines/precedence.js";
import type { Timeline } from "../../core/timelines/timelines.js";
import type { StandbyStatusResponse } from "../../gen/quorate.js";
import type { Member } from "../../member/contract.js";
import type { StandbyPorts } from "./ports.js";

/** A command waits this long for a member that is down. */
const surveyMsMax = 800;

export interface SiteAnswer {
  readonly url: string;
  readonly status: StandbyStatusResponse;
  /** The time of the request, on this member's wall clock. */
  readonly askedMs: EpochMs;
  readonly answeredMs: EpochMs;
  readonly askedMonotonicMs: number;
}

export interface Failure {
  readonly url: string;
  readonly error: Error;
}

interface SurveyDeps extends Pick<StandbyPorts, "connect"> {
  readonly clock: Clock;
}

/** Asks all URLs once, and returns the answers that come in time. */
async function survey(urls: readonly string[], deps: SurveyDeps): Promise<readonly SiteAnswer[]> {
  const outcomes = [...new Set(urls)].map(async (url) => {
    let client: QuorateClient | undefined;
    const open = (): QuorateClient => {
      client = deps.connect([url], "anonymous");
      return client;
    };
    const outcome = await askStatus(url, open, deps, { timeoutMs: surveyMsMax });
    await client?.close();
    return outcome;
  });
  return (await Promise.all(outcomes)).filter((one) => "status" in one);
}

/** Surveys the other members of the own cluster. Another cluster may answer at one of their URLs. */
export async function surveyMembers(member: Member, deps: SurveyDeps): Promise<readonly SiteAnswer[]> {
  const others = member.cluster.members().filter(({ id }) => id !== member.memberId);
  const answers = await survey(
    others.flatMap(({ clientUrls }) => clientUrls.slice(0, 1)),
    deps,
  );
  return answers.filter(({ status }) => status.header?.clusterId === member.clusterId);
}

/** `open` throws for a malformed URL, which is a failure like any other. */
export async function askStatus(
  url: string,
  open: () => QuorateClient,
  { clock }: SurveyDeps,
  options: CallOptions,
): Promise<SiteAnswer | Failure> {
  const asked = { askedMs: clock.nowMs(), askedMonotonicMs: clock.monotonicMs() };
  try {
    const status = await open().standby.status(options);
    return { url, status, ...asked, answeredMs: clock.nowMs() };
  } catch (error) {
    return { url, error: error as Error };
  }
}

/** True if both are related, and their current timelines differ. */
export function isOtherTimeline(theirs: readonly Timeline[], own: readonly Timeline[]): boolean {
  return areRelated(theirs, own) && theirs.at(-1)!.id !== own.at(-1)!.id;
}

/** All URLs of the site that has `url`. */
export function siteOf(url: string, sites: readonly (readonly string[])[]): readonly string[] {
  return sites.findLast((site) => site.includes(url)) ?? [url];
}

/** A site whose members have changed is remembered with each list of URLs. This keeps the newest one. */
export function currentSites(sites: readonly (readonly string[])[]): readonly (readonly string[])[] {
  return sites.filter(
    (urls, at) => !sites.slice(at + 1).some((newer) => newer.some((url) => urls.includes(url))),
  );
}

/**
 * The URLs of one cluster among `answers` that accepts writes on a timeline related to `own`. A member that lags may still say so of a
 * cluster that has stopped.
 */
export function otherPrimaryAmong(
  answers: readonly Pick<SiteAnswer, "url" | "status">[],
  own: readonly Timeline[],
): readonly string[] {
  const forks = answers.filter(({ status }) => isOtherTimeline(status.histories, own));
  const timelineOf = ({ status }: Pick<SiteAnswer, "status">): string | undefined =>
    status.histories.at(-1)?.id;
  const demoted = forks.filter(({ status }) => status.role === "handed over").map(timelineOf);
  const active = forks.filter((one) => one.status.role === "active" && !demoted.includes(timelineOf(one)));
  return active.filter((one) => timelineOf(one) === timelineOf(active[0]!)).map(({ url }) => url);
}

/** Makes a call that needs the rights of replication and changes nothing. Errors: those of the client. */
export async function tryLogin(client: QuorateClient, timeoutMs: number): Promise<void> {
  await client.standby.confirm({ history: "", revision: 0n, left: [] }, { timeoutMs });
}

/** The message of a failed call to the other site, with the flags that would fix it. */
export function withRemedy(error: Error): string {
  if (error instanceof AuthError)
    return `${error.message}; start the members of this cluster with --standby-user name:password of a user with the role root`;
  if (error instanceof TlsError && error.isFinal)
    return `${error.message}; check --standby-trusted-ca-file, --standby-cert-file and --standby-key-file of this cluster`;
  return error.message;
}
