/** A process outlives its member: after a repair, `member force`, or a self-managed member's removal or damage, it starts the next one. */

import { Later } from "../../base/async/later.js";
import { DamageError, isStoreError } from "../../base/etcd/errors.js";
import type { Logger } from "../../base/logger.js";
import { noMember } from "../../core/raft/message.js";
import { isLeftWithDamage } from "../../core/start/force.js";
import { watchForRemoval } from "../../member/start/survey.js";
import { type RunningServer, startServer } from "../compose.js";
import type { ServerConfig } from "../flags/server-config.js";
import type { Host } from "../host.js";
import type { Restart } from "./decide-start.js";
import { peerCalls, surveyOptions } from "./peer-calls.js";

export type MemberEnd =
  Restart | { readonly kind: "removed" } | { readonly kind: "failed"; readonly error: Error };

/** Resolves when `server` has to be stopped. */
export function endOf(server: RunningServer, { bootstrap }: ServerConfig): Promise<MemberEnd> {
  const isManaged = bootstrap.state === "auto";
  return Promise.race([
    server.forced,
    server.failed.then(
      (error): MemberEnd =>
        isManaged && error instanceof DamageError
          ? { kind: "unusable", cause: error }
          : { kind: "failed", error },
    ),
    server.removed.then((restart): MemberEnd => restart ?? { kind: "removed" }),
  ]);
}

/** A removed member gives up its wait for a leader before it knows whether it comes back. That is no failed start. */
export async function isReadyBefore(
  ending: Promise<MemberEnd>,
  { ready }: Pick<RunningServer, "ready">,
): Promise<boolean> {
  try {
    return await Promise.race([ending.then(() => false), ready.then(() => true)]);
  } catch (error) {
    if (isStoreError(error, "Stopped")) return false;
    throw error;
  }
}

/** Stops `server` before a restart. Damage that is known can also fail its last flush. */
export async function stopFor(restart: Restart, server: RunningServer): Promise<void> {
  if (restart.kind !== "unusable" || !(restart.cause instanceof DamageError)) return server.stop();
  await server.abort().catch((error: unknown) => {
    if (!(error instanceof DamageError)) throw error;
  });
}

/** Starts the first member of a process, or the next one. Rejects as `startServer` does. */
export async function startMember(
  config: ServerConfig,
  host: Host,
  logger: Logger,
  restart: Restart | undefined,
): Promise<RunningServer> {
  const server = await startServer(config, host, logger, restart).catch((cause: unknown) => {
    // Damage shows only when the data are loaded. In those of a new member, it has a cause that no rebuild cures.
    if (!(cause instanceof DamageError) || restart?.kind === "unusable" || restart?.kind === "repaired")
      throw cause;
    return startServer(config, host, logger, { kind: "unusable", cause });
  });
  if (config.bootstrap.state !== "auto") return server;
  // Only once, because a start also asks the members in the log, and may come to the same decision.
  return watched(server, config, host, config.member.forceNewCluster && restart === undefined);
}

/** A self-managed member also listens to the processes in its flags, which its log may not name. */
function watched(
  server: RunningServer,
  config: ServerConfig,
  { clock }: Host,
  mayForce: boolean,
): RunningServer {
  const options = surveyOptions(config);
  const ports = { ...peerCalls(config, server.dialers), clock };
  const { core, identity } = server.member.parts;
  const undecided = new Later<Restart>();
  const stopWatching = watchForRemoval(server.member, options, ports, (answers) => {
    if (!mayForce || core.raft.state.leader !== noMember || identity.isTwin) return;
    if (isLeftWithDamage(answers, identity.origin.dataId)) undecided.resolve({ kind: "undecided" });
  });
  server.ready.then(stopWatching, stopWatching);
  return { ...server, forced: Promise.race([server.forced, undecided]) };
}
