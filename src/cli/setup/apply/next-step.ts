/**
 * Decides the next step of `setup apply`, from the directory and from what the hosts have just reported. It remembers nothing, so a run that
 * was interrupted resumes by running again.
 *
 * The order is: refuse what is in doubt, claim the hosts, start what is stopped, restart what is outdated one member at a time, change the
 * members, and only then go to the next phase of a rotation.
 *
 * Example: the directory has a new setting, and m1 leads. The steps are "claim" for m1, m2 and m3, then "restart" and "wait" for m2, for m3,
 * and for m1. If m3 does not become ready, the run ends at that "wait", and m1 keeps its old files.
 */
import { quorumOf } from "../../../base/quorum.js";
import { needsRestart } from "../install-script.js";
import { type Host, memberAt } from "../plan.js";
import { isForeign, isFormerMember, refusalOf } from "./refusals.js";
import type { Seen, SeenCluster, SeenHost, Step, Wanted, WantedHost } from "./state.js";

export interface Reached<Of extends Host = WantedHost> {
  readonly host: Of;
  readonly state: SeenHost;
}

interface View extends Omit<Seen, "hosts"> {
  readonly wanted: Wanted;
  readonly hosts: readonly Reached[];
  /** The leaving hosts that still have the files of their members. */
  readonly former: readonly Reached<Host>[];
}

export function nextStep(wanted: Wanted, seen: Seen): Step {
  const reason = refusalOf(wanted, seen);
  if (reason !== undefined) return { kind: "refuse", reason };
  const reached = <Of extends Host>(hosts: readonly Of[]): readonly Reached<Of>[] =>
    hosts.flatMap((host) => {
      const state = seen.hosts.get(host.address);
      return state?.kind === "seen" ? [{ host, state }] : [];
    });
  const former = reached(wanted.leaving).filter(({ host, state }) => isFormerMember(wanted, host, state));
  const view = { wanted, cluster: seen.cluster, hosts: reached(wanted.hosts), former };
  return prepare(view) ?? start(view) ?? converge(view) ?? finish(view);
}

function prepare({ wanted, hosts, former }: View): Step | undefined {
  const foreign = hosts.filter(({ host, state }) => isForeign(wanted, host, state));
  const isOfCluster = ({ state }: Reached) => state.history?.cluster === wanted.history[0];
  // The history of another cluster stays until it is set aside.
  const unclaimed = hosts.find(
    (one) =>
      one.state.history?.version !== wanted.history.at(-1) && (isOfCluster(one) || !foreign.includes(one)),
  );
  if (unclaimed !== undefined) return { kind: "claim", host: unclaimed.host };
  const earlier = former.find(({ state }) => state.generation !== wanted.generation && isInService(state));
  if (earlier !== undefined) return { kind: "retire", host: earlier.host };
  if (foreign[0] !== undefined)
    return { kind: "set aside", host: foreign[0].host, withFiles: !isOfCluster(foreign[0]) };
  const hasData = [...hosts, ...former].some(({ state }) => state.hasData);
  return wanted.isNew && hasData ? { kind: "note bootstrap" } : undefined;
}

