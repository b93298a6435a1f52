/** `export`: writes the keys of a prefix at one revision, from a cluster, a snapshot or backups. */
import { randomUUID } from "node:crypto";
import { fstatSync, realpathSync, rmSync, type Stats, statSync } from "node:fs";
import { utf8Bytes } from "../../../base/bytes.js";
import { exportText } from "../../../base/exchange/export-text.js";
import type { ExchangedPair, ExportFormat } from "../../../base/exchange/format.js";
import { fileErrorText } from "../../../base/file-error.js";
import { intFlag, textFlag } from "../../../base/flags/flag-spec.js";
import type { FlagValues } from "../../../base/flags/flag-values.js";
import { argumentBytes } from "../../../base/text/argument-bytes.js";
import { toKeyRange } from "../../../client/bytes.js";
import { messageBytes } from "../../../client/changes/calls.js";
import { clusterKeys, type ExportedKeys } from "../../../client/changes/cluster-keys.js";
import { replaceFile, unfinishedEnding } from "../../../storage/replace-file.js";
import type { CommandContext, CommandSpec } from "../../command.js";
import { formatOfName } from "../../exchange/file-name.js";
import { gzipParts } from "../../exchange/gzip.js";
import { badArguments, CliFailure, cliError, ExitCode, onlyArgument } from "../../failure.js";
import type { CliHost } from "../../host.js";
import { Progress } from "../../progress.js";
import { restoreChoicesOf, restoreFlags } from "../backups/restore-flags.js";

export const exportCommand: CommandSpec = {
  use: "export [options] <prefix>",
  description: `Writes all keys that begin with the prefix, as they were at one revision, for quorate import or the dashboard. The prefix ""
means all keys. Each key is a line of JSON, and the same keys always give the same file. The revision goes to standard error.
An --output that ends in .csv or .tsv is a table instead, and one that ends in .gz is compressed.

With --from, it reads a snapshot or continuous backups, and needs no member. TMPDIR then needs up to twice the size of the store.`,
  examples: `  quorate export app/ > app.jsonl
  quorate export app/ --rev 1000 --output app.jsonl

  # From a snapshot, from backups at a time, and from an encrypted bucket
  quorate export app/ --from backup.db
  quorate export app/ --from /mnt/backups --to-time 2026-12-19T18:04:05Z
  quorate export app/ --from s3://bucket/prefix --backup-identity-file key.txt --to-revision 1000`,
  flags: [
    { ...textFlag("output", "write this file, and replace it only by a complete export"), short: "o" },
    intFlag("rev", "export this revision (default: the newest)"),
    textFlag("from", "read a snapshot file, or the directory or URL of --backup-dir, and not the cluster"),
    ...restoreFlags,
  ],
  messageBytes,
  async run(context) {
    const { flags, host, positional } = context;
    const prefix = argumentBytes(
      onlyArgument(positional, 'export command needs one prefix, or "" for all keys'),
    );
    checkSource(flags);
    const output = outputOf(flags);
    const { format, isCompressed, note } = formatOfName(flags.text("output"));
    await withKeys(context, prefix, async (keys) => {
      const progress = new Progress(host, String);
      // On one terminal, the bar would be in the midst of the keys.
      const hasBar = output !== undefined || host.screen === undefined;
      const text = chunksOf(prefix, keys, format, (done) => hasBar && progress.show(done, keys.count));
      const chunks = isCompressed ? gzipParts(text) : text;
      try {
        if (output !== undefined) await save(output, chunks, host);
        else for await (const chunk of chunks) await host.outAndWait(chunk);
      } finally {
        progress.end();
      }
      if (note !== undefined) host.error(`${note}\n`);
      host.error(
        `Exported ${keys.count} ${keys.count === 1 ? "key" : "keys"} at revision ${keys.revision}\n`,
      );
    });
  },
};

