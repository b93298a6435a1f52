/** How a cluster does, for `quorate top` and the first screen of the dashboard. Pure: the dashboard runs it in a browser. */
import type { StatusResponse } from "../gen/etcdserver.js";
import type { CertificateReport, StuckWatchers } from "../gen/quorate.js";
import type { MembershipReport, Trouble } from "../gen/trouble.js";
import type { ProblemCode } from "./problem-codes.js";

export interface MemberView {
  readonly id: string;
  /** Empty until the member has started. */
  readonly name: string;
  readonly urls: readonly string[];
  readonly peerUrls?: readonly string[];
  readonly isLearner: boolean;
  /** Set for a learner that the leader will promote by itself. */
  readonly joining?: JoiningMember | undefined;
  /** Undefined: it does not answer. */
  readonly status: MemberStatus | undefined;
  /** True if the member has missed only one request, and may only be slow. */
  readonly isAwaited?: boolean;
  /** True if a member of another cluster answers at its address. */
  readonly isStranger?: boolean;
  /** True if the member cannot be asked because this program takes its certificate or the CA for expired. */
  readonly showsExpiredCertificate?: boolean;
  /** Absent without TLS, and for etcd. */
  readonly certificates?: CertificateReport | undefined;
  /** Absent where it was not measured. */
  readonly pace?: MemberPace | undefined;
  /** How far the clocks of other members are ahead of its own, ms, by their ids. */
  readonly clocks?: ReadonlyMap<string, number> | undefined;
  /** The members that it does not reach, by their ids. */
  readonly brokenLinks?: ReadonlyMap<string, BrokenLink> | undefined;
  /** Why its peer port admits its clients. */
  readonly peerExposure?: string | undefined;
  readonly stuckWatchers?: StuckWatchers | undefined;
}

export interface JoiningMember {
  /** Its name as the other members know it; "" if they do not. */
  readonly name: string;
  /** The cluster has one voter fewer until its promotion. */
  readonly isRebuilt: boolean;
}

export interface BrokenLink {
  /** "" if it does not know. */
  readonly reason: string;
  /** The other member is there, and the two do not belong together. */
  readonly isRefusal: boolean;
  /** One of the two refuses the TLS connection, so the other member runs. */
  readonly isTlsFailure?: boolean | undefined;
  /** The member that relays their messages meanwhile. Absent or 0 for none. */
  readonly relay?: bigint | undefined;
}

/** A member's load in the last seconds. */
export interface MemberPace {
  /** The share of one core that the member uses. It works in one thread. */
  readonly cpuShare: number;
  /** One sync in a hundred of the log took longer, ms. Undefined without any. */
  readonly syncP99Ms: number | undefined;
  /** Part of the time in which it was ready to work, but other programs had the CPUs. */
  readonly cpuWaitShare: number;
  readonly requestsPerSecond: number;
  /** Half of the writes took longer. Undefined without any. */
  readonly writeP50Ms: number | undefined;
}

/** A prefix, a user, the address of clients or a kind of call, and what it asks of all members. */
export interface BusyCaller {
  readonly kind: "prefix" | "user" | "address" | "call";
  /** The name to display, with escapes. */
  readonly name: string;
  /** The exact name, for commands. */
  readonly bytes: Uint8Array;
  readonly requestsPerSecond: number;
}

export interface MemberStatus {
  readonly version: string;
  readonly isLeader: boolean;
  /** True if the member knows a leader. */
  readonly hasLeader: boolean;
  /** The Raft term. Only the dashboard reads it. */
  readonly term?: number;
  readonly raftIndex: number;
  readonly appliedIndex: number;
  readonly storeBytes: number;
  readonly usedBytes: number;
  readonly quotaBytes: number;
  readonly errors: readonly string[];
  /** The structured form of the last entries of `errors`. */
  readonly troubles: readonly Trouble[];
  /** The membership report of a self-managed cluster. The JSON API leaves out empty lists. */
  readonly membership?: Partial<MembershipReport> | undefined;
}

/** `id`: that of the member which has answered. */
export function statusOf(status: StatusResponse, id: bigint): MemberStatus {
  return {
    version: status.version,
    isLeader: status.leader === id,
    hasLeader: status.leader !== 0n,
    raftIndex: Number(status.raftIndex),
    appliedIndex: Number(status.raftAppliedIndex),
    storeBytes: Number(status.dbSize),
    usedBytes: Number(status.dbSizeInUse),
    quotaBytes: Number(status.dbSizeQuota),
    errors: status.errors,
    troubles: status.troubles,
    membership: status.membership,
  };
}

export interface Alarm {
  readonly memberID: string;
  readonly alarm: string;
}

export interface ClusterView {
  readonly members: readonly MemberView[];
  readonly alarms: readonly Alarm[];
  readonly revision: string;
  /** Index of the newest entry that any member knows of. */
  readonly newestIndex: number;
  /** The busiest of each kind first, and users before addresses. Absent where it was not measured. */
  readonly callers?: readonly BusyCaller[];
}

/** Each member names the alarms among its `errors`. The list of alarms itself needs a majority. */
export function alarmsIn(members: readonly Pick<MemberView, "status">[]): readonly Alarm[] {
  const errors = members.flatMap(({ status }) => status?.errors ?? []);
  return [...new Set(errors.map((error) => error.trim()))].flatMap((error) => {
    const [, memberID, alarm] = /^memberID:(\d+) alarm:(\w+)$/.exec(error) ?? [];
    return memberID === undefined || alarm === undefined ? [] : [{ memberID, alarm }];
  });
}

/** The order in which members are listed. */
export function byName(a: MemberView, b: MemberView): number {
  const [one, other] = [shownName(a), shownName(b)];
  return one < other ? -1 : one > other ? 1 : 0;
}

/** The name of a member for people, or the host and port of its peer URL until it has one. Its id would tell them nothing. */
export function shownName({
  name,
  joining,
  peerUrls,
}: Pick<MemberView, "name" | "joining" | "peerUrls">): string {
  return name || joining?.name || (peerUrls?.map(addressOf)[0] ?? "unstarted");
}

/** "10.0.0.1:2379" for "http://10.0.0.1:2379". */
export function addressOf(url: string): string {
  return url.replace(/^\w+:\/\//, "");
}

/** What the members say of `member`. One that has restarted knows less, and one that lags may take a voter for a learner. */
export function joiningOf(
  { id, isLearner }: Pick<MemberView, "id" | "isLearner">,
  reports: readonly (ReadonlyMap<string, JoiningMember> | undefined)[],
): JoiningMember | undefined {
  const said = isLearner ? reports.flatMap((report) => report?.get(id) ?? []) : [];
  return said.find(({ isRebuilt }) => isRebuilt) ?? said[0];
}

/** What is wrong now, and what to do. */
export interface Problem {
  readonly code: ProblemCode;
  /** The names of the members that it is about. Empty for the cluster as a whole. */
  readonly members: readonly string[];
  readonly text: string;
  readonly advice: string;
  /** For a problem of a certificate: when that expires. */
  readonly endMs?: number | undefined;
  /** The page of the dashboard that helps. */
  readonly page?: "members" | "space";
}
