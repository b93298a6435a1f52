/** Finds out whether a removed member shall come back: `member repair` adds a learner in its place (bootstrap/successor.ts). */

import { join } from "node:path";
import type { Logger } from "../../base/logger.js";
import type { AlarmRecord } from "../../core/apply/alarms.js";
import { discardAdvice } from "../../core/identity/conflicts.js";
import { type OwnData, storedOrigin } from "../../core/identity/lineage.js";
import type { MemberRecord } from "../../core/membership/member-record.js";
import type { Clock } from "../../core/ports/clock.js";
import { pause } from "../../member/pause.js";
import { type MemberIdentity, stretched, type Timers } from "../../member/settings.js";
import { Bootstrap } from "../bootstrap/bootstrap.js";
import type { Successor } from "../bootstrap/successor.js";
import { ConfigError } from "../flags/config-error.js";
import type { ServerConfig } from "../flags/server-config.js";
import type { Host } from "../host.js";
import { KnownAddresses } from "../network/known-addresses.js";
import { peerDialers } from "../network/peer-connector.js";
import { clusterInLog } from "./damage-advice.js";
import { intactLineage } from "./lineage-file.js";

/** The learner is added right after the removal. A member that is removed for good should end within a second. */
const waitMs = 500;
/** A member with wrong data is most likely to come back. */
const corruptWaitMs = 5_000;
const lookAgainMs = 100;

export interface RemovedMember extends MemberIdentity {
  readonly cluster: { members(): readonly MemberRecord[] };
  readonly parts: {
    readonly identity: { readonly data: OwnData };
    readonly core: { readonly state: { readonly membership: { readonly hasEtcd: boolean } } };
  };
  readonly upkeep: { alarms(): readonly AlarmRecord[] };
}

/** Undefined: the member was removed for good. */
export async function successorOf(
  { memberId, clusterId, cluster, upkeep, parts }: RemovedMember,
  timers: Timers,
  { bootstrap, clock }: { readonly bootstrap: Pick<Bootstrap, "successor">; readonly clock: Clock },
): Promise<Successor | undefined> {
  // `member repair` is refused there.
  if (parts.core.state.membership.hasEtcd) return undefined;
  const others = cluster.members().filter(({ id }) => id !== memberId);
  const urls = others.flatMap(({ peerUrls }) => peerUrls);
  const isCorrupt = upkeep.alarms().some(({ alarm }) => alarm === "CORRUPT");
  const untilMs = clock.monotonicMs() + stretched(isCorrupt ? corruptWaitMs : waitMs, timers);
  while (true) {
    const successor = await bootstrap.successor(
      { own: { memberId, clusterId }, data: parts.identity.data, isDamaged: false },
      urls,
    );
    if (successor !== undefined || clock.monotonicMs() >= untilMs) return successor;
    await pause(clock, lookAgainMs);
  }
}

/** The same for a member whose data can not be read. The others are those in the flags. */
export async function successorOfDamaged(
  config: ServerConfig,
  host: Host,
  logger: Logger,
): Promise<Successor | undefined> {
  const addresses = new KnownAddresses(config, { log: logger });
  const deps = { ...peerDialers(config, host, { logger, addresses }), stopSignal: host.stopSignal, logger };
  const bootstrap = new Bootstrap(config, deps);
  const { own } = await clusterInLog(config.walDir);
  const record = intactLineage(join(config.dataDir, "member"));
  try {
    const urls = await bootstrap.configuredUrls();
    const ask = (data: OwnData) => bootstrap.successor({ own, data, isDamaged: true }, urls);
    const offered = await ask(undefined);
    if (offered === undefined || record === undefined) return offered;
    const successor = await ask(storedOrigin(record, own?.memberId));
    if (successor === undefined)
      logger.warn(
        "server/data-dir",
        "keeping the damaged data: their own cluster does not confirm the repair",
        {
          advice: `to delete them, ${discardAdvice("this member", record.dataId)}`,
        },
      );
    return successor;
  } catch (error) {
    // The damage is the more important error.
    if (error instanceof ConfigError) return undefined;
    throw error;
  }
}
