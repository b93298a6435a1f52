/** Runs a server process: reads the flags, opens the log and the data directory, and runs the member until it stops. */

import { quorateCommit } from "../base/etcd/release.js";
import { etcdVersion, quorateVersion } from "../base/etcd/version.js";
import type { FlagSpec } from "../base/flags/flag-spec.js";
import { shadowedMessage } from "../base/flags/variables.js";
import { optimizeEarly } from "../base/runtime/early-optimizer.js";
import { garbageCollector } from "../base/runtime/garbage-collector.js";
import { letHeapDouble, letThreadsSizeYoungGeneration } from "../base/runtime/heap-growth.js";
import { shownArguments } from "../base/text/shown-arguments.js";
import { DataGuard } from "../memory/data-guard.js";
import type { Memory } from "../memory/memory.js";
import type { RunningServer } from "./compose.js";
import { prepareDataDir } from "./data-dir/data-dir.js";
import { extensions } from "./extensions.js";
import { DiscoveryError } from "./flags/config-error.js";
import { FlagTable } from "./flags/flag-table.js";
import { flagsText, usageText } from "./flags/help.js";
import { loadConfig } from "./flags/load-config.js";
import { defaultLogConfig } from "./flags/log-config.js";
import type { Notice } from "./flags/member-settings.js";
import type { ServerConfig } from "./flags/server-config.js";
import { urlTexts, usesTls } from "./flags/urls.js";
import type { Host } from "./host.js";
import { type LogWriter, openLogWriter } from "./log/log-writer.js";
import { findDefaultHost } from "./network/default-host.js";
import { startIdleCollector } from "./process/idle-collector.js";
import { nodeClock } from "./process/node-clock.js";
import { raisePriority } from "./process/priority.js";
import { describeStartFailure, ExitStatus, guardProcess, ProcessLife } from "./process/process-life.js";
import { memoryOfProcess } from "./process/process-memory.js";
import { notifySystemd } from "./process/systemd.js";
import { architectureName, versionText } from "./process/version-text.js";
import type { Restart } from "./start/decide-start.js";
import { endOf, isReadyBefore, startMember, stopFor } from "./start/restarts.js";
import { withAutoTls } from "./tls/auto-tls.js";

// Most requests and entries have a few hundred bytes. With a larger pool, fewer allocations are needed.
Buffer.poolSize = 64 * 1024;

/** Runs a member until a signal stops it. `args` are flags, without the names of interpreter and program. */
export async function runServer(args: readonly string[]): Promise<void> {
  const memory = memoryOfProcess("member");
  const defaultHost = findDefaultHost();
  const loaded = await loadConfig({ args, environment: process.env, defaultHost, extensions });
  switch (loaded.kind) {
    case "help":
      process.stdout.write(`${usageText}${flagsText(new FlagTable(extensions))}`);
      return;
    case "version":
      process.stdout.write(versionText());
      return;
    case "usageError":
      process.stderr.write(`${loaded.message}\n${usageText}\n`);
      process.exitCode = ExitStatus.usage;
      return;
    case "shadowedVariable": {
      const log = openLogWriter(defaultLogConfig, memory.shares);
      log.fatal("server/flags", shadowedMessage, { "environment-variable": loaded.variable });
      process.exitCode = ExitStatus.failure;
      return;
    }
    case "invalid": {
      const log = openLogWriter(defaultLogConfig, memory.shares);
      logCommand(log, args);
      logNotices(log, loaded.notices);
      log.warn("server/main", "failed to verify flags", { error: loaded.message });
      log.flush();
      process.exitCode = ExitStatus.failure;
      return;
    }
    case "run":
      return runMember(args, loaded.config, loaded.notices, memory);
  }
}

async function runMember(
  args: readonly string[],
  config: ServerConfig,
  notices: readonly Notice[],
  memory: Memory,
): Promise<void> {
  const log = openConfiguredLog(config, memory);
  raisePriority();
  guardProcess(log);
  const life = new ProcessLife(log);
  try {
    logCommand(log, args);
    logNotices(log, notices);
    for (const { prepareProcess } of extensions) await prepareProcess?.(process.env, log);
    const host = processHost(life, log, memory);
    let server: RunningServer | undefined;
    startIdleCollector(garbageCollector(), () => server?.member.parts.keeper.store.cachedBytes ?? 0);
    letHeapDouble();
    letThreadsSizeYoungGeneration();
    let restart: Restart | undefined;
    do {
      logStart(log, config, prepareDataDir(config.dataDir, log) === "member");
      server = await startMember(withAutoTls(config, log), host, log, restart);
      life.serve(server);
      optimizeEarly();
      restart = await serveUntilEnd(server, config, life, log);
      server = undefined;
    } while (restart !== undefined);
  } catch (error) {
    if (life.stopping) life.finish();
    const message = error instanceof DiscoveryError ? "discovery failed" : "failed to start";
    life.fail(message, describeStartFailure(error));
  }
}

