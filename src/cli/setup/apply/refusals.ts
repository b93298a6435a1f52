/** The reasons for which `setup apply` changes nothing at all. */
import { quorumOf } from "../../../base/quorum.js";
import { compareNaturally } from "../../../core/self-managed/size.js";
import { staleAdvice, unknownMemberText } from "../history.js";
import { type Host, memberAt } from "../plan.js";
import { recipientsFile } from "../settings.js";
import { awaitsRestore } from "./restore-steps.js";
import type { ObservedHost, ObservedState, WantedState } from "./state.js";
import {
  getsDataBack,
  hasOwnData,
  hasOwnFiles,
  isForeign,
  isOfCluster,
  type ReachedHost,
  readyCountOf,
  type View,
  viewOf,
  voterCountOf,
} from "./view.js";

export function refusalOf(wanted: WantedState, seen: ObservedState): string | undefined {
  for (const host of [...wanted.hosts, ...wanted.leaving]) {
    const state = seen.hosts.get(host.address);
    if (state?.kind === "refused") return `${host.address}: ${state.reason}`;
    if (state?.kind === "seen" && isAhead(wanted, state)) {
      const by = state.appliedBy && `, applied by ${state.appliedBy}`;
      return `${host.address} has changes that this copy of the directory lacks${by}. ${staleAdvice}`;
    }
  }
  const view = viewOf(wanted, seen);
  return (
    otherMachine(view) ??
    objections(view) ??
    lostSightOfData(view) ??
    otherData(view) ??
    tooFewHosts(view) ??
    otherBackups(view) ??
    unknownMember(view) ??
    needsDowntime(view)
  );
}

function isAhead(wanted: WantedState, state: ObservedHost): boolean {
  const { history, hosts } = wanted;
  if (!isOfCluster(wanted, state)) return false;
  // Besides the members, 0.6.0 could only add backups, and recorded no version.
  if (state.history!.version === history[0])
    return state.files.has(recipientsFile) && !hosts[0]!.files.has(recipientsFile);
  return !history.includes(state.history!.version);
}

/** Detects a wrong SSH name that leads to another host of the cluster. What looks like foreign data is then a healthy member. */
function otherMachine({ wanted, hosts }: View): string | undefined {
  for (const one of hosts.filter((each) => isOfCluster(wanted, each.state) && !hasOwnFiles(wanted, each))) {
    const other = wanted.hosts.find(({ name }) => name === one.state.name);
    if (other !== undefined)
      return (
        `for ${one.host.address}, SSH reaches the host of ${other.name}, which the directory has at ${other.address}. ` +
        'Check --ssh-name and the configuration of ssh. If that host has a new address, use "quorate setup move-host"'
      );
  }
  return undefined;
}

/** Hosts mostly have the same settings, and so the same objection. */
function objections({ hosts }: View): string | undefined {
  const texts = [...new Set(hosts.map(({ state }) => state.objection))].filter((text) => text !== "");
  const lines = texts.map((text) => {
    const objecting = hosts.filter(({ state }) => state.objection === text);
    return `the new files would not work on ${addressesOf(objecting).join(", ")}:\n${text}`;
  });
  return lines.join("\n") || undefined;
}

/** A serving cluster rebuilds its members in a new data directory, one at a time. Any other would start empty there, or with old data. */
function lostSightOfData(view: View): string | undefined {
  const { wanted, hosts } = view;
  const unknown = hosts.find(({ state }) => state.isReady && !state.hasData);
  if (unknown !== undefined)
    return `${unknown.host.address} serves from an unknown data directory; name it as ETCD_DATA_DIR in /etc/default/quorate`;
  // The member on trial has no vote while it is rebuilt, and no other one is touched until then.
  if (hosts.some(({ state }) => state.trial !== undefined)) return undefined;
  const moving = hosts.filter((one) => one.state.leavesData && hasOwnData(wanted, one));
  if (moving.length === 0 || (readyCountOf(view) > 0 && voterCountOf(view) > 2)) return undefined;
  return (
    `with the new settings, ${addressesOf(moving).join(", ")} would start without the data in use, and no other member could bring them. ` +
    "Take the change of ETCD_DATA_DIR or ETCD_WAL_DIR back, or stop the member and move its data there, leaving no copy behind"
  );
}

