/** `make-mirror`: copies keys to another cluster, and then each change, until it is stopped. */

import { concatBytes } from "../../../base/bytes.js";
import { parseArguments } from "../../../base/flags/arguments.js";
import { intFlag, secretFlag, switchFlag, textFlag } from "../../../base/flags/flag-spec.js";
import type { FlagValues } from "../../../base/flags/flag-values.js";
import { argumentBytes } from "../../../base/text/argument-bytes.js";
import { setInterval } from "../../../base/timers.js";
import { del, put, type QuorateClient, type WatchEvent, type Watcher } from "../../../client/index.js";
import type { CommandSpec } from "../../command.js";
import { badArguments, onlyArgument } from "../../failure.js";
import { globalFlags } from "../../global-flags.js";
import { openSession, reportSilence } from "../../session.js";

/** Keys that are read at once and then written at the same time. */
const pageKeys = 100;
const reportIntervalMs = 30_000;
/** A mirror runs for weeks, so it waits for a cluster that can not be reached. */
const patient = { timeoutMs: Number.POSITIVE_INFINITY };

export const makeMirrorCommand: CommandSpec = {
  use: "make-mirror [options] <destination>",
  description: `Copies keys to another cluster, and then each change, until it is stopped. Prints the number of copied keys and
changes every 30 seconds. Leases are not copied.`,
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
  hasNoDeadline: true,
  async run({ flags, host, positional, session }) {
    const destination = onlyArgument(positional, "make-mirror takes one destination argument");
    const rename = renaming(flags);
    const opsMax = flags.number("max-txn-ops");
    if (opsMax < 1) throw badArguments("--max-txn-ops must be at least 1");
    const source = (await session()).client();
    const other = await openSession(destinationFlags(flags, destination), { ...host, environment: {} });
    const mirror = new Mirror(source, other.client(), {
      prefix: argumentBytes(flags.text("prefix")),
      rename,
      opsMax,
    });
    const report = setInterval(() => host.out(`${mirror.copied}\n`), reportIntervalMs);
    const over = new AbortController();
    try {
      await other.logIn();
      void reportSilence(other, host, over.signal);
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
}

class Mirror {
  /** Keys and changes written so far. */
  copied = 0;

  constructor(
    private readonly source: QuorateClient,
    private readonly destination: QuorateClient,
    private readonly options: MirrorOptions,
  ) {}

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
    const { prefix, rename } = this.options;
    let revision = 0n;
    for await (const page of this.source.kv.pages(prefix, { pageKeysMax: pageKeys, ...patient })) {
      revision ||= page.header!.revision;
      await Promise.all(page.kvs.map((kv) => this.destination.kv.put(rename(kv.key), kv.value, patient)));
      this.copied += page.kvs.length;
    }
    return revision;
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
