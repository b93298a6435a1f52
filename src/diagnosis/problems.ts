/** What is wrong with a cluster, and what to do. Pure: the dashboard runs it in a browser. */
import { shell } from "../base/text/printed-text.js";
import { blockerAdvice } from "../core/self-managed/blockers.js";
import { expiredProblems, expiringProblems } from "./certificate-problems.js";
import { clockProblems, withRightClocks } from "./clock-problems.js";
import {
  type Alarm,
  type BusyCaller,
  type ClusterView,
  type MemberView,
  type Problem,
  shownName,
} from "./cluster-view.js";
import {
  hasLeader,
  isCatchingUp,
  isSilent,
  linkProblems,
  noLeaderProblem,
  silentProblem,
} from "./link-problems.js";
import { membershipProblems } from "./membership.js";
import type { ProblemCode } from "./problem-codes.js";
import { rebuildProblems, toleranceProblems } from "./tolerance-problems.js";
import { isApart, isTwin, troubleProblems } from "./trouble-problems.js";
import { watcherProblems } from "./watcher-problems.js";

/** A member this far behind does not catch up by itself under load. */
const lagEntries = 5_000;

/** Above this share of the quota, there may be too little time to free space. */
const fullShare = 0.8;

/** Half of the time at which etcd's own alert begins: writes already feel it. */
const slowSyncMs = 100;
/** Above this share of a core, requests wait for the member's thread. */
const busyShare = 0.85;
/** If a member waits for a CPU for this share of the time, other programs slow its requests noticeably. */
const waitShare = 0.3;
/** Writes that take longer are slow wherever the members are. */
const slowWriteMs = 200;
/** The part of all requests that makes one caller the cause. */
const mainShare = 0.5;

/** Causes and their effects alike, the most urgent first. People see them through causes.ts. */
export function problemsOf(view: ClusterView, waiting: readonly Problem[] = []): readonly Problem[] {
  const { members, alarms, newestIndex } = view;
  const problems: Problem[] = [];
  const silent = members.filter(isSilent);
  const said = troubleProblems(members);
  const saidOf = (...codes: readonly ProblemCode[]) => said.filter(({ code }) => codes.includes(code));
  // The symptoms of a copy are not those of its member.
  const twins = saidOf("member_copied");
  if (twins.length > 0 && members.some(({ status, id }) => isTwin(status, BigInt(id)))) return twins;
  // Advice to repair this cluster would keep a second one alive.
  const replaced = saidOf("cluster_replaced");
  if (replaced.length > 0) return replaced;
  // The view then mixes two clusters, so the usual advice could cost the only copy.
  const survivors = saidOf("data_survived");
  if (survivors.length > 0) return survivors;
  const conflicts = saidOf("data_foreign");
  if (conflicts.length > 0) return [...conflicts, ...toleranceProblems(members)];
  // The links of such a member are down on purpose, and it knows which member the cluster needs.
  const rolledBack = saidOf("member_rolled_back");
  if (rolledBack.length > 0 && !hasLeader(members)) return rolledBack;
  const apart = saidOf("member_apart");
  // All that answer know of no cluster, and so where nobody else is.
  if (apart.length > 0 && apart.length + silent.length === members.length)
    return [...apart, ...membershipProblems(members)];
  // Causes come before their symptoms, such as a lag or slow syncs.
  const causes = [
    ...apart,
    ...rolledBack,
    ...saidOf("member_copied", "force_ignored", "disk_full", "peer_url_unreachable", "member_overloaded"),
  ];
  problems.push(...expiredProblems(withRightClocks(members)), ...causes);
  for (const { alarm, memberID } of alarms) {
    if (alarm === "CORRUPT") problems.push({ ...corruptionProblem(memberID, members), page: "members" });
    else if (alarm === "NOSPACE")
      problems.push({
        code: "store_full",
        members: [],
        text: "The store is full: requests that add data are refused",
        advice: spaceAdvice,
        page: "space",
      });
  }
  // A waiting process has said itself why it does not answer as a member.
  const explained = silent.filter((member) => waiting.some((one) => one.members.includes(shownName(member))));
  const unexplained = silent.filter(
    (member) => !explained.includes(member) && !isCatchingUp(member, members),
  );
  if (!hasLeader(members) && !members.some(({ isAwaited }) => isAwaited))
    problems.push(noLeaderProblem(members, explained));
  problems.push(...membershipProblems(members), ...rebuildProblems(members));
  problems.push(...unexplained.map((member) => silentProblem(member, members)), ...linkProblems(members));
  problems.push(...toleranceProblems(members));
  for (const member of members) {
    const { status, joining } = member;
    const lag =
      status === undefined || isApart(status) || joining?.isRebuilt ? 0 : newestIndex - status.appliedIndex;
    if (lag > lagEntries)
      problems.push({
        code: "member_lagging",
        members: [shownName(member)],
        text: `${shownName(member)} is ${lag} entries behind`,
        advice: "Its disk or its network is slow, or it has just started",
      });
  }
  problems.push(
    ...paceProblems(view),
    ...watcherProblems(members),
    ...spaceProblems(members, alarms),
    ...clockProblems(members),
    ...said.filter((problem) => !causes.includes(problem)),
    ...exposureProblems(members),
    ...expiringProblems(withRightClocks(members)),
  );
  return problems;
}

