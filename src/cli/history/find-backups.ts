/** Finds the backups of the cluster that a command talks to, or says why it cannot read them, and what to do. */
import { existsSync } from "node:fs";
import { pause } from "../../base/timers.js";
import { GrpcCode, isClientError, type QuorateClient } from "../../client/index.js";
import { isNamed } from "../../core/timelines/timelines.js";
import { parseLocation } from "../../extensions/backups/choose-series.js";
import type { Archive } from "../../extensions/backups/storage/archive.js";
import { isUrl } from "../../extensions/backups/storage/object-store.js";
import { openArchive } from "../../extensions/backups/storage/open-archive.js";
import { backupThread } from "../../extensions/backups/storage/thread/backup-thread.js";
import { throwBackupFailure } from "../commands/backups/scratch-member.js";
import { cliError } from "../failure.js";
import type { CliHost } from "../host.js";
import { ArchivedChanges } from "./archived-changes.js";
import { listOwnSeries, type SeriesListing } from "./own-series.js";

export interface WantedBackups {
  /** A directory or URL, with `#ID` to choose a series. */
  readonly location: string;
  /** "": none. */
  readonly identityFile: string;
  /** The last revision that the cluster lacks. */
  readonly last: bigint;
  /** How long to wait for the archive to reach it. */
  readonly patienceMs: number;
}

interface FindBackupsDeps {
  readonly client: Pick<QuorateClient, "kv" | "timelines">;
  readonly host: CliHost;
}

const lookMs = 1_000;
const elsewhere = "Run this command on a host that has them, or name a copy with --from";

/** Restores nothing yet. Errors: CliFailure, and those of the client. */
export async function findBackups(wanted: WantedBackups, deps: FindBackupsDeps): Promise<ArchivedChanges> {
  const { directory, choice } = parseLocation(wanted.location);
  if (!isUrl(directory) && !existsSync(directory))
    throw cliError(
      `the backups are in the directory ${directory}, which this host does not have. ${elsewhere}`,
    );
  backupThread.sizeForCommand();
  using resources = new DisposableStack();
  const archive = resources.use(await openArchive(directory, wanted).catch(throwBackupFailure));
  const listing = await untilArchived(archive, choice, wanted, deps).catch(throwBackupFailure);
  if (listing.own.length === 0) {
    const problem = listing.all.length === 0 ? "no backups" : "no backup that is known to be of this cluster";
    throw cliError(`${directory} has ${problem}${isUrl(directory) ? "" : `. ${elsewhere}`}`);
  }
  resources.move();
  return new ArchivedChanges(Number(wanted.last), { ...listing, ...deps, archive });
}

/** A bucket gets the log every few seconds, so a compaction can be ahead of it. */
async function untilArchived(
  archive: Archive,
  choice: string | undefined,
  { last, patienceMs }: WantedBackups,
  { client, host }: FindBackupsDeps,
): Promise<SeriesListing> {
  for (let waitedMs = 0; ; waitedMs += lookMs) {
    const listing = await listOwnSeries(archive, client, choice).catch((error: unknown) => {
      if (!isClientError(error, GrpcCode.Unimplemented)) throw error;
      throw cliError("the cluster is an etcd, so nothing shows that these backups are its own");
    });
    const { own, all } = listing;
    // The id of a new cluster's timeline is on its way too.
    const isBehind =
      own.length > 0 ? own.at(-1)!.last < last : all.some(({ timelines }) => !isNamed(timelines));
    if (!isBehind || waitedMs >= patienceMs) return listing;
    if (waitedMs === 0)
      host.error(`Waiting for the backups in ${archive.location} to reach revision ${last}\n`);
    await pause(lookMs);
  }
}
