/** The health checks of `service register`. Each resolves if the service is well, and rejects with the reason if not. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { type FlagSpec, secretFlag, textFlag } from "../../../base/flags/flag-spec.js";
import type { FlagValues } from "../../../base/flags/flag-values.js";
import { pause } from "../../../base/timers.js";
import { parseAddress } from "../../../client/recipes/service-address.js";
import { badArguments, orFail } from "../../failure.js";

/** `signal` ends a check that takes too long. */
type Check = (signal: AbortSignal) => Promise<void>;

export const checkFlags: readonly FlagSpec[] = [
  secretFlag("check", "shell command; the service is healthy if it exits with status 0"),
  secretFlag("check-http", "URL; the service is healthy if it answers with a status from 200 to 399"),
  textFlag("check-tcp", "host:port; the service is healthy if it accepts a connection there"),
];

/** The end of a failed command's output that its reason has. */
const outputCharactersMax = 200;
/** A process that the command has left behind may keep its output open. */
const outputMsMax = 100;

/** Errors: CliFailure. */
export function readCheck(flags: FlagValues): Check | undefined {
  const makers = { check: commandCheck, "check-http": httpCheck, "check-tcp": tcpCheck };
  const given = Object.entries(makers).filter(([name]) => flags.text(name) !== "");
  if (given.length > 1)
    throw badArguments(`choose one of ${given.map(([name]) => `--${name}`).join(" and ")}`);
  return given.map(([name, make]) => make(flags.text(name)))[0];
}

/**
 * Node.js gives a child sockets, which a command cannot open as /dev/stderr. So the command writes into a real pipe. Its status comes on
 * descriptor 3, because the pipe stays open for a process that it leaves behind.
 */
const withPipe = '{ /bin/sh -c "$0" 3>&-; echo $? >&3; } 2>&1 | command -p cat 3>&-';

/** Runs `command` in a shell. It must end with exit code 0. */
function commandCheck(command: string): Check {
  return async (signal) => {
    // In a process group of its own, so that the end also reaches what the shell has started.
    const shell = spawn("/bin/sh", ["-c", withPipe, command], {
      detached: true,
      stdio: ["ignore", "pipe", "ignore", "pipe"],
    });
    const [, outputs, , statuses] = shell.stdio as unknown as readonly [null, Socket, null, Socket];
    const kill = (): void => {
      if (shell.pid !== undefined && shell.exitCode === null && shell.signalCode === null)
        process.kill(-shell.pid, "SIGKILL");
    };
    let output = "";
    outputs.setEncoding("utf8").on("data", (text: string) => {
      output = (output + text).slice(-outputCharactersMax);
    });
    const closed = new AbortController();
    outputs.on("close", () => closed.abort());
    signal.addEventListener("abort", kill);
    try {
      await once(shell, "spawn");
      const [line] = await statuses.setEncoding("utf8").take(1).toArray();
      if (line === "0\n") return;
      await pause(outputMsMax, closed.signal);
      throw failure(
        [line === undefined ? "it was killed" : `exit status ${Number(line)}`, output.trim()]
          .filter(Boolean)
          .join(": "),
      );
    } finally {
      signal.removeEventListener("abort", kill);
      for (const part of [shell, outputs]) part.unref();
    }
  };
}

/** Requests the URL with GET. The status must be from 200 to 399. Redirects are not followed. */
function httpCheck(text: string): Check {
  const url = URL.parse(text);
  if (url === null || !/^https?:$/.test(url.protocol))
    throw badArguments(`--check-http ${JSON.stringify(text)} is no URL that starts with http:// or https://`);
  // fetch refuses such a URL with a message that has the password, and others can list the reason.
  if (url.username !== "" || url.password !== "")
    throw badArguments("--check-http takes no user and password in its URL; use --check with curl");
  return async (signal) => {
    const response = await fetch(url, { signal, redirect: "manual" }).catch((error: Error) => {
      // fetch hides the reason, such as a refused connection, in the cause.
      throw failure(reasonOf(error.cause ?? error));
    });
    await response.body?.cancel();
    if (response.status >= 400) throw failure(`HTTP status ${response.status}`);
  };
}

function tcpCheck(text: string): Check {
  const address = orFail(
    () => parseAddress(text),
    (why) => badArguments(`--check-tcp: ${why}`),
  );
  return async (signal) => {
    const socket = connect(address);
    try {
      await once(socket, "connect", { signal });
    } catch (error) {
      throw failure(reasonOf(error));
    } finally {
      socket.destroy();
    }
  };
}

/** A name with several addresses fails with one error for each, and no message. */
function reasonOf(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(reasonOf).join(", ");
  return error instanceof Error ? error.message : String(error);
}

function failure(reason: string): Error {
  return new Error(`check failed: ${reason}`);
}
