/**
 * Finds the backups that have this cluster's past. A location may also have those of other clusters, and writes that a restore or a
 * failover has given up, under the same revisions. Only the cluster can tell them apart, by the ids of its timelines.
 */
import type { Revision } from "../../base/brand.js";
import type { QuorateClient } from "../../client/index.js";
import { isNamed } from "../../core/timelines/timelines.js";
import { Catalog } from "../../extensions/backups/catalog.js";
import {
  chooseSeries,
  type RestorableSeries,
  restorableSeriesOf,
  SeveralSeries,
} from "../../extensions/backups/choose-series.js";
import { isForked, isSameTimeline, type Series } from "../../extensions/backups/series.js";
import type { Archive } from "../../extensions/backups/storage/archive.js";

export interface OwnSeries {
  readonly series: RestorableSeries;
  /** The last of its revisions that is part of the cluster's history. */
  readonly last: Revision;
}

export interface SeriesListing {
  /** The series of this cluster, in the order of their revisions. */
  readonly own: readonly OwnSeries[];
  /** Those of all clusters. */
  readonly all: readonly Series[];
}

/** `choice`: the id of a series, where a copy of a data directory has written too. Errors: see `isRestoreFailure`, and those of the client. */
export async function listOwnSeries(
  archive: Archive,
  { timelines }: Pick<QuorateClient, "timelines">,
  choice: string | undefined,
): Promise<SeriesListing> {
  const all = await new Catalog(archive).list(Date.now());
  const restorable = await restorableSeriesOf(all, archive);
  const directory = archive.location;
  const chosen = choice === undefined ? undefined : chooseSeries(restorable, { directory, choice });
  const own: OwnSeries[] = [];
  for (const series of restorable.filter((one) => isNamed(one.timelines))) {
    const position = { timeline: series.timelines.at(-1)!.id, revision: series.revision };
    const last = Number((await timelines.check(position)).commonRevision);
    if (last === 0) continue;
    if (isForked(series, all) && series !== chosen) {
      const copies = restorable.filter((other) => isSameTimeline(other, series));
      if (chosen !== undefined && copies.includes(chosen)) continue;
      throw new SeveralSeries(directory, copies);
    }
    own.push({ series, last });
  }
  return { own: own.sort((a, b) => a.last - b.last), all };
}
