/**
 * Decides whether the cluster can rely on a member that has just started. A rollout stops the next member as soon as this one is ready, so
 * serving is not enough: its links must survive that.
 *
 * - Two members with new addresses, which DNS does not give yet, both serve through the third, and have no quorum without it.
 * - A member that has left its stored peer URL serves through its own calls. Once all have left theirs, nobody finds anybody.
 *
 * Each check ends for good when it has passed. Later faults of links are the matter of health-monitor.ts.
 */
import type { MemberId } from "../../base/brand.js";
import { limits } from "../../base/limits.js";
import { isSameProcess } from "../../core/identity/origin.js";
import { type MemberRecord, votersOf } from "../../core/membership/member-record.js";
import type { PeerState } from "../../core/ports/peer-transport.js";
import { hasAuthority } from "../../core/start/own-urls.js";
import type { ClusterIdentity } from "../cluster/cluster-identity.js";
import type { PartContext } from "../context.js";
import type { Cluster, Reachability } from "../contract.js";
import type { Settings } from "../settings.js";
import { repeat } from "../timers/repeat.js";

const caller = "member/health";
/** Two DNS caches in a row, such as CoreDNS and a node's own, each keep an old address for 30 s. A link that needs longer is broken. */
const linkWaitMsMax = 2 * 30_000;

interface ReachabilityDeps extends PartContext<"clock" | "describeAt" | "logger" | "fail"> {
  readonly cluster: Pick<Cluster, "leader" | "isCutOff" | "members" | "about" | "surveyLinks">;
  readonly identity: Pick<ClusterIdentity, "origin" | "isTwin" | "readOwnUrl">;
}

export class MemberReachability implements Reachability {
  private isAdvertised: (url: string) => boolean = () => true;
  /** False from `start` until this member is known to answer at a stored peer URL. */
  private isFound = true;
  /** The stored URLs that peers have dialled to reach this process. */
  private readonly calledUrls = new Set<string>();
  private urlFailure: string | undefined;
  /** The end of the wait for links, on the monotonic clock. */
  private waitsUntilMs = 0;
  /** Probes that come at the same time share it. */
  private survey: ReturnType<Cluster["surveyLinks"]> | undefined;

  constructor(
    private readonly options: Settings<"memberId">,
    private readonly deps: ReachabilityDeps,
  ) {}

  /** Call it when the peer port is open, and the result to stop. `isAdvertised`: false for a URL that a given --initial-advertise-peer-urls lacks. */
  start(isAdvertised: (url: string) => boolean): () => void {
    this.isAdvertised = isAdvertised;
    this.isFound = false;
    this.waitsUntilMs = this.deps.clock.monotonicMs() + linkWaitMsMax;
    // No event tells of a change in DNS.
    const look = async (): Promise<void> =>
      this.checkFound() || this.deps.identity.isTwin ? task.stop() : this.callSelf();
    const task = repeat(limits.peerRetryMsMax, look, this.deps);
    return () => task.stop();
  }

  /** A peer has reached this process by dialling `authority`, a host and port. */
  noteCall(authority: string): void {
    if (this.calledUrls.size > 0) return;
    for (const url of this.storedUrls) if (hasAuthority(url, authority)) this.calledUrls.add(url);
  }

  get urlProblem(): string | undefined {
    return this.isFound || this.deps.identity.isTwin ? undefined : this.urlFailure;
  }

  /** True if the flags have only turned TLS on or off at the stored URL. */
  get hasOtherScheme(): boolean {
    return !this.isFound && this.hasMoved && this.storedUrls.map(withOtherScheme).some(this.isAdvertised);
  }

  async unready(): Promise<string | undefined> {
    // After a start of all members, a load balancer would otherwise have none, although the cluster serves.
    if (this.deps.cluster.leader === this.options.memberId && !this.hasMoved) return undefined;
    if (!this.checkFound())
      return `this member ${this.urlFailure ?? "has not been reached at its stored peer URL yet"}`;
    const names = (await this.awaitedVoters()).map(({ name, id }) => name || id.toString(16));
    if (names.length === 0) return undefined;
    return `waiting for direct connections to and from ${names.sort().join(", ")}`;
  }

