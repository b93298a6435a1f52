/**
 * The quota (--quota-backend-bytes), as in etcd. A member without free space for a request refuses it and raises an alarm
 * through the log. From that entry on, every member refuses requests that add data. This ends when a client has made
 * room by compaction (member/upkeep/quota-alarm.ts), or disarms the alarm.
 *
 * The quota is checked before a request enters the log, and not when its entry is applied. Members differ in their
 * flags and in the size of their stores, but all must apply an entry alike. Requests before the alarm in the log
 * still succeed.
 *
 * While memory or the disks are nearly full, a member refuses the same requests without an alarm, and accepts them again by itself.
 * The status is the same, and the text continues with the reason.
 */

import type { Later } from "../../../base/async/later.js";
import { errorWithReason, StoreError, storeError } from "../../../base/etcd/errors.js";
import { clientHas } from "../../../base/etcd/known-clients.js";
import { RequestField } from "../../../core/apply/raft-request.js";
import type { Caller } from "../../../core/auth/caller.js";
import { type CallContext, noConnection } from "../../../http2/rpc.js";
import type { Member } from "../../../member/contract.js";
import { raiseAlarm } from "../../../member/upkeep/alarm-request.js";
import { passingShortage } from "../../../memory/data-limit.js";

/** Most bytes that the store needs for a request in addition to the request's own; etcd's estimate for a key. */
const overheadBytes = 256;

/** "quota", or the shortage of the disk or the memory. That is asked only once for a request, because it may end at any moment. */
type SpaceShortage = "quota" | { readonly shortage: string };

/** Undefined if the member has free space for the data of this request. */
export function lackOfSpace(member: Member, request: Uint8Array): SpaceShortage | undefined {
  const shortage = member.upkeep.shortage(request.length);
  if (shortage !== undefined) return { shortage };
  return request.length + overheadBytes >= member.keys.spaceLeftBytes ? "quota" : undefined;
}

/**
 * Raises the alarm. Rejects with NoSpace when that is done, or with an error of `propose`. Throws an error at once if the
 * disk or the memory is nearly full or the alarm is already raised, because refused requests must not fill the disk with
 * entries (etcd raises the alarm for each). With `call`, clientv3 is told to repeat it if the shortage will pass.
 */
export function refuseForSpace(
  member: Member,
  lack: SpaceShortage,
  caller: Caller,
  call?: CallContext,
): Later<never> {
  if (lack !== "quota") throw shortageError(lack.shortage, call);
  if (member.upkeep.alarms().some(({ alarm }) => alarm === "NOSPACE")) throw storeError("NoSpace");
  const alarm = raiseAlarm({ memberId: member.memberId, alarm: "NOSPACE" });
  return member.requests.propose(RequestField.Alarm, alarm, caller).map(() => {
    throw storeError("NoSpace");
  });
}

/** The bytes of the records that each connection has added since their memory became short, by its account. */
const lateRecordBytes = new WeakMap<object, number>();
/** A hundred leases. */
const lateRecordBytesMax = 100 * overheadBytes;

/** Refuses a new lease, user or role when memory is short. The connection that keeps adding them is refused before the others. */
export function refuseWithoutMemory(
  member: Member,
  call: CallContext,
  kind: "records" | "auth",
  requestBytes = 0,
): void {
  const { account } = call;
  if (member.upkeep.memoryShortage("manyRecords") === undefined) {
    lateRecordBytes.delete(account);
    return;
  }
  const bytes = (lateRecordBytes.get(account) ?? 0) + requestBytes + overheadBytes;
  const shortage = member.upkeep.memoryShortage(bytes > lateRecordBytesMax ? "manyRecords" : kind);
  if (shortage !== undefined) throw shortageError(shortage, call);
  lateRecordBytes.set(account, bytes);
}

export function shortageError(shortage: string, call: CallContext | undefined): Error {
  if (shortage === passingShortage && call !== undefined && clientHas(call, "retriesBlindly"))
    return noConnection;
  if (shortage === passingShortage)
    return new StoreError({ code: "Other", status: "Unavailable", text: `etcdserver: ${shortage}` });
  return errorWithReason("NoSpace", shortage);
}
