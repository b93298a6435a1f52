/** The directory beside the hosts that answer, and the questions that all decisions ask of them. */
import { quorumOf } from "../../../base/quorum.js";
import { needsRestart } from "../install-script.js";
import { type Host, memberAt, urlOf } from "../plan.js";
import type { Finding, ObservedHost, ObservedState, WantedHost, WantedState } from "./state.js";

export interface ReachedHost<Of extends Host = WantedHost> {
  readonly host: Of;
  readonly state: ObservedHost;
}

export interface View extends Omit<ObservedState, "hosts"> {
  readonly wanted: WantedState;
  readonly hosts: readonly ReachedHost[];
  /** The leaving hosts that still have the files of their members. */
  readonly former: readonly ReachedHost<Host>[];
  /** The number of leaving hosts that do not answer. */
  readonly silentCount: number;
}

export function viewOf(wanted: WantedState, seen: ObservedState): View {
  const reached = <Of extends Host>(hosts: readonly Of[]): readonly ReachedHost<Of>[] =>
    hosts.flatMap((host) => {
      const state = seen.hosts.get(host.address);
      return state?.kind === "seen" ? [{ host, state }] : [];
    });
  const leaving = reached(wanted.leaving);
  const former = leaving.filter((one) => hasOwnFiles(wanted, one));
  return {
    ...seen,
    wanted,
    hosts: reached(wanted.hosts),
    former,
    silentCount: wanted.leaving.length - leaving.length,
  };
}

export function isOfCluster({ history }: WantedState, state: Pick<ObservedHost, "history">): boolean {
  return state.history !== undefined && state.history.cluster === history[0];
}

/** True if it has the files of this very member. The address of a leaving host may belong to another machine by now. */
export function hasOwnFiles(wanted: WantedState, { host, state }: ReachedHost<Host>): boolean {
  return isOfCluster(wanted, state) && state.name === host.name;
}

/** True if it has the files of another cluster, or data that are not those of this member since the last restore. */
export function isForeign(wanted: WantedState, one: ReachedHost<Host>): boolean {
  const { state } = one;
  if (state.history === undefined) return state.files.size > 0 || state.hasData || state.isRunning;
  if (!isOfCluster(wanted, state)) return true;
  return state.hasData && (!hasOwnFiles(wanted, one) || state.generation !== wanted.generation);
}

export function hasOwnData(wanted: WantedState, one: ReachedHost<Host>): boolean {
  return one.state.hasData && !isForeign(wanted, one);
}

/** True if a restore that was cancelled since has set its data aside. */
export function getsDataBack(wanted: WantedState, one: ReachedHost<Host>): boolean {
  return (
    hasOwnFiles(wanted, one) && !hasOwnData(wanted, one) && one.state.setAside.includes(wanted.generation)
  );
}

export function changedFiles({ host, state }: ReachedHost): readonly string[] {
  return [...host.files].flatMap(([name, digest]) => (state.files.get(name) === digest ? [] : name));
}

/** The changed files that take effect by a restart. A member without data needs the list of members to find its cluster. */
export function restartFiles(one: ReachedHost): readonly string[] {
  const keepsSettings = one.state.hasData && one.state.settings === one.host.settings;
  return changedFiles(one).filter(
    (name) => needsRestart(name) && !(name === "settings.env" && keepsSettings),
  );
}

export function needsPackage(
  wanted: WantedState,
  { package: installed }: Pick<ObservedHost, "package">,
): boolean {
  if (wanted.package === undefined) return false;
  if (typeof installed === "object") return installed.digest !== wanted.package.digest;
  return installed === "none" || wanted.package.isNamed;
}

/** A leader refuses members that would be a quorum without those of its own --initial-cluster. A smaller difference needs no restart. */
function lacksQuorumInList({ hosts }: WantedState, { initialUrls }: ObservedHost): boolean {
  const unlisted = hosts.filter((host) => initialUrls?.includes(urlOf(host, "peer")) === false);
  return unlisted.length >= quorumOf(hosts.length);
}

export function isOutdated(wanted: WantedState, one: ReachedHost): boolean {
  const { state } = one;
  return (
    state.isRestartDue ||
    lacksQuorumInList(wanted, state) ||
    !state.isEnabled ||
    needsPackage(wanted, state) ||
    restartFiles(one).length > 0
  );
}

export function isReady({ state }: ReachedHost<Host>): boolean {
  return state.isReady;
}

/** True if it has data, but is no longer a member. The cluster admits it again, unless an operator has removed it. */
export function isFormerMember({ wanted, cluster }: View, one: ReachedHost): boolean {
  return (
    cluster.kind === "seen" && hasOwnData(wanted, one) && memberAt(cluster.members, one.host) === undefined
  );
}

export function isInService({ isRunning, isEnabled }: ObservedHost): boolean {
  return isRunning || isEnabled;
}

export function findingAt({ findings }: View, kind: Finding["kind"], { name }: Host): Finding | undefined {
  return findings.find((finding) => finding.kind === kind && finding.members.includes(name));
}

/** Why a new client cannot use that member; undefined if it can. */
export function outageOf(view: View, { host, state }: ReachedHost): string | undefined {
  return state.isReady ? findingAt(view, "client", host)?.text : `${host.name} is not ready: ${state.reason}`;
}

export function readyCountOf({ hosts, former }: View, except?: Host): number {
  return [...hosts, ...former].filter((one) => one.host !== except && isReady(one)).length;
}

/** Counts the voters. If the cluster's member list is unknown, every host counts. */
export function voterCountOf({ wanted, cluster }: View): number {
  if (cluster.kind === "seen") return cluster.members.filter(({ isLearner }) => !isLearner).length;
  return wanted.hosts.length + wanted.leaving.length;
}

export function keepsQuorum(view: View, host: Host): boolean {
  return readyCountOf(view, host) >= quorumOf(voterCountOf(view));
}

/** One or two voters have no quorum without either, so they accept the pause. */
export function mayRestart(view: View, host: Host): boolean {
  const voterCount = voterCountOf(view);
  return keepsQuorum(view, host) || (voterCount <= 2 && readyCountOf(view, host) >= voterCount - 1);
}
