/**
 * `etcdutl migrate`: prepares the data of a stopped member for another version. etcd's database names the version that wrote it,
 * and older ones refuse it. The data of quorate have one format for all versions, so there is nothing to change.
 */

import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { etcdVersion } from "../../../base/etcd/version.js";
import { fileErrorText } from "../../../base/file-error.js";
import { requiredFlag, switchFlag } from "../../../base/flags/flag-spec.js";
import type { CommandSpec } from "../../command.js";
import { badArguments, type CliFailure, cliError } from "../../failure.js";
import { log } from "../../global-flags.js";

/** The first version whose data etcd can migrate. */
const oldest = { major: 3, minor: 5 };

export const migrateCommand: CommandSpec = {
  use: "migrate",
  description: `Makes the data of a stopped member usable for another version.

The data of quorate have one format for all versions, so this only checks the version and changes nothing. Data of etcd
itself are left alone: they need the etcdutl of etcd.`,
  flags: [
    requiredFlag("data-dir", "data directory of the member"),
    requiredFlag("target-version", "version that is to use the data, such as 3.6; at least 3.5"),
    switchFlag("force", "accept a version that is not known"),
  ],
  async run({ flags, host }) {
    const version = flags.text("target-version");
    const { major, minor } = parseVersion(version);
    const dataDir = flags.text("data-dir");
    checkDataDir(dataDir);
    const [ourMajor, ourMinor] = etcdVersion.split(".").map(Number);
    if (!flags.bool("force")) {
      if (major !== ourMajor) throw failed("changing major storage version is not supported");
      if (minor > ourMinor!) throw failed(`version "${major}.${minor}.0" is not supported`);
    }
    const fields = { "data-dir": dataDir, "storage-version": version };
    if (major === ourMajor && minor === ourMinor) log(host, "info", "storage version up-to-date", fields);
    else log(host, "info", "nothing to migrate: quorate has one data format for all versions", fields);
  },
};

function failed(reason: string): CliFailure {
  return cliError(`cannot create migration plan: ${reason}`);
}

function parseVersion(text: string): { readonly major: number; readonly minor: number } {
  const parts = text.split(".");
  if (parts.length !== 2) {
    throw badArguments(`wrong target version format, expected "X.Y", got ${JSON.stringify(text)}`);
  }
  const wrong = parts.find((part) => !/^\d+$/.test(part));
  if (wrong !== undefined) {
    const reason = `strconv.ParseInt: parsing ${JSON.stringify(wrong)}: invalid syntax`;
    throw badArguments(`failed to parse target version: ${reason}`);
  }
  const [major = 0, minor = 0] = parts.map(Number);
  if (major < oldest.major || (major === oldest.major && minor < oldest.minor)) {
    throw badArguments(`target version ${JSON.stringify(text)} not supported. Minimal "3.5"`);
  }
  return { major, minor };
}

/** Errors: CliFailure if there are no data of quorate. */
function checkDataDir(dataDir: string): void {
  if (statSync(dataDir, { throwIfNoEntry: false })?.isFile() === true) {
    const advice = "a snapshot is not migrated, but restored into a new directory";
    throw cliError(`${dataDir} is a file and not a data directory: ${advice}`);
  }
  const database = join(dataDir, "member", "snap", "db");
  const store = join(dataDir, "member", "store");
  // Beside a store, it is what an etcd has left that was started here by mistake.
  if (existsSync(database) && !existsSync(store)) {
    const advice = "migrate it with the etcdutl of etcd, or restore a snapshot of it with this program";
    throw cliError(`${database} is a database of etcd itself: ${advice}`);
  }
  try {
    statSync(store);
  } catch (error) {
    throw cliError(`stat ${store}: ${fileErrorText(error)}`);
  }
}