/** Steps that stop no voter. None of them waits, so all members of a stopped cluster start before any has to be ready. */
function start(view: View): Step | undefined {
  const { wanted, hosts } = view;
  // An empty member that runs must have the new generation before it gets data.
  const empty = hosts.find((one) => !one.state.hasData && one.state.isRunning && isOutdated(wanted, one));
  if (wanted.origin === "restore" && !hosts.some(({ state }) => state.hasData))
    return install("restore", wanted, hosts[0]!);
  if (empty !== undefined) return install("restart", wanted, empty);
  const stopped = hosts.find(({ state }) => !state.isRunning);
  if (stopped !== undefined) return install("start", wanted, stopped);
  // A further CA shuts nobody out, and root needs it before it can change the members.
  const isHarmless = (name: string): boolean =>
    !needsRestart(name) || (wanted.rotation?.phase === "trust" && name.endsWith("ca.crt"));
  for (const one of hosts) {
    const changed = changedFiles(one);
    // A certificate changes together with its key.
    const files = changed.some((name) => name.endsWith(".key")) ? [] : changed.filter(isHarmless);
    if (files.length > 0) return { kind: "reload", host: one.host, files };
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
  // Its new files may be the remedy.
  const broken = outdated.find(({ host, state }) => !state.isReady && mayRestart(view, host));
  if (broken !== undefined) return install("restart", wanted, broken);
  const isExpected = ({ host, state }: Reached): boolean =>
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
  if (cluster.kind !== "seen")
    return { kind: "wait", reason: `the cluster does not answer this host: ${cluster.reason}` };
  return remove(view, cluster) ?? (outdated[0] && guardedRestart(view, outdated[0])) ?? add(view, cluster);
}

function guardedRestart(view: View, one: Reached): Step {
  if (mayRestart(view, one.host)) return install("restart", view.wanted, one);
  return noQuorum(one.host, "restarted");
}

/** Only the hosts that a command has removed. Each is stopped first, because a removed member asks to join again. */
function remove(view: View, { members }: SeenCluster): Step | undefined {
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
    if (!isVoter || readyBeside(view, host) >= quorumOf(voterCountOf(view) - 1))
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

function add({ hosts }: View, { members }: SeenCluster): Step | undefined {
  const missing = hosts.find(({ host }) => memberAt(members, host) === undefined);
  return missing && { kind: "add member", host: missing.host };
}

/** All hosts that answer agree with the directory. */
function finish({ wanted, hosts, cluster }: View): Step {
  const { rotation, leaving, origin } = wanted;
  const size = wanted.hosts.length;
  const absent = wanted.hosts.find((host) => !hosts.some((one) => one.host === host));
  if (absent !== undefined) {
    const remedy = 'Bring it back, or use "quorate setup replace-host" or "remove-host"';
    return {
      kind: "refuse",
      reason: `the hosts that answer are done, but ${absent.address} is unreachable. ${remedy}`,
    };
  }
  if (cluster.kind === "seen" && size % 2 === 1 && (cluster.size ?? size) !== size)
    return { kind: "scale", size };
  if (leaving.length > 0) return { kind: "note departures" };
  if (origin === "restore") return { kind: "end restore" };
  if (rotation?.lacksApps) return { kind: "adopt apps" };
  const isPaused = rotation?.phase === "trust" && wanted.dropsOldCa === "not yet";
  return { kind: rotation === undefined || isPaused ? "done" : "continue rotation" };
}

function install(kind: "start" | "restart" | "restore", wanted: Wanted, { host, state }: Reached): Step {
  return { kind, host, withPackage: needsPackage(wanted, state) };
}

export function changedFiles({ host, state }: Reached): readonly string[] {
  return [...host.files].flatMap(([name, digest]) => (state.files.get(name) === digest ? [] : name));
}

export function needsPackage(wanted: Wanted, state: SeenHost): boolean {
  if (wanted.package === undefined) return false;
  if (typeof state.package === "object") return state.package.digest !== wanted.package.digest;
  return state.package === "none" || wanted.package.isNamed;
}

export function isOutdated(wanted: Wanted, one: Reached): boolean {
  const { state } = one;
  return (
    state.isRestartDue ||
    !state.isEnabled ||
    needsPackage(wanted, state) ||
    changedFiles(one).some(needsRestart)
  );
}

/** One or two voters have no quorum without either, so they accept the pause. */
function mayRestart(view: View, host: Host): boolean {
  const voterCount = voterCountOf(view);
  return keepsQuorum(view, host) || (voterCount <= 2 && readyBeside(view, host) >= voterCount - 1);
}

function keepsQuorum(view: View, host: Host): boolean {
  return readyBeside(view, host) >= quorumOf(voterCountOf(view));
}

/** Without the cluster's list, every host may vote. */
function voterCountOf({ wanted, cluster }: View): number {
  if (cluster.kind === "seen") return cluster.members.filter(({ isLearner }) => !isLearner).length;
  return wanted.hosts.length + wanted.leaving.length;
}

function readyBeside({ hosts, former }: View, host: Host): number {
  return [...hosts, ...former].filter((one) => one.host !== host && isReady(one)).length;
}

function isReady({ state }: Reached<Host>): boolean {
  return state.isReady;
}

function isInService({ isRunning, isEnabled }: SeenHost): boolean {
  return isRunning || isEnabled;
}
