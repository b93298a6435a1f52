/** The origin of a member's data on the wire. */
import type { Watermark } from "../../core/identity/watermarks.js";
import type { MemberOrigin } from "../../core/ports/peer-rpcs.js";
import type { Origin, Watermark as WireWatermark } from "../../gen/peer.js";

export function toWireOrigin({ dataIds, sinceMs, survivors, terms = [], ...same }: MemberOrigin): Origin {
  return {
    ...same,
    dataIds: Object.entries(dataIds).map(([id, dataId]) => ({ member: BigInt(`0x${id}`), dataId })),
    sinceMs: BigInt(sinceMs),
    survivors: [...survivors],
    terms: terms.map(({ term, first, last, checksum }) => ({
      term: BigInt(term),
      first: BigInt(first),
      last: BigInt(last),
      checksum,
    })),
  };
}

export function fromWireOrigin({ dataIds, sinceMs, terms, ...same }: Origin): MemberOrigin {
  return {
    ...same,
    dataIds: Object.fromEntries(dataIds.map(({ member, dataId }) => [member.toString(16), dataId])),
    sinceMs: Number(sinceMs),
    terms: terms.map(({ term, first, last, checksum }) => ({
      term: Number(term),
      first: Number(first),
      last: Number(last),
      checksum,
    })),
  };
}

export function toWireWatermark({ dataId, term, index }: Watermark): WireWatermark {
  return { dataId, term: BigInt(term), index: BigInt(index) };
}

export function fromWireWatermark({ dataId, term, index }: WireWatermark): Watermark {
  return { dataId, term: Number(term), index: Number(index) };
}