/** A flag that is ignored would export another state than the user wants. Errors: CliFailure. */
function checkSource(flags: FlagValues): void {
  if (flags.int("rev") < 0n) throw badArguments("--rev must not be negative");
  for (const name of ["from", "output", "to-time"])
    if (flags.isGiven(name) && flags.text(name) === "") throw badArguments(`--${name} is empty`);
  if (flags.isGiven("rev") && (flags.isGiven("to-revision") || flags.isGiven("to-time")))
    throw badArguments("--rev, --to-revision and --to-time exclude each other");
  const needless = restoreFlags.find(({ name }) => flags.isGiven(name) && !flags.isGiven("from"));
  if (needless !== undefined)
    throw badArguments(`--${needless.name} needs --from. For an earlier revision of the cluster, use --rev`);
}

async function withKeys(
  { flags, host, session }: CommandContext,
  prefix: Uint8Array,
  use: (keys: ExportedKeys) => Promise<void>,
): Promise<void> {
  const revision = flags.int("rev");
  if (!flags.isGiven("from")) return use(await clusterKeys((await session()).client(), prefix, revision));
  const choices = restoreChoicesOf(flags);
  const until = revision > 0n ? ({ kind: "revision", revision: Number(revision) } as const) : choices.until;
  const span = toKeyRange(prefix, { prefix: true });
  const { withStoredKeys } = await import("../backups/stored-keys.js");
  return withStoredKeys({ ...choices, until, location: flags.text("from"), span }, host, use);
}

async function* chunksOf(
  prefix: Uint8Array,
  keys: ExportedKeys,
  format: ExportFormat,
  onProgress: (done: number) => void,
): AsyncGenerator<Uint8Array, void, undefined> {
  async function* counted(): AsyncGenerator<readonly ExchangedPair[], void, undefined> {
    let done = 0;
    for await (const pairs of keys.pages()) {
      yield pairs;
      done += pairs.length;
      onProgress(done);
    }
    if (done !== keys.count) throw cliError(`the prefix has ${keys.count} keys, but ${done} were read`);
  }
  for await (const text of exportText(format, prefix, counted())) yield utf8Bytes(text);
}

interface Output {
  readonly path: string;
  readonly existing?: Stats;
}

const descriptorPath = /^\/(?:dev\/stdin|(?:dev|proc\/[^/]+)\/fd\/\d+)$/;

/** A new file is private, because values are often secrets. Undefined for standard output. Errors: CliFailure. */
function outputOf(flags: FlagValues): Output | undefined {
  const path = flags.text("output");
  if (path === "" || path === "-") return undefined;
  const existing = statsOf(path);
  if (existing === undefined) return { path };
  const isOutput = (other?: Stats): boolean => other?.ino === existing.ino && other.dev === existing.dev;
  if (isOutput(statsOf(flags.text("from"))))
    throw badArguments("--output would replace the snapshot of --from");
  // /dev/stdout leads to a file that others write too, such as a log.
  if (isOutput(fstatSync(1))) return undefined;
  if (isOutput(fstatSync(2)) || descriptorPath.test(path))
    throw badArguments(`--output ${path} is a file descriptor; redirect standard output to it`);
  if (!existing.isFile()) throw badArguments(`--output ${path} is not a regular file`);
  return { path: realpathSync(path), existing };
}

/** Whatever is wrong with the path is reported when it is opened. */
function statsOf(path: string) {
  try {
    return statSync(path);
  } catch {
    return undefined;
  }
}

/** Errors: CliFailure, and those of `chunks`. */
async function save(
  { path, existing }: Output,
  chunks: AsyncIterable<Uint8Array>,
  host: CliHost,
): Promise<void> {
  const signal = host.untilInterrupted();
  async function* untilSignal(): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const chunk of chunks) {
      if (signal.aborted) throw new CliFailure(ExitCode.Interrupted, "interrupted");
      yield chunk;
    }
  }
  // Exports to one file can overlap, as when a scheduled one runs late.
  const unfinished = `${path}.${randomUUID().slice(0, 8)}${unfinishedEnding}`;
  // While backups are read, a signal ends the process at once.
  const removePart = (): void => rmSync(unfinished, { force: true });
  process.once("exit", removePart);
  try {
    await replaceFile(path, untilSignal(), { like: existing, unfinished });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    throw cliError(`write ${path}: ${fileErrorText(error)}`);
  } finally {
    process.off("exit", removePart);
  }
}
