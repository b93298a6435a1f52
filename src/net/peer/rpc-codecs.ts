/**
 * The messages of each RPC in `ports/peer-rpcs.ts`. The service in proto/peer.proto has a call with the same name for each.
 */

import { ProtoError } from "../../base/protobuf/protowire.js";
import { degradations } from "../../core/health/degradation.js";
import type { RenewalOutcome } from "../../core/lease/renewal.js";
import { changeRefusals, type MemberChange } from "../../core/membership/change.js";
import { fromStoredMember, toStoredMember } from "../../core/membership/member-record.js";
import type { AnswerOf, PeerRpc, RequestOf } from "../../core/ports/peer-rpcs.js";
import type { LeaseKeepAliveResponse } from "../../gen/etcdserver.js";
import {
  ChangeMembersRequest_Kind as ChangeKind,
  type ChangeMembersRequest,
  PeersDefinition,
} from "../../gen/peer.js";
import type {
  ResponseOf as MessageOfAnswer,
  RequestOf as MessageOfRequest,
} from "../../http2/grpc/generated-codec.js";
import { type GeneratedMessage, generatedCodec } from "../../http2/grpc/generated-codec.js";
import { joinForm } from "./join-codec.js";
import { fromWireOrigin, fromWireWatermark, toWireOrigin, toWireWatermark } from "./origin-codec.js";
import { type AllowedCaller, Refusal } from "./peer-check.js";

/** How an RPC and its answer stand in their messages. */
interface RpcForm<Request, Answer, RequestMessage, AnswerMessage> {
  readonly asker: AllowedCaller;
  readonly toRequest: (request: Request) => RequestMessage;
  /** Throws Refusal if a later release has sent something that this one does not know. */
  readonly fromRequest: (message: RequestMessage) => Request;
  readonly toAnswer: (answer: Answer, request: Request) => AnswerMessage;
  /** Throws ProtoError. */
  readonly fromAnswer: (message: AnswerMessage) => Answer;
}

type Service = typeof PeersDefinition;

const kindNumbers = {
  add: ChangeKind.ADD,
  remove: ChangeKind.REMOVE,
  update: ChangeKind.UPDATE,
  promote: ChangeKind.PROMOTE,
  repair: ChangeKind.REPAIR,
} as const;

const emptyRequest = { toRequest: () => ({}), fromRequest: () => undefined };
const emptyAnswer = { toAnswer: () => ({}), fromAnswer: () => undefined };

