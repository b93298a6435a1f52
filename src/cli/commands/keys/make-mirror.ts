/** `make-mirror`: copies keys to another cluster, and then each change, until it is stopped. */

import { concatBytes } from "../../../base/bytes.js";
import { parseArguments } from "../../../base/flags/arguments.js";
import { intFlag, secretFlag, switchFlag, textFlag } from "../../../base/flags/flag-spec.js";
import type { FlagValues } from "../../../base/flags/flag-values.js";
import { argumentBytes } from "../../../base/text/argument-bytes.js";
import { setInterval } from "../../../base/timers.js";
import { toKeyRange } from "../../../client/bytes.js";
import { messageBytes } from "../../../client/changes/calls.js";
import { PacedReads } from "../../../client/changes/paced-reads.js";
import { RequestLimits } from "../../../client/changes/request-limits.js";
import { TransferWindow } from "../../../client/changes/transfer-window.js";
import {
  del,
  type KeyValue,
  put,
  type QuorateClient,
  type WatchEvent,
  type Watcher,
} from "../../../client/index.js";
import type { CommandSpec } from "../../command.js";
import { badArguments, onlyArgument } from "../../failure.js";
import { globalFlags } from "../../global-flags.js";
import { Progress } from "../../progress.js";
import { openSession, reportSilence } from "../../session.js";

/** The framing of a put in a transaction. */
const putOverheadBytes = 16;
const reportIntervalMs = 30_000;
/** A mirror runs for weeks, so it waits for a cluster that can not be reached. */
const patient = { timeoutMs: Number.POSITIVE_INFINITY };

export const makeMirrorCommand: CommandSpec = {
  use: "make-mirror [options] <destination>",
  description: `Copies keys to another cluster, and then each change, until it is stopped. Prints the number of copied keys and
changes every 30 seconds. Leases are not copied.

Its first copy deletes nothing. So a key that was deleted while the command did not run stays at the destination.`,
  flags: [
    textFlag("prefix", "copy only keys that start with this"),
    textFlag("dest-prefix", "replace --prefix by this at the destination"),
    switchFlag("no-dest-prefix", "remove --prefix at the destination"),
    intFlag("rev", "copy only changes, from this revision on"),
    intFlag("max-txn-ops", "changes in one transaction at the destination", 128n),
    textFlag("dest-cacert", "CA bundle (PEM) that verifies the destination"),
    textFlag("dest-cert", "file with the client certificate (PEM) for the destination"),
    textFlag("dest-key", "file with the private key (PEM) for --dest-cert"),
    switchFlag("dest-insecure-transport", "use plain TCP for a destination without http or https", true),
    secretFlag("dest-user", "name[:password] for the destination (prompts for a missing password)"),
    secretFlag("dest-password", "password of --dest-user"),
  ],
  messageBytes,
  async run({ flags, host, positional, session }) {
    const destination = onlyArgument(positional, "make-mirror takes one destination argument");
    const rename = renaming(flags);
    const opsMax = flags.number("max-txn-ops");
    if (opsMax < 1) throw badArguments("--max-txn-ops must be at least 1");
    const source = await session();
    const other = await openSession(destinationFlags(flags, destination), { ...host, environment: {} });
    const progress = new Progress(host, String);
    const mirror = new Mirror(source.client(), other.client(), {
      prefix: argumentBytes(flags.text("prefix")),
      rename,
      opsMax,
      progress,
    });
    const report = setInterval(() => {
      progress.end();
      host.out(`${mirror.copied}\n`);
    }, reportIntervalMs);
    const over = new AbortController();
    try {
      await other.logIn();
      // On a thin link, a later call would wait behind the keys, and look unanswered.
      for (const side of [source, other]) void reportSilence(side, host, over.signal, 0);
      await mirror.run(flags.int("rev"));
    } finally {
      clearInterval(report);
      over.abort();
      await other.close();
    }
  },
};

/** Returns the flags of a session with the destination, from those that begin with `--dest-`. */
function destinationFlags(flags: FlagValues, destination: string): FlagValues {
  const own = ["cacert", "cert", "key", "user", "password"]
    .filter((name) => flags.isGiven(`dest-${name}`))
    .map((name) => `--${name}=${flags.text(`dest-${name}`)}`);
  const transport = `--insecure-transport=${flags.bool("dest-insecure-transport")}`;
  return parseArguments(globalFlags, [...own, transport, `--endpoints=${destination}`]).flags;
}

