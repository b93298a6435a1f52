/** `check`, and `check perf`: finds out if the cluster takes a given number of writes in a second. */

import { randomBytes } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { concatBytes, utf8Bytes } from "../../../base/bytes.js";
import { type FlagSpec, switchFlag, textFlag } from "../../../base/flags/flag-spec.js";
import type { FlagValues } from "../../../base/flags/flag-values.js";
import { shell } from "../../../base/text/printed-text.js";
import { pause } from "../../../base/timers.js";
import { parseEndpoint } from "../../../client/connection/endpoint.js";
import { connectOptions, prepareTls } from "../../../client/connection/tls-settings.js";
import type { QuorateClient, TlsOptions } from "../../../client/index.js";
import type { SocketAddress } from "../../../http2/server/server-contract.js";
import { singleRequest } from "../../../http2/tls/client-tls.js";
import { type CommandSpec, type Subcommand, subcommands } from "../../command.js";
import { CliExit, CliFailure, cliError, ExitCode, failureText } from "../../failure.js";
import type { CliHost } from "../../host.js";
import { Progress } from "../../progress.js";
import { readTls, type Session } from "../../session.js";

interface Load {
  readonly perSecond: number;
  /** Writes at the same time. */
  readonly clients: number;
}

/** The same loads as in etcd. */
const loads: Readonly<Record<string, Load>> = {
  s: { perSecond: 150, clients: 50 },
  m: { perSecond: 1_000, clients: 200 },
  l: { perSecond: 8_000, clients: 500 },
  xl: { perSecond: 15_000, clients: 1_000 },
};

const loadNames = ["s", "m", "l", "xl"];
const longNames: Readonly<Record<string, string>> = { small: "s", medium: "m", large: "l", xLarge: "xl" };
/** The timeout of each step of the cleanup. A million keys take long to delete. */
const cleanupMs = 120_000;

const durationMs = 60_000;
/** The interval at which all writes that are due are sent. */
const tickMs = 5;
const keyBytes = 256;
const value = new Uint8Array(1_024);

interface LoadResult {
  readonly seconds: number;
  /** The latencies of the successful writes, in seconds. */
  readonly latencies: readonly number[];
  /** How often each error occurred. */
  readonly errors: ReadonlyMap<string, number>;
}

const perfCommand: Subcommand = {
  use: "perf [options]",
  summary: "Checks the speed of the cluster with writes",
  description: `Writes for a minute and prints if the cluster was fast enough. The exit code is 1 if not. Other clients notice the load. The
keys are deleted afterwards.`,
  flags: checkFlags("/etcdctl-check-perf/", "writes a second: s (150), m (1,000), l (8,000) or xl (15,000)"),
  async run({ flags, host, session: open }) {
    const load = loadNamed(flags.text("load"), loads);
    const prefix = flags.text("prefix");
    const session = await open();
    const client = session.client();
    await refuseUsedPrefix(client, prefix);
    if (host.errorIsTerminal) host.error(`Writing for ${durationMs / 1_000} seconds…\n`);
    const measured = await measure(client, { ...load, prefix, durationMs, signal: host.untilInterrupted() });
    await tidyUp(session, host, flags);
    const { lines, isFast } = judgeLoad(measured, load);
    host.out(`${lines.join("\n")}\n`);
    if (!isFast) throw new CliExit(ExitCode.Error);
  },
};

/** Writes until the time is over or `signal` is aborted. */
export async function measure(
  client: QuorateClient,
  options: Load & { readonly prefix: string; readonly durationMs: number; readonly signal: AbortSignal },
): Promise<LoadResult> {
  const latencies: number[] = [];
  const errors = new Map<string, number>();
  const running = new Set<Promise<void>>();
  const write = async (): Promise<void> => {
    const startedMs = performance.now();
    try {
      await client.kv.put(concatBytes([utf8Bytes(options.prefix), randomBytes(keyBytes)]), value);
      latencies.push((performance.now() - startedMs) / 1_000);
    } catch (error) {
      const text = failureText(error);
      errors.set(text, (errors.get(text) ?? 0) + 1);
    }
  };
  const startedMs = performance.now();
  let sent = 0;
  for (let passedMs = 0; passedMs < options.durationMs && !options.signal.aborted;) {
    const due = Math.ceil((passedMs * options.perSecond) / 1_000);
    for (; sent < due && running.size < options.clients; sent++) {
      const one = write().finally(() => running.delete(one));
      running.add(one);
    }
    await pause(tickMs);
    passedMs = performance.now() - startedMs;
  }
  await Promise.all(running);
  if (options.signal.aborted) errors.set("interrupted", 1);
  return { seconds: (performance.now() - startedMs) / 1_000, latencies, errors };
}

