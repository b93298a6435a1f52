/** A process outlives its member: after a repair, `member force`, or a self-managed member's removal or damage, it starts the next one. */
import { DamageError, isStoreError } from "../base/etcd/errors.js";
import type { Logger } from "../base/logger.js";
import type { Unusable } from "./auto/start-managed.js";
import type { Successor } from "./bootstrap/successor.js";
import { type RunningServer, startServer } from "./compose.js";
import { successorOfDamaged } from "./data-dir/removal.js";
import { setDataAside } from "./data-dir/set-aside.js";
import type { ServerConfig } from "./flags/server-config.js";
import type { Host } from "./host.js";

export type Restart =
  | { readonly kind: "repaired"; readonly successor: Successor }
  | { readonly kind: "forced" }
  | { readonly kind: "unusable"; readonly cause: Unusable };

export type MemberEnd =
  | Restart
  | { readonly kind: "removed" }
  | { readonly kind: "failed"; readonly error: Error };

/** Resolves when `server` has to be stopped. */
export function endOf(server: RunningServer, { bootstrap }: ServerConfig): Promise<MemberEnd> {
  const isManaged = bootstrap.state === "auto";
  return Promise.race([
    server.forced.then((): MemberEnd => ({ kind: "forced" })),
    server.failed.then(
      (error): MemberEnd =>
        isManaged && error instanceof DamageError
          ? { kind: "unusable", cause: error }
          : { kind: "failed", error },
    ),
    server.removed.then((successor): MemberEnd => {
      if (!isManaged) return successor === undefined ? { kind: "removed" } : { kind: "repaired", successor };
      return { kind: "unusable", cause: server.member.parts.identity.data === "empty" ? "empty" : "removed" };
    }),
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
  flags: ServerConfig,
  host: Host,
  logger: Logger,
  restart: Restart | undefined,
): Promise<RunningServer> {
  const forceNewCluster = restart === undefined ? flags.member.forceNewCluster : restart.kind === "forced";
  const config = { ...flags, member: { ...flags.member, forceNewCluster } };
  if (config.bootstrap.state === "auto") {
    const { startManaged } = await import("./auto/start-managed.js");
    return startManaged(config, host, logger, restart?.kind === "unusable" ? restart.cause : undefined);
  }
  if (restart?.kind === "repaired") {
    await setDataAside(config, restart.successor.oldData, logger);
    return startServer(config, host, logger, restart.successor.identity);
  }
  try {
    return await startServer(config, host, logger);
  } catch (error) {
    if (!(error instanceof DamageError)) throw error;
    const successor = await successorOfDamaged(config, host, logger);
    if (successor === undefined) throw error;
    logger.warn(
      "server/main",
      "the data are damaged, and the cluster has a new member in place of this one",
      {
        error: error.message,
      },
    );
    return startMember(config, host, logger, { kind: "repaired", successor });
  }
}
