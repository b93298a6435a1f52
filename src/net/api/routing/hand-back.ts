/**
 * A standby chooses one member of its primary, and does not know how that one does. So a member that would keep its calls waiting hands
 * them back before they have any effect, and the standby tries the next one. A member that only lags still answers, and keeps them.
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
