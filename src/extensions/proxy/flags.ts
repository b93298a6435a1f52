/** The flags of `etcd gateway` and `etcd grpc-proxy`: those of etcd, with its defaults. */

import {
  durationFlag,
  type FlagSpec,
  type FlagValues,
  flagUsages,
  helpFlag,
  helpFlagName,
  parseArguments,
  switchFlag,
  textFlag,
} from "../../base/go/flags.js";
import type { Logger } from "../../base/logger.js";
import { isNotUtf8, notUtf8Text, withReplacements } from "../../base/text/argument-bytes.js";
import { shownArguments } from "../../base/text/shown-arguments.js";
import { ConfigError } from "../../server/flags/config-error.js";
import { ExitStatus } from "../../server/process/process-life.js";

const commonFlags: readonly FlagSpec[] = [
  textFlag("discovery-srv", "domain whose SRV records name the members, instead of --endpoints"),
  textFlag("discovery-srv-name", "suffix of the service in these records"),
  { name: "endpoints", kind: "strings", default: ["127.0.0.1:2379"], usage: "addresses of the members" },
  switchFlag("insecure-discovery", "use also the records of members without TLS"),
  textFlag("listen-addr", "address for clients", "127.0.0.1:23790"),
];

const gatewayFlags: readonly FlagSpec[] = [
  ...commonFlags,
  durationFlag("retry-delay", 60, "time before a failed endpoint is used like the others again"),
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
    10,
    "ping a silent member after this time while it has calls (0: never)",
  ),
  durationFlag(
    "dial-keepalive-timeout",
    20,
    "disconnect from a member that does not answer a ping within this time",
  ),
  durationFlag(
    "endpoints-auto-sync-interval",
    0,
    "read the addresses of the members from the cluster this often (0: never)",
  ),
  durationFlag("grpc-keepalive-interval", 7_200, "ping a silent client after this time (0: never)"),
  durationFlag("grpc-keepalive-min-time", 5, "shortest time between the pings of a client"),
  durationFlag(
    "grpc-keepalive-timeout",
    20,
    "close the connection of a client that does not answer a ping within this time",
  ),
  switchFlag("insecure-skip-tls-verify", "accept any certificate of a member (for tests only)"),
  textFlag("key", "private key (PEM) for --cert"),
  textFlag("key-file", "private key (PEM) for --cert-file"),
  { name: "listen-cipher-suites", kind: "strings", default: [], usage: "cipher suites for clients" },
  {
    name: "max-concurrent-streams",
    kind: "uint32",
    default: 4_294_967_295n,
    usage: "streams that a client can open at once",
  },
  { name: "max-recv-bytes", kind: "int", default: 2_147_483_647n, usage: "largest message of a member" },
  { name: "max-send-bytes", kind: "int", default: 1_572_864n, usage: "largest request of a client" },
  textFlag("metrics-addr", "URL for /metrics and /health beside those at the address for clients"),
  textFlag("namespace", "prefix of all keys, which clients do not see"),
  switchFlag("permit-without-stream", "ping members also without calls"),
  textFlag(
    "resolver-prefix",
    "prefix of the keys with which proxies register; clients then get all their addresses",
  ),
  {
    name: "resolver-ttl",
    kind: "int",
    default: 0n,
    usage: "seconds after which a proxy that is gone is forgotten",
  },
  {
    name: "self-signed-cert-validity",
    kind: "uint",
    default: 1n,
    usage: "years for which the certificate of --auto-tls is valid",
  },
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
  const { flags, positional } = parseArguments(specs, args.map(withReplacements));
  const [command, ...ignored] = positional;
  if (flags.bool(helpFlagName) || command === undefined) return undefined;
  if (command !== "start") throw new Error(`unknown command "${command}"`);
  const missing = start.missing.find(({ name, kind }) =>
    kind === "bool" ? flags.bool(name) : flags.string(name),
  );
  if (missing !== undefined)
    throw new ConfigError(`--${missing.name} is not supported: this proxy does not have the feature`);
  return { flags, ignored, changed: shownArguments(args, specs).filter(isNotUtf8) };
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