/** Resolves when the member has been stopped for a restart; with undefined if the process exits. */
async function serveUntilEnd(
  server: RunningServer,
  config: ServerConfig,
  life: ProcessLife,
  log: LogWriter,
): Promise<Restart | undefined> {
  const ending = endOf(server, config);
  if (await isReadyBefore(ending, server)) void announce(config, life, log);
  const end = await ending;
  if (end.kind === "failed") return life.fail("member failed", end.error);
  if (end.kind !== "removed") return (await life.pause(() => stopFor(end, server))) ? end : undefined;
  life.leave();
  return undefined;
}

/** Only the first member of a process notifies: that closes the socket, whose descriptor a file may get. */
let notified: Promise<void> | undefined;

async function announce(config: ServerConfig, life: ProcessLife, log: LogWriter): Promise<void> {
  if (life.stopping) return;
  log.info("server/main", "ready to serve client requests", {
    "listen-client-urls": urlTexts(config.listenClientUrls),
  });
  logServing(log, config);
  notified ??= notifySystemd(process.env, log);
  await notified;
}

/** The host of a member that has a process to itself. */
function processHost(life: ProcessLife, log: LogWriter, memory: Memory): Host {
  return {
    clock: nodeClock,
    dataGuard: new DataGuard("member", memory, log),
    memory,
    holdsProcess: true,
    stopSignal: life.ending,
    turned: () => {},
    reach: (connect) => connect,
  };
}

function openConfiguredLog(config: ServerConfig, memory: Memory): LogWriter {
  try {
    return openLogWriter(config.log, memory.shares);
  } catch (error) {
    const log = openLogWriter(defaultLogConfig, memory.shares);
    log.fatal("server/main", "failed to open the log outputs", { error });
    process.exit(ExitStatus.failure);
  }
}

export function memberFlags(): readonly FlagSpec[] {
  return new FlagTable(extensions).flags;
}

/** The first line of each log says which program wrote it. */
function logCommand(log: LogWriter, args: readonly string[]): void {
  log.info("server/main", "Running: ", { args: shownArguments(args, memberFlags()), ...versions() });
}

function versions() {
  return {
    "etcd-version": etcdVersion,
    "quorate-version": quorateVersion,
    "git-sha": quorateCommit() ?? "unknown",
  };
}

function logNotices(log: LogWriter, notices: readonly Notice[]): void {
  for (const notice of notices) log[notice.level]("server/flags", notice.message, notice.fields);
}

function logServing(log: LogWriter, { listenClientUrls, listenClientHttpUrls }: ServerConfig): void {
  const grpc = listenClientHttpUrls.length === 0 ? "grpc+http" : "grpc";
  const served = [
    ...listenClientUrls.map((url) => [url, grpc] as const),
    ...listenClientHttpUrls.map((url) => [url, "http"] as const),
  ];
  for (const [url, traffic] of served) {
    const how = usesTls(url) ? "securely" : "insecurely; this is strongly discouraged!";
    log.info("server/main", `serving client traffic ${how}`, { traffic, address: url.text });
  }
}

function logStart(log: LogWriter, config: ServerConfig, initialized: boolean): void {
  const { member } = config;
  log.info("server/main", "starting an etcd server", {
    ...versions(),
    "node-version": process.version,
    os: process.platform,
    arch: architectureName(),
    "member-initialized": initialized,
    name: config.name,
    "data-dir": config.dataDir,
    "wal-dir": config.walDir,
    "heartbeat-interval-ms": member.heartbeatMs,
    "election-timeout-ms": config.electionMs,
    "snapshot-count": member.snapshotCount,
    "snapshot-catchup-entries": member.catchUpEntries,
    "initial-advertise-peer-urls": urlTexts(config.advertisePeerUrls),
    "listen-peer-urls": urlTexts(config.listenPeerUrls),
    "advertise-client-urls": urlTexts(config.advertiseClientUrls),
    "listen-client-urls": urlTexts(config.listenClientUrls),
    "listen-metrics-urls": urlTexts(config.listenMetricsUrls),
    "initial-cluster": config.bootstrap.initialCluster,
    "initial-cluster-state": config.bootstrap.state,
    "initial-cluster-token": config.bootstrap.token,
    "quota-backend-bytes": member.quotaBytes,
    "max-request-bytes": member.requestBytesMax,
    "pre-vote": member.preVote,
    "force-new-cluster": member.forceNewCluster,
  });
  // As in etcd, the member starts. A wrong path would look like the loss of all data.
  if (member.forceNewCluster && !initialized && config.bootstrap.state !== "auto") {
    log.warn(
      "server/main",
      "--force-new-cluster finds no data in this directory; starting a new and empty cluster",
      {
        "data-dir": config.dataDir,
      },
    );
  }
}
