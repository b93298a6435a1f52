/** What `quorate why` says where the members of one list have the data of two clusters. Both sides use the same words. */

import type { MemberId } from "../../base/brand.js";
import { StoreError } from "../../base/etcd/errors.js";
import { noDataText } from "../../base/etcd/refusal-texts.js";
import { quorumOf } from "../../base/quorum.js";
import { shell } from "../../base/text/printed-text.js";
import type { Vitals } from "../health/vitals.js";
import { type MemberRecord, votersOf } from "../membership/member-record.js";
import { besideEtcdAdvice } from "../membership/own-program.js";
import type { ClusterDirectory } from "../ports/peer-rpcs.js";
import type { Peer } from "../ports/peer-transport.js";
import type { InitialAddress } from "../ports/self-managed.js";
import type { EntryId } from "../raft/raft-log.js";
import { relationOf } from "../timelines/identity.js";
import { answeringMember, hasJoined, isOnOldVolume, sharesUrl } from "./origin.js";

export interface Conflict {
  readonly kind: "survivor" | "foreign" | "twin" | "rolledBack" | "replaced";
  readonly member: MemberId;
  readonly text: string;
  readonly advice: string;
}

type ConflictSide = Pick<ClusterDirectory, "members" | "origin" | "isOutdated" | "isRolledBack">;

interface ConflictSides {
  /** What the member with the other data answers. Undefined while it is silent. */
  readonly single: ConflictSide | undefined;
  /** What its peers answer. */
  readonly peers: ConflictSide;
  /** --initial-cluster, if the cluster is self-managed. */
  readonly initialMembers: readonly InitialAddress[] | undefined;
}

export function survivorConflict({ id, name }: MemberRecord, sides: ConflictSides): Conflict {
  const { members, origin } = sides.peers;
  const joined = members.filter(hasJoined).toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const names = joined.map((member) => member.name).join(", ");
  const endpoints = joined.flatMap(({ clientUrls }) => clientUrls).join();
  const dataIds = joined.flatMap((member) => origin?.dataIds[member.id.toString(16)] ?? []).join();
  return {
    kind: "survivor",
    member: id,
    text: `${name} has the data of an earlier cluster, so the new cluster of ${names} has stopped serving`,
    advice:
      `To continue with the data of ${name}: ${forceAdvice(name, sides)} ` +
      "(unless it has a leader; of several survivors, only the most up-to-date one). " +
      `To continue without them: ${shell`quorate member remove ${id.toString(16)} --endpoints=${endpoints}`}. ` +
      `Neither deletes data. After the first, to delete the new cluster and reuse its hosts: ${discardAdvice(names, dataIds)}`,
  };
}

export function foreignConflict(
  member: MemberRecord,
  sides: ConflictSides & { readonly single: ConflictSide },
): Conflict {
  const { single, peers } = sides;
  const { origin } = single;
  // After a repair, the list of its peers has no name for it.
  const name = member.name || single.members.find((one) => sharesUrl(one, member))?.name || "";
  const shown = name || `the member at ${member.peerUrls.join()}`;
  const flags = joinFlags({ ...member, name }, sides);
  const discard =
    origin === undefined
      ? `empty its --data-dir${flags && `, and start it with${flags}`}`
      : `${discardAdvice(shown, origin.dataId)}${flags}`;
  const conflict = (text: string, keep: string): Conflict => ({
    kind: "foreign",
    member: member.id,
    text: `The data of ${shown} ${text}`,
    advice: `They may be the only copy. ${keep}. To delete them, so that it can be rebuilt: ${discard}`,
  });
  if (single.isOutdated)
    return conflict(
      "are from before a change of its cluster's members, so it has stopped serving",
      `"snapshot save" still works there. To continue with them instead, stop the members that serve, for good, and restart ${shown}`,
    );
  const force = forceAdvice(shown, sides);
  const isBranch = origin && peers.origin && relationOf(origin, peers.origin) === "branch";
  const witness = answeringMember(peers)?.name;
  if (isBranch && single.isRolledBack && witness)
    return conflict(
      `come from an old copy of its volume, and have diverged from those of ${witness}, so it has stopped serving`,
      `Keep them with "snapshot save" at ${shown}. If ${witness} has no leader, start its peers that are down. If too few have their data, ` +
        `force only the most up-to-date one: ${forceAdvice(witness, { single: peers, initialMembers: sides.initialMembers })}. ` +
        `To continue with the data of ${shown} instead, stop ${witness} and the members that share its data, for good, and then: ${force}`,
    );
  // Peers with the same data ids believe a forced member that it has removed them.
  if (isBranch)
    return conflict(
      "have diverged from those of its peers, as after a start on old volumes, and are kept",
      `To continue with them instead, which stops its peers and gives up the writes that only those have: ${force}`,
    );
  return conflict(
    "belong to another cluster than those of its peers, and are kept",
    single.members.length === 1
      ? "It serves them as a separate cluster"
      : `To serve them as a separate cluster: ${force}`,
  );
}

/** A caller can claim anything, so this advises no command that changes data. */
export function calledConflict({ name }: MemberRecord, { id, urls }: Peer): Conflict {
  const caller = urls.join() || `member ${id.toString(16)}`;
  return {
    kind: "foreign",
    member: id,
    text: `The only voter here is ${name}, but ${caller} calls it as a member of another cluster`,
    advice:
      `If ${name} has started on an empty or old volume, there are two clusters now: keep clients away from ${name}, ` +
      `and run "quorate why" at the caller, which prints how ${name} joins again. Otherwise stop the caller`,
  };
}

