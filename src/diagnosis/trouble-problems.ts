/** What members say of themselves in their status: who serves no data, whose backups fail, and what is wrong with replication. */
import { shell } from "../base/text/printed-text.js";
import { besideEtcdAdvice } from "../core/membership/own-program.js";
import type { Degraded, OtherPlace, Overload, Trouble } from "../gen/trouble.js";
import { type MemberStatus, type MemberView, type Problem, shownName } from "./cluster-view.js";
import type { ProblemCode } from "./problem-codes.js";

type TroubleKind = NonNullable<Trouble["kind"]> | { readonly $case: "unknown" };

interface ReportedTrouble {
  readonly kind: TroubleKind;
  /** Its text among the errors of the status. */
  readonly words: string | undefined;
  /** The member's own advice, which replaces the usual one. */
  readonly advice: string | undefined;
}

/** The words of a problem. Its code and its members follow from the kind of the trouble. */
type Wording = Omit<Problem, "code" | "members">;

/** Each kind's code, and whom it is about: the member that reports it, the one that it names, or the whole cluster. */
const kinds: Record<TroubleKind["$case"], readonly [ProblemCode, "reporter" | "named" | "cluster"]> = {
  apart: ["member_apart", "reporter"],
  survivor: ["data_survived", "named"],
  twin: ["member_copied", "named"],
  foreign: ["data_foreign", "named"],
  replaced: ["cluster_replaced", "cluster"],
  rolledBack: ["member_rolled_back", "named"],
  backupFork: ["backup_forked", "reporter"],
  ignoredForce: ["force_ignored", "reporter"],
  degraded: ["member_degraded", "reporter"],
  overload: ["member_overloaded", "reporter"],
  peerUrl: ["peer_url_unreachable", "reporter"],
  disk: ["disk_full", "reporter"],
  memory: ["memory_full", "reporter"],
  backup: ["backup_failing", "reporter"],
  rival: ["split_brain", "cluster"],
  standby: ["standby_lagging", "cluster"],
  following: ["cluster_is_standby", "cluster"],
  successor: ["cluster_switched_over", "cluster"],
  saved: ["diverged_writes_saved", "reporter"],
  flag: ["standby_flag_ignored", "reporter"],
  fenced: ["primary_fenced", "cluster"],
  unreachable: ["site_unreachable", "reporter"],
  login: ["site_login_failing", "reporter"],
  clock: ["site_clock_skewed", "reporter"],
  quota: ["site_quota_too_small", "cluster"],
  unknown: ["unknown", "reporter"],
};

/** The procedure of docs/operate/space.md. `endpoint status` would show an old revision at a member that has paused. */
const fullDiskAdvice =
  "1. Delete the keys that you do not need; quorate size shows what takes the space. 2. Run etcdctl compaction with the revision from etcdctl get any -w fields. 3. If a member stays full, remove other files from its disk, or enlarge it. Writes and replication resume by themselves";

const peerUrlAdvice =
  "Stop no other member. If its peer flags have changed, as for TLS, restart it with the earlier ones: a new URL needs quorate member update first. Otherwise check DNS, which can lag for a minute, and the firewall";

const backupAdvice = "Look at --backup-dir and its disk or bucket. A new environment needs a restart";

/** The problems from the members' statuses. Several reports about the same other cluster become one problem. */
export function troubleProblems(members: readonly MemberView[]): readonly Problem[] {
  const own = members.flatMap(({ urls }) => urls).join(",");
  const isLed = members.some(({ status }) => status?.hasLeader && !isApart(status));
  const found = new Map<string, Problem>();
  // Only the leader of a standby knows why it does not get on.
  const leaderFirst = members.toSorted((a, b) => Number(b.status?.isLeader) - Number(a.status?.isLeader));
  for (const member of leaderFirst)
    for (const trouble of troublesIn(member.status)) {
      const [code, whom] = kinds[trouble.kind.$case] ?? kinds.unknown;
      const { about, ...wording } = problemOf(trouble, shownName(member), { own, isLed });
      const named = members.filter(({ id }) => BigInt(id).toString(16) === about);
      const names = { reporter: [member], named, cluster: [] }[whom].map(shownName);
      const key = `${code} ${about}`;
      const first = found.get(key) ?? { code, members: [], ...wording };
      found.set(key, { ...first, members: [...new Set([...first.members, ...names])].sort() });
    }
  return [...found.values()];
}

