/** The flags of all commands and their environment variables. */

import {
  durationFlag,
  type FlagSpec,
  intFlag,
  listFlag,
  secretFlag,
  switchFlag,
  textFlag,
} from "../base/flags/flag-spec.js";
import type { FlagValues } from "../base/flags/flag-values.js";
import { byVariable, carriageReturnText, shadowedMessage, variablesWith } from "../base/flags/variables.js";
import type { LogFields, Logger } from "../base/logger.js";
import { similarName } from "../base/text/similar-name.js";
import { CliExit, ExitCode } from "./failure.js";
import type { CliHost } from "./host.js";

export const outputFormats = ["simple", "fields", "json", "protobuf", "table"] as const;

export const globalFlags: readonly FlagSpec[] = [
  secretFlag("auth-jwt-token", "authentication token, instead of --user and --password"),
  textFlag("cacert", "CA bundle (PEM) that verifies the servers"),
  textFlag("cert", "file with the client certificate (PEM)"),
  durationFlag("command-timeout", "timeout for commands that do not stream", "5s"),
  switchFlag("debug", "print the settings in use on standard error"),
  durationFlag("dial-timeout", "timeout for fetching an authentication token", "2s"),
  textFlag("discovery-srv", "domain whose SRV records name the members, instead of --endpoints"),
  textFlag("discovery-srv-name", "name of the cluster in these records"),
  listFlag("endpoints", "addresses of cluster members", "127.0.0.1:2379"),
  switchFlag("hex", "print keys, values and ids in hexadecimal"),
  switchFlag(
    "insecure-discovery",
    "with --discovery-srv, also use members without TLS, and accept any name in certificates of members",
    true,
  ),
  switchFlag("insecure-skip-tls-verify", "accept any server certificate (for tests only)"),
  switchFlag("insecure-transport", "use plain TCP for endpoints without http or https", true),
  durationFlag("keepalive-time", "ping the server after this time without traffic (minimum 10s)", "2s"),
  durationFlag("keepalive-timeout", "close the connection if a ping is not answered within this time", "6s"),
  textFlag("key", "file with the private key (PEM) for --cert"),
  intFlag("max-recv-bytes", "maximum response size in bytes (0: no limit)"),
  intFlag("max-request-bytes", "maximum request size in bytes (0: 2 MiB)"),
  secretFlag("password", "password of --user"),
  secretFlag("user", "name[:password] for authentication (prompts for a missing password)"),
  {
    ...textFlag("write-out", "output format (fields, json, protobuf, simple, table)", "simple"),
    short: "w",
    choices: outputFormats,
  },
];

/**
 * Sets the flags in `specs` from ETCDCTL_… variables. As in etcdctl:
 *
 * - a variable for a flag that is also on the command line ends the command. In `quorate` the flag wins, because the commands
 *   that `why` and the log advise have flags, and must work in any shell;
 * - an invalid value is ignored;
 * - an unknown variable logs a warning, except ETCDCTL_API, which older tools needed.
 *
 * Errors: CliExit.
 */
export function applyEnvironment(flags: FlagValues, specs: readonly FlagSpec[], host: CliHost): void {
  const byName = byVariable("ETCDCTL_", specs);
  for (const [name, value] of variablesWith("ETCDCTL_", host.environment)) {
    if (name === "ETCDCTL_API") continue;
    const spec = byName.get(name);
    if (spec !== undefined && flags.isGiven(spec.name)) {
      if (host.program === "quorate") continue;
      log(host, "fatal", shadowedMessage, { "environment-variable": name });
      throw new CliExit(ExitCode.Error);
    }
    if (spec === undefined || value === "") {
      // Unlike etcdctl, leave out the value: a misspelled name may belong to a password.
      const similar = spec === undefined ? similarName(name, byName.keys()) : undefined;
      log(host, "warn", "unrecognized environment variable", {
        "environment-variable": name,
        ...(similar === undefined ? {} : { "did-you-mean": similar }),
      });
      continue;
    }
    if (value.endsWith("\r")) log(host, "warn", carriageReturnText, { "environment-variable": name });
    flags.trySet(spec.name, value);
  }
}

/** Writes a log line to standard error, in the server's format. */
export function log(
  host: CliHost,
  level: "info" | "warn" | "fatal",
  message: string,
  fields: LogFields,
): void {
  const ts = new Date().toISOString().replace("Z", "000Z");
  host.error(`${JSON.stringify({ level, ts, caller: "cli", msg: message, ...fields })}\n`);
}

export function loggerOf(host: CliHost): Pick<Logger, "info" | "warn"> {
  return {
    info: (_caller, message, fields = {}) => log(host, "info", message, fields),
    warn: (_caller, message, fields = {}) => log(host, "warn", message, fields),
  };
}
