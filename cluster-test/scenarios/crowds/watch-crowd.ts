/**
 * Many watches on one member under load: ten thousand on one stream, a thousand streams, and ten thousand on one
 * key. Then clients that do not read ("sleepers"): the member's memory must stay bounded, and other clients must
 * not be delayed.
 */

import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { connect, type QuorateClient } from "../../../src/client/index.js";
import { WatchCreateRequest, WatchRequest, WatchResponse } from "../../../src/gen/etcdserver.js";
import type { GrpcChannel } from "../../../src/http2/client/client.js";
import { openChannel } from "../../../test/support/clients/open-channel.js";
import { inParallel } from "../../../test/support/clients/raw-client.js";
import { RawClient } from "../../../test/support/clients/watch-session.js";
import { residentMib } from "../../../test/support/processes/proc.js";
import { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { percentileOf } from "../../../test/support/statistics.js";
import { patienceMs, within } from "../../../test/support/within.js";
import { verifyNoErrors } from "../../checkers/verify.js";

export interface WatchCrowdOptions {
  /** Watches on one stream, and later on one key. */
  readonly watches: number;
  readonly streams: number;
  /** Puts to random keys of the one stream. The other two cases get a fortieth of it. */
  readonly puts: number;
  readonly sleepers: number;
  /** Bytes written while they do not read. As much is written before, without them, for comparison. */
  readonly sleptBytes: number;
  readonly growthMibMax: number;
  readonly log: (line: string) => void;
}

export interface WatchCrowdReport {
  readonly oneStream: Crowd;
  readonly manyStreams: Crowd;
  readonly oneKey: Crowd;
  readonly sleepers: {
    readonly count: number;
    /** Resident memory of the member before there were sleepers, and its growth with them. */
    readonly residentMib: number;
    readonly growthMib: number;
    /** Time from the start of a put until another client, which reads, had the event. */
    readonly withoutMs: Spread;
    readonly withMs: Spread;
  };
}

export interface Crowd {
  readonly watches: number;
  readonly events: number;
  readonly residentMib: number;
  /** Time from the start of a put until the last watch had the event. */
  readonly delayMs: Spread;
}

export interface Spread {
  readonly p50: number;
  readonly p99: number;
}

const putters = 8;
const channels = 10;
const sleptValueBytes = 32 * 1024;
const sleptKeys = 50;
/** Allowance for other work on the machine, added to the limit for the median. */
const delayMsMax = 20;
const watchMethod = "/etcdserverpb.Watch/Watch";

export async function runWatchCrowd(
  binary: ServerBinary,
  options: WatchCrowdOptions,
): Promise<WatchCrowdReport> {
  await using cluster = await ProcessCluster.start(binary, { count: 1 });
  await using client = connect({ endpoints: cluster.endpoints });
  const { log, watches, streams, puts } = options;
  const resident = (): number => residentMib(cluster.process(0).pid);
  const few = Math.ceil(puts / 40);
  const crowd = async (what: string, plan: CrowdPlan): Promise<Crowd> => {
    const seen = await measureCrowd({ endpoint: cluster.endpoint(0), client, resident }, plan);
    log(`${what}: ${JSON.stringify(seen)}`);
    return seen;
  };
  const manyKeys = Array.from({ length: watches }, (_, at) => `crowd/${at}`);
  const oneStream = await crowd("one stream", { streams: [manyKeys], puts });
  const apart = Array.from({ length: streams }, () => ["streams"]);
  const manyStreams = await crowd("many streams", { streams: apart, puts: few });
  const together = Array.from({ length: channels }, () => Array(watches / channels).fill("one"));
  const oneKey = await crowd("one key", { streams: together, puts: few });
  const sleepers = await runSleepers({ endpoint: cluster.endpoint(0), client, resident }, options);
  log(`sleepers: ${JSON.stringify(sleepers)}`);
  verifyNoErrors(cluster);
  return { oneStream, manyStreams, oneKey, sleepers };
}

interface Target {
  readonly endpoint: string;
  readonly client: QuorateClient;
  readonly resident: () => number;
}

interface CrowdPlan {
  /** The keys that each stream watches, one watch each. */
  readonly streams: readonly (readonly string[])[];
  /** Puts to random keys of the plan, `putters` at a time. */
  readonly puts: number;
}

async function measureCrowd(target: Target, { streams, puts }: CrowdPlan): Promise<Crowd> {
  const opened: GrpcChannel[] = [];
  const { client, endpoint, resident } = target;
  try {
    for (let at = 0; at < Math.min(channels, streams.length); at++) opened.push(await openChannel(endpoint));
    const arrivals = new Arrivals();
    await Promise.all(streams.map((keys, at) => watchAll(opened[at % opened.length]!, keys, arrivals)));
    const watchersOf = new Map<string, number>();
    for (const key of streams.flat()) watchersOf.set(key, (watchersOf.get(key) ?? 0) + 1);
    const keys = [...watchersOf.keys()];
    const tookMs: number[] = [];
    await inParallel(puts, putters, async () => {
      const key = keys[Math.floor(Math.random() * keys.length)]!;
      const startedMs = performance.now();
      const { header } = await client.kv.put(key, "v");
      const lastMs = await arrivals.all(Number(header!.revision), watchersOf.get(key)!);
      tookMs.push(lastMs - startedMs);
    });
    arrivals.check();
    return {
      watches: streams.flat().length,
      events: arrivals.events,
      residentMib: resident(),
      delayMs: spread(tookMs),
    };
  } finally {
    for (const channel of opened) channel.close();
  }
}

/** Counts the watches that have received each event. */
class Arrivals {
  events = 0;
  private wrong: string | undefined;
  private readonly counts = new Map<number, { count: number; lastMs: number }>();
  private readonly waiters = new Map<number, { readonly count: number; readonly resolve: () => void }>();

  note(revision: number): void {
    this.events++;
    const seen = this.counts.get(revision) ?? { count: 0, lastMs: 0 };
    seen.count++;
    seen.lastMs = performance.now();
    this.counts.set(revision, seen);
    const waiter = this.waiters.get(revision);
    if (waiter !== undefined && seen.count >= waiter.count) waiter.resolve();
  }

  report(what: string): void {
    this.wrong ??= what;
  }

  /** Waits until `count` watches have received the revision, and returns when the last one did. */
  async all(revision: number, count: number): Promise<number> {
    const seen = (): { count: number; lastMs: number } | undefined => this.counts.get(revision);
    if ((seen()?.count ?? 0) < count) {
      const done = new Promise<void>((resolve) => this.waiters.set(revision, { count, resolve }));
      await within(patienceMs(0), `${count} watches to receive revision ${revision}`, done);
    }
    const { count: times, lastMs } = seen()!;
    if (times > count) this.report(`revision ${revision} arrived ${times} times at ${count} watches`);
    return lastMs;
  }

  check(): void {
    if (this.wrong !== undefined) throw new Error(this.wrong);
  }
}

/** Creates a watch for each key and resolves when all exist. Reports events of other keys and events out of order. */
function watchAll(channel: GrpcChannel, keys: readonly string[], arrivals: Arrivals): Promise<void> {
  return new Promise((resolve, reject) => {
    let created = 0;
    let sent = 0;
    const last = new Array<number>(keys.length).fill(0);
    const send = (): void => {
      while (sent < keys.length) {
        const value = newMessage(WatchCreateRequest, { key: Buffer.from(keys[sent++]!) });
        const bytes = WatchRequest.encode({ requestUnion: { $case: "createRequest", value } }).finish();
        if (!stream.write(bytes)) return;
      }
    };
    const stream = channel.openStream(
      watchMethod,
      {},
      {
        onMessage: (bytes) => {
          const answer = WatchResponse.decode(bytes);
          if (answer.created) {
            if (++created === keys.length) resolve();
            return;
          }
          const id = Number(answer.watchId);
          for (const { kv } of answer.events) {
            const revision = Number(kv!.modRevision);
            if (Buffer.from(kv!.key).toString() !== keys[id])
              arrivals.report(`watch ${id} received another key`);
            if (revision <= last[id]!) arrivals.report(`watch ${id} received ${revision} after ${last[id]}`);
            last[id] = revision;
            arrivals.note(revision);
          }
        },
        onDrain: send,
        onEnd: (status) => reject(new Error(`the stream ended: ${status.message}`)),
      },
    );
    send();
  });
}

async function runSleepers(
  { endpoint, client, resident }: Target,
  options: WatchCrowdOptions,
): Promise<WatchCrowdReport["sleepers"]> {
  const range = { rangeEnd: "big0" };
  const clients = Array.from({ length: options.sleepers }, () => new RawClient(endpoint));
  const reader = await openChannel(endpoint);
  try {
    const puts = Math.ceil(options.sleptBytes / sleptValueBytes);
    const keys = Array.from({ length: sleptKeys }, (_, at) => `big/${at}`);
    const arrivals = new Arrivals();
    await watchAll(reader, keys, arrivals);
    const without = await putBig(client, { keys, puts, arrivals });
    const before = resident();
    const sessions = clients.map((each) => each.watch());
    for (const session of sessions) {
      session.create("big/", range);
      await session.take();
      session.stopReading();
    }
    const first = await client.kv.get("big/0");
    const withThem = await putBig(client, { keys, puts, arrivals });
    arrivals.check();
    const growthMib = resident() - before;
    // One of them reads again: it must have lost nothing.
    const [late] = sessions;
    late!.read();
    await wholeHistory(late!, Number(first.header!.revision), puts);
    for (const session of sessions) session.close();
    if (growthMib > options.growthMibMax)
      throw new Error(`${growthMib} MiB for ${options.sleepers} sleepers`);
    const [withoutMs, withMs] = [spread(without), spread(withThem)];
    if (withMs.p50 > 5 * withoutMs.p50 + delayMsMax) {
      throw new Error(`an event takes ${withMs.p50} ms with sleepers and ${withoutMs.p50} ms without`);
    }
    return { count: options.sleepers, residentMib: before, growthMib, withoutMs, withMs };
  } finally {
    for (const each of clients) each.close();
    reader.close();
  }
}

/** Sends puts one by one. Returns for each the time until the reader had the event. */
async function putBig(
  client: QuorateClient,
  {
    keys,
    puts,
    arrivals,
  }: { readonly keys: readonly string[]; readonly puts: number; readonly arrivals: Arrivals },
): Promise<readonly number[]> {
  const value = "x".repeat(sleptValueBytes);
  const tookMs: number[] = [];
  for (let at = 0; at < puts; at++) {
    const startedMs = performance.now();
    const { header } = await client.kv.put(keys[at % keys.length]!, value);
    tookMs.push((await arrivals.all(Number(header!.revision), 1)) - startedMs);
  }
  return tookMs;
}

async function wholeHistory(
  session: ReturnType<RawClient["watch"]>,
  before: number,
  count: number,
): Promise<void> {
  let revision = before;
  while (revision < before + count) {
    for (const { kv } of (await session.take()).events) {
      if (Number(kv!.modRevision) !== ++revision)
        throw new Error(`revision ${kv!.modRevision} arrived instead of ${revision}`);
    }
  }
}

function spread(values: readonly number[]): Spread {
  const at = (part: number): number => Math.round(10 * percentileOf(values, part)) / 10;
  return { p50: at(0.5), p99: at(0.99) };
}
