/** The load generator: a Go program, compiled once for each version of its sources. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import type { MemberTlsFiles } from "../../test/support/certificates/certificates.js";
import { deferred } from "../../test/support/cleanup.js";
import { TestProcess } from "../../test/support/processes/child-process.js";
import { repositoryRoot } from "../../test/support/processes/server-binary.js";
import type { LatencyBucket } from "../../test/support/statistics.js";
import { goBinary } from "../../test/support/tools/go-tools.js";
import type { LoadClient } from "../options.js";
import type { Turn } from "./turns.js";

const sourceDirectory = join(repositoryRoot, "bench/load");
/** The generator ends itself earlier; this is for one that hangs. */
const graceMs = 60_000;
const tenthsPerMs = 10_000;

export function buildGenerator(): Promise<string> {
  return goBinary("bench-load", sourceDirectory, readdirSync(sourceDirectory), ["build"]);
}

export interface Load {
  readonly client: LoadClient;
  readonly workload: string;
  readonly clients: number;
  readonly connections: number;
  /** 0: until `durationMs` has passed. */
  readonly requests: number;
  readonly durationMs: number;
  readonly keys: number;
  /** Of the workload `kubernetes`. */
  readonly nodes: number;
  readonly from: number;
  readonly valueBytes: number;
  readonly limit: number;
  readonly backgroundPuts: number;
  /** Watch streams, spread over the connections. */
  readonly streams: number;
  /** Watches on each stream. */
  readonly watches: number;
  /** Requests a second of all clients; 0: as many as possible. */
  readonly rate: number;
  /** Sent with each request; "": none. */
  readonly token: string;
  /** A new connection for each request. */
  readonly reconnect: boolean;
  /** Only the second of the endpoints is used, which is a follower. */
  readonly atFollower: boolean;
  /** Certificates, if the server uses TLS. */
  readonly tls: MemberTlsFiles | undefined;
}

export interface LoadSummary {
  readonly requests: number;
  readonly seconds: number;
  readonly responseBytes: number;
  readonly cpuSeconds: number;
  /** In milliseconds. */
  readonly latencyBuckets: readonly LatencyBucket[];
}

let runCounter = 0;

function argsOf(endpoints: readonly string[], load: Load): readonly string[] {
  return [
    ...["-endpoints", load.atFollower ? endpoints[1]! : endpoints.join(",")],
    ...["-client", load.client, "-workload", load.workload],
    ...["-clients", String(load.clients), "-connections", String(load.connections)],
    ...["-requests", String(load.requests), "-duration", `${load.durationMs}ms`],
    ...["-keys", String(load.keys), "-from", String(load.from), "-value-bytes", String(load.valueBytes)],
    ...["-limit", String(load.limit), "-background-puts", String(load.backgroundPuts)],
    ...["-streams", String(load.streams), "-watches", String(load.watches), "-rate", String(load.rate)],
    ...["-nodes", String(load.nodes)],
    ...["-token", load.token, ...(load.reconnect ? ["-reconnect"] : [])],
    ...(load.tls === undefined ? [] : ["-ca", load.tls.ca]),
    ...(load.tls === undefined ? [] : ["-cert", load.tls.client.cert, "-key", load.tls.client.key]),
    ...["-run", `${process.pid}-${runCounter++}`],
  ];
}

/**
 * Calls `started` when all connections and streams are open and the measurement starts; `stop` ends a run of single requests early.
 * Throws if a request failed, because the figures would then be wrong.
 */
export async function runLoad(
  binary: string,
  endpoints: readonly string[],
  load: Load,
  started: (stop: () => void) => void = () => {},
): Promise<LoadSummary> {
  const args = argsOf(endpoints, load);
  const run = new TestProcess(binary, args);
  const timer = setTimeout(() => run.signal("SIGKILL"), 2 * load.durationMs + graceMs);
  // If the generator fails before that, its exit code shows it below.
  run.stdout
    .waitFor("the start", (line) => line === "started")
    .then(
      () => started(() => run.signal("SIGTERM")),
      () => {},
    );
  const { code } = await run.exited;
  clearTimeout(timer);
  if (code !== 0) throw new Error(`the load generator failed (${args.join(" ")}):\n${run.stderr.text}`);
  return summaryOf(run.stdout.text.trimEnd().split("\n").at(-1)!, args);
}

