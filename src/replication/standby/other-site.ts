/** Asks members of another cluster for their status. */
import type { EpochMs } from "../../base/brand.js";
import type { QuorateClient } from "../../client/client.js";
import { AuthError, TlsError } from "../../client/errors.js";
import type { Clock } from "../../core/ports/clock.js";
import type { StandbyStatusResponse } from "../../gen/quorate.js";
import type { Access, StandbyPorts } from "./ports.js";

/** A fenced cluster waits this long for a site that is down. */
const answerMsMax = 800;

export interface Answer {
  readonly url: string;
  readonly status: StandbyStatusResponse;
  /** On this member's wall clock. */
  readonly askedMs: EpochMs;
  readonly answeredMs: EpochMs;
}

export interface Failure {
  readonly url: string;
  readonly error: Error;
  /** True if a server is there and TLS failed. False: the site may be down. */
  readonly isTls: boolean;
}

/** A member whose certificate could not be verified is in both lists. */
export interface Survey {
  readonly answers: readonly Answer[];
  readonly failures: readonly Failure[];
}

export interface SurveyDeps extends Pick<StandbyPorts, "connect"> {
  readonly clock: Clock;
}

/**
 * Asks all URLs at once, without a password: the status needs none, and a wrong one must not hide the other site.
 *
 * A primary often lacks the CA of its standby, because replication connects the other way. It then asks again without verifying the
 * certificate. That request carries no secret, and its answer can at most stop writes here; data only flows over verified connections.
 */
export async function survey(urls: readonly string[], deps: SurveyDeps): Promise<Survey> {
  const outcomes = await Promise.all(
    [...new Set(urls)].map(async (url) => {
      const verified = await ask(url, "anonymous", deps);
      if (!("error" in verified) || !verified.isTls) return [verified];
      const unverified = await ask(url, "unverified", deps);
      return "error" in unverified ? [{ ...verified, isTls: unverified.isTls }] : [verified, unverified];
    }),
  );
  const all = outcomes.flat();
  return { answers: all.filter((one) => "status" in one), failures: all.filter((one) => "error" in one) };
}

async function ask(url: string, access: Access, { connect, clock }: SurveyDeps): Promise<Answer | Failure> {
  const askedMs = clock.nowMs();
  try {
    await using client = connect([url], access);
    const status = await client.standby.status({ timeoutMs: answerMsMax });
    return { url, status, askedMs, answeredMs: clock.nowMs() };
  } catch (error) {
    return { url, error: error as Error, isTls: error instanceof TlsError && error.isFinal };
  }
}

/** The URLs of one cluster among `answers` that accepts writes. A member that lags may still say so of a cluster that has stopped. */
export function primaryAmong(answers: readonly Answer[]): readonly string[] {
  const timelineOf = ({ status }: Answer): string | undefined => status.histories.at(-1)?.id;
  const demoted = answers.filter(({ status }) => status.role === "handed over").map(timelineOf);
  const active = answers.filter((one) => one.status.role === "active" && !demoted.includes(timelineOf(one)));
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
