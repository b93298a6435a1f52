/** Starts a member inside another program. Nothing is printed, the environment is not read, and no signal is handled. */

import { isStoreError } from "../base/etcd/errors.js";
import type { Logger } from "../base/logger.js";
import { newMessage } from "../base/protobuf/new-message.js";
import { RequestField } from "../core/apply/raft-request.js";
import { ownServer } from "../core/auth/caller.js";
import * as pb from "../gen/etcdserver.js";
import type { Member } from "../member/contract.js";
import { endAlarm } from "../member/upkeep/alarm-request.js";
import { DataGuard } from "../memory/data-guard.js";
import type { RunningServer } from "./compose.js";
import { prepareDataDir } from "./data-dir/data-dir.js";
import { extensions } from "./extensions.js";
import { ConfigError } from "./flags/config-error.js";
import { loadConfig } from "./flags/load-config.js";
import type { ServerConfig } from "./flags/server-config.js";
import type { Host } from "./host.js";
import { memoryOfProcess } from "./process/process-memory.js";
import type { Restart } from "./start/decide-start.js";
import { endOf, type MemberEnd, startMember, stopFor } from "./start/restarts.js";
import { withAutoTls } from "./tls/auto-tls.js";

export type { RunningServer } from "./compose.js";

interface EmbedDeps extends Pick<Host, "clock" | "holdsProcess" | "turned" | "reach"> {
  readonly logger: Logger;
  /** A lone member opens no port for other members. */
  readonly alone: boolean;
  /** Refuses requests that add data when the memory of the program is nearly full. */
  readonly guardsMemory: boolean;
  /** Ends the wait of a self-managed member that cannot bootstrap or join yet. */
  readonly stopSignal?: AbortSignal;
}

export interface EmbeddedServer extends RunningServer {
  /** Resolves when this member has to be stopped. */
  readonly ended: Promise<MemberEnd>;
  /** Stops this member, and starts the next one. */
  restart(restart: Restart): Promise<EmbeddedServer>;
}

/** `flags` by their names on the command line, without dashes. Rejects with ConfigError and as `startServer` does. */
export async function embedMember(
  flags: Readonly<Record<string, string>>,
  deps: EmbedDeps,
): Promise<EmbeddedServer> {
  const { logger } = deps;
  const config = await configOf(flags, logger);
  prepareDataDir(config.dataDir, logger);
  const listenPeerUrls = deps.alone ? [] : config.listenPeerUrls;
  const memory = memoryOfProcess();
  const dataGuard = deps.guardsMemory ? new DataGuard("program", memory, logger) : undefined;
  const host = { ...deps, memory, dataGuard, stopSignal: deps.stopSignal ?? new AbortController().signal };
  const started = withAutoTls({ ...config, listenPeerUrls }, logger);
  const start = async (after: Restart | undefined): Promise<EmbeddedServer> => {
    const server = await startMember(started, host, logger, after);
    const restart = (next: Restart) => stopFor(next, server).then(() => start(next));
    return { ...server, ended: endOf(server, config), restart };
  };
  return start(undefined);
}

async function configOf(flags: Readonly<Record<string, string>>, logger: Logger): Promise<ServerConfig> {
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  const loaded = await loadConfig({ args, environment: {}, defaultHost: undefined, extensions });
  switch (loaded.kind) {
    case "run":
      for (const { level, message, fields } of loaded.notices) logger[level]("server/flags", message, fields);
      return loaded.config;
    case "invalid":
    case "usageError":
      throw new ConfigError(loaded.message);
    default:
      throw new ConfigError(`a program cannot start a member with --${loaded.kind}`);
  }
}

/** Removes everything that clients have written, for the next test of a program that embeds a member. */
const everyKey = Uint8Array.of(0);

/**
 * Keys, their history, leases, alarms, users and roles. The revision continues, so that watches and clients of the last test
 * are not confused. Errors: those of `Requests.propose`.
 */
export async function emptyStore({ requests, leases, access, upkeep }: Member): Promise<void> {
  const propose = (field: RequestField, body: Uint8Array) => requests.propose(field, body, ownServer);
  await requests.linearize(ownServer);
  const { auth } = access;
  const leaseIds = await leases.list();
  // All of them are in the log in this order, so nothing has to be waited for between them.
  const removals = [
    propose(RequestField.AuthDisable, pb.AuthDisableRequest.encode({}).finish()),
    ...leaseIds.map((id) =>
      Promise.resolve(
        propose(RequestField.LeaseRevoke, pb.LeaseRevokeRequest.encode({ ID: id }).finish()),
      ).catch((error: unknown) => {
        // It has just expired.
        if (!isStoreError(error, "LeaseNotFound")) throw error;
      }),
    ),
    ...auth
      .userNames()
      .map((name) =>
        propose(RequestField.AuthUserDelete, pb.AuthUserDeleteRequest.encode({ name }).finish()),
      ),
    ...auth
      .roleNames()
      .map((role) =>
        propose(RequestField.AuthRoleDelete, pb.AuthRoleDeleteRequest.encode({ role }).finish()),
      ),
    ...upkeep.alarms().map((alarm) => propose(RequestField.Alarm, endAlarm(alarm))),
  ];
  const all = newMessage(pb.DeleteRangeRequest, { key: everyKey, rangeEnd: everyKey });
  const deletion = propose(RequestField.DeleteRange, pb.DeleteRangeRequest.encode(all).finish());
  await Promise.all([...removals, deletion]);
  const { revision } = upkeep.status();
  const compaction = newMessage(pb.CompactionRequest, { revision: BigInt(revision) });
  try {
    await propose(RequestField.Compaction, pb.CompactionRequest.encode(compaction).finish());
  } catch (error) {
    // The last test has written nothing.
    if (!isStoreError(error, "Compacted")) throw error;
  }
}
