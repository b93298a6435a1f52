/**
 * A member of the cluster and its two encodings: protobuf (membershippb.Member) in the store, and etcd's JSON in the
 * context of a membership change. etcd's own tools can read both.
 */
import type { Index, MemberId } from "../../base/brand.js";
import { utf8Bytes, utf8Text } from "../../base/bytes.js";
import { ProtoReader, ProtoWriter } from "../../base/protobuf/protowire.js";
import { Member as StoredMember } from "../../gen/membership.js";

export interface MemberRecord {
  readonly id: MemberId;
  /** Sorted. */
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
  /** Empty until the member has published its name and client URLs. */
  readonly name: string;
  readonly clientUrls: readonly string[];
}

/** The key of a state record about this member. */
export const idKey = (prefix: string, id: MemberId): string => prefix + id.toString(16).padStart(16, "0");

/** `etcdSince`: see `decodeEtcdSince`. */
export function encodeMember(member: MemberRecord, etcdSince: Index = 0): Uint8Array {
  const stored = StoredMember.encode(toStoredMember(member)).finish();
  return etcdSince > 0 ? withEtcdSince(stored, etcdSince) : stored;
}

export function decodeMember(bytes: Uint8Array): MemberRecord {
  return fromStoredMember(StoredMember.decode(bytes));
}

/** The number of a field that etcd's message lacks. Releases that do not know it ignore it. */
const etcdField = 20_000;

/** Adds to a message the index of the log from which on the member that it describes runs etcd. */
export function withEtcdSince(message: Uint8Array, index: Index): Uint8Array {
  return new ProtoWriter(message.length + 16).raw(message).int64Field(etcdField, index).finish();
}

/** The index of the log from which on the member of this message runs etcd; 0 if it does not. */
export function decodeEtcdSince(bytes: Uint8Array): Index {
  const reader = new ProtoReader(bytes);
  while (reader.more) {
    const tag = reader.tag();
    if (tag === etcdField << 3) return reader.int64();
    reader.skip(tag);
  }
  return 0;
}

export function toStoredMember(member: MemberRecord): StoredMember {
  return {
    ID: member.id,
    raftAttributes: { peerUrls: [...member.peerUrls], isLearner: member.isLearner },
    memberAttributes: { name: member.name, clientUrls: [...member.clientUrls] },
  };
}

export function fromStoredMember(stored: StoredMember): MemberRecord {
  return {
    id: stored.ID,
    peerUrls: stored.raftAttributes?.peerUrls ?? [],
    isLearner: stored.raftAttributes?.isLearner ?? false,
    name: stored.memberAttributes?.name ?? "",
    clientUrls: stored.memberAttributes?.clientUrls ?? [],
  };
}

/** Data that a membership change carries in addition to the node id (etcd's ConfigChangeContext). */
export interface ChangeContext {
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
  readonly name: string;
  readonly isPromote: boolean;
  readonly plan: LearnerPlan | undefined;
  /** Set only in an operator's removal (removed-members.ts). */
  readonly isExcluded?: boolean;
}

/** Encodes the context as JSON. The id is written as digits here, because a JavaScript number cannot hold 64 bits. */
export function encodeChangeContext(id: MemberId, context: ChangeContext): Uint8Array {
  const name = context.name === "" ? "" : `,"name":${JSON.stringify(context.name)}`;
  const learner = context.isLearner ? ',"isLearner":true' : "";
  const urls = JSON.stringify(context.peerUrls);
  // etcd does not know these fields, and ignores them.
  const plan = context.plan === undefined ? "" : `,"replaces":"${context.plan.replaces.toString(16)}"`;
  const excluded = context.isExcluded ? ',"isExcluded":true' : "";
  return utf8Bytes(
    `{"id":${id},"peerURLs":${urls}${learner}${name},"isPromote":${context.isPromote}${plan}${excluded}}`,
  );
}

/** Undefined if the context is empty or is not JSON. This cluster never writes such a context. */
export function decodeChangeContext(bytes: Uint8Array): ChangeContext | undefined {
  try {
    const parsed: unknown = JSON.parse(utf8Text(bytes));
    if (typeof parsed !== "object" || parsed === null) return undefined;
    const fields = parsed as Record<string, unknown>;
    return {
      peerUrls: stringList(fields.peerURLs),
      isLearner: fields.isLearner === true,
      name: typeof fields.name === "string" ? fields.name : "",
      isPromote: fields.isPromote === true,
      plan: typeof fields.replaces === "string" ? readPlan(fields.replaces) : undefined,
      ...(fields.isExcluded === true && { isExcluded: true }),
    };
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof URIError) return undefined;
    throw error;
  }
}

export function readPlan(hex: string): LearnerPlan {
  return { replaces: BigInt(`0x${hex}`) };
}

function stringList(value: unknown): string[] {
  return Array.isArray(value) ? value.filter((item): item is string => typeof item === "string") : [];
}

/** The leader gives this learner a vote by itself, as soon as it is in sync. */
export interface LearnerPlan {
  /** A member that is removed in the same step; 0 for none. */
  readonly replaces: MemberId;
}

export function votersOf(members: readonly MemberRecord[]): readonly MemberRecord[] {
  return members.filter(({ isLearner }) => !isLearner);
}
