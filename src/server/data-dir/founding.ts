/** Compares the data of a member with its flags and its release. */

import type { Logger } from "../../base/logger.js";
import { shell } from "../../base/text/printed-text.js";
import { isVersionAbove, shortVersion } from "../../core/membership/cluster-version.js";
import type { MemberRecord } from "../../core/membership/member-record.js";
import { formatId } from "../../member/cluster/ids.js";
import type { MemberIdentity } from "../../member/settings.js";
import { ConfigError } from "../flags/config-error.js";
import type { ServerConfig } from "../flags/server-config.js";
import { isOneOf, loggedUrls, urlTexts } from "../flags/urls.js";
import { newClusterOf, readableCluster } from "../start/discovery/initial-cluster.js";

/**
 * `--initial-cluster`, its token and its state are read only while there is no data, as in etcd. Later the data say who the
 * members are, and a member starts with any of these flags. The log warns if they name members that the data do not have.
 *
 * Throws ConfigError only if the flags are those of another member of the same cluster. The directory is then a copy, and two
 * processes with one id could vote twice.
 */
export function checkSameMember(
  identity: MemberIdentity,
  members: readonly MemberRecord[],
  config: ServerConfig,
  log: Logger,
): void {
  const cluster = readableCluster(config.bootstrap.initialCluster);
  const own = members.find((member) => member.id === identity.memberId);
  if (own === undefined || cluster.size === 0) return;
  const isOwnAddress = isOneOf(loggedUrls(own.peerUrls));
  const isAnother = cluster.get(config.name)?.some(isOwnAddress) === false;
  const isListed = cluster.get(own.name)?.some(isOwnAddress) === true;
  if (isAnother && isListed && !config.advertisePeerUrls.some(isOwnAddress)) {
    throw new ConfigError(
      `${config.dataDir} is the data directory of member ${own.name} (${formatId(own.id)}), not of ${config.name}; ` +
        shell`set --name=${own.name}, or give this member its own --data-dir`,
    );
  }
  // The flags of the first start stay right when members come and go, and so do those with which a member joined.
  const { token, state } = config.bootstrap;
  if (newClusterOf(cluster, token).clusterId === identity.clusterId || state !== "new") return;
  const known = members.flatMap(({ peerUrls }) => peerUrls);
  const isKnown = isOneOf(loggedUrls(known));
  const unknown = [...cluster.values()].flat().filter((url) => !isKnown(url));
  if (unknown.length === 0) return;
  log.warn(
    "server/founding",
    "--initial-cluster has members that the cluster in the data directory does not have",
    {
      "data-dir": config.dataDir,
      "cluster-id": formatId(identity.clusterId),
      "only-in-flags": urlTexts(unknown),
      "peer-urls-in-data": known,
    },
  );
}

/** Throws ConfigError if the cluster works at a newer version than `release`, the one of this program. */
export function checkVersion(clusterVersion: string | undefined, release: string): void {
  if (clusterVersion === undefined || !isVersionAbove(clusterVersion, release)) return;
  throw new ConfigError(
    `invalid downgrade; server version is lower than determined cluster version: this is ${shortVersion(release)}, ` +
      `and the cluster works at ${shortVersion(clusterVersion)}`,
  );
}

/** Throws ConfigError if the cluster has more learners than `--max-learners`. etcd checks this at every start too. */
export function checkLearners(
  members: readonly MemberRecord[],
  { learnersMax }: ServerConfig["member"],
): void {
  const learners = members.filter(({ isLearner }) => isLearner).length;
  if (learners <= learnersMax) return;
  throw new ConfigError(
    `membership: too many learner members in cluster: it has ${learners}, and --max-learners=${learnersMax}`,
  );
}