/** The alarm has the ID 0 if no majority agrees, and outlasts a `member remove`. */
function corruptionProblem(id: string, members: readonly MemberView[]): Problem {
  if (id === "0")
    return {
      code: "data_corrupt",
      members: [],
      text: "The data of the members differ, and no majority agrees: writes are refused",
      advice:
        "Compare them: quorate endpoint hashkv --cluster. Keep a member whose data are right, and rebuild each other one: quorate member repair NAME. Then end the alarm: quorate alarm disarm",
    };
  const member = members.find((one) => one.id === id);
  if (member === undefined)
    return {
      code: "data_corrupt",
      members: [],
      text: "A removed member had other data than the others",
      advice: "Writes are refused until you end its alarm: quorate alarm disarm",
    };
  return {
    code: "data_corrupt",
    members: [shownName(member)],
    text: `${shownName(member)} has other data than the others`,
    advice: `Writes are refused. Rebuild it from the others: quorate member repair ${BigInt(id).toString(16)}`,
  };
}

/** One problem for each reason: members mostly have the same flags. */
function exposureProblems(members: readonly MemberView[]): readonly Problem[] {
  return [...new Set(members.flatMap(({ peerExposure }) => peerExposure ?? []))].map((reason) => {
    const names = members.filter(({ peerExposure }) => peerExposure === reason).map(shownName);
    return {
      code: "peer_port_exposed",
      members: names,
      text: `The peer port of ${names.join(", ")} admits clients: ${reason}`,
      advice: `They can read and write all data there. ${blockerAdvice.peer_port}`,
    };
  });
}

/** Why a cluster is slow although nothing is broken. */
function paceProblems({ members, callers = [] }: ClusterView): readonly Problem[] {
  const problems: Problem[] = [];
  for (const member of members) {
    const { syncP99Ms = 0 } = member.pace ?? {};
    if (syncP99Ms >= slowSyncMs)
      problems.push({
        code: "disk_slow",
        members: [shownName(member)],
        text: `${shownName(member)} waits for its disk: one write in a hundred takes more than ${Math.round(syncP99Ms)} ms`,
        advice:
          "Find what else writes to this disk (iostat -x 1), or give the log its own disk: stop the member, move member/wal there, and name it in --wal-dir",
      });
  }
  problems.push(...cpuProblems(members, callers));
  const slowest = Math.max(0, ...members.map(({ pace }) => pace?.writeP50Ms ?? 0));
  if (problems.length === 0 && slowest >= slowWriteMs)
    problems.push({
      code: "writes_slow",
      members: [],
      text: `Half of the writes take more than ${Math.round(slowest)} ms, although disks and CPUs are idle`,
      advice:
        "Look at the network between the members: etcd_network_peer_round_trip_time_seconds. Large transactions are slow too",
    });
  return problems;
}

