/**
 * The changes that the cluster has compacted, from its backups. A revision is read from the last snapshot before it and the archived log.
 * If that log has a hole, or there is no such snapshot, the next snapshot may still have the revision in its own history.
 */
import type { Revision } from "../../base/brand.js";
import { intervalOf, KeySet, type KeySpan } from "../../base/collections/key-interval.js";
import { escapeControls } from "../../base/text/printed-text.js";
import type { RevisionPart } from "../../client/changes/change-source.js";
import type { QuorateClient } from "../../client/index.js";
import { gapsIn } from "../../core/timelines/timelines.js";
import { type Candidate, Candidates } from "../../extensions/backups/candidates.js";
import { progress, transferProgress } from "../../extensions/backups/progress.js";
import { unusableSnapshot } from "../../extensions/backups/restore.js";
import type { Archive } from "../../extensions/backups/storage/archive.js";
import { nodeClock as clock } from "../../server/process/node-clock.js";
import { SnapshotError } from "../../storage/etcd/snapshot-error.js";
import { throwBackupFailure } from "../commands/backups/scratch-member.js";
import { CliFailure, ExitCode } from "../failure.js";
import { loggerOf } from "../global-flags.js";
import type { CliHost } from "../host.js";
import type { SeriesListing } from "./own-series.js";
import { ReplayedBackup } from "./replayed-backup.js";

/** The backups lack the changes of these revisions. They may have those around them. */
class MissingRevisions extends CliFailure {
  constructor(
    readonly first: Revision,
    last: Revision,
    reason: string,
    /** True if they are merely older than the oldest backup. */
    readonly isBeforeBackups = false,
  ) {
    const revisions = first === last ? `revision ${first}` : `the revisions ${first} to ${last}`;
    super(ExitCode.Error, `the backups lack ${revisions}: ${reason}`);
  }
}

interface ArchivedChangesDeps extends SeriesListing {
  /** It is closed with the source. */
  readonly archive: Archive;
  readonly client: Pick<QuorateClient, "kv">;
  readonly host: CliHost;
}

/** Revisions that one backup has. No write has those of a gap between timelines, which need none. */
interface Stretch {
  readonly backup?: ReplayedBackup;
  readonly first: Revision;
  readonly last: Revision;
}

/** A hole is known only from the snapshots on both sides. */
const openBackupsMax = 2;
/** An empty store has revision 1. */
const firstWrite = 2;

/** One call may run at a time. */
export class ArchivedChanges implements AsyncDisposable {
  /** By the path of the snapshot, in the order of their last use. */
  private readonly opened = new Map<string, ReplayedBackup>();

  /** `last`: the last revision that the cluster has compacted. */
  constructor(
    private readonly last: Revision,
    private readonly deps: ArchivedChangesDeps,
  ) {}

  /** Works like `ChangeSource.changes`. Errors: CliFailure, also for a hole, and PermissionDenied from the cluster. */
  async *changes(spans: readonly KeySpan[], from: bigint, to: bigint): AsyncGenerator<RevisionPart> {
    // The permissions of today count, and only the cluster has those.
    for (const { key, rangeEnd } of spans) await this.deps.client.kv.get(key, { rangeEnd, countOnly: true });
    const keys = new KeySet(spans.map(intervalOf));
    for (let next = Number(from); next <= to;) {
      const { backup, last } = await this.stretchWith(next, Number(to)).catch(throwBackupFailure);
      if (backup !== undefined) yield* backup.changes(keys, next, last);
      next = last + 1;
    }
  }

