/**
 * Raises the alarm NOSPACE when this member is above its quota, and ends it when there is free space again (--quota-auto-disarm). Each
 * member looks after its own alarm, because members may have different quotas. The leader also ends the alarms of members that were
 * removed.
 *
 * The services check the quota for each request that they get (net/api/kv/quota.ts). This finds writes that came through other members.
 */

import type { MemberId } from "../../base/brand.js";
import { StoreError } from "../../base/etcd/errors.js";
import { RequestField } from "../../core/apply/raft-request.js";
import { ownServer } from "../../core/auth/caller.js";
import type { PartContext } from "../context.js";
import type { LocalKeys } from "../local-keys.js";
import type { MemberRequests } from "../requests/requests.js";
import type { Settings } from "../settings.js";
import { repeat } from "../timers/repeat.js";
import { endAlarm, raiseAlarm } from "./alarm-request.js";

const caller = "member/quota-alarm";
const lookIntervalMs = 1_000;
/**
 * A member must have free space this many times in a row. Scripts for etcd make room and then disarm the alarm themselves, and they
 * expect to find it.
 */
const checksWithSpaceMin = 10;
/**
 * The largest request must fit, or it would raise the alarm again at once. In a store with a very small quota, this part of
 * the quota is enough.
 */
const freePartMin = 1 / 4;

/** Call the result to stop. */
export function keepQuotaAlarm(
  options: Settings<"memberId" | "autoDisarm" | "quotaBytes" | "requestBytesMax">,
  deps: PartContext<"core" | "clock" | "logger" | "fail"> & {
    readonly keys: LocalKeys;
    readonly requests: MemberRequests;
  },
): () => void {
  const { core, keys, requests, logger } = deps;
  const { memberId, quotaBytes, requestBytesMax } = options;
  const roomBytes = quotaBytes < 0 ? 0 : Math.min(2 * requestBytesMax, quotaBytes * freePartMin);
  let checksWithSpace = 0;
  let spaceBefore = Number.POSITIVE_INFINITY;

  const isOver = (raisedBy: MemberId): boolean => {
    if (raisedBy === memberId) return checksWithSpace >= checksWithSpaceMin;
    return core.raft.state.role === "leader" && core.state.membership.member(raisedBy) === undefined;
  };
  const propose = async (
    change: "raise" | "end",
    raisedBy: MemberId,
    isStopped: () => boolean,
  ): Promise<void> => {
    const fields = { alarm: "NOSPACE", "raised-by": raisedBy.toString(16) };
    const encode = change === "raise" ? raiseAlarm : endAlarm;
    try {
      const body = encode({ memberId: raisedBy, alarm: "NOSPACE" });
      await requests.propose(RequestField.Alarm, body, ownServer);
      if (change === "raise")
        logger.warn(caller, "raised the alarm, because the store is above the quota", fields);
      else logger.info(caller, "disarmed the alarm, because there is free space again", fields);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      if (!isStopped())
        logger.warn(caller, `failed to ${change} the alarm`, { ...fields, error: error.message });
    }
  };
  const look = async (isStopped: () => boolean): Promise<void> => {
    // A read-only cluster has the alarms of the primary.
    if (core.state.replication.isReadOnly) return;
    const { spaceLeftBytes } = keys;
    const alarms = core.state.alarms.list("NOSPACE");
    // Only a new write raises the alarm, as in etcd. So an operator can disarm it to delete and compact.
    const grewAboveQuota = spaceLeftBytes < Math.min(0, spaceBefore);
    spaceBefore = spaceLeftBytes;
    if (grewAboveQuota && alarms.length === 0) return propose("raise", memberId, isStopped);
    if (!options.autoDisarm) return;
    const isFull = alarms.some((one) => one.memberId === memberId);
    checksWithSpace = isFull && spaceLeftBytes > roomBytes ? checksWithSpace + 1 : 0;
    for (const { memberId: raisedBy } of alarms)
      if (isOver(raisedBy)) await propose("end", raisedBy, isStopped);
  };
  return repeat(lookIntervalMs, look, deps).stop;
}
