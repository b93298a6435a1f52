/** Compares the URLs in a member list with the flags of this process. */
import type { StoredPlace } from "../../../core/start/force.js";
import type { LoggedMembers } from "../../data-dir/inspect.js";
import type { ServerConfig } from "../../flags/server-config.js";
import { isLoggedOneOf } from "../../flags/urls.js";
import { readableCluster } from "./initial-cluster.js";

/** Implements `Policy.isOwnUrl`. A bootstrap stores the listed URLs, so every later step must know them as its own. */
export function ownUrlTest({ name, advertisePeerUrls, bootstrap }: ServerConfig): (url: string) => boolean {
  const listed = readableCluster(bootstrap.initialCluster).get(name) ?? [];
  return isLoggedOneOf([...advertisePeerUrls, ...listed]);
}

/** Computes `Policy.place`. */
export function storedPlace(
  config: ServerConfig,
  { own, others, flagUse = "fresh" }: LoggedMembers,
): StoredPlace | undefined {
  const stored = own.at(-1);
  if (stored === undefined) return undefined;
  const { id: memberId, peerUrls } = stored;
  const cluster = readableCluster(config.bootstrap.initialCluster);
  const isListed = isLoggedOneOf([...cluster.values()].flat());
  return {
    memberId,
    peerUrls,
    flagUse,
    // A copy may have kept the name and the list, so a listed URL proves nothing here.
    isAdvertised: peerUrls.some(isLoggedOneOf(config.advertisePeerUrls)),
    hasOwnList: others.length > 0 && !others.some((other) => other.peerUrls.some(isListed)),
    unlistedUrls: [...own, ...others].flatMap((member) => member.peerUrls.filter((url) => !isListed(url))),
  };
}