const forms: {
  readonly [Name in PeerRpc]: RpcForm<
    RequestOf<Name>,
    AnswerOf<Name>,
    MessageOfRequest<Service, Name>,
    MessageOfAnswer<Service, Name>
  >;
} = {
  renewLeases: {
    asker: "member",
    toRequest: (leases) => ({ leases: leases.map((ID) => ({ ID })) }),
    fromRequest: ({ leases }) => leases.map(({ ID }) => ID),
    toAnswer: (outcomes, leases) => ({
      renewed: leases.map((ID, at) => ({ header: undefined, ID, TTL: ttlOf(outcomes[at]!) })),
    }),
    fromAnswer: ({ renewed }) => renewed.map(outcomeOf),
  },
  leaseTimes: {
    asker: "member",
    toRequest: ({ lease, keys }) => ({ LeaseTimeToLiveRequest: { ID: lease, keys } }),
    fromRequest: ({ LeaseTimeToLiveRequest: { ID = 0n, keys = false } = {} }) => ({ lease: ID, keys }),
    toAnswer: (times, { lease }) => {
      const { remainingSeconds, grantedSeconds, keys } =
        times === "gone" ? { remainingSeconds: -1, grantedSeconds: 0, keys: [] } : times;
      return {
        LeaseTimeToLiveResponse: {
          // Its fields are 0, but an etcd member ends without a header.
          header: { clusterId: 0n, memberId: 0n, revision: 0n, raftTerm: 0n },
          ID: lease,
          TTL: BigInt(remainingSeconds),
          grantedTTL: BigInt(grantedSeconds),
          keys: [...keys],
        },
      };
    },
    fromAnswer: ({ LeaseTimeToLiveResponse: response }) => {
      if (response === undefined || (response.TTL === -1n && response.grantedTTL === 0n)) return "gone";
      const { TTL, grantedTTL, keys } = response;
      return { remainingSeconds: Number(TTL), grantedSeconds: Number(grantedTTL), keys };
    },
  },
  delayExpiry: {
    asker: "member",
    toRequest: (delayMs) => ({ delayMs }),
    fromRequest: ({ delayMs }) => delayMs,
    ...emptyAnswer,
  },
  changeMembers: {
    asker: "member",
    toRequest: ({ change, isRepeated, steadyMembers = [] }) => {
      const plan = change.kind === "add" ? change.plan : undefined;
      return {
        kind: kindNumbers[change.kind],
        id: change.kind === "add" ? 0n : change.id,
        peerUrls: "peerUrls" in change ? [...change.peerUrls] : [],
        isLearner: change.kind === "add" && change.isLearner,
        isRepeated,
        isPlanned: plan !== undefined,
        replaces: plan?.replaces ?? 0n,
        steadyMembers: [...steadyMembers],
      };
    },
    fromRequest: (request) => ({
      change: readChange(request),
      isRepeated: request.isRepeated,
      steadyMembers: request.steadyMembers,
    }),
    toAnswer: (decision) => {
      if (decision === "notLeader" || decision.kind === "refused") {
        const refusal = decision === "notLeader" ? decision : decision.code;
        return { refusal, id: 0n, index: 0n, members: [] };
      }
      const { id, members } = decision.changed;
      return { refusal: "", id, index: BigInt(decision.index), members: members.map(toStoredMember) };
    },
    fromAnswer: ({ refusal, id, index, members }) => {
      if (refusal === "") {
        return {
          kind: "done",
          changed: { id, members: members.map(fromStoredMember) },
          index: Number(index),
        };
      }
      if (refusal === "notLeader") return refusal;
      const code = changeRefusals.find((known) => known === refusal);
      if (code === undefined) throw new ProtoError(`an unknown refusal: ${refusal}`);
      return { kind: "refused", code };
    },
  },
  hash: {
    asker: "member",
    toRequest: ({ revision, compactRevision }) => ({
      revision: BigInt(revision),
      compactRevisionPlus1: BigInt(compactRevision + 1),
    }),
    fromRequest: ({ revision, compactRevisionPlus1 }) => ({
      revision: Number(revision),
      compactRevision: Number(compactRevisionPlus1) - 1,
    }),
    toAnswer: ({ hash, compactRevision, revision }) => ({
      hashPlus1: BigInt(hash === undefined ? 0 : hash + 1),
      compactRevisionPlus1: BigInt(compactRevision + 1),
      revision: BigInt(revision),
    }),
    fromAnswer: ({ hashPlus1, compactRevisionPlus1, revision }) => ({
      hash: hashPlus1 === 0n ? undefined : Number(hashPlus1) - 1,
      compactRevision: Number(compactRevisionPlus1) - 1,
      revision: Number(revision),
    }),
  },
  describe: {
    // A new member knows neither the id of the cluster nor its own.
    asker: "anyone",
    ...emptyRequest,
    toAnswer: ({
      clusterVersion = "",
      members,
      removed = [],
      watermarks = [],
      backups,
      origin,
      ...same
    }) => ({
      ...same,
      watermarks: watermarks.map(toWireWatermark),
      removed: [...removed],
      origin: origin && toWireOrigin(origin),
      clusterVersion,
      members: members.map(toStoredMember),
      backups: backups && {
        ...backups,
        savedMs: BigInt(backups.savedMs),
        archivedIndex: BigInt(backups.archivedIndex),
        archivedUntilMs: BigInt(backups.archivedUntilMs),
        servedMs: backups.servedMs === undefined ? undefined : BigInt(Math.ceil(backups.servedMs)),
        restoredMs: backups.restoredMs === undefined ? undefined : BigInt(backups.restoredMs),
      },
    }),
    fromAnswer: ({ clusterVersion, members, removed, watermarks, backups, origin, ...same }) => ({
      ...same,
      watermarks: watermarks.length > 0 ? watermarks.map(fromWireWatermark) : undefined,
      removed: removed.length > 0 ? removed : undefined,
      origin: origin && fromWireOrigin(origin),
      clusterVersion: clusterVersion === "" ? undefined : clusterVersion,
      members: members.map(fromStoredMember),
      backups: backups && {
        dataId: backups.dataId,
        saves: backups.saves,
        isAble: backups.isAble,
        savedMs: Number(backups.savedMs),
        archivedIndex: Number(backups.archivedIndex),
        archivedUntilMs: Number(backups.archivedUntilMs),
        servedMs: backups.servedMs === undefined ? undefined : Number(backups.servedMs),
        restoredMs: backups.restoredMs === undefined ? undefined : Number(backups.restoredMs),
      },
    }),
  },
  knows: {
    asker: "visitor",
    toRequest: (id) => ({ id }),
    fromRequest: ({ id }) => id,
    toAnswer: (isMember) => ({ isMember }),
    fromAnswer: ({ isMember }) => isMember,
  },
  nextStore: {
    asker: "member",
    toRequest: (asked) => asked,
    fromRequest: (asked) => asked,
    toAnswer: (isSent) => ({ isSent }),
    fromAnswer: ({ isSent }) => isSent,
  },
  vitals: {
    asker: "member",
    ...emptyRequest,
    toAnswer: ({ syncMs, diskMs, cpuWaitMs, applied, degradation = "", brokenLinks, ...rest }) => ({
      ...rest,
      brokenLinks: [...brokenLinks],
      syncMs: wholeMs(syncMs),
      diskMs: wholeMs(diskMs),
      cpuWaitMs: cpuWaitMs === undefined ? undefined : wholeMs(cpuWaitMs),
      applied: BigInt(applied),
      degradation,
    }),
    fromAnswer: ({ diskMs = 0, cpuWaitMs, applied, degradation, ...rest }) => ({
      ...rest,
      diskMs,
      cpuWaitMs,
      applied: Number(applied),
      // A degradation of a later release counts as the worst.
      degradation:
        degradation === ""
          ? undefined
          : (degradations.find((known) => known === degradation) ?? degradations[0]),
    }),
  },
  space: {
    asker: "member",
    toRequest: (report) => ({ ...report, applied: BigInt(report.applied) }),
    fromRequest: (report) => ({ ...report, applied: Number(report.applied) }),
    ...emptyAnswer,
  },
  clock: {
    asker: "member",
    toRequest: (watermark) => ({ watermark: watermark && toWireWatermark(watermark) }),
    fromRequest: ({ watermark }) => watermark && fromWireWatermark(watermark),
    toAnswer: ({ nowMs, watermark }) => ({
      nowMs: BigInt(Math.round(nowMs)),
      watermark: watermark && toWireWatermark(watermark),
    }),
    fromAnswer: ({ nowMs, watermark }) => ({
      nowMs: Number(nowMs),
      watermark: watermark && fromWireWatermark(watermark),
    }),
  },
  join: joinForm,
  confirmJoin: {
    asker: "anyone",
    toRequest: (nonce) => ({ nonce }),
    fromRequest: ({ nonce }) => nonce,
    toAnswer: (isOwn) => ({ isOwn }),
    fromAnswer: ({ isOwn }) => isOwn,
  },
  sizeFile: {
    asker: "member",
    ...emptyRequest,
    toAnswer: (size) => ({ size }),
    fromAnswer: ({ size }) => size,
  },
  joinFlags: {
    asker: "member",
    ...emptyRequest,
    toAnswer: (flags) => flags,
    fromAnswer: (flags) => flags,
  },
  sessions: {
    asker: "member",
    toRequest: (which) => ({ all: which === "all" }),
    fromRequest: ({ all }) => (all ? "all" : "held"),
    toAnswer: ({ sessions, authRevision }) => ({
      sessions: [...sessions],
      authRevision: BigInt(authRevision),
    }),
    fromAnswer: ({ sessions, authRevision }) => ({ sessions, authRevision: Number(authRevision) }),
  },
};