  /**
   * The runs of revisions down to `from` that `changes` can read, the newest first. It opens a backup only when the caller asks for its run.
   * Errors: CliFailure.
   */
  async *runsBack(
    from: bigint,
    onMissing: (missing: MissingRevisions) => void,
  ): AsyncGenerator<readonly [bigint, bigint]> {
    for (let to = this.last; to >= Math.max(firstWrite, Number(from));) {
      const found = await this.stretchWith(to, to).catch((error: unknown) =>
        error instanceof MissingRevisions ? error : throwBackupFailure(error),
      );
      if (found instanceof MissingRevisions) onMissing(found);
      else if (found.backup !== undefined) yield [BigInt(Math.max(found.first, Number(from))), BigInt(to)];
      to = found.first - 1;
    }
  }

  /** It ends with `to`, or with the next snapshot, so that no store holds more than the log between two. Errors: MissingRevisions. */
  private async stretchWith(revision: Revision, to: Revision): Promise<Stretch> {
    const { archive, own, all } = this.deps;
    const gaps = own.flatMap(({ series }) => gapsIn(series.timelines));
    const gap = gaps.find(({ last, next }) => last < revision && revision <= next);
    if (gap !== undefined) return { first: gap.last + 1, last: gap.next };
    const ends = [...own.map(({ last }) => last), ...gaps.map(({ next }) => next)];
    /** The last revision before this one that needs no later snapshot. */
    let reached = Math.max(firstWrite - 1, ...ends.filter((end) => end < revision));
    let problem: string | undefined;
    for (const { series, last } of own.filter((one) => one.last >= revision)) {
      const candidates = new Candidates([series], all, { kind: "revision", revision: revision - 1 }, archive);
      const later = candidates.next();
      const end = Math.min(to, last, later?.position.revision ?? last);
      for (const candidate of candidates.newestFirst()) {
        const backup = await this.replayed(candidate, end);
        const first = candidate.position.revision + 1;
        if (backup.last >= revision) return { backup, first, last: Math.min(end, backup.last) };
        problem ??= backup.problem;
        reached = Math.max(reached, backup.last);
      }
      if (later === undefined) continue;
      const backup = await this.replayed(later, end);
      if (backup.first <= revision) return { backup, first: Math.max(reached + 1, backup.first), last: end };
      const isBeforeBackups = reached < firstWrite && problem === undefined;
      const usual = isBeforeBackups ? "they begin after that" : `no log before ${later.snapshot} has them`;
      throw new MissingRevisions(reached + 1, backup.first - 1, problem ?? usual, isBeforeBackups);
    }
    throw new MissingRevisions(reached + 1, Math.max(revision, this.last), problem ?? "they end before that");
  }

  private async replayed(candidate: Candidate, revision: Revision): Promise<ReplayedBackup> {
    const { opened } = this;
    const backup = opened.get(candidate.snapshot) ?? (await this.open(candidate));
    opened.delete(candidate.snapshot);
    opened.set(candidate.snapshot, backup);
    const report = progress("replaying the log", { clock, logger: loggerOf(this.deps.host) });
    await backup.replayTo(revision, () => report({ revision: backup.last, "last-revision": revision }));
    return backup;
  }

  private async open(candidate: Candidate): Promise<ReplayedBackup> {
    const { archive, host } = this.deps;
    const { snapshot, position, files } = candidate;
    if (this.opened.size === openBackupsMax) await this.close(this.opened.keys().next().value!);
    const saved = `${new Date(files.savedMs).toISOString().slice(0, 19)}Z`;
    const location = escapeControls(archive.location);
    host.error(`Reading the backup of ${saved} (revision ${position.revision}) from ${location}\n`);
    const watch = transferProgress("fetching the snapshot", { clock, logger: loggerOf(host) });
    return ReplayedBackup.open(candidate, archive, watch).catch((error: unknown) => {
      throw error instanceof SnapshotError ? unusableSnapshot(snapshot, error) : error;
    });
  }

  private async close(snapshot: string): Promise<void> {
    await using _ = this.opened.get(snapshot);
    this.opened.delete(snapshot);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    using _ = this.deps.archive;
    for (const snapshot of this.opened.keys()) await this.close(snapshot);
  }
}
