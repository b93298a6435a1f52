/**
 * What a cluster is beside others, as its store has it. The record has the same fields as in the last release, so members of both
 * read it.
 */

import type { EpochMs, Index, Term } from "../../base/brand.js";
import { newMessage } from "../../base/new-message.js";
import {
  type FollowedCluster,
  type GivenUpWrites,
  type HandOver,
  StandbyState,
  type StandbyTakeHead,
} from "../../gen/quorate.js";
import type { Timeline } from "../timeline/history.js";
import { otherHandOver } from "./elsewhere.js";

export const standbyKey = "standby/state";

/** Where a standby is in the log of the first cluster. */
export interface FollowedPlace {
  /** 0: nowhere, because the store is not of that cluster, or not whole. */
  readonly index: Index;
  readonly term: Term;
  /** Everything is there that was written until then; 0: nothing is known. */
  readonly timeMs: EpochMs;
}

/** A cluster has ended its writes. `handOverId`: of the planned change. Before it is final, the hand-over ends by itself. */
export interface HandedOver {
  readonly handOverId: string;
  readonly isFinal: boolean;
}

interface Following {
  readonly place: FollowedPlace;
  readonly begunMs: EpochMs;
  /** The next part of what the store lacks (TakenRevisions.part); 0: none is on its way. */
  readonly nextPart: bigint;
  /** Set while the first cluster refuses the writes that come next in its log, because it has handed over. */
  readonly firstHandOver: HandedOver | undefined;
}

/** One role at a time, and all members know it. Only "alone" and "first" take writes. */
export type Role =
  /** No other cluster has ever followed this one. */
  | { readonly kind: "alone" }
  /** It has or had standbys, or was one and was promoted. */
  | { readonly kind: "first" }
  /** It follows another cluster, and has no whole store to show yet. */
  | ({ readonly kind: "taking" } & Following)
  | ({ readonly kind: "following" } & Following)
  /** Another cluster has taken its place. `sinceMs`: 0 if that is not known. */
  | ({ readonly kind: "handed over"; readonly sinceMs: EpochMs } & HandedOver);

export interface StandbyRecord {
  readonly role: Role;
  /** Of the data in the store, the newest last. */
  readonly histories: readonly Timeline[];
  /** Clients find there the cluster that takes the writes. */
  readonly others: readonly string[];
  /** The last store that replaced another one (StoreSwitched.id). */
  readonly switchedTo: string;
  readonly givenUp: GivenUpWrites | undefined;
  readonly relatives: readonly FollowedCluster[];
}

export function decodeStandbyRecord(bytes: Uint8Array | undefined): StandbyRecord {
  const state = StandbyState.decode(bytes ?? new Uint8Array());
  const { histories, others, switchedTo, givenUp, relatives } = state;
  return { role: roleOf(state), histories, others, switchedTo, givenUp, relatives };
}

function roleOf(state: StandbyState): Role {
  const { follows, isPartial, isHandedOver, handOverId, isProvisional, histories, begunMs } = state;
  if (follows) {
    const { index, term, timeMs, nextPart, isFirstClosed } = state;
    const firstHandOver = handOverIn({ isClosed: isFirstClosed, handOverId, isProvisional });
    const place = { index: Number(index), term: Number(term), timeMs: Number(timeMs) };
    const kind = isPartial ? "taking" : "following";
    return { kind, place, begunMs: Number(begunMs), nextPart, firstHandOver };
  }
  if (isHandedOver)
    return { kind: "handed over", handOverId, isFinal: !isProvisional, sinceMs: Number(begunMs) };
  return { kind: histories.length === 0 ? "alone" : "first" };
}

export function encodeStandbyRecord({ role, ...record }: StandbyRecord): Uint8Array {
  const common = {
    ...record,
    histories: [...record.histories],
    others: [...record.others],
    relatives: [...record.relatives],
  };
  if (role.kind !== "taking" && role.kind !== "following") {
    const handedOver =
      role.kind === "handed over"
        ? {
            isHandedOver: true,
            handOverId: role.handOverId,
            isProvisional: !role.isFinal,
            begunMs: BigInt(role.sinceMs),
          }
        : {};
    return StandbyState.encode(newMessage(StandbyState, { ...common, ...handedOver })).finish();
  }
  const { place, begunMs, nextPart, firstHandOver } = role;
  const state = newMessage(StandbyState, {
    ...common,
    follows: true,
    isPartial: role.kind === "taking",
    index: BigInt(place.index),
    term: BigInt(place.term),
    timeMs: BigInt(place.timeMs),
    begunMs: BigInt(begunMs),
    nextPart,
    isFirstClosed: firstHandOver !== undefined,
    handOverId: firstHandOver?.handOverId ?? "",
    isProvisional: firstHandOver?.isFinal === false,
  });
  return StandbyState.encode(state).finish();
}

/** Errors: FailedPrecondition for a hand-over that has ended. Then nothing changes. Without an id, an operator decides. */
export function afterHandOver(
  before: HandedOver | undefined,
  { successors, id, isFinal }: HandOver,
): HandedOver | undefined {
  const isOver = successors.length > 0;
  if (id !== "") {
    const isKnown = before?.handOverId === id;
    const isTaken = before?.isFinal === true && !isKnown;
    if (isTaken || (!isKnown && (isFinal || !isOver))) throw otherHandOver(isTaken);
  }
  return isOver ? { handOverId: id, isFinal: isFinal || id === "" } : undefined;
}

export function placeIn({
  index,
  term,
  timeMs,
}: Pick<StandbyTakeHead, "index" | "term" | "timeMs">): FollowedPlace {
  return { index: Number(index), term: Number(term), timeMs: Number(timeMs) };
}

/** The hand-over of the first cluster, as it was at the place in this head. */
export function handOverIn({
  isClosed,
  handOverId,
  isProvisional,
}: Pick<StandbyTakeHead, "isClosed" | "handOverId" | "isProvisional">): HandedOver | undefined {
  return isClosed ? { handOverId, isFinal: !isProvisional } : undefined;
}
