/** Gives core/start/moved.ts its facts: the stored members that the flags do not name, and their answers. */
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { Logger } from "../../base/logger.js";
import type { Move, StoredMember } from "../../core/start/moved.js";
import type { PeerReport } from "../../core/start/waiting.js";
import { type SurveyPorts, survey } from "../../member/start/survey.js";
import { loggedMembers } from "../data-dir/inspect.js";
import { intactLineage } from "../data-dir/lineage-file.js";
import { advisedPeerUrls, ownUrlsOf } from "../flags/own-urls.js";
import type { ServerConfig } from "../flags/server-config.js";
import { isLoggedOneOf, urlTexts } from "../flags/urls.js";
import { readableCluster } from "./discovery/initial-cluster.js";

/** Computes `LineageRecord.servedAt`. */
export const ownPeerUrls = (config: ServerConfig): readonly string[] => urlTexts(ownUrlsOf(config).peer);

/** Computes `Policy.move`. A member that has served with these URLs before is not doubted, so an ordinary restart reads its log only once. */
export async function findMove(config: ServerConfig, logger: Logger): Promise<Move | undefined> {
  const isAdvertised = isLoggedOneOf(ownUrlsOf(config).peer);
  const cluster = readableCluster(config.bootstrap.initialCluster);
  const read = async () => {
    const lineage = intactLineage(join(config.dataDir, "member"));
    if (isDeepStrictEqual(lineage?.servedAt, ownPeerUrls(config))) return undefined;
    return { ...(await loggedMembers(config, logger)), lineage };
  };
  // The start reads the same files next. It reports their errors, and frees its reserve on a full disk.
  const logged = await read().catch(() => undefined);
  const own = logged?.own.at(-1);
  if (logged === undefined || own === undefined) return undefined;
  const isListed = isLoggedOneOf([...cluster.values()].flat());
  const rows = logged.others.filter(({ id }) => !logged.removed?.has(id));
  // A member whose flags only turn TLS on or off has not moved. It starts, and says that its stored URL does not reach it.
  const withBothSchemes = (url: string) =>
    ["http:", "https:"].map((scheme) => url.replace(/^https?:/, scheme));
  const hasUrl = (members: readonly StoredMember[], test: (url: string) => boolean): boolean =>
    members.some(({ peerUrls }) => peerUrls.flatMap(withBothSchemes).some(test));
  if (hasUrl(logged.own, isAdvertised) || hasUrl(rows, isListed)) return undefined;
  // A change of a member's URLs has neither its name nor its client URLs.
  const peers = [...Map.groupBy(rows, ({ id }) => id).values()].map((versions) => ({
    ...versions[0]!,
    peerUrls: versions.at(-1)!.peerUrls,
  }));
  const { lineage } = logged;
  // An added member has no name until it starts, and the store may lag behind that.
  const mayHaveStarted = ({ id, name }: StoredMember): boolean =>
    name !== "" || id.toString(16) in (lineage?.known ?? {});
  if (!peers.some(mayHaveStarted)) return undefined;
  const process = lineage && { dataId: lineage.dataId, forcedId: lineage.forcedId ?? "", processId: "" };
  return { own, process, urls: advisedPeerUrls(ownUrlsOf(config)), peers, isAlone: cluster.size <= 1 };
}

/** Its own call proves nothing to this process, so that one names no member. */
export async function askAfterMove(
  { own, peers }: Move,
  { member: { heartbeatMs, electionTicks } }: ServerConfig,
  ports: SurveyPorts,
): Promise<readonly PeerReport[]> {
  const options = { heartbeatMs, electionTicks, initialMembers: [], serviceUrls: [] };
  const askPeer = (peer: StoredMember) =>
    survey(options, { ...ports, ask: (at) => ports.ask({ ...at, memberId: peer.id }) }, [peer]);
  return (await Promise.all([survey(options, ports, [own]), ...peers.map(askPeer)])).flat();
}
