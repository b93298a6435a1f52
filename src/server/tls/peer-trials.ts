/**
 * Finds out whether the members that are connected could connect again. An open connection outlives the trust that it was made with, and
 * each host has its own files. So only a new handshake can tell, which both sides judge by what they use now. It takes the path of
 * any other connection, and ends with a request that etcd and all releases answer: with TLS 1.3, a refusal comes after the handshake.
 *
 * Nothing happens unless somebody asks for a report.
 */

import { readOrElse } from "../../base/async/one-at-a-time.js";
import { limits } from "../../base/limits.js";
import { formatId } from "../../member/cluster/ids.js";
import type { Member } from "../../member/contract.js";
import { answerTo, type OpenRequest } from "../../net/etcd-peer/exchange.js";
import { etcdPaths } from "../../net/etcd-peer/protocol.js";
import { refusingSide } from "../../tls/tls-error.js";
import { loggedUrls, usesTls } from "../flags/urls.js";
import { renewalMsMax } from "./certificate-files.js";

/** Reports reuse a handshake for this long, ms, unless an own file changes: `top` asks every second. So a peer's fault shows as soon as an own one. */
const trialHoldsMs = renewalMsMax;
/** The same for one that failed, ms. Whoever repairs the files of the other member wants to see the effect. */
const failedTrialHoldsMs = 1_000;

/** A member that is connected, but to which a new connection fails for a certificate. */
export interface FailedTrial {
  readonly peer: string;
  /** The own file that takes part: the certificate if the other side refuses, otherwise the CA bundle. */
  readonly path: string;
  readonly reason: string;
  /** The time of the last change of an own file. When those of the other member changed is not known here. */
  readonly sinceMs: number;
}

/** `changedMs`: when a file of this member changed last. Never rejects. */
export type PeerTrials = (changedMs: number) => Promise<readonly FailedTrial[]>;

export interface LinkedPeer {
  readonly name: string;
  readonly urls: readonly string[];
}

interface TrialDeps {
  readonly linked: () => readonly LinkedPeer[];
  readonly openRequest: OpenRequest;
  readonly nowMs: () => number;
}

interface Refusal {
  readonly side: "local" | "remote";
  readonly reason: string;
}

type TrialFiles = Readonly<Record<"certFile" | "clientCertFile" | "trustedCaFile", string>>;

/** A broken link is reported as such, with its reason. A member that is down is therefore not tried. */
export function linkedPeers({
  cluster,
  memberId,
}: Pick<Member, "cluster" | "memberId">): readonly LinkedPeer[] {
  const broken = cluster.brokenLinks();
  return cluster
    .members()
    .filter(({ id }) => id !== memberId && !broken.includes(id))
    .map(({ id, name, peerUrls }) => ({ name: name || formatId(id), urls: peerUrls }));
}

export function peerTrials(files: TrialFiles, deps: TrialDeps): PeerTrials {
  let trials = new Map<string, Trial>();
  return async (changedMs) => {
    const peers = deps.linked().filter(({ urls }) => urls.every(hasTls));
    const keyOf = (peer: LinkedPeer): string => JSON.stringify(peer);
    trials = new Map(
      peers.map((peer) => [keyOf(peer), trials.get(keyOf(peer)) ?? new Trial(peer, files, deps)]),
    );
    const found = await Promise.all([...trials.values()].map((trial) => trial.failure(changedMs)));
    return found.flatMap((one) => one ?? []);
  };
}

/** The member list may have a URL that this release cannot parse. */
function hasTls(url: string): boolean {
  return loggedUrls([url]).some(usesTls);
}

function pathFor(side: Refusal["side"], { certFile, clientCertFile, trustedCaFile }: TrialFiles): string {
  const own = clientCertFile || certFile;
  return side === "remote" ? own || trustedCaFile : trustedCaFile || own;
}

/** The last handshake with one member. */
class Trial {
  private failed: FailedTrial | undefined;
  private triedMs = Number.NEGATIVE_INFINITY;
  /** When the own files last changed: as last reported, and as of the last trial. */
  private changedMs = 0;
  private triedChangeMs = 0;
  /** A report does not wait for a distant or slow member. The next one has the result. */
  private readonly look = readOrElse(
    () => this.tryIfDue(),
    () => {},
  );

  constructor(
    private readonly peer: LinkedPeer,
    private readonly files: TrialFiles,
    private readonly deps: TrialDeps,
  ) {}

  async failure(changedMs: number): Promise<FailedTrial | undefined> {
    this.changedMs = changedMs;
    await this.look();
    if (this.failed !== undefined || this.triedChangeMs === changedMs) return this.failed;
    return this.failedTrial({ side: "local", reason: "the handshake has not ended yet" }, this.deps.nowMs());
  }

  private failedTrial({ side, reason }: Refusal, sinceMs: number): FailedTrial {
    return { peer: this.peer.name, path: pathFor(side, this.files), reason, sinceMs };
  }

  private async tryIfDue(): Promise<void> {
    const { changedMs, deps } = this;
    // The clock may have been set back.
    const ageMs = Math.abs(deps.nowMs() - this.triedMs);
    if (ageMs < (this.failed ? failedTrialHoldsMs : trialHoldsMs) && changedMs === this.triedChangeMs) return;
    // A member that exits can close a connection just as one that refuses it does, but not twice.
    const refusal = (await this.refusal()) && (await this.refusal());
    const sinceMs = this.failed?.sinceMs ?? changedMs;
    this.failed = refusal && this.failedTrial(refusal, sinceMs);
    this.triedMs = deps.nowMs();
    this.triedChangeMs = changedMs;
  }

  /** Undefined if one of the URLs works, or if no failure is one of TLS. */
  private async refusal(): Promise<Refusal | undefined> {
    const head = { method: "GET", path: etcdPaths.version, headers: {} } as const;
    const use = { silentMsMax: limits.peerSilentMsMax, isShared: false };
    let first: Refusal | undefined;
    for (const url of this.peer.urls) {
      try {
        (await answerTo(this.deps.openRequest(url, head, use).end())).resume();
        return undefined;
      } catch (error) {
        const side = refusingSide(error as Error);
        first ??= side && { side, reason: (error as Error).message };
      }
    }
    return first;
  }
}