/** True for the troubles of members that have the data of different clusters. */
export function isConflict(kind: TroubleKind["$case"] | undefined): boolean {
  return kind === "survivor" || kind === "foreign";
}

/** True if the process that has answered as member `id` says that it is a copy of that member. */
export function isTwin(status: Pick<MemberStatus, "troubles"> | undefined, id: bigint): boolean {
  const troubles = status?.troubles ?? [];
  return troubles.some(({ kind }) => kind?.$case === "twin" && kind.value.member === id.toString(16));
}

export function isApart(status: MemberStatus): boolean {
  return status.troubles.some(({ kind }) => kind?.$case === "apart" || kind?.$case === "rolledBack");
}

/** The last troubles have their words in the last errors. */
function troublesIn(status: MemberStatus | undefined): readonly ReportedTrouble[] {
  if (status === undefined) return [];
  const { errors, troubles } = status;
  return troubles.map(({ kind, advice }, at) => ({
    kind: kind ?? { $case: "unknown" },
    words: errors.at(at - troubles.length),
    advice,
  }));
}

/** `about`: the same for members that mean the same. `own`: the client URLs of this cluster. */
function problemOf(
  { kind, words, advice: ownAdvice }: ReportedTrouble,
  name: string,
  { own, isLed }: { readonly own: string; readonly isLed: boolean },
): Wording & { readonly about: string } {
  switch (kind.$case) {
    case "apart":
      return {
        about: name,
        text: `${name} is not in the cluster, and serves no data`,
        // Other quotes would be escaped in a terminal.
        advice: `It says: ${kind.value.replaceAll('"', "'")}`,
        page: "members",
      };
    case "survivor":
    case "twin":
    case "foreign": {
      const { member, text, advice } = kind.value;
      return { about: member, text, advice, page: "members" };
    }
    case "replaced":
      return { about: "", text: kind.value.text, advice: kind.value.advice };
    case "rolledBack": {
      // Beside a leader that it does not reach, its advice to force a cluster would split this one.
      const { member, text, advice } = kind.value;
      const rebuild = `The other members have a leader, which rebuilds it. If this lasts, check its peer port, and run: quorate member repair ${member}. ${besideEtcdAdvice}`;
      return { about: member, text, advice: isLed ? rebuild : advice, page: "members" };
    }
    case "degraded": {
      const [reason, advice = degradedAdvice(kind.value)] = splitAdvice(kind.value.reason);
      return { about: name, text: `${name} is degraded: ${reason}`, advice };
    }
    case "overload":
      return { about: name, ...overloadProblem(kind.value, name) };
    case "peerUrl":
      return { about: name, text: `${name} ${kind.value}`, advice: peerUrlAdvice, page: "members" };
    case "ignoredForce":
      return {
        about: name,
        text: `${name} is ${kind.value}`,
        advice: (ownAdvice ?? "").replaceAll('"', "'"),
      };
    case "disk": {
      const [reason, advice = fullDiskAdvice] = splitAdvice(kind.value);
      return { about: name, text: `${name} lacks disk space: ${reason}`, advice, page: "space" };
    }
    case "memory":
      return {
        about: name,
        text: `${name} refuses new data: its memory is nearly full`,
        advice: `It says: ${kind.value}`,
        page: "space",
      };
    case "backup":
      return {
        about: name,
        text: `${name} cannot save backups`,
        advice: `${ownAdvice ?? backupAdvice}. It says: ${kind.value}`,
      };
    case "backupFork":
      return { about: name, text: `${name} ${kind.value}`, advice: ownAdvice ?? "" };
    case "rival": {
      const other = kind.value.endpoints.join(",");
      return {
        about: other,
        text: `This cluster and the one at ${other} come from the same data, and both accept writes (split brain)`,
        advice: shell`Choose one; the writes that only the other has are lost, except for a copy in a file. To keep this one: quorate standby follow ${own} --endpoints=${other}. To keep that one: quorate standby follow ${other} --endpoints=${own}`,
      };
    }
    case "standby": {
      const other = kind.value.endpoints.join(",");
      return {
        about: other,
        text: `The standby at ${other} is ${kind.value.state}`,
        advice: shell`Look at it and at the network between both sites: quorate standby status --endpoints=${other}`,
      };
    }
    case "following": {
      const other = kind.value.endpoints.join(",");
      return {
        about: other,
        text: `This cluster is a standby of ${other} and refuses writes (${kind.value.state})`,
        advice:
          "Write there. If that cluster is gone, fail over, which loses the writes that this one lacks: quorate standby promote",
      };
    }
    case "successor": {
      const other = kind.value.endpoints.join(",");
      return {
        about: other,
        text: `This cluster has handed over to ${other} and refuses writes`,
        advice: shell`Write there. To make this one its standby, which moves the writes that only it has into a file: quorate standby follow ${other}. If that cluster was not promoted: quorate standby resume`,
      };
    }
    case "saved":
      return {
        about: kind.value.file,
        text: `${kind.value.count} writes that only this cluster had were saved, because it follows another one now`,
        advice: `Look whether anybody misses them: ${kind.value.file}. Remove the file when you are done`,
      };
    case "flag":
      return {
        about: kind.value,
        text: kind.value,
        advice:
          "Remove the flag if this cluster is the primary. Empty data directories make it a standby, and lose its data",
      };
    case "fenced":
      return {
        about: "",
        text: "This cluster refuses writes, because it cannot ask whether its standby was promoted",
        advice: `If it was not: quorate standby resume. ${name} says: ${kind.value}`,
      };
    case "unreachable":
    case "login":
    case "clock":
    case "quota":
      return { about: "", ...failoverRisk(kind.$case, kind.value, name) };
    default:
      // A later release can have another kind. Protobuf drops it, but the dashboard's JSON keeps its name.
      kind.$case satisfies "unknown";
      return {
        about: words ?? name,
        text: words === undefined ? `${name} reports a problem` : `${name} says: ${words}`,
        advice: "It has a later release than this program, and the program of that release knows more",
      };
  }
}

