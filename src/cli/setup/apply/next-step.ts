/**
 * Decides the next step of `setup apply`, from the directory and from what the hosts have just reported. It remembers nothing, so a run that
 * was interrupted resumes by running again.
 *
 * The order is: refuse what is in doubt or would not work, prove a restore, claim the hosts, judge the last change, start what is stopped,
 * restart what is outdated one member at a time, change the members, and only then go to the next phase of a rotation.
 *
 * Example: the directory has a new setting, and m1 leads. The steps are "claim" for m1, m2 and m3, then "restart", "wait" and "confirm" for
 * m2, for m3, and for m1. If m3 refuses clients after its restart, "undo" follows its "wait", and m1 keeps its old files.
 */
import { assert } from "../../../base/assert.js";
import { quorumOf } from "../../../base/quorum.js";
import { type Host, memberAt } from "../plan.js";
import { refusalOf } from "./refusals.js";
import { awaitsRestore, proveRestore } from "./restore-steps.js";
import type { ObservedCluster, ObservedState, Step, WantedState } from "./state.js";
import { installation, judgeTrial, reload } from "./trial.js";
import {
  changedFiles,
  findingAt,
  getsDataBack,
  hasOwnData,
  hasOwnFiles,
  isForeign,
  isFormerMember,
  isInService,
  isOfCluster,
  isOutdated,
  isReady,
  keepsQuorum,
  mayRestart,
  needsPackage,
  type ReachedHost,
  readyCountOf,
  restartFiles,
  type View,
  viewOf,
  voterCountOf,
} from "./view.js";

export function nextStep(wanted: WantedState, seen: ObservedState): Step {
  const reason = refusalOf(wanted, seen);
  if (reason !== undefined) return { kind: "refuse", reason };
  const view = viewOf(wanted, seen);
  return (
    proveRestore(view) ??
    claim(view) ??
    clear(view) ??
    judgeTrial(view) ??
    start(view) ??
    converge(view) ??
    finish(view)
  );
}

function claim({ wanted, hosts, former }: View): Step | undefined {
  const unclaimed = hosts.find((one) => {
    const { history, knowsCluster } = one.state;
    const isCurrent = history?.version === wanted.history.at(-1) && (knowsCluster || wanted.isNew);
    // The history of another cluster stays until it is set aside.
    return !isCurrent && (isOfCluster(wanted, one.state) || !isForeign(wanted, one));
  });
  if (unclaimed !== undefined) return { kind: "claim", host: unclaimed.host };
  const hasData = [...hosts, ...former].some((one) => hasOwnData(wanted, one));
  return wanted.isNew && hasData ? { kind: "note bootstrap" } : undefined;
}

/** Leaves only the data of the directory's generation in service. */
function clear(view: View): Step | undefined {
  const { wanted, hosts, former } = view;
  const earlier = former.find(({ state }) => state.generation !== wanted.generation && isInService(state));
  const foreign = hosts.find((one) => isForeign(wanted, one));
  if (earlier !== undefined || foreign !== undefined)
    assert(!awaitsRestore(view) || view.prepared !== undefined, "no member stops for an unproved restore");
  if (earlier !== undefined) return { kind: "retire", host: earlier.host };
  if (foreign !== undefined) {
    const { host, state } = foreign;
    assert(wanted.setAside.includes(host.address) || state.isUnserved, "only the admin gives data up");
    const generation = hasOwnFiles(wanted, foreign) ? state.generation : undefined;
    return { kind: "set aside", host, withFiles: !isOfCluster(wanted, state), generation };
  }
  const emptied = hosts.find((one) => getsDataBack(wanted, one));
  if (emptied !== undefined) return { kind: "bring back", host: emptied.host };
  if (!wanted.isCancelling) return undefined;
  const resumes = readyCountOf(view) === 0 && view.silentCount === 0;
  return { kind: "note cancellation", resumes };
}

/** Steps that stop no voter. Without a quorum none of them waits, so all members of a stopped cluster start before any has to be ready. */
function start(view: View): Step | undefined {
  const { wanted, hosts } = view;
  if (awaitsRestore(view))
    return { kind: "restore", host: hosts[0]!.host, withPackage: needsPackage(wanted, hosts[0]!.state) };
  // An empty member that runs must have the new generation before it gets data.
  const empty = hosts.find((one) => !one.state.hasData && one.state.isRunning && isOutdated(wanted, one));
  if (empty !== undefined) return installation(view, "restart", empty);
  const stopped = hosts.find(({ state }) => !state.isRunning);
  if (stopped !== undefined) return installation(view, "start", stopped);
  for (const one of hosts) {
    const [changed, needed] = [changedFiles(one), restartFiles(one)];
    // A further CA shuts nobody out, and root needs it before it can change the members.
    const isHarmless = (name: string): boolean =>
      !needed.includes(name) || (wanted.rotation?.phase === "trust" && name.endsWith("ca.crt"));
    // A certificate changes together with its key.
    const files = changed.some((name) => name.endsWith(".key")) ? [] : changed.filter(isHarmless);
    if (files.length > 0) return reload(view, one, files);
  }
  return undefined;
}