/** Errors: CliFailure. */
function renaming(flags: FlagValues): (key: Uint8Array) => Uint8Array {
  const prefixLength = argumentBytes(flags.text("prefix")).length;
  const isRemoved = flags.bool("no-dest-prefix");
  const other = flags.text("dest-prefix");
  if (isRemoved && other !== "") {
    throw badArguments("`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one");
  }
  if (!isRemoved && other === "") return (key) => key;
  return (key) => concatBytes([argumentBytes(other), key.subarray(prefixLength)]);
}

interface MirrorOptions {
  readonly prefix: Uint8Array;
  readonly rename: (key: Uint8Array) => Uint8Array;
  readonly opsMax: number;
  /** Shows the first copy. */
  readonly progress: Progress;
}

class Mirror {
  /** Keys and changes written so far. */
  copied = 0;
  private readonly window: TransferWindow;
  private readonly limits: RequestLimits<KeyValue>;

  constructor(
    private readonly source: QuorateClient,
    private readonly destination: QuorateClient,
    private readonly options: MirrorOptions,
  ) {
    this.window = new TransferWindow(destination.watches.callMs);
    const bytesOf = ({ key, value }: KeyValue): number => key.length + value.length + putOverheadBytes;
    this.limits = new RequestLimits(bytesOf, options.opsMax);
  }

  /** Copies the changes from a revision on, or all keys and then their changes. */
  async run(from: bigint): Promise<void> {
    const { source, options } = this;
    if (from > 1n)
      return this.follow(source.watch(options.prefix, { prefix: true, startRevision: from }), 0n);
    // The watch begins first, so that it also fails for a restore during the copy.
    const watcher = source.watch(options.prefix, { prefix: true });
    await watcher.ready(patient);
    await this.follow(watcher, await this.copyAll());
  }

  /** Copies the keys as of one revision, which it returns. */
  private async copyAll(): Promise<bigint> {
    const { source, window } = this;
    const { prefix, progress } = this.options;
    const { header, count } = await source.kv.get(prefix, { prefix: true, countOnly: true, ...patient });
    const pages = new PacedReads(source.watches.callMs).pages(
      toKeyRange(prefix, { prefix: true }),
      (key, page) => source.kv.get(key, { ...page, revision: header.revision, ...patient }),
    );
    async function* pairs(): AsyncGenerator<KeyValue, void, undefined> {
      for await (const { kvs } of pages) yield* kvs;
    }
    try {
      for await (const _ of window.map(this.limits.batches(pairs(), window), (kvs) => this.copy(kvs)))
        progress.show(this.copied, Number(count));
    } finally {
      progress.end();
    }
    return header.revision;
  }

  /** A write without an answer is not sent again: it has no condition, so its first copy could overwrite a later change. */
  private async copy(kvs: readonly KeyValue[]): Promise<void> {
    const { rename } = this.options;
    const txn = this.destination.txn().then(...kvs.map(({ key, value }) => put(rename(key), value)));
    // A put is smaller than its transaction, so each key that the source has accepted fits.
    const send = (): Promise<unknown> =>
      kvs.length > 1
        ? txn.commit(patient)
        : this.destination.kv.put(rename(kvs[0]!.key), kvs[0]!.value, patient);
    try {
      await this.window.send({ bytes: this.limits.sumOfBytes(kvs), send });
      this.copied += kvs.length;
    } catch (error) {
      if (kvs.length === 1 || !this.limits.learnsFrom(error, kvs)) throw error;
      for await (const batch of this.limits.batches(kvs)) await this.copy(batch);
    }
  }

  /** Copies all changes after a revision. Each transaction of the source is one at the destination, if it is small enough. */
  private async follow(watcher: Watcher, after: bigint): Promise<void> {
    const { opsMax } = this.options;
    for await (const batch of watcher) {
      const events = batch.events.filter(({ kv }) => kv.modRevision > after);
      let from = 0;
      for (let to = 1; to <= events.length; to++) {
        const isSame = events[to]?.kv.modRevision === events[from]!.kv.modRevision;
        if (isSame && to - from < opsMax) continue;
        await this.write(events.slice(from, to));
        from = to;
      }
    }
  }

  private async write(events: readonly WatchEvent[]): Promise<void> {
    const { rename } = this.options;
    const txn = this.destination.txn();
    for (const { type, kv } of events) {
      txn.then(type === "put" ? put(rename(kv.key), kv.value) : del(rename(kv.key)));
    }
    await txn.commit(patient);
    this.copied += events.length;
  }
}