function cpuProblems(members: readonly MemberView[], callers: readonly BusyCaller[]): readonly Problem[] {
  const problems: Problem[] = [];
  let hasMuchWork = false;
  for (const member of members) {
    const { cpuShare = 0, cpuWaitShare = 0, requestsPerSecond = 0 } = member.pace ?? {};
    const isOverloaded = member.status?.troubles.some(({ kind }) => kind?.$case === "overload") === true;
    hasMuchWork ||= isOverloaded || cpuShare + cpuWaitShare >= busyShare;
    if (cpuShare >= busyShare)
      problems.push({
        code: "cpu_saturated",
        members: [shownName(member)],
        text: `${shownName(member)} saturates its CPU core (${Math.round(100 * cpuShare)} %)`,
        advice: `Requests wait for it. Spread the clients over all members. What it does: ${shell`go tool pprof ${member.urls[0] ?? "URL"}/debug/pprof/profile`} (with --enable-pprof)`,
      });
    // Without requests, nobody notices.
    else if (cpuWaitShare >= waitShare && requestsPerSecond >= 1)
      problems.push({
        code: "cpu_contended",
        members: [shownName(member)],
        text: `${shownName(member)} waits for a CPU ${Math.round(100 * cpuWaitShare)} % of the time`,
        advice: "Other processes on its host use the CPUs: check top, or the limits of its container",
      });
  }
  return hasMuchWork ? [...problems, ...floodProblems(members, callers)] : problems;
}

/** Who makes most requests, for which keys, and by which call. */
function floodProblems(members: readonly MemberView[], callers: readonly BusyCaller[]): readonly Problem[] {
  const all = allRequestsPerSecond(members, callers);
  const shareText = ({ requestsPerSecond }: BusyCaller) => `${Math.round((100 * requestsPerSecond) / all)} %`;
  const main = callers.filter(({ requestsPerSecond }) => requestsPerSecond >= mainShare * all);
  const mainOf = (...kinds: readonly BusyCaller["kind"][]) => main.find(({ kind }) => kinds.includes(kind));
  const named = [mainOf("prefix"), mainOf("user", "address") ?? mainOf("call")];
  const call = callers.find(({ kind }) => kind === "call");
  return named
    .filter((caller) => caller !== undefined)
    .map((caller) => {
      const { kind, name, requestsPerSecond } = caller;
      const isSource = kind === "user" || kind === "address";
      const how = isSource && call ? `. The most frequent call is ${call.name} (${shareText(call)})` : "";
      return {
        code: "busy_client",
        members: [],
        text: `The ${kind} ${name} makes ${shareText(caller)} of all requests: ${Math.round(requestsPerSecond)} a second${how}`,
        advice: floodAdvice(caller),
      };
    });
}

function floodAdvice({ kind, bytes }: BusyCaller): string {
  return kind === "user" || kind === "prefix"
    ? `Look at this program first, or limit it: ${limitCommand(kind, bytes)}`
    : "Find the busiest connections: quorate clients --sort calls --limit 10";
}

/**
 * A member's pace counts the requests that it has answered, and its busy callers those that have arrived, which are more during an overload.
 * Each request is counted under at most one name of each kind, so every sum is a lower bound.
 */
function allRequestsPerSecond(members: readonly MemberView[], callers: readonly BusyCaller[]): number {
  const sums = new Map<string, number>();
  const answered = members.map(({ pace }) => ({ kind: "answered", requestsPerSecond: 0, ...pace }));
  for (const { kind, requestsPerSecond } of [...answered, ...callers])
    sums.set(kind, (sums.get(kind) ?? 0) + requestsPerSecond);
  return Math.max(...sums.values());
}

function limitCommand(kind: string, name: Uint8Array): string {
  const looksLikeFlag = name[0] === "-".charCodeAt(0);
  return looksLikeFlag
    ? shell`quorate limit set --requests N -- ${kind} ${name}`
    : shell`quorate limit set ${kind} ${name} --requests N`;
}

const spaceAdvice =
  "What takes the space: quorate size. If it is history, run quorate compaction --keep 10m, or keep less. Otherwise delete keys and compact, or raise --quota-backend-bytes";

function spaceProblems(members: readonly MemberView[], alarms: readonly Alarm[]): readonly Problem[] {
  const shares = members.map(({ status }) => (status?.quotaBytes ? status.usedBytes / status.quotaBytes : 0));
  const fullest = Math.max(0, ...shares);
  if (fullest < fullShare || alarms.some(({ alarm }) => alarm === "NOSPACE")) return [];
  return [
    {
      code: "store_almost_full",
      members: [],
      text: `The store is ${Math.floor(100 * fullest)} % full`,
      advice: `${spaceAdvice}. When it is full, it refuses new data`,
      page: "space",
    },
  ];
}
