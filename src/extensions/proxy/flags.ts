/** The flags of `etcd gateway` and `etcd grpc-proxy`: those of etcd, with its defaults. */

import { parseArguments } from "../../base/flags/arguments.js";
import {
  durationFlag,
  type FlagSpec,
  helpFlag,
  helpFlagName,
  intFlag,
  listFlag,
  switchFlag,
  textFlag,
  uint32Flag,
  uintFlag,
} from "../../base/flags/flag-spec.js";
import type { FlagValues } from "../../base/flags/flag-values.js";
import { flagUsages } from "../../base/flags/usages.js";
import type { Logger } from "../../base/logger.js";
import { hasReplacement, notUtf8Text } from "../../base/text/given-text.js";
import { shownArguments } from "../../base/text/shown-arguments.js";
import { ConfigError } from "../../server/flags/config-error.js";
import { ExitStatus } from "../../server/process/process-life.js";

const commonFlags: readonly FlagSpec[] = [
  textFlag("discovery-srv", "domain whose SRV records name the members, instead of --endpoints"),
  textFlag("discovery-srv-name", "suffix of the service in these records"),
  listFlag("endpoints", "addresses of the members", "127.0.0.1:2379"),
  switchFlag("insecure-discovery", "use also the records of members without TLS"),
  textFlag("listen-addr", "address for clients", "127.0.0.1:23790"),
];

const gatewayFlags: readonly FlagSpec[] = [
  ...commonFlags,
  durationFlag("retry-delay", "time before a failed endpoint is used like the others again", "1m"),
  textFlag("trusted-ca-file", "no effect: only clients check the certificates of members"),
];

const proxyFlags: readonly FlagSpec[] = [
  ...commonFlags,
  textFlag(
    "advertise-client-url",
    'address that clients get in a member list ("": those of the members)',
    "127.0.0.1:23790",
  ),
  switchFlag("auto-tls", "serve clients with a self-signed certificate"),
  textFlag("cacert", "CA bundle (PEM) that verifies the members"),
  textFlag("cert", "certificate (PEM) of the proxy as a client of the members; it must have no common name"),
  textFlag("cert-file", "certificate (PEM) for the proxy's own clients"),
  textFlag("client-crl-file", "revocation list for the certificates of clients"),
  textFlag("data-dir", "directory for the certificate of --auto-tls", "default.proxy"),
  switchFlag("debug", "log more"),
  durationFlag(
    "dial-keepalive-time",
    "ping a silent member after this time while it has calls (0: never)",
    "10s",
  ),
  durationFlag(
    "dial-keepalive-timeout",
    "disconnect from a member that does not answer a ping within this time",
    "20s",
  ),
  durationFlag(
    "endpoints-auto-sync-interval",
    "read the addresses of the members from the cluster this often (0: never)",
  ),
  durationFlag("grpc-keepalive-interval", "ping a silent client after this time (0: never)", "2h"),
  durationFlag("grpc-keepalive-min-time", "shortest time between the pings of a client", "5s"),
  durationFlag(
    "grpc-keepalive-timeout",
    "close the connection of a client that does not answer a ping within this time",
    "20s",
  ),
  switchFlag("insecure-skip-tls-verify", "accept any certificate of a member (for tests only)"),
  textFlag("key", "private key (PEM) for --cert"),
  textFlag("key-file", "private key (PEM) for --cert-file"),
  listFlag("listen-cipher-suites", "cipher suites for clients"),
  uint32Flag("max-concurrent-streams", "streams that a client can open at once", 4_294_967_295),
  intFlag("max-recv-bytes", "largest message of a member", 2_147_483_647),
  intFlag("max-send-bytes", "largest request of a client", 1_572_864),
  textFlag("metrics-addr", "URL for /metrics and /health beside those at the address for clients"),
  textFlag("namespace", "prefix of all keys, which clients do not see"),
  switchFlag("permit-without-stream", "ping members also without calls"),
  textFlag(
    "resolver-prefix",
    "prefix of the keys with which proxies register; clients then get all their addresses",
  ),
  intFlag("resolver-ttl", "seconds after which a proxy that is gone is forgotten"),
  uintFlag("self-signed-cert-validity", "years for which the certificate of --auto-tls is valid", 1),
  textFlag("tls-max-version", "TLS1.2 or TLS1.3, for clients"),
  textFlag("tls-min-version", "TLS1.2 or TLS1.3, for clients", "TLS1.2"),
  textFlag("trusted-ca-file", "CA bundle (PEM) that verifies clients, which then need a certificate"),
];

/** etcd's proxy has these flags, and this one does not have the features. */
const missingFlags: readonly FlagSpec[] = [
  switchFlag("enable-pprof", ""),
  switchFlag("experimental-enable-grpc-logging", ""),
  textFlag("experimental-leasing-prefix", ""),
  switchFlag("experimental-serializable-ordering", ""),
];

/** `etcd <program> start` */
interface StartCommand {
  readonly program: string;
  readonly flags: readonly FlagSpec[];
  /** Flags that are not implemented. They may only have their default. */
  readonly missing: readonly FlagSpec[];
}

export const gateway: StartCommand = { program: "gateway", flags: gatewayFlags, missing: [] };
export const grpcProxy: StartCommand = { program: "grpc-proxy", flags: proxyFlags, missing: missingFlags };

interface StartFlags {
  readonly flags: FlagValues;
  /** The words after `start`. They have no effect, as in etcd. */
  readonly ignored: readonly string[];
  /** The arguments that are not UTF-8. */
  readonly changed: readonly string[];
}

/**
 * Reads the arguments after the program. Returns undefined if they ask for help. Errors: Error for a command line
 * that has a mistake; ConfigError for a feature that is missing here.
 */
export function parseStart(start: StartCommand, args: readonly string[]): StartFlags | undefined {
  const specs = [...start.flags, ...start.missing, helpFlag("start")];
  const { flags, positional } = parseArguments(specs, args);
  const [command, ...ignored] = positional;
  if (flags.bool(helpFlagName) || command === undefined) return undefined;
  if (command !== "start") throw new Error(`unknown command "${command}"`);
  const missing = start.missing.find(({ name, kind }) =>
    kind === "bool" ? flags.bool(name) : flags.text(name),
  );
  if (missing !== undefined)
    throw new ConfigError(`--${missing.name} is not supported: this proxy does not have the feature`);
  return { flags, ignored, changed: shownArguments(args, specs).filter(hasReplacement) };
}

function startUsage({ program, flags }: StartCommand): string {
  return `Usage:\n  etcd ${program} start [flags]\n\nFlags:\n${flagUsages([...flags, helpFlag("start")])}`;
}

/** Runs `etcd <program> start`. Prints the help, or why the start failed; without the usage if a single setting is wrong. */
export async function runStart(
  start: StartCommand,
  args: readonly string[],
  run: (given: StartFlags) => Promise<void>,
): Promise<void> {
  try {
    const given = parseStart(start, args);
    if (given === undefined) process.stdout.write(startUsage(start));
    else await run(given);
  } catch (error) {
    const usage = error instanceof ConfigError ? "" : startUsage(start);
    process.stderr.write(`Error: ${(error as Error).message}\n${usage}`);
    process.exitCode = ExitStatus.failure;
  }
}

/** One of the ignored words can be the value of a switch, which needs a "=". */
export function warnOfWords({ ignored: words, changed }: Omit<StartFlags, "flags">, log: Logger): void {
  for (const argument of changed) log.warn("server/flags", notUtf8Text, { argument });
  if (words.length === 0) return;
  log.warn("server/flags", 'ignoring words that are no flags; the value of a switch follows "="', { words });
}
