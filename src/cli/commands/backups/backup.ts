/** `backup`: shows and checks continuous backups. It needs no running member. */

import { durationFlag, textFlag } from "../../../base/flags/flag-spec.js";
import { listRestorable, type SeriesRanges } from "../../../extensions/backups/restorable-ranges.js";
import { findRestore } from "../../../extensions/backups/restore.js";
import type { RestorePoint, RoughInterval } from "../../../extensions/backups/rough-times.js";
import { isDatedAhead } from "../../../extensions/backups/storage/backup-files.js";
import { backupThread } from "../../../extensions/backups/storage/thread/backup-thread.js";
import { type CommandContext, type CommandSpec, type Subcommand, subcommands } from "../../command.js";
import { badArguments, cliError, onlyArgument } from "../../failure.js";
import { loggerOf } from "../../global-flags.js";
import type { Rows } from "../../printers/printable.js";
import { loadPrinter } from "../../printers/printer.js";
import { backupAgeMsMax } from "./restore-flags.js";
import { ScratchMember, throwBackupFailure } from "./scratch-member.js";

const ageTexts = {
  old: "that is older than --max-age, so later writes may be missing. To check backups of any age, pass --max-age 0",
  ahead: "that is in the future, so its age is unknown; check the clocks of this host and of the members",
};

const listCommand: Subcommand = {
  use: "list <directory or URL>",
  summary: "Shows which revisions and times can be restored, and each gap",
  description: `Shows which revisions and times can be restored, each gap, and where the times of writes are known only roughly.
It needs no private key, and does not check the content of objects.

$ quorate backup list s3://bucket/prefix`,
  async run(context) {
    const location = onlyArgument(context.positional, "backup list requires one directory or URL");
    const print = await printerOf(context);
    const all = await listRestorable(location, Date.now()).catch(throwBackupFailure);
    if (all.length === 0) throw cliError(`${location} has no backup that can be restored`);
    const header = ["backups", "from", "revision", "to", "revision", "note"];
    print({ header, rows: all.flatMap(rowsOf) }, { series: all.map(dataOf) });
  },
};

const verifyCommand: Subcommand = {
  use: "verify [options] <directory or URL>",
  summary: "Restores the newest state into a temporary directory, and checks its hash",
  description: `Restores the newest state into a temporary directory, and compares its keys with the hashes that the cluster has recorded.
Exits with status 1 if they differ, if there is no hash, if a part of the log is missing, or if the state is older than --max-age.
The backups of an idle cluster do not age. TMPDIR needs twice the size of the store.

$ quorate backup verify s3://bucket/prefix --backup-identity-file key.txt`,
  flags: [
    textFlag("backup-identity-file", "file with the age private keys of encrypted backups"),
    durationFlag(
      "max-age",
      "fail if the backups end longer ago than this; 0: any age",
      `${backupAgeMsMax}ms`,
    ),
  ],
  async run(context) {
    const { positional, flags, host } = context;
    const location = onlyArgument(positional, "backup verify requires one directory or URL");
    const print = await printerOf(context);
    const options = {
      identityFile: flags.text("backup-identity-file"),
      logger: loggerOf(host),
      checksHashes: true,
    };
    const ageMsMax = flags.durationMs("max-age");
    if (ageMsMax < 0) throw badArguments("--max-age must not be negative");
    const startedMs = Date.now();
    backupThread.sizeForCommand();
    const found = await findRestore(location, { kind: "newest" }, options).catch(throwBackupFailure);
    using scratch = new ScratchMember();
    const state = await found.restore(scratch.flags).catch(throwBackupFailure);
    const { verified } = state;
    const restored = `revision ${state.revision} of ${pointOf(state).time} was restored`;
    if (found.warning !== undefined) throw cliError(`only ${restored}: ${found.warning}`);
    if (verified === undefined)
      throw cliError(`${restored}, but the cluster has recorded no hash since its last snapshot`);
    const isAhead = isDatedAhead(state.timeMs, Date.now());
    if (ageMsMax > 0 && (isAhead || startedMs - state.timeMs > ageMsMax))
      throw cliError(`${restored}, but ${ageTexts[isAhead ? "ahead" : "old"]}`);
    const header = ["restored to", "revision", "verified hash", "at revision"];
    const row = [...cellsOf(state), String(verified.hash), String(verified.hashRevision)];
    print({ header, rows: [row] }, { ...pointOf(state), ...verified });
  },
};

export const backupCommand: CommandSpec = {
  use: "backup <subcommand>",
  children: subcommands(listCommand, verifyCommand),
};

function rowsOf({ location, isDefault, ranges }: SeriesRanges): Rows["rows"] {
  return ranges.flatMap(({ from, to, gap, rough }, at) => {
    const notes = [
      ...(isDefault && at === ranges.length - 1 && gap === undefined ? ["restored by default"] : []),
      ...(gap === undefined ? [] : [`then a gap: ${gap}`]),
    ];
    // The last row is the newest state.
    return [
      ...rough.map((part) => [
        location,
        ...cellsOf(part.from),
        ...cellsOf(part.to),
        "times in this part are rough",
      ]),
      [location, ...cellsOf(from), ...cellsOf(to), notes.join("; ")],
    ];
  });
}

function dataOf({ location, isDefault, clusterId, snapshots, ranges }: SeriesRanges) {
  return {
    location,
    isDefault,
    clusterId: clusterId?.toString(16),
    snapshots: snapshots.map(({ path, isEncrypted, ...point }) => ({ path, isEncrypted, ...pointOf(point) })),
    ranges: ranges.map((range) => ({ ...endsOf(range), gap: range.gap, rough: range.rough.map(endsOf) })),
  };
}

function endsOf({ from, to }: RoughInterval) {
  return { from: pointOf(from), to: pointOf(to) };
}

/** Formats a restore point as `--to-time` and `--to-revision` accept it. */
function pointOf({ timeMs, revision }: RestorePoint) {
  return { time: new Date(timeMs).toISOString(), revision };
}

function cellsOf(point: RestorePoint): readonly string[] {
  return Object.values(pointOf(point)).map(String);
}

async function printerOf({ host, flags }: CommandContext): Promise<(rows: Rows, data: object) => void> {
  const printer = await loadPrinter(flags.text("write-out"), false, host);
  return (rows, data) => printer.print({ kind: "rows", ...rows, data });
}