function summaryOf(json: string, args: readonly string[]): LoadSummary {
  const summary = JSON.parse(json) as LoadSummary & { errors: number; firstError: string };
  if (summary.errors > 0)
    throw new Error(`${summary.errors} of ${summary.requests} requests failed: ${summary.firstError}`);
  if (summary.requests === 0) throw new Error(`no request was answered in time (${args.join(" ")})`);
  return {
    ...summary,
    latencyBuckets: summary.latencyBuckets.map(([tenths, count]) => [tenths / tenthsPerMs, count]),
  };
}

const holdTimeoutMs = 60_000;
const stopGraceMs = 30_000;

/** `line` resolves with the first line of the generator that starts with `start`. */
export function spawnGenerator(binary: string, args: readonly string[]) {
  const started = new TestProcess(binary, args);
  return {
    started,
    line: (start: string): Promise<string> =>
      started.stdout
        .waitFor(start, (line) => line.startsWith(start))
        .catch(async (cause: unknown) => {
          await started.exited;
          throw new Error(`the load generator failed (${args.join(" ")}):\n${started.stderr.text}`, {
            cause,
          });
        }),
    ending: deferred(() => started.stop(stopGraceMs)),
  };
}

/** Resolves when the server holds all watches of `load`. They stay open until the result is disposed of. */
export async function startHolding(
  binary: string,
  endpoints: readonly string[],
  load: Load,
): Promise<AsyncDisposable> {
  const { started, line, ending } = spawnGenerator(binary, argsOf(endpoints, load));
  const timer = setTimeout(() => started.signal("SIGKILL"), holdTimeoutMs);
  await line("ready").finally(() => clearTimeout(timer));
  return ending;
}

export interface TurnTiming {
  readonly turnMs: number;
  readonly warmUpMs?: number;
}

export interface LoadInTurns extends AsyncDisposable {
  turn(): Promise<Turn>;
}

/** Starts a load in turns (load/turns.go). With a rate it is an open loop, which first sends `warmUpMs` of the load without pauses. */
export async function startTurns(
  binary: string,
  endpoints: readonly string[],
  load: Load,
  { turnMs, warmUpMs = 0 }: TurnTiming,
): Promise<LoadInTurns> {
  const args = [...argsOf(endpoints, load), "-turn", `${turnMs}ms`, "-warm-up", `${warmUpMs}ms`];
  const { started, line, ending } = spawnGenerator(binary, args);
  await line("ready");
  let turns = 0;
  return {
    ...ending,
    async turn() {
      const number = `${++turns} `;
      started.signal("SIGUSR1");
      const json = (await line(number)).slice(number.length);
      if (load.rate > 0)
        return { seconds: turnMs / 1_000, latencies: (JSON.parse(json) as number[]).map((ms) => [ms, 1]) };
      const { seconds, latencyBuckets } = summaryOf(json, args);
      return { seconds, latencies: latencyBuckets };
    },
  };
}

export interface Probe {
  /** Milliseconds since the epoch at which the first linearizable read was answered. */
  readonly answeredAt: Promise<number>;
}

/** Resolves when the probe has started to send reads. Start the server after that. */
export async function startProbe(binary: string, endpoint: string, timeoutMs: number): Promise<Probe> {
  const args = ["-workload", "probe", "-endpoints", endpoint, "-duration", `${timeoutMs}ms`];
  const started = new TestProcess(binary, args);
  await started.stdout.waitFor("ready", (line) => line === "ready");
  const answered = started.stdout.waitFor("an answer", (line) => line.startsWith("{"));
  return {
    answeredAt: answered.then(
      (line) => (JSON.parse(line) as { answeredAtMs: number }).answeredAtMs,
      () => {
        throw new Error(started.stderr.text);
      },
    ),
  };
}