/** Returns what etcdctl prints. Its limits are 90 % of the load, half a second, and a deviation of 0.1 s. */
export function judgeLoad(
  { seconds, latencies, errors }: LoadResult,
  { perSecond }: Load,
): { readonly lines: readonly string[]; readonly isFast: boolean } {
  const rate = latencies.length / seconds;
  const slowest = latencies.reduce((a, b) => Math.max(a, b), 0);
  const average = latencies.reduce((a, b) => a + b, 0) / latencies.length;
  const deviation = Math.sqrt(
    latencies.reduce((sum, one) => sum + (one - average) ** 2, 0) / latencies.length,
  );
  const isFast = errors.size === 0 && rate / perSecond > 0.9 && slowest <= 0.5 && deviation <= 0.1;
  const shownRate = `${Math.floor(rate) + 1} writes/s`;
  return {
    isFast,
    lines: [
      ...(errors.size === 0 ? [] : ["FAIL: too many errors"]),
      ...[...errors].map(([text, count]) => `FAIL: ERROR(${text}) -> ${count}`),
      rate / perSecond > 0.9 ? `PASS: Throughput is ${shownRate}` : `FAIL: Throughput too low: ${shownRate}`,
      `${slowest > 0.5 ? "Slowest request took too long:" : "PASS: Slowest request took"} ${slowest.toFixed(6)}s`,
      `${deviation > 0.1 ? "Stddev too high:" : "PASS: Stddev is"} ${deviation.toFixed(6)}s`,
      isFast ? "PASS" : "FAIL",
    ],
  };
}

/** The flags shared by `check perf` and `check datascale`, which both write keys below a prefix and remove them. */
function checkFlags(prefix: string, loadUsage: string): readonly FlagSpec[] {
  return [
    { ...textFlag("load", loadUsage, "s"), choices: loadNames },
    textFlag("prefix", "prefix of the written keys", prefix),
    switchFlag("auto-compact", "compact the history afterwards"),
    switchFlag("auto-defrag", "defragment the endpoints afterwards"),
  ];
}

/** Errors: CliFailure. */
function loadNamed<Load>(name: string, loads: Readonly<Record<string, Load>>): Load {
  const load = loads[longNames[name] ?? name];
  if (load === undefined) throw new CliFailure(ExitCode.BadFeature, `unknown load option ${name}`);
  return load;
}

/** Errors: CliFailure if there are keys, because they would be deleted too. */
async function refuseUsedPrefix(client: QuorateClient, prefix: string): Promise<void> {
  if ((await client.kv.get(prefix, { prefix: true, limit: 1 })).kvs.length === 0) return;
  const advice = `Delete with '${shell`etcdctl del --prefix ${prefix}`}' first`;
  throw new CliFailure(ExitCode.InvalidInput, `prefix ${JSON.stringify(prefix)} has keys. ${advice}`);
}

/** Deletes the keys, and compacts and defragments if that was asked for. */
async function tidyUp(session: Session, host: CliHost, flags: FlagValues): Promise<void> {
  const client = session.client();
  const options = { timeoutMs: cleanupMs };
  const { header } = await client.kv.delete(flags.text("prefix"), { prefix: true, ...options });
  if (flags.bool("auto-compact")) {
    host.out(`Compacting with revision ${header!.revision}\n`);
    await client.kv.compact(header!.revision, { physical: true, ...options });
    host.out(`Compacted with revision ${header!.revision}\n`);
  }
  if (!flags.bool("auto-defrag")) return;
  for (const endpoint of session.endpoints) {
    host.out(`Defragmenting ${JSON.stringify(endpoint)}\n`);
    await session.client([endpoint]).maintenance.defragment(options);
    host.out(`Defragmented ${JSON.stringify(endpoint)}\n`);
  }
}

interface Scale {
  readonly keys: number;
  /** Writes at the same time. */
  readonly clients: number;
}

/** The same scales as in etcd. Tests use fewer keys. */
export const scales: Record<string, Scale> = {
  s: { keys: 10_000, clients: 50 },
  m: { keys: 100_000, clients: 200 },
  l: { keys: 1_000_000, clients: 500 },
  xl: { keys: 3_000_000, clients: 1_000 },
};

