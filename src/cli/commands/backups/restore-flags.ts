/** The flags that choose a state in a snapshot file or in backups: for `snapshot restore` and `export`. */

import { intFlag, switchFlag, textFlag } from "../../../base/flags/flag-spec.js";
import type { FlagValues } from "../../../base/flags/flag-values.js";
import { parseTime, timeExamples } from "../../../base/text/parse-time.js";
import type { RestoreTarget } from "../../../extensions/backups/candidates.js";
import { badArguments } from "../../failure.js";

/** An idle cluster also writes to its archive, about every minute. The rest is for outages and for copies that lag. */
export const backupAgeMsMax = 3_600_000;

/** The --backup-identity-file of `history` and `undo`. etcdctl would warn of an unknown ETCDCTL_…, and a member of the flag's own name. */
export const identityVariable = "QUORATE_BACKUP_KEY_FILE";

export const targetFlags = [
  intFlag("to-revision", "restore the state before the next revision"),
  textFlag("to-time", `point-in-time recovery: restore the state at this time, such as ${timeExamples}`),
];

export const restoreFlags = [
  switchFlag("skip-hash-check", "accept a file without its SHA-256, such as the copy of a database"),
  ...targetFlags,
  textFlag("backup-identity-file", "file with the age private keys for encrypted backups"),
];

export interface RestoreChoices {
  readonly until: RestoreTarget;
  /** "": none. */
  readonly identityFile: string;
  readonly skipHashCheck: boolean;
}

/** Errors: CliFailure. */
export function restoreChoicesOf(flags: FlagValues): RestoreChoices {
  return {
    until: targetOf(flags),
    identityFile: flags.text("backup-identity-file"),
    skipHashCheck: flags.bool("skip-hash-check"),
  };
}

/** Errors: CliFailure. */
export function targetOf(flags: FlagValues): RestoreTarget {
  const revision = flags.number("to-revision");
  const time = flags.text("to-time");
  if (time !== "" && flags.isGiven("to-revision"))
    throw badArguments("--to-revision and --to-time exclude each other");
  if (flags.isGiven("to-revision")) {
    if (revision < 1) throw badArguments("--to-revision must be at least 1");
    return { kind: "revision", revision };
  }
  if (time === "") return { kind: "newest" };
  const timeMs = parseTime(time, Date.now());
  if (timeMs === undefined)
    throw badArguments(`--to-time ${JSON.stringify(time)} is not a time like ${timeExamples}`);
  return { kind: "time", timeMs };
}
