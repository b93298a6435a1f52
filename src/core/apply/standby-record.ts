/** A cluster's replication role and timelines, as its store keeps them. Members of earlier releases read the same record. */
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
/** A cluster that has known more sites than this remembers only the newest ones. */
const relativesMax = 8;

/** Where a standby is in the log of the primary. */
export interface LogPosition {
  /** 0: nowhere, because the store is not of that cluster, or not whole. */
  readonly index: Index;
  readonly term: Term;
  /** Everything is there that was written until then; 0: nothing is known. */
  readonly timeMs: EpochMs;
}

/** A primary has stopped its writes. `handOverId`: of the switchover. Until that is final, writes resume by themselves. */
export interface HandedOver {
  readonly handOverId: string;
  readonly isFinal: boolean;
}

interface Following {
  readonly logPosition: LogPosition;
  readonly begunMs: EpochMs;
  /** The next part of what the store lacks (TakenRevisions.part); 0: none is on its way. */
  readonly nextPart: bigint;
  /** Set while the primary refuses the writes that come next in its log, because it has handed over. */
  readonly primaryHandOver: HandedOver | undefined;
}

/** All members agree on it. extras/standby/transition.ts derives the role of a running member from it. */
export type Role =
  /** A primary, or a standalone cluster. */
  | { readonly kind: "writable" }
  /** A standby that has no complete store yet. */
  | ({ readonly kind: "syncing" } & Following)
  | ({ readonly kind: "standby" } & Following)
  /** Another cluster has replaced it, or is about to. `sinceMs`: 0 if that is not known. */
  | ({ readonly kind: "demoted"; readonly sinceMs: EpochMs } & HandedOver);

export interface StandbyRecord {
  readonly role: Role;
  /** The store's timelines, oldest first. */
  readonly histories: readonly Timeline[];
  /** Client URLs of the primary, if that is another cluster. */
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
  const { follows, isPartial, isHandedOver, handOverId, isProvisional, begunMs } = state;
  if (follows) {
    const { index, term, timeMs, nextPart, isFirstClosed } = state;
    const primaryHandOver = handOverIn({ isClosed: isFirstClosed, handOverId, isProvisional });
    const logPosition = { index: Number(index), term: Number(term), timeMs: Number(timeMs) };
    const kind = isPartial ? "syncing" : "standby";
    return { kind, logPosition, begunMs: Number(begunMs), nextPart, primaryHandOver };
  }
  if (isHandedOver) return { kind: "demoted", handOverId, isFinal: !isProvisional, sinceMs: Number(begunMs) };
  return { kind: "writable" };
}

export function encodeStandbyRecord({ role, ...record }: StandbyRecord): Uint8Array {
  const common = {
    ...record,
    histories: [...record.histories],
    others: [...record.others],
    relatives: [...record.relatives],
  };
  if (role.kind !== "syncing" && role.kind !== "standby") {
    const handedOver =
      role.kind === "demoted"
        ? {
            isHandedOver: true,
            handOverId: role.handOverId,
            isProvisional: !role.isFinal,
            begunMs: BigInt(role.sinceMs),
          }
        : {};
    return StandbyState.encode(newMessage(StandbyState, { ...common, ...handedOver })).finish();
  }
  const { logPosition, begunMs, nextPart, primaryHandOver } = role;
  const state = newMessage(StandbyState, {
    ...common,
    follows: true,
    isPartial: role.kind === "syncing",
    index: BigInt(logPosition.index),
    term: BigInt(logPosition.term),
    timeMs: BigInt(logPosition.timeMs),
    begunMs: BigInt(begunMs),
    nextPart,
    isFirstClosed: primaryHandOver !== undefined,
    handOverId: primaryHandOver?.handOverId ?? "",
    isProvisional: primaryHandOver?.isFinal === false,
  });
  return StandbyState.encode(state).finish();
}

/** Errors: FailedPrecondition for a switchover that has ended. Then nothing changes. Without an id, an operator decides. */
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

export function logPositionIn({
  index,
  term,
  timeMs,
}: Pick<StandbyTakeHead, "index" | "term" | "timeMs">): LogPosition {
  return { index: Number(index), term: Number(term), timeMs: Number(timeMs) };
}

/** Whether the primary had stopped its writes at the position in this head. */
export function handOverIn({
  isClosed,
  handOverId,
  isProvisional,
}: Pick<StandbyTakeHead, "isClosed" | "handOverId" | "isProvisional">): HandedOver | undefined {
  return isClosed ? { handOverId, isFinal: !isProvisional } : undefined;
}

/** Remembers the site at `endpoints` as the newest one. */
export function withSite(sites: readonly FollowedCluster[], endpoints: readonly string[]): FollowedCluster[] {
  const others = sites.filter((site) => site.endpoints.join() !== endpoints.join());
  return [...others, { endpoints: [...endpoints] }].slice(-relativesMax);
}

/** Forgets each site that has one of the URLs of `gone`. */
export function withoutSite(sites: readonly FollowedCluster[], gone: FollowedCluster): FollowedCluster[] {
  return sites.filter(({ endpoints }) => !endpoints.some((url) => gone.endpoints.includes(url)));
}
