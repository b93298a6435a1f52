/** What the two ends of a link say about themselves before they exchange messages. */
import type { ClusterId, MemberId } from "../../base/brand.js";
import { limits } from "../../base/limits.js";
import type { Lineage } from "../../core/identity/lineage.js";
import type { Watermark } from "../../core/identity/watermarks.js";
import { readPeerUrls } from "../../core/membership/change.js";

/** The feature version (core/apply/own-requests.ts); 0 for a caller that names none. */
export function readFeatureVersion(text: string | undefined): number {
  return /^\d{1,6}$/.test(text ?? "") ? Number(text) : 0;
}

export interface Introduction {
  readonly clusterId: ClusterId;
  readonly from: MemberId;
  readonly to: MemberId;
  /** Peer URLs of the caller. The called member may not know them yet. */
  readonly urls: readonly string[];
  readonly lineage: Lineage;
  /** These two are as in `MemberOrigin`. */
  readonly processId?: string | undefined;
  readonly forcedId?: string | undefined;
  /** The one that the caller has of the called member, at the time of each call. */
  readonly watermark?: () => Watermark | undefined;
}

/** "<id of the data> <id of the backup>". The second is "-" for none, and absent while the member does not know it. */
export function lineageText({ dataId, backupId }: Lineage): string {
  return backupId === undefined ? dataId : `${dataId} ${backupId || "-"}`;
}

/** `indexText`: the replayed index, which is sent separately. */
export function readLineage(text: string | undefined, indexText = ""): Lineage | undefined {
  const [, dataId, backupId] = /^([0-9a-f]{1,32})(?: ([0-9a-f]{1,32}|-))?$/.exec(text ?? "") ?? [];
  if (dataId === undefined) return undefined;
  const replayedIndex = /^\d{1,15}$/.test(indexText) ? Number(indexText) : undefined;
  return { dataId, backupId: backupId === "-" ? "" : backupId, replayedIndex };
}

export function watermarkText(watermark: Watermark | undefined): string {
  return watermark === undefined ? "" : `${watermark.dataId} ${watermark.term} ${watermark.index}`;
}

export function readWatermark(text = ""): Watermark | undefined {
  const [, dataId, term, index] = /^([0-9a-f]{1,32}) (\d{1,15}) (\d{1,15})$/.exec(text) ?? [];
  return dataId === undefined ? undefined : { dataId, term: Number(term), index: Number(index) };
}

/** An invalid list counts as empty: the caller gets no answers until it is a known member. */
export function readUrls(text: string | undefined): readonly string[] {
  if (text === undefined || text.length > limits.peerUrlsCharactersMax) return [];
  const urls = readPeerUrls(text.split(",")) ?? [];
  // Nobody outside may choose a socket of this machine.
  return urls.every((url) => url.startsWith("http")) ? urls : [];
}

export function readId(hex: string | undefined): bigint | undefined {
  return hex !== undefined && /^[0-9a-f]{1,16}$/.test(hex) ? BigInt(`0x${hex}`) : undefined;
}
