/** `backup`: shows and checks continuous backups. It needs no running member. */

import { rmSync } from "node:fs";
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { textFlag } from "../../base/go/flags.js";
import {
  listRestorable,
  type RestorePoint,
  type SeriesRanges,
} from "../../replication/backups/restorable-ranges.js";
import {
  type FoundRestore,
  findRestore,
  isRestoreFailure,
  type Restored,
} from "../../replication/backups/restore.js";
import { type CommandContext, type CommandSpec, type Subcommand, subcommands } from "../command.js";
import { CliFailure, ExitCode, onlyArgument } from "../failure.js";
import { loggerOf } from "../global-flags.js";
import type { Rows } from "../printers/printable.js";
import { loadPrinter } from "../printers/printer.js";

const listCommand: Subcommand = {
  use: "list <directory or URL>",
  summary: "Shows which revisions and times can be restored, and each gap",
  description: `Shows which revisions and times can be restored, and each gap. It needs no private key, and does not check the content of objects.

$ quorate backup list s3://bucket/prefix`,
  async run(context) {
    const location = onlyArgument(context.positional, "backup list requires one directory or URL");
    const print = await printerOf(context);
    const all = await listRestorable(location, Date.now()).catch(explain);
    if (all.length === 0) throw failure(`${location} has no backup that can be restored`);
    const header = ["backups", "from", "revision", "to", "revision", "note"];
    print({ header, rows: all.flatMap(rowsOf) }, { series: all.map(dataOf) });
  },
};

const verifyCommand: Subcommand = {
  use: "verify [options] <directory or URL>",
  summary: "Restores the newest state into a temporary directory, and checks its hash",
  description: `Restores the newest state into a temporary directory, and compares its keys with the hashes that the cluster has recorded.
Exits with status 1 if they differ, if there is no hash, or if a part of the log is missing. TMPDIR needs twice the size of the store.

$ quorate backup verify s3://bucket/prefix --backup-identity-file key.txt`,
  flags: [textFlag("backup-identity-file", "file with the age private keys of encrypted backups")],
  async run(context) {
    const { positional, flags, host } = context;
    const location = onlyArgument(positional, "backup verify requires one directory or URL");
    const print = await printerOf(context);
    const options = {
      identityFile: flags.string("backup-identity-file"),
      logger: loggerOf(host),
      checksHashes: true,
    };
    const found = await findRestore(location, { kind: "newest" }, options).catch(explain);
    const { verified } = await restoreAndDelete(found, host.untilInterrupted()).catch(explain);
    const restored = `revision ${found.revision} was restored`;
    if (found.warning !== undefined) throw failure(`only ${restored}: ${found.warning}`);
    if (verified === undefined)
      throw failure(`${restored}, but the cluster has recorded no hash since its last snapshot`);
    const header = ["restored to", "revision", "verified hash", "at revision"];
    const row = [...cellsOf(found), String(verified.hash), String(verified.hashRevision)];
    print({ header, rows: [row] }, { ...pointOf(found), ...verified });
  },
};

export const backupCommand: CommandSpec = {
  use: "backup <subcommand>",
  children: subcommands(listCommand, verifyCommand),
};

/** The directory has decrypted data, so it also goes after Ctrl-C. */
async function restoreAndDelete(found: FoundRestore, interrupted: AbortSignal): Promise<Restored> {
  const dataDir = await mkdtemp(join(tmpdir(), "quorate-verify-"));
  const remove = (): void => rmSync(dataDir, { recursive: true, force: true, maxRetries: 3 });
  interrupted.addEventListener("abort", () => {
    remove();
    process.exit(ExitCode.Interrupted);
  });
  const [name, peerUrl] = ["verify", "http://127.0.0.1:2380"];
  const cluster = {
    initialCluster: `${name}=${peerUrl}`,
    initialClusterToken: name,
    advertisePeerUrls: [peerUrl],
  };
  return found
    .restore({ ...cluster, name, dataDir, walDir: undefined, revisionBump: 0, skipHashCheck: false })
    .finally(remove);
}

function rowsOf({ location, isDefault, ranges }: SeriesRanges): Rows["rows"] {
  return ranges.map(({ from, to, gap }, at) => {
    const notes = [
      ...(isDefault && at === ranges.length - 1 ? ["restored by default"] : []),
      ...(gap === undefined ? [] : [`then a gap: ${gap}`]),
    ];
    return [location, ...cellsOf(from), ...cellsOf(to), notes.join("; ")];
  });
}

function dataOf({ location, isDefault, clusterId, snapshots, ranges }: SeriesRanges) {
  return {
    location,
    isDefault,
    clusterId: clusterId?.toString(16),
    snapshots: snapshots.map(({ path, isEncrypted, ...point }) => ({ path, isEncrypted, ...pointOf(point) })),
    ranges: ranges.map(({ from, to, gap }) => ({ from: pointOf(from), to: pointOf(to), gap })),
  };
}

/** As `--to-time` and `--to-revision` take them. */
function pointOf({ timeMs, revision }: RestorePoint) {
  return { time: new Date(timeMs).toISOString(), revision };
}

function cellsOf(point: RestorePoint): readonly string[] {
  return Object.values(pointOf(point)).map(String);
}

async function printerOf({ host, flags }: CommandContext): Promise<(rows: Rows, data: object) => void> {
  const printer = await loadPrinter(flags.string("write-out"), false, (text) => host.out(text));
  return (rows, data) => printer.print({ kind: "rows", ...rows, data });
}

function explain(error: unknown): never {
  throw isRestoreFailure(error) ? failure(error.message) : error;
}

function failure(text: string): CliFailure {
  return new CliFailure(ExitCode.Error, text);
}
