/** The state with which a cluster begins: nothing, or the newest state of --restore-from. */

import { resolve } from "node:path";
import type { Logger } from "../../base/logger.js";
import { shell } from "../../base/text/printed-text.js";
import { discardAdvice } from "../../core/identity/conflicts.js";
import { ReasonError, reason } from "../../core/start/reasons.js";
import { emptyState, type InitialState } from "../../core/start/waiting.js";
import type { StartPorts } from "../../member/start/start-loop.js";
import { idsAside } from "../data-dir/set-aside.js";
import { usualWalDir } from "../flags/data-dir-flag.js";
import type { ServerConfig } from "../flags/server-config.js";
import { urlTexts } from "../flags/urls.js";
import { type RestoreRequest, readRestoreRequest } from "./restore-request.js";

export function initialState(
  config: ServerConfig,
  { logger }: { readonly logger: Logger },
): Pick<StartPorts, "readState" | "restore"> {
  const { name, dataDir, walDir, bootstrap } = config;
  const newest = async ({ location, identityFile, acceptedRevision }: RestoreRequest) => {
    if (config.backups === undefined) throw new Error("this program was built without backups");
    return config.backups.newest(location, logger, {
      identityFile,
      acceptedRevision: acceptedRevision ?? bootstrap.restoreAcceptRevision,
    });
  };
  /** The related sites of each backup. They show only at the end of its log, which is not replayed again while the process waits. */
  const sitesOf = new Map<string, readonly string[]>();
  return {
    readState: async () => {
      const request = await readRestoreRequest(bootstrap);
      if (request === undefined) return stateWithoutRestore(config);
      return { waitReason: "", backup: (await newest(request)).id };
    },
    restore: async ({ backup }, { clusterId, dataId }, onBegin) => {
      const request = await readRestoreRequest(bootstrap);
      if (request === undefined) throw new Error("the request to restore was withdrawn");
      const found = await newest(request);
      if (found.id !== backup)
        throw new Error(
          `the newest state is now ${found.id}, not ${backup}. Stop the cluster that writes there. ` +
            'If a member keeps saying that it "has not met a majority", restart that one with an empty --data-dir',
        );
      // A flag that stays is no operator. The revision ties the confirmation to this one loss.
      const revision = String(found.revision);
      const checkSites = (sites: readonly string[]): void => {
        sitesOf.set(backup, sites);
        if (sites.length > 0 && ![bootstrap.restoreAsPrimary, request.asPrimary].includes(revision))
          throw new ReasonError(reason("other_site", { sites: sites.join(", "), revision }));
      };
      checkSites(sitesOf.get(backup) ?? []);
      onBegin();
      await found.restore({
        checkSites,
        name,
        dataDir,
        walDir: walDir === usualWalDir(dataDir) ? undefined : walDir,
        initialCluster: bootstrap.initialCluster,
        initialClusterToken: bootstrap.token,
        advertisePeerUrls: urlTexts(config.advertisePeerUrls),
        skipHashCheck: false,
        clusterId,
        dataId,
      });
    },
  };
}

/** Looks for signs of a cluster that had data. With the state auto, it also does if the flags name a source, which may be outdated. */
async function stateWithoutRestore(config: ServerConfig): Promise<InitialState> {
  const { backups } = config;
  const isManaged = config.bootstrap.state === "auto";
  if (config.copiesStore && !isManaged) return emptyState;
  if (await backups?.exist()) {
    const found = { ...emptyState, waitReason: "--backup-dir has backups" };
    return isManaged ? found : { ...found, savers: await backups!.savers() };
  }
  const ids = idsAside(config).join();
  const waitReason = ids && `old data were set aside (to delete them, ${discardAdvice(config.name, ids)})`;
  return { ...emptyState, waitReason };
}

/** Computes `Policy.restoreCommand`. Anybody can read it, so it leaves out the token of a discovery service. */
export function restoreCommand(config: ServerConfig): string {
  const { name, dataDir, walDir, bootstrap, backups } = config;
  const words = [
    `quorate snapshot restore ${backups?.restoreArguments || "LOCATION"}`,
    shell`--name=${name} --data-dir=${resolve(dataDir)}`,
    ...(walDir === usualWalDir(dataDir) ? [] : [shell`--wal-dir=${resolve(walDir)}`]),
    shell`--initial-advertise-peer-urls=${urlTexts(config.advertisePeerUrls).join()}`,
    shell`--initial-cluster ${bootstrap.initialCluster || "NAME=URL,NAME=URL"}`,
    ...(bootstrap.discovery ? [] : [shell`--initial-cluster-token=${bootstrap.token}`]),
  ];
  return words.join(" ");
}
