/**
 * Ends the process in one of these ways:
 *
 * - SIGTERM or SIGINT stops the member, and so does SIGHUP when its terminal closes, unless `nohup` started it. Then the process ends by the same signal, like etcd. Process 1 of a container
 *   cannot end by a signal, so it exits with status 0.
 * - A second signal ends the process at once.
 * - A member that was removed from its cluster stops. The exit status is 0, like etcd's.
 * - An expected failure logs one fatal line. The exit status is 1.
 * - An unexpected error logs one panic line with its stack. The exit status is 2, like for a Go program.
 */
import { AssertionError } from "../../base/assert.js";
import { ignoresHangup } from "../../base/runtime/signals.js";
import { setTimeout } from "../../base/timers.js";
import { reason } from "../../core/start/reasons.js";
import type { RunningServer } from "../compose.js";
import { ConfigError } from "../flags/config-error.js";
import type { LogWriter } from "../log/log-writer.js";

export const ExitStatus = { ok: 0, failure: 1, usage: 2, panic: 2 } as const;

/** Operators expect a stop within 1.5 s. Unfinished work is recovered from the log at the next start. */
const stopMsMax = 1_400;

const signals = { SIGTERM: "terminated", SIGINT: "interrupt", SIGHUP: "hangup" } as const;
type StopSignal = keyof typeof signals;
const signalNumbers = { SIGTERM: 15, SIGINT: 2, SIGHUP: 1 } as const;

type Stoppable = Pick<RunningServer, "stop">;

export class ProcessLife {
  private server: Stoppable | undefined;
  private stopSignal: StopSignal | undefined;
  private removed = false;
  private readonly giveUp = new AbortController();

  constructor(private readonly log: LogWriter) {
    for (const signal of Object.keys(signals) as StopSignal[]) {
      if (signal !== "SIGHUP" || !ignoresHangup()) process.on(signal, () => this.onSignal(signal));
    }
  }

  /** Aborts when the process shall end: for a member that is still starting. */
  get ending(): AbortSignal {
    return this.giveUp.signal;
  }

  get stopping(): boolean {
    return this.stopSignal !== undefined || this.removed;
  }

  /** From now on, a signal stops `server`. If a signal came before, `server` is stopped now. */
  serve(server: Stoppable): void {
    this.server = server;
    if (this.stopping) void this.stop(server);
  }

  /**
   * Stops the member, and lets the process continue without one until the next `serve`. Resolves with false if a signal came
   * meanwhile: the process then ends.
   */
  async pause(stopServer: () => Promise<void>): Promise<boolean> {
    if (this.stopping || this.server === undefined) return false;
    this.server = undefined;
    await stopServer();
    if (this.stopping) this.finish();
    return true;
  }

  /** Stops the member because it was removed from the cluster. The messages are etcd's. */
  leave(): void {
    if (this.stopping) return;
    this.removed = true;
    const { code, text: error } = reason("removed", {});
    this.log.warn("server/main", "server error", { error, reason: code });
    this.log.warn("server/main", "data-dir used by this member must be removed");
    this.stopInTime();
  }

  /** Ends the process because the member cannot start or continue. */
  fail(message: string, error: unknown): never {
    if (error instanceof AssertionError || error instanceof TypeError || !(error instanceof Error)) {
      panic(this.log, message, error);
    }
    this.log.fatal(
      "server/main",
      message,
      "reason" in error ? { reason: String(error.reason), error } : { error },
    );
    process.exit(ExitStatus.failure);
  }

  /** Ends the process after a stop signal or a removal. Call it when everything is closed. */
  finish(): never {
    this.log.info("server/main", "closed etcd server");
    this.endBySignal();
  }

  private onSignal(signal: StopSignal): void {
    if (this.stopSignal !== undefined) {
      this.log.warn("server/main", "received a second signal; exiting at once", { signal: signals[signal] });
      this.end(128 + signalNumbers[signal]);
    }
    this.stopSignal = signal;
    this.log.info("server/main", "received signal; shutting down", { signal: signals[signal] });
    this.stopInTime();
  }

  private stopInTime(): void {
    this.giveUp.abort();
    setTimeout(() => {
      this.log.warn("server/main", "shutdown takes too long; exiting", { "limit-ms": stopMsMax });
      this.endBySignal();
    }, stopMsMax);
    if (this.server !== undefined) void this.stop(this.server);
  }

  private async stop(server: Stoppable): Promise<void> {
    try {
      await server.stop();
    } catch (error) {
      this.fail("failed to stop", error);
    }
    this.finish();
  }

  /** Ends by the signal that was received, so that the parent process can see why this process ended. */
  private endBySignal(): never {
    const signal = this.stopSignal;
    if (signal === undefined || process.pid === 1) this.end(ExitStatus.ok);
    this.log.flush();
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
    // Reached only if the parent process made this process block or ignore the signal.
    process.exit(128 + signalNumbers[signal]);
  }

  private end(status: number): never {
    this.log.flush();
    process.exit(status);
  }
}

/** Logs the warnings and uncaught errors that Node.js would print, and flushes the log when the process exits. */
export function guardProcess(log: LogWriter): void {
  process.removeAllListeners("warning");
  process.on("warning", (warning) => {
    log.warn("server/runtime", warning.message, { warning: warning.name });
  });
  process.on("uncaughtException", (error) => panic(log, "uncaught error", error));
  process.on("unhandledRejection", (reason) => panic(log, "unhandled rejection", reason));
  process.on("exit", () => log.flush());
}

function panic(log: LogWriter, message: string, error: unknown): never {
  const stacktrace = error instanceof Error ? error.stack : undefined;
  log.panic("server/runtime", message, { error: error instanceof Error ? error : String(error), stacktrace });
  process.exit(ExitStatus.panic);
}

/** Describes start errors with the same text as etcd, because operators search for it. */
const addressFailures: Readonly<Record<string, string>> = {
  EADDRINUSE: "address already in use",
  EADDRNOTAVAIL: "cannot assign requested address",
  EACCES: "permission denied",
};

/** Returns a ConfigError with the address if the server cannot listen there. Other errors are returned unchanged. */
export function describeStartFailure(error: unknown): unknown {
  if (!(error instanceof Error) || !("code" in error) || !("syscall" in error)) return error;
  const { code, syscall, address, port } = error as NodeJS.ErrnoException & {
    readonly address?: string;
    readonly port?: number;
  };
  const text = addressFailures[code ?? ""];
  if (text === undefined || (syscall !== "listen" && syscall !== "bind")) return error;
  if (port === undefined || port < 0) return new ConfigError(`listen unix ${address}: bind: ${text}`);
  const host = address?.includes(":") ? `[${address}]` : (address ?? "");
  return new ConfigError(`listen tcp ${host}:${port}: bind: ${text}`);
}