function converge(view: View): Step | undefined {
  const { wanted, cluster, hosts } = view;
  if (cluster.kind === "seen" && wanted.revokedUsers.some((user) => cluster.users.includes(user)))
    return { kind: "replace users" };
  const outdated = hosts
    .filter((one) => isOutdated(wanted, one))
    .sort((a, b) => Number(a.state.isLeader) - Number(b.state.isLeader));
  // Members that do not answer their probe at all may be serving.
  const isDown = readyCountOf(view) === 0 && hosts.some(({ state }) => state.isListening);
  // Its new files may be the remedy.
  const broken = outdated.find(({ host, state }) => !state.isReady && (isDown || mayRestart(view, host)));
  if (broken !== undefined) return installation(view, "restart", broken);
  const isExpected = ({ host, state }: ReachedHost): boolean =>
    cluster.kind === "seen"
      ? memberAt(cluster.members, host) !== undefined
      : state.hasData || !hosts.some(isReady);
  const late = hosts.find((one) => !isReady(one) && isExpected(one));
  if (late !== undefined) {
    const advice = outdated.includes(late)
      ? ". To give it its new files without a quorum, stop it, and apply again"
      : "";
    return { kind: "wait", reason: `${late.host.name} is not ready: ${late.state.reason}${advice}` };
  }
  // Adding it would undo a `member remove`.
  const outsider = hosts.find((one) => isFormerMember(view, one));
  if (outsider !== undefined) {
    const reason = `${outsider.host.name} is no member. If it shall stay out, use "quorate setup remove-host". It says: ${outsider.state.reason}`;
    return resize(view) ?? { kind: "wait", reason };
  }
  const [next] = outdated;
  if (cluster.kind === "seen")
    return remove(view, cluster) ?? (next && guardedRestart(view, next)) ?? add(view, cluster);
  // The new files may be what opens the client ports again.
  if (next !== undefined && mayRestart(view, next.host)) return installation(view, "restart", next);
  return { kind: "wait", reason: `the cluster does not answer this host: ${cluster.reason}` };
}

function guardedRestart(view: View, one: ReachedHost): Step {
  // "undo" leaves a host's own settings as they are, so each run would take a bad one to a further member.
  const [lockout] = view.hosts.flatMap((other) =>
    isOutdated(view.wanted, other) ? [] : (findingAt(view, "client", other.host) ?? []),
  );
  if (lockout !== undefined && findingAt(view, "client", one.host) === undefined) {
    const advice = `Look at its /etc/default/quorate; until it serves, ${one.host.name} is not restarted`;
    return { kind: "wait", reason: `${lockout.text}. ${advice}`, isBrief: true };
  }
  return mayRestart(view, one.host) ? installation(view, "restart", one) : noQuorum(one.host, "restarted");
}

/** Only the hosts that a command has removed. Each is stopped first, because a leader of 0.7.0 admits a removed member again. */
function remove(view: View, { members }: ObservedCluster): Step | undefined {
  const { wanted, former } = view;
  const isComplete = wanted.hosts.every((host) => memberAt(members, host)?.isLearner === false);
  const isReplacing = wanted.hosts.some((host) => memberAt(members, host)?.isLearner === true);
  for (const host of wanted.leaving) {
    const member = memberAt(members, host);
    const state = former.find((one) => one.host === host)?.state;
    const isVoter = member?.isLearner === false;
    // A working voter stays until its successors vote.
    if (isVoter && (isReplacing || (state?.isReady === true && !isComplete))) continue;
    if (state !== undefined && isInService(state)) {
      if (!isVoter || !state.isRunning || keepsQuorum(view, host)) return { kind: "retire", host };
      return noQuorum(host, "stopped");
    }
    if (member === undefined) continue;
    // One that SSH does not reach may still vote.
    if (!isVoter || readyCountOf(view, host) >= quorumOf(voterCountOf(view) - 1))
      return { kind: "remove member", host };
    return noQuorum(host, "removed");
  }
  return undefined;
}

function noQuorum({ name }: Host, action: string): Step {
  return {
    kind: "refuse",
    reason: `without ${name}, the others would have no quorum, so it is not ${action}`,
  };
}

function add({ hosts }: View, { members }: ObservedCluster): Step | undefined {
  const missing = hosts.find(({ host }) => memberAt(members, host) === undefined);
  return missing && { kind: "add member", host: missing.host };
}

function resize({ wanted, cluster }: View): Step | undefined {
  const size = wanted.hosts.length;
  const differs = cluster.kind === "seen" && size % 2 === 1 && (cluster.size ?? size) !== size;
  return differs ? { kind: "scale", size } : undefined;
}

/** All hosts that answer agree with the directory. */
function finish(view: View): Step {
  const { wanted, hosts, cluster, findings } = view;
  const { rotation, leaving, origin } = wanted;
  // This revokes their certificates, which must not wait for a host that is down.
  const hasLeft = (host: Host): boolean =>
    cluster.kind === "seen" && memberAt(cluster.members, host) === undefined;
  if (leaving.length > 0 && leaving.every(hasLeft)) return { kind: "note departures" };
  const absent = wanted.hosts.find((host) => !hosts.some((one) => one.host === host));
  if (absent !== undefined) {
    const remedy = 'Bring it back, or use "quorate setup replace-host" or "remove-host"';
    return {
      kind: "refuse",
      reason: `the hosts that answer are done, but ${absent.address} is unreachable. ${remedy}`,
    };
  }
  const resizing = resize(view);
  if (resizing !== undefined) return resizing;
  if (leaving.length > 0) return { kind: "wait", reason: "the new members get their votes" };
  if (origin === "restore") return { kind: "end restore" };
  if (rotation?.lacksApps) return { kind: "adopt apps" };
  const isPaused = rotation?.phase === "trust" && wanted.dropsOldCa === "not yet";
  if (rotation !== undefined && !isPaused) return { kind: "continue rotation" };
  const failing = findings.find(({ kind }) => kind === "client" || kind === "backups");
  if (failing === undefined) return { kind: "done" };
  return { kind: "wait", reason: `the hosts have their files, but ${failing.text}`, isBrief: true };
}
