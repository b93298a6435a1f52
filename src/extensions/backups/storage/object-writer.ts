/** Writes backups as immutable objects. A name has the random id of its series and a position, so no write needs a condition. */
import { crc32c } from "../../../base/crc32c.js";
import type { Clock } from "../../../core/ports/clock.js";
import type { Archive } from "./archive.js";
import type { ArchiveWriter, WriteSchedule } from "./archive-writer.js";
import { backupName } from "./backup-files.js";
import { CompressionChoice, type ObjectCost } from "./compression-choice.js";
import { headObjectName, segmentObjectName, snapshotObjectName } from "./object-names.js";
import { streamOf } from "./object-store.js";
import { encodeSegmentStart } from "./segment-format.js";

/**
 * Requests cost money: these times give 15 objects and 5 end markers a minute under load, and less than one request without. An upload has
 * 6 of the 10 s that may be lost.
 */
const pace: WriteSchedule = {
  writeMs: 4_000,
  writeBytes: 8 * 1024 * 1024,
  idleMs: 70_000,
  listMs: 600_000,
  retryMs: 10_000,
};

type Stopwatch = Pick<Clock, "monotonicMs">;

interface NewObject extends Pick<ObjectCost, "isCompressed" | "contentBytes"> {
  /** The name without the codec's extension. */
  readonly name: string;
  readonly content: AsyncIterable<Uint8Array>;
}

async function put({ store, codec }: Archive, object: NewObject, clock: Stopwatch): Promise<ObjectCost> {
  const { name, content, contentBytes, isCompressed } = object;
  const startedMs = clock.monotonicMs();
  let [codecMs, storedBytes] = [0, 0];
  async function* measured(): AsyncGenerator<Uint8Array> {
    let askedMs = clock.monotonicMs();
    for await (const chunk of codec.encode(content, { isCompressed })) {
      codecMs += clock.monotonicMs() - askedMs;
      storedBytes += chunk.length;
      yield chunk;
      askedMs = clock.monotonicMs();
    }
  }
  await store.put(name + codec.ending, measured(), contentBytes);
  return {
    isCompressed,
    contentBytes,
    storedBytes,
    codecMs,
    storeMs: clock.monotonicMs() - startedMs - codecMs,
  };
}

export function objectWriter(archive: Archive, clock: Stopwatch): ArchiveWriter {
  const { store, codec } = archive;
  const compression = new CompressionChoice();
  /** The backup whose head was stored last. */
  let opened: string | undefined;
  return {
    pace,
    async reserve(member, savedMs, series) {
      const name = backupName(member, savedMs, series);
      return (await archive.backups(savedMs)).some((files) => files.name === name) ? undefined : name;
    },
    async saveSnapshot(backup, content, summary) {
      // Nothing else would say whose snapshot it is, and each restore would have to ask.
      if (opened !== backup) throw new Error(`the log of ${backup} could not be started`);
      const name = snapshotObjectName(backup, { ...summary, fingerprint: codec.fingerprint });
      await put(archive, { name, content, contentBytes: summary.sizeBytes, isCompressed: true }, clock);
      return archive.pathOf(name + codec.ending);
    },
    async openLog(backup, head, memberId) {
      let { previous } = head;
      const start = () => ({ firstIndex: previous.index + 1, writer: memberId.toString(16) });
      // The checksum of an entry would let a reader without the key test guesses at its value.
      const bytes = encodeSegmentStart({ ...head, previous: { ...previous, checksum: undefined } });
      const summary = { last: previous, revision: 0, timeMs: 0, sizeBytes: bytes.length };
      await store.put(
        headObjectName(backup, { ...start(), summary }, crc32c(bytes)),
        streamOf([bytes]),
        bytes.length,
      );
      opened = backup;
      return {
        async write(chunk, backlog) {
          const first = encodeSegmentStart({ ...head, previous });
          const sizeBytes = first.length + chunk.sizeBytes;
          const name = segmentObjectName(backup, { ...start(), summary: { ...chunk, sizeBytes } });
          const isFull = chunk.sizeBytes >= pace.writeBytes;
          const isCompressed = !isFull || compression.compresses(backlog);
          const content = streamOf([first, ...chunk.batches]);
          const cost = await put(archive, { name, content, contentBytes: sizeBytes, isCompressed }, clock);
          if (isFull) compression.note(cost);
          previous = chunk.last;
          return cost;
        },
        sync: async () => {},
        close: async () => {},
      };
    },
  };
}