/** The size of each key, and of each value. */
const halfBytes = 512;
/** The check stops after this many failed writes, because the rest would fail too. */
const errorsMax = 100;

const checkDatascaleCommand: Subcommand = {
  use: "datascale [options]",
  summary: "Measures the memory that a member needs for a number of keys",
  description: `Writes keys of 1 KiB and prints how much more memory the first endpoint then uses. The keys are deleted afterwards.
Other clients notice the load.`,
  flags: checkFlags(
    "/etcdctl-check-datascale/",
    "keys: s (10,000), m (100,000), l (1,000,000) or xl (3,000,000)",
  ),
  async run({ flags, host, session: open }) {
    const scale = loadNamed(flags.text("load"), scales);
    const prefix = flags.text("prefix");
    const session = await open();
    const client = session.client();
    await refuseUsedPrefix(client, prefix);
    const readMemory = async (when: string): Promise<number> => {
      try {
        return await readMemberMemory(session.endpoints[0]!, await readTls(flags), session.answerMs());
      } catch (error) {
        const text = `Could not read process_resident_memory_bytes ${when} the put operations`;
        throw cliError(`${text}: ${(error as Error).message}`);
      }
    };
    const before = await readMemory("before");
    const size = `${scale.keys} key-value pairs, ${2 * halfBytes} bytes per key-value`;
    host.out(`Start data scale check for work load [${size}, ${scale.clients} concurrent clients].\n`);
    const progress = new Progress(host);
    const errors = await writeKeys(client, {
      ...scale,
      prefix,
      signal: host.untilInterrupted(),
      onWritten: (count) => progress.show(count * 2 * halfBytes, scale.keys * 2 * halfBytes),
    });
    progress.end();
    const after = await readMemory("after").finally(() => tidyUp(session, host, flags));
    if (errors.size > 0) {
      const lines = [...errors].map(([text, count]) => `FAIL: ERROR(${text}) -> ${count}\n`);
      host.out(`FAIL: too many errors\n${lines.join("")}`);
      throw new CliExit(ExitCode.Error);
    }
    host.out(`PASS: Approximate system memory used : ${((after - before) / 2 ** 20).toFixed(2)} MB.\n`);
  },
};

/** Returns how often each error occurred. */
export async function writeKeys(
  client: QuorateClient,
  options: Scale & {
    readonly prefix: string;
    readonly signal: AbortSignal;
    onWritten(count: number): void;
  },
): Promise<ReadonlyMap<string, number>> {
  const errors = new Map<string, number>();
  const prefix = utf8Bytes(options.prefix);
  let begun = 0;
  let written = 0;
  let failed = 0;
  const writer = async (): Promise<void> => {
    while (begun < options.keys && failed < errorsMax && !options.signal.aborted) {
      begun++;
      const bytes = randomBytes(halfBytes);
      try {
        await client.kv.put(concatBytes([prefix, bytes]), bytes);
        options.onWritten(++written);
      } catch (error) {
        failed++;
        const text = failureText(error);
        errors.set(text, (errors.get(text) ?? 0) + 1);
      }
    }
  };
  await Promise.all(Array.from({ length: options.clients }, writer));
  if (options.signal.aborted) errors.set("interrupted", 1);
  return errors;
}

/** Returns bytes. `tls`: the settings of the client for `endpoint`. Errors: Error with the reason. */
async function readMemberMemory(
  endpoint: string,
  tls: TlsOptions | undefined,
  timeoutMs: number,
): Promise<number> {
  const { address, tls: use } = parseEndpoint(endpoint);
  const isSecure = use === "required" || (use === "optional" && tls !== undefined);
  const metrics = await text(await openMetrics(address, isSecure ? (tls ?? {}) : undefined, timeoutMs));
  const value = /^process_resident_memory_bytes (\S+)$/m.exec(metrics)?.[1];
  if (value === undefined) throw new Error(`${endpoint} does not report it`);
  return Number(value);
}

function openMetrics(
  address: SocketAddress,
  tls: TlsOptions | undefined,
  timeoutMs: number,
): Promise<IncomingMessage> {
  const host = "path" in address ? "localhost" : address.host;
  const secure = tls && connectOptions(prepareTls(tls), host);
  const request = singleRequest(address, secure, { path: "/metrics", timeout: timeoutMs });
  return new Promise((resolve, reject) => {
    request.once("response", resolve).on("error", reject).end();
  });
}

export const checkCommand: CommandSpec = {
  use: "check <subcommand>",
  children: subcommands(perfCommand, checkDatascaleCommand),
};
