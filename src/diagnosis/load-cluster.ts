/** Asks each member by itself how it does, so that the answer does not depend on a majority. */

import { printableName } from "../base/go/format.js";
import { TlsError } from "../client/errors.js";
import type {
  BusyName,
  CallOptions,
  Member,
  MemberLoadResponse,
  QuorateClient,
  StatusResponse,
} from "../client/index.js";
import {
  addressOf,
  alarmsIn,
  type BusyCaller,
  byName,
  type ClusterView,
  joiningOf,
  type MemberView,
  statusOf,
} from "./cluster-view.js";
import { type OpenRequest, OpenRequests } from "./open-requests.js";
import { busiestOf, type LoadInterval, loadBetween, paceOf } from "./rates.js";
import { isConflict, isTwin } from "./trouble-problems.js";

export interface TopMember extends MemberView {
  readonly peerUrls: readonly string[];
  /** Undefined for a member that does not answer, and for one of etcd. */
  readonly load: MemberLoadResponse | undefined;
  /** Its load since the previous poll. */
  readonly work: LoadInterval | undefined;
}

export interface TopView extends ClusterView {
  readonly members: readonly TopMember[];
  readonly prefixes: readonly BusyName[];
  readonly users: readonly BusyName[];
  /** The endpoints whose answer is late, but has not timed out. Their members show their last answer, if any. */
  readonly awaited: readonly string[];
}

type MemberList = readonly Member[];

/** Each part counts by itself: a learner of etcd refuses the list of members, and still has a status. */
interface MemberAnswer {
  readonly urls: readonly string[];
  /** The newest log index that was known when the request was sent. */
  readonly indexBefore: number;
  readonly status: StatusResponse;
  /** The member's load; undefined if it refused the call, as etcd does. */
  readonly load: MemberLoadResponse | undefined;
  readonly members: MemberList | RefusedList;
}

interface PendingAnswer {
  readonly urls: readonly string[];
  readonly request: OpenRequest<MemberAnswer>;
}

class RefusedList {
  constructor(readonly reason: unknown) {}
}

export class ClusterReader {
  /** The last list of members that a member returned. */
  private members: MemberList = [];
  private clusterId: bigint | undefined;
  private loads: ReadonlyMap<bigint, MemberLoadResponse> = new Map();
  private readonly requests = new OpenRequests<MemberAnswer>();
  private shown: TopView | undefined;

  /** `clientOf` returns a client of the given endpoints only. `timeoutMs`: how long a member has to answer. */
  constructor(
    private readonly endpoints: readonly string[],
    private readonly clientOf: (endpoints: readonly string[]) => QuorateClient,
    private readonly timeoutMs: number,
  ) {}

  /**
   * Waits for each member, except for those whose last request failed. After `due`, it waits only for a first list of the members.
   * A request that is still open continues, and its member keeps its last result until the request ends.
   *
   * Errors: those of the first endpoint, if no member gives a list of the members and none is known from before.
   */
  async read(signal: AbortSignal, due?: Promise<void>): Promise<TopView> {
    const asked: PendingAnswer[] = [];
    const ask = (urls: readonly string[]): void => {
      const addresses = asked.flatMap((one) => one.urls.map(addressOf));
      if (urls.length === 0 || urls.some((url) => addresses.includes(addressOf(url)))) return;
      const indexBefore = this.shown?.newestIndex ?? 0;
      const request = this.requests.ask(urls.map(addressOf).join(), async () => {
        const options = { timeoutMs: this.timeoutMs, signal };
        return { urls, indexBefore, ...(await askMember(this.clientOf(urls), options)) };
      });
      asked.push({ urls, request });
    };
    const askMembers = (): void => {
      const answering = answersOf(asked).map(idOf);
      for (const { ID, clientURLs } of this.members) if (!answering.includes(ID)) ask(clientURLs);
    };
    const wait = async (): Promise<void> => {
      const ended = Promise.all(asked.filter(isAwaited).map(({ request }) => request.ended));
      await (due === undefined ? ended : Promise.race([ended, due]));
      this.takeList(answersOf(asked));
    };

    for (const { clientURLs } of this.members) ask(clientURLs);
    // They can be other addresses of members, or a proxy.
    for (const endpoint of this.endpoints) ask([endpoint]);
    await wait();
    while (this.members.length === 0) {
      const open = asked.filter(({ request }) => request.isOpen);
      if (open.length === 0) throw failureOf(asked);
      await Promise.race(open.map(({ request }) => request.ended));
      this.takeList(answersOf(asked));
    }
    // Those that this look has found.
    askMembers();
    await wait();
    this.shown = this.view(asked);
    return this.shown;
  }

