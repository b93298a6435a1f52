/** How a member introduces itself in the metadata of its calls (proto/peer.proto). */
import type { MemberId } from "../../base/brand.js";
import { ownFeatureVersion } from "../../core/apply/own-requests.js";
import type { Watermark } from "../../core/identity/watermarks.js";
import type { CallMetadata } from "../../http2/client/client.js";
import type { CallContext } from "../../http2/rpc.js";
import {
  type Introduction,
  lineageText,
  readFeatureVersion,
  readId,
  readLineage,
  readUrls,
  readWatermark,
  watermarkText,
} from "./introduction.js";
import type { PeerCaller } from "./peer-check.js";

/** The two connections to a peer. Long messages take one of them, so that heartbeats and votes never wait behind a large value. */
export type LaneName = "short" | "long";

const clusterKey = "x-cluster-id";
const fromKey = "x-from-member-id";
const toKey = "x-to-member-id";
const urlsKey = "x-peer-urls";
const lineageKey = "x-lineage";
const replayedIndexKey = "x-replayed-index";
const featureVersionKey = "x-log-level";
const processKey = "x-process-id";
const forcedKey = "x-forced-id";
const watermarkKey = "x-watermark";
const laneKey = "x-lane";
const relayedPathKey = "x-relayed-path";
const relayKey = "x-relay-member-id";

export function introductionMetadata(
  { clusterId, from, to, urls, lineage, processId, forcedId, watermark }: Introduction,
  lane?: LaneName,
): CallMetadata {
  return {
    [clusterKey]: clusterId.toString(16),
    [fromKey]: from.toString(16),
    [toKey]: to.toString(16),
    [urlsKey]: urls.join(),
    [lineageKey]: lineageText(lineage),
    ...(lineage.replayedIndex !== undefined && { [replayedIndexKey]: String(lineage.replayedIndex) }),
    [featureVersionKey]: String(ownFeatureVersion),
    ...(processId !== undefined && { [processKey]: processId }),
    ...(forcedId && { [forcedKey]: forcedId }),
    ...(watermark && { [watermarkKey]: watermarkText(watermark()) }),
    ...(lane !== undefined && { [laneKey]: lane }),
  };
}

export function readCaller(call: Pick<CallContext, "metadata">): PeerCaller {
  const [clusterId, from, to] = [clusterKey, fromKey, toKey].map((key) => readId(call.metadata(key)));
  return {
    program: "quorate",
    clusterId,
    from,
    to,
    urls: readUrls(call.metadata(urlsKey)),
    lineage: readLineage(call.metadata(lineageKey), call.metadata(replayedIndexKey)),
    featureVersion: readFeatureVersion(call.metadata(featureVersionKey)),
    authority: call.metadata(":authority"),
  };
}

/** "" for a call through a relay. */
export function readProcessId(call: Pick<CallContext, "metadata">): string {
  return call.metadata(processKey) ?? "";
}

/** Undefined if the caller's cluster was never forced, or if the caller has not learned that yet. */
export function readForcedId(call: Pick<CallContext, "metadata">): string | undefined {
  return call.metadata(forcedKey);
}

/** The one that the caller has of the called member. */
export function readCalledWatermark(call: Pick<CallContext, "metadata">): Watermark | undefined {
  return readWatermark(call.metadata(watermarkKey));
}

/** Asks a relay to make the call `path`, on its connection for `lane`. */
export function relayMetadata(introduction: CallMetadata, path: string, lane: LaneName): CallMetadata {
  return { ...introduction, [laneKey]: lane, [relayedPathKey]: path };
}

export function readRelayedPath(call: Pick<CallContext, "metadata">): string {
  return call.metadata(relayedPathKey) ?? "";
}

/** What `relay` passes on of a call: the introduction and nothing else. */
export function passedMetadata(call: Pick<CallContext, "metadata">, relay: MemberId): CallMetadata {
  const keys = [
    clusterKey,
    fromKey,
    toKey,
    urlsKey,
    lineageKey,
    replayedIndexKey,
    featureVersionKey,
    watermarkKey,
  ];
  const introduction = Object.fromEntries(keys.map((key) => [key, call.metadata(key) ?? ""]));
  return { ...introduction, [relayKey]: relay.toString(16) };
}

/** Undefined for a direct call. */
export function readRelay(call: Pick<CallContext, "metadata">): MemberId | undefined {
  return readId(call.metadata(relayKey));
}

export function readLane(call: Pick<CallContext, "metadata">): LaneName {
  return call.metadata(laneKey) === "long" ? "long" : "short";
}
