/**
 * Keeps the marks in `<data-dir>/member/times`. A restore makes a new `member`, so no mark outlives its revisions there. If the file is lost,
 * damaged or cannot be written, only times are lost.
 */
import { join } from "node:path";
import type { Logger } from "../../base/logger.js";
import { StoreHistory } from "../../gen/quorate.js";
import { contentOf, readRecord } from "../../server/data-dir/lineage-file.js";
import { replaceFile } from "../../storage/replace-file.js";
import type { SavedTimes } from "./recorder.js";

const caller = "times";

interface TimesRecord {
  readonly timelines: readonly string[];
  readonly marks: readonly (readonly [revision: number, latestMs: number, earliestMs: number | null])[];
  readonly savedMs: number;
}

const pathIn = (dataDir: string): string => join(dataDir, "member", "times");

export function readTimes(dataDir: string, logger: Logger): SavedTimes | undefined {
  try {
    const record = readRecord<TimesRecord>(pathIn(dataDir));
    if (record === undefined) return undefined;
    return {
      timelines: record.timelines.map((text) => StoreHistory.decode(Buffer.from(text, "base64"))),
      marks: record.marks.map(([revision, latestMs, earliestMs]) => ({
        revision,
        latestMs,
        earliestMs: earliestMs ?? undefined,
      })),
      savedMs: record.savedMs,
    };
  } catch (error) {
    logger.warn(caller, "failed to read the times of revisions; starting without them", { error });
    return undefined;
  }
}

/** Never rejects. */
export async function writeTimes(
  dataDir: string,
  { timelines, marks, savedMs }: SavedTimes,
  logger: Logger,
): Promise<void> {
  const record: TimesRecord = {
    timelines: timelines.map((timeline) => StoreHistory.encode(timeline).finish().toBase64()),
    marks: marks.map(({ revision, latestMs, earliestMs }) => [revision, latestMs, earliestMs ?? null]),
    savedMs,
  };
  await replaceFile(pathIn(dataDir), contentOf(record)).catch((error: unknown) =>
    logger.warn(caller, "failed to save the times of revisions", { error }),
  );
}
