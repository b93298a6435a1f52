/** Asks everybody whom the flags of a self-managed member name. */

import type { Clock } from "../../core/ports/clock.js";
import type { InitialAddress } from "../../core/ports/self-managed.js";
import { isAtInitialUrl } from "../../core/self-managed/size.js";
import { clustersIn, type PeerAddress, type PeerAnswer, type PeerReport } from "../../core/start/waiting.js";
import type { RunningMember } from "../member.js";
import { scaledWaitMs, type Timers } from "../settings.js";
import type { InitialMember } from "./bootstrap.js";

export interface SurveyOptions extends Timers {
  /** The initial members, sorted by name. */
  readonly initialMembers: readonly InitialMember[];
  readonly serviceUrls: readonly string[];
}

/** Each rejects if it gets no answer in time. */
export interface SurveyPorts {
  readonly ask: (at: PeerAddress) => Promise<PeerAnswer>;
  readonly addressesOf: (serviceUrl: string) => Promise<readonly string[]>;
}

/** The pause between two rounds. A process that starts at a peer URL need not call, so there is no event to wait for. */
export const surveyIntervalMs = 1_000;

/** One answer for each initial member, for each other one of `logged`, and for each address of the service. Never rejects. */
export async function survey(
  options: SurveyOptions,
  ports: SurveyPorts,
  logged: readonly InitialAddress[] = [],
): Promise<readonly PeerReport[]> {
  const hear = (name: string | undefined, ways: readonly PeerAddress[]): Promise<PeerReport> =>
    Promise.any(ways.map(async (at) => ({ ...(await ports.ask(at)), at, name }))).catch(
      ({ errors }: AggregateError) => silence(name, ways[0]!, errors[0]),
    );
  const later = logged.filter((member) => !isAtInitialUrl(member, options));
  const named = [...options.initialMembers, ...later].map(({ name, peerUrls }) =>
    hear(
      name,
      peerUrls.map((url) => ({ url })),
    ),
  );
  const others = options.serviceUrls.map((url) =>
    ports.addressesOf(url).then(
      (addresses) => Promise.all(addresses.map((address) => hear(undefined, [{ url, address }]))),
      (error: Error) => silence(undefined, { url }, error),
    ),
  );
  return (await Promise.all([...named, ...others])).flat();
}

function silence(name: string | undefined, at: PeerAddress, error: Error): PeerReport {
  return { kind: "silent", name, at, error: error.message || error.name };
}

/**
 * A member hears of its removal from the peers in its log. A learner whose log is still empty has none, and those of an old volume may be
 * gone. So until its first leader has made it ready, it also asks those in its flags. `onRound` gets their answers too.
 * Call the result to end that.
 */
export function watchForRemoval(
  { parts }: Pick<RunningMember, "parts">,
  options: SurveyOptions,
  ports: SurveyPorts & { readonly clock: Clock },
  onRound: (answers: readonly PeerReport[]) => void,
): () => void {
  let isAsking = false;
  return ports.clock.every(scaledWaitMs(surveyIntervalMs, options), async () => {
    if (isAsking) return;
    isAsking = true;
    const answers = await survey(options, ports);
    for (const cluster of clustersIn(answers)) parts.identity.readRemoval(cluster);
    onRound(answers);
    isAsking = false;
  });
}
