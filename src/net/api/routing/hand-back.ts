/**
 * Another cluster forwards to one member of this one, and does not know its state. So a member that would keep such a call waiting hands
 * it back before it has any effect, and the forwarder tries the next one. A member that only lags still answers, and keeps it.
 *
 * So does a member without a leader: the others may have none either, and the call then succeeds after the election. If that member
 * is cut off, the forwarder leaves it when a call times out.
 */
import type { Member } from "../../../member/contract.js";
import { refusedStatus } from "./clients.js";

/** Errors: RefusedStatus if this member is joining, or was stopped by its cluster. */
export function handBackUnlessServing({ gate, identity }: Pick<Member, "gate" | "identity">): void {
  if (!gate.admits("current") || identity.stopReason !== undefined) throw handBackError();
}

export function handBackError(): Error {
  return refusedStatus("etcdserver: this member cannot serve a forwarded call");
}
