/**
 * A log that has lost its end looks like a shorter one. So each member notes in a file of its own how far it has archived a series:
 *
 *   00-end.SERIES.WRITER   {"backup":"m1-2026-12-19T18-04-05","index":12400,"revision":9120}
 *
 * A marker is replaced atomically, and only after its entries are durable. So no crash leaves it ahead of the log, and a log that ends
 * before it has lost entries. It may lag: one that is stale, missing or unreadable proves nothing, and releases up to 0.7 write none.
 *
 * A copy of live backups must take the markers first, in a pass of their own. Otherwise one can be newer than the copied log.
 */
import { basename } from "node:path";
import type { Index, Revision } from "../../../base/brand.js";
import { concatBytes, utf8Bytes, utf8Text } from "../../../base/bytes.js";
import type { Logger } from "../../../base/logger.js";
import type { Clock } from "../../../core/ports/clock.js";
import { archiveLimits } from "../limits.js";
import { type Archive, readEach } from "./archive.js";
import type { ArchiveWriter, LogWriter } from "./archive-writer.js";
import type { BackupFiles } from "./backup-files.js";
import { streamOf } from "./object-store.js";
import { isUnfinished, isUnreadable } from "./segment-reader.js";

interface LogEnd {
  /** The backup whose log has the entry `index`. */
  readonly backup: string;
  readonly index: Index;
  /** 0 if it is not known. */
  readonly revision: Revision;
}

export interface EndMarker extends LogEnd {
  readonly path: string;
  readonly series: string;
}

export interface EndMarkerDeps {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly logger: Pick<Logger, "warn">;
}

const prefix = "00-end.";

/** Call it before the log is listed, which may grow meanwhile. Errors: those of an archive that is unavailable. */
export async function readEndMarkers(archive: Archive): Promise<EndMarker[]> {
  const { store } = archive;
  const markers = await readEach(await store.list({ prefix }), async (name) => {
    try {
      const end: Partial<LogEnd> | null = JSON.parse(
        utf8Text(concatBytes(await Array.fromAsync(store.get(name)))),
      );
      const { backup = "", index = 0, revision = 0 } = end ?? {};
      return [{ path: archive.pathOf(name), series: name.split(".")[1]!, backup, index, revision }];
    } catch (error) {
      if (error instanceof SyntaxError || isUnfinished(error) || isUnreadable(error)) return [];
      throw error;
    }
  });
  return markers.flat();
}

/** Deletes the markers of backups that were deleted: those of former savers, and of former series. */
export async function removeEndMarkers(archive: Archive, backups: readonly BackupFiles[]): Promise<void> {
  const markers = backups.length > 0 ? await readEndMarkers(archive) : [];
  const stale = markers.filter(({ backup }) => backups.some(({ name }) => name === backup));
  if (stale.length > 0) await archive.store.delete(stale.map(({ path }) => basename(path)));
}

/** Makes each log of `writer` keep its marker: at its first entry, then at most once in `syncMs`, and when it is closed. */
export function withEndMarkers(writer: ArchiveWriter, archive: Archive, deps: EndMarkerDeps): ArchiveWriter {
  return {
    ...writer,
    async openLog(backup, head, memberId) {
      const log = await writer.openLog(backup, head, memberId);
      if (head.origin === undefined) return log;
      const name = `${prefix}${head.origin.series}.${memberId.toString(16)}`;
      const start = { backup, index: head.previous.index, revision: 0 };
      return markedLog(log, start, markerWriter(name, archive, deps), deps);
    },
  };
}

function markedLog(
  log: LogWriter,
  start: LogEnd,
  put: (end: LogEnd) => Promise<void>,
  { clock }: EndMarkerDeps,
): LogWriter {
  let written = start;
  let marked = { index: start.index, atMs: Number.NEGATIVE_INFINITY };
  /** The log is closed after a failure, which another request to that location would only delay. */
  let isWriting = false;
  const mark = async (): Promise<void> => {
    marked = { index: written.index, atMs: clock.monotonicMs() };
    await put(written);
  };
  return {
    sync: () => log.sync(),
    async write(chunk, backlog) {
      isWriting = true;
      const cost = await log.write(chunk, backlog);
      written = { ...written, index: chunk.last.index, revision: chunk.revision || written.revision };
      if (written.index > marked.index && clock.monotonicMs() - marked.atMs >= archiveLimits.syncMs) {
        await log.sync();
        await mark();
      }
      isWriting = false;
      return cost;
    },
    async close() {
      await log.close();
      if (written.index > marked.index && !isWriting) await mark();
    },
  };
}

/** A locked bucket may refuse to overwrite an object. That must not stop the backups. */
function markerWriter(name: string, archive: Archive, { logger }: EndMarkerDeps) {
  let hasFailed = false;
  return async (end: LogEnd): Promise<void> => {
    const content = utf8Bytes(`${JSON.stringify(end)}\n`);
    try {
      await archive.store.put(name, streamOf([content]), content.length);
      hasFailed = false;
    } catch (error) {
      const text = "cannot mark the end of the archived log, so a restore may not notice if it is lost";
      if (!hasFailed) logger.warn("server/backups", text, { error, path: archive.pathOf(name) });
      hasFailed = true;
    }
  };
}