function otherData({ wanted, hosts, former }: View): string | undefined {
  const foreign = hosts.filter(
    (one) => isForeign(wanted, one) && (one.state.isRunning || !one.state.isUnserved),
  );
  const mayStop = (one: ReachedHost): boolean =>
    !one.state.isRunning || hasOwnFiles(wanted, one) || wanted.origin === "restore";
  const serving = foreign.find((one) => !mayStop(one));
  if (serving !== undefined)
    return (
      `${serving.host.address} runs another member, which may serve a cluster. Check the address and its name for SSH. ` +
      'If nobody needs that member, run "systemctl stop quorate" there, and apply again'
    );
  // Somebody may restore a copy for staging, and must not stop the original by that.
  const running = former.filter(({ state }) => state.isRunning && state.generation !== wanted.generation);
  const addresses = addressesOf([...foreign, ...running]);
  if (addresses.every((address) => wanted.setAside.includes(address))) return undefined;
  const isCancelled = hosts.some((one) => getsDataBack(wanted, one));
  const other = isCancelled ? "the cancelled restore, which may have served" : "another cluster or member";
  const what = wanted.origin === "restore" ? "a cluster from before the restore" : other;
  return (
    `${addresses.join(", ")} ${addresses.length === 1 ? "has" : "have"} the data or files of ${what}. ` +
    `To stop it and move them aside, without deleting anything: quorate setup apply --set-aside ${addresses.join()}`
  );
}

function tooFewHosts({ wanted, hosts }: View): string | undefined {
  const hasData = hosts.some((one) => hasOwnData(wanted, one) || getsDataBack(wanted, one));
  // Two majorities share a host, and so its lock and its history.
  if (hosts.length < quorumOf(wanted.hosts.length))
    return (
      `only ${hosts.length} of ${wanted.hosts.length} hosts answer. If the others are lost for good, first get a quorum back as "quorate why" says, ` +
      'and then use "quorate setup remove-host". Without any data, name the new hosts to "quorate setup restore"'
    );
  if (!hasData && hosts.length < wanted.hosts.length)
    return "no host that answers has data, so all hosts must answer";
  // An early copy of the directory does not know of its cluster.
  const isKnown = hosts.some(({ state }) => state.knowsCluster);
  if (!hasData && (wanted.origin === "none" || (wanted.origin === "bootstrap" && isKnown)))
    return (
      'no host has data, but this directory has had a cluster. Run "quorate setup restore", or add --bootstrap for an empty cluster. ' +
      "To return to data that were set aside, move the contents of set-aside-TIME up into each data directory"
    );
  const bare = hosts.find(({ state }) => state.package === "none");
  if (bare !== undefined && wanted.package === undefined)
    return `${bare.host.address} lacks the package quorate; name its file with --package`;
  return undefined;
}

/** The location of the directory has old backups if a host has saved its own elsewhere. */
function otherBackups(view: View): string | undefined {
  const { assumedBackups } = view.wanted;
  if (assumedBackups === undefined || !awaitsRestore(view)) return undefined;
  const other = [...view.hosts, ...view.former].find(
    ({ state }) => (state.ownBackups ?? assumedBackups) !== assumedBackups,
  );
  return (
    other &&
    `/etc/default/quorate on ${other.host.address} saves backups to ${other.state.ownBackups || "no location"}, not to ${assumedBackups}; ` +
      'choose one with "quorate setup restore --from"'
  );
}

/** Somebody has changed the members without `apply`. Only a rotation would harm a learner that the directory does not know. */
function unknownMember({ wanted: { hosts, leaving, rotation }, cluster }: View): string | undefined {
  if (cluster.kind !== "seen") return undefined;
  const counted = cluster.members.filter(({ isLearner }) => !isLearner || rotation !== undefined);
  return unknownMemberText(counted, [...hosts, ...leaving]);
}

/** Two changes that no order of steps makes while the cluster serves. */
function needsDowntime({ wanted, hosts: reached, cluster }: View): string | undefined {
  const { hosts, leaving, rotation } = wanted;
  const hasOtherKey = ({ host, state }: ReachedHost): boolean => {
    const key = host.files.get("peer.key");
    return state.isRunning && state.hasData && key !== undefined && state.files.get("peer.key") !== key;
  };
  const expired = rotation?.phase === "trust" ? reached.filter(hasOtherKey) : [];
  if (expired.length > 0)
    return (
      "the members' old certificates have expired or are lost, so all change at once. " +
      `Run "systemctl stop quorate" on ${addressesOf(expired).join(", ")}, and apply again`
    );
  const voters = cluster.kind === "seen" ? cluster.members.filter(({ isLearner }) => !isLearner) : [];
  if (hosts.length > 1 || !leaving.some((host) => memberAt(voters, host))) return undefined;
  const [first] = voters.map(({ name }) => name).sort(compareNaturally);
  const remedy =
    first === hosts[0]!.name ? 'Run "quorate member scale 1" first' : `Only ${first} can remain alone`;
  return `the last but one member cannot be stopped. ${remedy}, or add a host again`;
}

function addressesOf(hosts: readonly ReachedHost<Host>[]): readonly string[] {
  return hosts.map(({ host }) => host.address);
}