export interface RpcCodec<Request, Answer> {
  readonly asker: AllowedCaller;
  readonly encodeRequest: (request: Request) => Uint8Array;
  /** Errors: ProtoError, Refusal. */
  readonly decodeRequest: (bytes: Uint8Array) => Request;
  readonly encodeAnswer: (answer: Answer, request: Request) => Uint8Array;
  /** Throws ProtoError. */
  readonly decodeAnswer: (bytes: Uint8Array) => Answer;
}

export const rpcCodecs = Object.fromEntries(
  Object.keys(forms).map((name) => [name, codecOf(name as PeerRpc)]),
) as { readonly [Name in PeerRpc]: RpcCodec<RequestOf<Name>, AnswerOf<Name>> };

function codecOf(name: PeerRpc): RpcCodec<unknown, unknown> {
  const form = forms[name] as RpcForm<unknown, unknown, unknown, unknown>;
  const { requestType, responseType }: CallTypes = PeersDefinition.methods[name];
  const request = generatedCodec(requestType, requestType);
  const answer = generatedCodec(responseType, responseType);
  return {
    asker: form.asker,
    encodeRequest: (asked) => requestType.encode(form.toRequest(asked)).finish(),
    decodeRequest: (bytes) => form.fromRequest(request.decode(bytes)),
    encodeAnswer: (answered, asked) => responseType.encode(form.toAnswer(answered, asked)).finish(),
    decodeAnswer: (bytes) => form.fromAnswer(answer.decode(bytes)),
  };
}

interface CallTypes {
  readonly requestType: GeneratedMessage<unknown>;
  readonly responseType: GeneratedMessage<unknown>;
}

/** Throws Refusal if a later release has sent a kind that this one does not know. */
function readChange({
  kind,
  id,
  peerUrls,
  isLearner,
  isPlanned,
  replaces,
}: ChangeMembersRequest): MemberChange {
  switch (kind) {
    case ChangeKind.ADD:
      return { kind: "add", peerUrls, isLearner, plan: isPlanned ? { replaces } : undefined };
    case ChangeKind.REMOVE:
      return { kind: "remove", id };
    case ChangeKind.PROMOTE:
      return { kind: "promote", id };
    case ChangeKind.UPDATE:
      return { kind: "update", id, peerUrls };
    case ChangeKind.REPAIR:
      return { kind: "repair", id, peerUrls };
    default:
      throw new Refusal("newer", "an unknown change of the members");
  }
}

/** Rounds `ms` so that it fits a field of 32 bits. */
function wholeMs(ms: number): number {
  return Math.min(Math.round(ms), 0xffff_ffff);
}

/** The TTL by which a member says that it is not the leader. */
const notLeading = -1n;

function ttlOf(outcome: RenewalOutcome): bigint {
  if (outcome === "notLeader") return notLeading;
  return outcome === "gone" ? 0n : BigInt(outcome);
}

function outcomeOf({ TTL }: LeaseKeepAliveResponse): RenewalOutcome {
  if (TTL === notLeading) return "notLeader";
  return TTL === 0n ? "gone" : Number(TTL);
}