/** `urls`: those that the second process advertises. Undefined at that process itself. */
export function twinConflict({ id, name, peerUrls }: MemberRecord, urls?: readonly string[]): Conflict {
  const second =
    urls === undefined
      ? "This process"
      : `A second process${urls.length > 0 ? `, which advertises ${urls.join()},` : ""}`;
  return {
    kind: "twin",
    member: id,
    text: `${second} has a copy of the data of ${name}, which runs at ${peerUrls.join()}. The cluster does not talk to the copy`,
    advice:
      "Stop the copy. To run it as a separate cluster, restart it with --force-new-cluster, a peer URL of its own, and only itself in --initial-cluster",
  };
}

export interface RollbackFindings {
  readonly own: ConflictSide & Pick<MemberRecord, "id" | "name">;
  readonly lacked: EntryId;
  /** Undefined until they were asked. Only a member that speaks with this one tells its vitals, and it may take long. */
  readonly others:
    | readonly {
        readonly member: MemberRecord;
        /** Undefined for silence, and for a process with the data of another cluster. */
        readonly directory: ConflictSide | undefined;
        readonly vitals: Pick<Vitals, "hasLeader"> | undefined;
      }[]
    | undefined;
}

export function rollbackConflict(
  { own, lacked, others }: RollbackFindings,
  initialMembers: ConflictSides["initialMembers"],
): Conflict {
  const conflict = (waitsFor: string, advice: string): Conflict => ({
    kind: "rolledBack",
    member: own.id,
    text: `${own.name} has started on an old copy of its volume, which lacks log entry ${lacked.index}. It does not vote, and waits for ${waitsFor}`,
    advice,
  });
  if (others === undefined) return conflict("the answers of the other members", "Ask again");
  const running = others.filter(({ directory }) => directory && !isOnOldVolume(directory));
  const hasQuorum =
    running.filter(({ member }) => !member.isLearner).length >= quorumOf(votersOf(own.members).length);
  // A member that runs may have a leader without saying so: it is slow, or it is etcd.
  if (running.some(({ vitals }) => vitals?.hasLeader ?? hasQuorum))
    return conflict(
      "its rebuild",
      `If this lasts, run "quorate member repair ${own.id.toString(16)}" at another member. ${besideEtcdAdvice}`,
    );
  if (hasQuorum)
    return conflict("a leader", "The other members must reach each other. Their leader then rebuilds it");
  const survivors = running.map(({ member: { name }, directory }) => ({ ...directory!, name }));
  const newest = [...survivors, own].reduce((best, one) =>
    lastCommitted(one.origin) > lastCommitted(best.origin) ? one : best,
  );
  const force = forceAdvice(newest.name, { single: newest, initialMembers });
  const accept = `continue without the writes that ${newest.name} lacks (force only one member): ${force}`;
  const needed = others
    .flatMap(({ member, directory }) => (member.isLearner || directory ? [] : member.name))
    .sort()
    .join(" and ");
  if (needed === "") return conflict("an operator", `Too few members have their latest data. To ${accept}`);
  return conflict(
    needed,
    `Start ${needed}, which may have the only copy of acknowledged writes. The cluster then rebuilds ${own.name}. Only if those data are lost for good, ${accept}`,
  );
}

const lastCommitted = (origin: ConflictSide["origin"]) => origin?.terms?.at(-1)?.last ?? 0;

/** `time`: when the restored cluster began to save its backups at `location`. */
export function replacedConflict(member: MemberId, location: string, time: string): Conflict {
  return {
    kind: "replaced",
    member,
    text: `This cluster has stopped serving: while it was down, a restored one began to save backups in ${location}, at ${time}`,
    advice:
      'If that one has replaced it, stop these members for good; they keep their data, and "snapshot save" still works. ' +
      `To continue with this cluster instead, stop the restored one, and restart one member here with --backup-ignore-restores-until=${time}`,
  };
}

/** What the clients of a member get that has stopped serving. */
export function stopError(reason: string): StoreError {
  const text = `etcdserver: ${noDataText}: ${reason}`;
  return new StoreError({ code: "Other", status: "Unavailable", text });
}

export function discardAdvice(who: string, dataIds: string): string {
  return `restart ${who} with ${shell`--discard-data=${dataIds}`}`;
}

export function forceCommand(dataId: string, clientUrls: readonly string[] = []): string {
  const endpoints = clientUrls.join();
  return `${shell`quorate member force ${dataId}`}${endpoints && shell` --endpoints=${endpoints}`}`;
}

/** Self-managed members share their flags, so a flag would reach all of them. */
function forceAdvice(who: string, { single, initialMembers }: Omit<ConflictSides, "peers">): string {
  if (initialMembers === undefined) return `restart ${who} once with --force-new-cluster`;
  if (single?.origin === undefined) return `run the command that "quorate why" prints at ${who}`;
  return forceCommand(single.origin.dataId, answeringMember(single)?.clientUrls);
}

/** An empty member whose flags name none of its peers would bootstrap again, as kubeadm's first one does. "" for any other. */
function joinFlags(member: MemberRecord, { single, peers, initialMembers }: ConflictSides): string {
  const others = peers.members.filter((one) => !sharesUrl(one, member));
  const named = initialMembers ?? single?.members ?? [];
  if (others.some((one) => named.some((known) => sharesUrl(one, known)))) return "";
  const list = [member, ...others].flatMap(({ id, name, peerUrls }) =>
    peerUrls.map((url) => `${name || id.toString(16)}=${url}`),
  );
  const state = initialMembers === undefined ? " --initial-cluster-state=existing" : "";
  return `${shell` --initial-cluster=${list.sort().join()}`}${state}`;
}
