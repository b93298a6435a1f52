/**
 * Another cluster forwards to one member of this one, and does not know its state. So a member that would keep such a call waiting hands
 * it back before it has any effect, and the forwarder tries the next one. A member that only lags still answers, and keeps it.
 */
import type { Member } from "../../../member/contract.js";
import { refused } from "./clients.js";

/** Errors: RefusedStatus if this member is joining, was stopped by its cluster, or has no leader. */
export function handBackUnlessServing(
  member: Pick<Member, "gate" | "cluster" | "health" | "identity">,
): void {
  const { gate, cluster, health, identity } = member;
  const isCutOff = cluster.isWithoutLeader || health.degradation === "cutOff";
  if (isCutOff || !gate.admits("current") || identity.stopReason !== undefined) throw handedBack();
}

export function handedBack(): Error {
  return refused("etcdserver: this member cannot serve a forwarded call");
}
