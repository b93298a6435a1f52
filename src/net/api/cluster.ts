/**
 * The Cluster service: lists and changes the members. The service quorate.v1.Cluster has what etcd does not offer, with etcd's
 * messages:
 *
 *   MemberAddPlanned  MemberAddRequest -> MemberAddResponse     adds a learner that gets its vote when it is in sync
 *   MemberReplace     MemberUpdateRequest -> MemberAddResponse  the same; the member with that ID leaves in the same step
 *   MemberRepair      MemberRemoveRequest -> MemberAddResponse  the same; the member with that ID leaves before, and has the
 *                                                               URLs of the learner
 */

import type { MemberId } from "../../base/brand.js";
import { StoreError, storeError } from "../../base/etcd/errors.js";
import { limits } from "../../base/limits.js";
import type { Caller } from "../../core/auth/caller.js";
import { type MemberChange, readPeerUrls } from "../../core/membership/change.js";
import type { MemberRecord } from "../../core/membership/member-record.js";
import {
  ClusterDefinition,
  type MemberAddResponse,
  type ResponseHeader,
  type Member as WireMember,
} from "../../gen/etcdserver.js";
import { ClusterDefinition as OwnDefinition } from "../../gen/quorate.js";
import type { Member } from "../../member/contract.js";
import { tokenOf } from "./auth/identification.js";
import { administration } from "./call-row.js";
import { generatedHeader } from "./header.js";
import { type ServiceMethod, unary } from "./service.js";

export function clusterMethods(member: Member): readonly ServiceMethod[] {
  return [
    unary(ClusterDefinition, "memberList", {
      json: ["cluster/member/list"],
      needs: { voter: true, caller: "name", permissions: "none" },
      limited: false, // Clients poll it for endpoints, so idle ones would use up their user's rate.
      effect: "read",
      recheck: "never",
      logged: "refusals",
      handle: async (request, caller, call, renew) => {
        // A joining member has no list yet, or one from before its time.
        if (!member.cluster.members().some(({ id }) => id === member.memberId))
          await member.gate.pass("stored", caller);
        if (request.linearizable) await member.requests.linearize(caller);
        renew(request, caller, call);
        return membersAnswer(member, member.cluster.members());
      },
    }),
    unary(ClusterDefinition, "memberAdd", {
      json: ["cluster/member/add"],
      ...administration,
      handle: ({ peerURLs, isLearner }, caller) =>
        add(member, { kind: "add", peerUrls: checkedUrls(peerURLs), isLearner, plan: undefined }, caller),
    }),
    unary(ClusterDefinition, "memberRemove", {
      json: ["cluster/member/remove"],
      ...administration,
      handle: ({ ID }, caller) => change(member, { kind: "remove", id: ID }, caller),
    }),
    unary(ClusterDefinition, "memberUpdate", {
      json: ["cluster/member/update"],
      ...administration,
      // etcd accepts any URL here, and the other members crash when they connect to it.
      handle: ({ ID, peerURLs }, caller) =>
        change(member, { kind: "update", id: ID, peerUrls: checkedUrls(peerURLs) }, caller),
    }),
    unary(ClusterDefinition, "memberPromote", {
      json: ["cluster/member/promote"],
      ...administration,
      handle: ({ ID }, caller, call) =>
        change(member, { kind: "promote", id: ID, token: tokenOf(call) }, caller),
    }),
    ...ownMethods(member),
  ];
}

function ownMethods(member: Member): readonly ServiceMethod[] {
  return [
    unary(OwnDefinition, "memberAddPlanned", {
      json: ["cluster/member/add-planned"],
      ...administration,
      handle: ({ peerURLs }, caller) => add(member, plannedLearner(peerURLs, 0n), caller),
    }),
    unary(OwnDefinition, "memberReplace", {
      json: ["cluster/member/replace"],
      ...administration,
      handle: async ({ ID, peerURLs }, caller) => {
        const learner = plannedLearner(peerURLs, ID);
        await known(member, ID, caller);
        return add(member, learner, caller);
      },
    }),
    unary(OwnDefinition, "memberRepair", {
      json: ["cluster/member/repair"],
      ...administration,
      handle: async ({ ID }, caller) => {
        checkRepairable(member, ID);
        const { peerUrls } = await known(member, ID, caller);
        return add(member, { kind: "repair", id: ID, peerUrls }, caller);
      },
    }),
  ];
}

/** The member with this id in the newest list, which another member may just have changed. Errors: MemberNotFound. */
async function known(member: Member, wanted: MemberId, caller: Caller): Promise<MemberRecord> {
  // Without a quorum, the change is refused at once.
  if (!member.cluster.isCutOff) await member.requests.linearize(caller);
  const found = member.cluster.members().find(({ id }) => id === wanted);
  if (found === undefined) throw storeError("MemberNotFound");
  return found;
}

/** A member with the data of another cluster would not rebuild itself. */
function checkRepairable({ identity }: Member, id: MemberId): void {
  const conflict = identity.conflicts().find(({ member, kind }) => member === id && kind !== "twin");
  if (conflict === undefined) return;
  const text = `etcdserver: repair refused. ${conflict.text}. ${conflict.advice}`;
  throw new StoreError({ code: "Other", status: "FailedPrecondition", text });
}

function plannedLearner(peerURLs: readonly string[], replaces: MemberId): Addition {
  return { kind: "add", peerUrls: checkedUrls(peerURLs), isLearner: true, plan: { replaces } };
}

interface Answer {
  readonly header: ResponseHeader;
  readonly members: WireMember[];
}

type Addition = Extract<MemberChange, { readonly kind: "add" | "repair" }>;

async function add(member: Member, wanted: Addition, caller: Caller): Promise<MemberAddResponse> {
  const { id, members } = await member.changes.change(wanted, caller);
  const isLearner = wanted.kind === "repair" || wanted.isLearner;
  const added = { ID: id, name: "", peerURLs: [...wanted.peerUrls], clientURLs: [], isLearner };
  return {
    ...membersAnswer(member, members),
    member: added,
    sharedFlags: member.selfManaged.sharedFlags(members),
  };
}

async function change(member: Member, wanted: MemberChange, caller: Caller): Promise<Answer> {
  return membersAnswer(member, (await member.changes.change(wanted, caller)).members);
}

/** As in etcd, the headers of this service have no revision. */
export function membersAnswer(member: Member, members: readonly MemberRecord[]): Answer {
  return { header: generatedHeader(member, 0), members: members.map(wireMember) };
}

function checkedUrls(texts: readonly string[]): readonly string[] {
  const fit = (urls: readonly string[]): boolean => urls.join().length <= limits.peerUrlsCharactersMax;
  const urls = fit(texts) ? readPeerUrls(texts) : undefined;
  // Escapes can make a parsed URL longer.
  if (urls === undefined || !fit(urls)) throw storeError("MemberBadURLs");
  return urls;
}

export function wireMember(info: MemberRecord): WireMember {
  return {
    ID: info.id,
    name: info.name,
    peerURLs: [...info.peerUrls],
    clientURLs: [...info.clientUrls],
    isLearner: info.isLearner,
  };
}