  /** A member can have got the data of another cluster. Then it still answers at its address, and even under its id. */
  private isOwn({ status }: MemberAnswer): boolean {
    return status.header!.clusterId === this.clusterId;
  }

  private takeList(answers: readonly MemberAnswer[]): void {
    if (!answers.some((answer) => this.isOwn(answer))) this.clusterId = largestCluster(answers);
    const own = answers.filter((answer) => this.isOwn(answer));
    // Another cluster with the same id may not list the member that reports it.
    const reporting = own.filter(({ status }) => status.troubles.some(({ kind }) => isConflict(kind?.$case)));
    // The one that has applied most knows the newest members.
    let newestIndex = -1n;
    for (const { status, members } of reporting.length > 0 ? reporting : own) {
      if (members instanceof RefusedList || status.raftAppliedIndex <= newestIndex) continue;
      newestIndex = status.raftAppliedIndex;
      this.members = members;
    }
  }

  private view(asked: readonly PendingAnswer[]): TopView {
    const all = answersOf(asked);
    const expired = new Set(asked.filter(showsExpiredCertificate).flatMap(({ urls }) => urls.map(addressOf)));
    const own = all.filter((answer) => this.isOwn(answer));
    // A copy of a member has its id, and may have put its client URLs into the member list. It counts only if it was asked on purpose.
    const twins = own.filter((answer) => isTwin(answer.status, idOf(answer)));
    const named = this.endpoints.map(addressOf);
    const counted = [
      ...own.filter((answer) => !twins.includes(answer)),
      ...twins.filter(({ urls }) => urls.some((url) => named.includes(addressOf(url)))),
    ];
    const answers = new Map(counted.map((answer) => [idOf(answer), answer]));
    const strangers = all.filter((answer) => !this.isOwn(answer)).flatMap(({ urls }) => urls.map(addressOf));
    const reports = counted.map(
      ({ load }) => new Map(load?.joining?.members.map((one) => [String(one.member), one])),
    );
    const members = this.members.map((member): TopMember => {
      const { status, load } = answers.get(member.ID) ?? {};
      const before = this.loads.get(member.ID);
      const shown = this.shown?.members.find(({ id }) => id === String(member.ID));
      const work = load && before && (load === before ? shown?.work : loadBetween(load, before));
      return {
        id: String(member.ID),
        name: member.name,
        urls: member.clientURLs,
        peerUrls: member.peerURLs,
        isLearner: member.isLearner,
        joining: joiningOf({ id: String(member.ID), isLearner: member.isLearner }, reports),
        status: status && statusOf(status, member.ID),
        isStranger: member.clientURLs.some((url) => strangers.includes(addressOf(url))),
        showsExpiredCertificate: member.clientURLs.some((url) => expired.has(addressOf(url))),
        certificates: load?.certificates,
        load,
        work,
        pace: work && paceOf(work),
        brokenLinks: load && new Map(load.brokenLinks.map((link) => [String(link.member), link])),
        peerExposure: load?.peerExposure || undefined,
        stuckWatchers: load?.stuckWatchers,
        clocks: load && new Map(load.clocks.map(({ member: id, aheadMs }) => [String(id), Number(aheadMs)])),
      };
    });
    const loads = [...answers].flatMap(([id, { load }]) => (load === undefined ? [] : [[id, load] as const]));
    this.loads = new Map(loads);
    const statuses = [...answers.values()].map(({ status }) => status);
    const prefixes = busiestOf(loads.map(([, { busyPrefixes }]) => busyPrefixes));
    const users = busiestOf(loads.map(([, { busyUsers }]) => busyUsers));
    const callerOf =
      (kind: BusyCaller["kind"]) =>
      ({ name, requestsPerSecond }: BusyName): BusyCaller => ({
        kind,
        name: printableName(name),
        bytes: name,
        requestsPerSecond,
      });
    return {
      members: members.toSorted(byName),
      alarms: alarmsIn(members),
      revision: String(statuses.reduce((newest, { header }) => maxOf(newest, header!.revision), 0n)),
      newestIndex: newestIndexOf(statuses, asked),
      callers: [
        ...prefixes.map(callerOf("prefix")),
        ...users.map(callerOf("user")),
        ...busiestOf(loads.map(([, { busyAddresses }]) => busyAddresses)).map(callerOf("address")),
        ...busiestOf(loads.map(([, { busyCalls }]) => busyCalls?.names ?? [])).map(callerOf("call")),
      ],
      prefixes,
      users,
      awaited: asked.filter(isAwaited).map(({ urls }) => addressOf(urls[0]!)),
    };
  }
}