  /** Empty until a new member has the member list. */
  private get storedUrls(): readonly string[] {
    return this.deps.cluster.members().find(({ id }) => id === this.options.memberId)?.peerUrls ?? [];
  }

  private get others(): readonly MemberRecord[] {
    return this.deps.cluster.members().filter(({ id }) => id !== this.options.memberId);
  }

  private get hasMoved(): boolean {
    return this.others.length > 0 && !this.storedUrls.some(this.isAdvertised);
  }

  /** Peers other than etcd also call the URLs that a member advertises to them. So if it has moved, it counts which one they have dialled. */
  private checkFound(): boolean {
    if (this.isFound || this.storedUrls.length === 0) return this.isFound;
    const { others, hasMoved } = this;
    const states = others.map(({ id }) => this.deps.cluster.about(id));
    this.isFound =
      others.length === 0 ||
      states.some(({ isCalled, program }) => isCalled && (!hasMoved || program === "etcd")) ||
      // A call does not tell its scheme.
      [...this.calledUrls].some((url) => !this.isAdvertised(withOtherScheme(url)));
    return this.isFound;
  }

  private async callSelf(): Promise<void> {
    const { cluster, logger } = this.deps;
    const { storedUrls, hasMoved } = this;
    const isCallDue = hasMoved || this.others.some(({ id }) => cluster.about(id).isActive);
    if (storedUrls.length === 0 || !isCallDue) {
      this.urlFailure = undefined;
      return;
    }
    const failures = await Promise.all(storedUrls.map((url) => this.failureAt(url)));
    this.isFound ||= failures.includes(undefined);
    if (this.checkFound() || this.deps.identity.isTwin) return;
    const isNew = this.urlFailure === undefined;
    const cause = hasMoved ? ", which is not in its --initial-advertise-peer-urls" : "";
    this.urlFailure = `cannot be reached at its stored peer URL ${storedUrls.join()}${cause}: ${failures[0]}`;
    if (isNew) logger.warn(caller, "this member is not ready", { reason: `it ${this.urlFailure}` });
  }

  private failureAt(url: string): Promise<string | undefined> {
    const { describeAt, identity } = this.deps;
    return describeAt(url).then(
      (answer) => {
        identity.readOwnUrl(answer);
        return isSameProcess(answer.origin, identity.origin) ? undefined : "another member answers there";
      },
      (error: Error) => error.message,
    );
  }

  /** The voters that run, and lack a direct connection to or from this member. */
  private async awaitedVoters(): Promise<readonly MemberRecord[]> {
    const { cluster, clock } = this.deps;
    if (clock.monotonicMs() >= this.waitsUntilMs) return [];
    const unlinked = votersOf(this.others).filter(({ id }) => !isLinked(cluster.about(id)));
    const awaited = unlinked.length === 0 ? [] : await this.runningAmong(unlinked);
    // Without a leader, it is not known yet who runs.
    if (awaited.length === 0 && !cluster.isCutOff) this.waitsUntilMs = 0;
    return awaited;
  }

  private async runningAmong(voters: readonly MemberRecord[]): Promise<readonly MemberRecord[]> {
    const { cluster } = this.deps;
    this.survey ??= cluster.surveyLinks().finally(() => {
      this.survey = undefined;
    });
    // etcd reports no broken links, not even to a member that is down.
    const reports = (await this.survey).filter(({ id }) => cluster.about(id).program !== "etcd");
    const isReached = (id: MemberId): boolean => reports.some(({ brokenLinks }) => !brokenLinks.includes(id));
    return voters.filter(({ id }) => isReached(id));
  }
}

function withOtherScheme(url: string): string {
  return url.replace(/^https?/, (scheme) => (scheme === "http" ? "https" : "http"));
}

function isLinked({ isActive, relay, isUncallable, isCalled }: PeerState): boolean {
  return isActive && relay === undefined && isUncallable !== true && isCalled === true;
}