/** A full disk or a stall can have its advice in the text, because members and commands of release 0.7 know no other form. */
export function splitAdvice(text: string): readonly [reason: string, advice: string | undefined] {
  const [reason = "", advice] = text.split("; ");
  return [reason, advice];
}

function degradedAdvice({ isMitigated }: Degraded): string {
  return isMitigated
    ? "The cluster does not wait for it, but one more failure would slow or stop the cluster. Repair its host, or replace the member"
    : "Its clients feel that, because it has --degraded-mitigation=false. Repair its host, or stop the member";
}

function overloadProblem({ address, user, waitMs, isRefusing }: Overload, name: string): Wording {
  const client = user === "" ? address : `the user ${user} at ${address}`;
  const cause = address === "" ? " (only root sees by whom)" : `, most of all by ${client}`;
  const refusals = isRefusing ? ", and some are refused" : "";
  return {
    text: `${name} is overloaded${cause}: calls wait ${(waitMs / 1_000).toFixed(1)} s${refusals}`,
    advice:
      "Lighter clients and keep-alives go first. Slow that client down, or give the members more CPU time or faster disks",
  };
}

/** What would make a failover or a failback fail. `name`: the member that reports it. */
function failoverRisk(
  kind: "unreachable" | "login" | "clock" | "quota",
  { endpoints, state }: OtherPlace,
  name: string,
): Wording {
  const other = endpoints.join(",");
  switch (kind) {
    case "unreachable":
      return {
        text: `${name} cannot reach the other site at ${other}: ${state}`,
        advice: shell`Replication, a failback and the detection of split brain need this connection. If that site is gone for good: quorate standby forget ${other}`,
      };
    case "login":
      return {
        text: `${name} cannot log in to the other site at ${other}: ${state}`,
        advice: "Give both sites the same --standby flags: after a failover, each one replicates the other",
      };
    case "clock":
      return {
        text: `The clock of the other site at ${other} is ${state}, seen from ${name}`,
        advice: "Synchronize the clocks (NTP): the times that a failover reports depend on them",
      };
    case "quota":
      return {
        text: `The quota is too small for a failover between this cluster and ${other}: ${state}`,
        advice: "Give both sites the same --quota-backend-bytes",
      };
  }
}