function isAwaited({ request }: PendingAnswer): boolean {
  return request.isOpen && request.last?.status !== "rejected";
}

function answersOf(asked: readonly PendingAnswer[]): readonly MemberAnswer[] {
  return asked.flatMap(({ request: { last } }) => (last?.status === "fulfilled" ? [last.value] : []));
}

function showsExpiredCertificate({ request: { last } }: PendingAnswer): boolean {
  return last?.status === "rejected" && last.reason instanceof TlsError && last.reason.problem === "expired";
}

/** The reason why no member has returned a member list. */
function failureOf(asked: readonly PendingAnswer[]): unknown {
  const failed = asked.map(({ request }) => request.last).find((last) => last?.status === "rejected");
  const lists = answersOf(asked).map(({ members }) => members);
  const refused = lists.find((list) => list instanceof RefusedList);
  return failed?.reason ?? refused?.reason ?? new Error("the cluster has no members");
}

/** An answer from an earlier look must not count as lag, so the index stays at what was known when it was asked for. */
function newestIndexOf(statuses: readonly StatusResponse[], asked: readonly PendingAnswer[]): number {
  const earlier = answersOf(asked.filter(({ request }) => request.isOpen));
  return Math.min(
    Math.max(0, ...statuses.map(({ raftIndex }) => Number(raftIndex))),
    ...earlier.map(({ indexBefore, status }) => Math.max(indexBefore, Number(status.raftIndex))),
  );
}

function maxOf(a: bigint, b: bigint): bigint {
  return a > b ? a : b;
}

function idOf({ status }: MemberAnswer): bigint {
  return status.header!.memberId;
}

/** The id of the cluster to which most belong. */
function largestCluster(answers: readonly MemberAnswer[]): bigint | undefined {
  const ids = answers.map(({ status }) => status.header!.clusterId);
  const countOf = (id: bigint): number => ids.filter((other) => other === id).length;
  return ids.toSorted((a, b) => countOf(b) - countOf(a))[0];
}

async function askMember(
  client: QuorateClient,
  options: CallOptions,
): Promise<Omit<MemberAnswer, "urls" | "indexBefore">> {
  const [status, members, load] = await Promise.all([
    client.maintenance.status(options),
    client.cluster.memberList({ ...options, serializable: true }).then(
      (list) => list.members,
      (reason) => new RefusedList(reason),
    ),
    client.load.member(options).catch(() => undefined),
  ]);
  const isRefused = members instanceof RefusedList && load !== undefined && load.members.length > 0;
  return { status, load, members: isRefused ? load.members : members };
}
