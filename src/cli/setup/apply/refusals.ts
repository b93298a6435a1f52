/** The reasons for which `setup apply` changes nothing at all. */
import { quorumOf } from "../../../base/quorum.js";
import { compareNaturally } from "../../../core/self-managed/size.js";
import { staleAdvice, unknownMemberText } from "../history.js";
import { type Host, memberAt } from "../plan.js";
import { recipientsFile } from "../settings.js";
import type { Seen, SeenHost, Wanted, WantedHost } from "./state.js";

export function refusalOf(wanted: Wanted, seen: Seen): string | undefined {
  for (const host of [...wanted.hosts, ...wanted.leaving]) {
    const state = seen.hosts.get(host.address);
    if (state?.kind === "refused") return `${host.address}: ${state.reason}`;
    if (state?.kind === "seen" && state.isReady && !state.hasData && wanted.hosts.some((one) => one === host))
      return `${host.address} serves from an unknown data directory; name it as ETCD_DATA_DIR in /etc/default/quorate`;
    if (state?.kind === "seen" && isAhead(wanted, state)) {
      const by = state.appliedBy && `, applied by ${state.appliedBy}`;
      return `${host.address} has changes that this copy of the directory lacks${by}. ${staleAdvice}`;
    }
  }
  return (
    otherData(wanted, seen) ??
    tooFewHosts(wanted, seen) ??
    unknownMember(wanted, seen) ??
    needsDowntime(wanted, seen)
  );
}

function isAhead({ history, hosts }: Wanted, state: SeenHost): boolean {
  if (state.history === undefined || state.history.cluster !== history[0]) return false;
  // Besides the members, 0.6.0 could only add backups, and recorded no version.
  if (state.history.version === history[0])
    return state.files.has(recipientsFile) && !hosts[0]!.files.has(recipientsFile);
  return !history.includes(state.history.version);
}

/** True if it has the files of another cluster, or data that are not those of this member since the last restore. */
export function isForeign(wanted: Wanted, host: Host, state: SeenHost): boolean {
  if (state.history === undefined) return state.files.size > 0 || state.hasData || state.isRunning;
  if (state.history.cluster !== wanted.history[0]) return true;
  return state.hasData && (state.name !== host.name || state.generation !== wanted.generation);
}

/** The address of a leaving host may belong to another machine by now. */
export function isFormerMember({ history }: Wanted, host: Host, state: SeenHost): boolean {
  return state.history?.cluster === history[0] && state.name === host.name;
}

function otherData(wanted: Wanted, seen: Seen): string | undefined {
  const addressesOf = (hosts: readonly Host[], test: (host: Host, state: SeenHost) => boolean) =>
    hosts.flatMap((host) => {
      const state = seen.hosts.get(host.address);
      return state?.kind === "seen" && test(host, state) ? host.address : [];
    });
  const addresses = [
    ...addressesOf(wanted.hosts, (host, state) => isForeign(wanted, host, state)),
    // Somebody may restore a copy for staging, and must not stop the original by that.
    ...addressesOf(
      wanted.leaving,
      (host, state) =>
        isFormerMember(wanted, host, state) && state.isRunning && state.generation !== wanted.generation,
    ),
  ];
  if (addresses.every((address) => wanted.setAside.includes(address))) return undefined;
  const what =
    wanted.origin === "restore" ? "a cluster from before the restore" : "another cluster or member";
  return (
    `${addresses.join(", ")} ${addresses.length === 1 ? "has" : "have"} the data or files of ${what}. ` +
    `To stop it and move them aside, without deleting anything: quorate setup apply --set-aside ${addresses.join()}`
  );
}

function tooFewHosts(wanted: Wanted, seen: Seen): string | undefined {
  const reached = wanted.hosts.flatMap((host) => {
    const state = seen.hosts.get(host.address);
    return state?.kind === "seen" ? [{ host, state }] : [];
  });
  const hasData = reached.some(({ host, state }) => state.hasData && !isForeign(wanted, host, state));
  // Two majorities share a host, and so its lock and its history.
  if (reached.length < quorumOf(wanted.hosts.length))
    return (
      `only ${reached.length} of ${wanted.hosts.length} hosts answer. If the others are lost for good, first get a quorum back as "quorate why" says, ` +
      'and then use "quorate setup remove-host". Without any data, name the new hosts to "quorate setup restore"'
    );
  if (!hasData && reached.length < wanted.hosts.length)
    return "no host that answers has data, so all hosts must answer";
  if (!hasData && wanted.origin === "none")
    return (
      'no host has data, but this directory has had a cluster. Run "quorate setup restore", or add --bootstrap for an empty cluster. ' +
      "To return to data that were set aside, move the contents of set-aside-TIME up into each data directory"
    );
  const bare = reached.find(({ state }) => state.package === "none");
  if (bare !== undefined && wanted.package === undefined)
    return `${bare.host.address} lacks the package quorate; name its file with --package`;
  return undefined;
}

/** Somebody has changed the members without `apply`. Only a rotation would harm a learner that the directory does not know. */
function unknownMember({ hosts, leaving, rotation }: Wanted, { cluster }: Seen): string | undefined {
  if (cluster.kind !== "seen") return undefined;
  const counted = cluster.members.filter(({ isLearner }) => !isLearner || rotation !== undefined);
  return unknownMemberText(counted, [...hosts, ...leaving]);
}

/** Two changes that no order of steps makes while the cluster serves. */
function needsDowntime({ hosts, leaving, rotation }: Wanted, seen: Seen): string | undefined {
  const hasOtherKey = (host: WantedHost): boolean => {
    const state = seen.hosts.get(host.address);
    const key = host.files.get("peer.key");
    return (
      state?.kind === "seen" &&
      state.isRunning &&
      state.hasData &&
      key !== undefined &&
      state.files.get("peer.key") !== key
    );
  };
  const expired = rotation?.phase === "trust" ? hosts.filter(hasOtherKey) : [];
  if (expired.length > 0)
    return (
      "the members' old certificates have expired or are lost, so all change at once. " +
      `Run "systemctl stop quorate" on ${expired.map(({ address }) => address).join(", ")}, and apply again`
    );
  const voters =
    seen.cluster.kind === "seen" ? seen.cluster.members.filter(({ isLearner }) => !isLearner) : [];
  if (hosts.length > 1 || !leaving.some((host) => memberAt(voters, host))) return undefined;
  const [first] = voters.map(({ name }) => name).sort(compareNaturally);
  const remedy =
    first === hosts[0]!.name ? 'Run "quorate member scale 1" first' : `Only ${first} can remain alone`;
  return `the last but one member cannot be stopped. ${remedy}, or add a host again`;
}
