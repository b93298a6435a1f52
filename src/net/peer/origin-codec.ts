/** The origin of a member's data on the wire. */
import type { MemberOrigin } from "../../core/ports/peer-rpcs.js";
import type { Origin } from "../../gen/peer.js";

export function toWireOrigin({ dataIds, sinceMs, survivors, ...same }: MemberOrigin): Origin {
  return {
    ...same,
    dataIds: Object.entries(dataIds).map(([id, dataId]) => ({ member: BigInt(`0x${id}`), dataId })),
    sinceMs: BigInt(sinceMs),
    survivors: [...survivors],
  };
}

export function fromWireOrigin({ dataIds, sinceMs, ...same }: Origin): MemberOrigin {
  return {
    ...same,
    dataIds: Object.fromEntries(dataIds.map(({ member, dataId }) => [member.toString(16), dataId])),
    sinceMs: Number(sinceMs),
  };
}
