/** Writes backups as immutable objects. A name has the random id of its series and a position, so no write needs a condition. */
import { crc32c } from "../../base/crc32c.js";
import type { Archive } from "./archive.js";
import type { ArchiveWriter, Pace } from "./archive-writer.js";
import { backupName } from "./backup-files.js";
import { headObjectName, segmentObjectName, snapshotObjectName } from "./object-names.js";
import { streamOf } from "./object-store.js";
import { encodeSegmentStart } from "./segment-format.js";

/** Requests cost money: these times give 15 a minute under load, and less than one without. An upload has 6 of the 10 s that may be lost. */
const pace: Pace = {
  writeMs: 4_000,
  writeBytes: 8 * 1024 * 1024,
  idleMs: 70_000,
  listMs: 600_000,
  retryMs: 10_000,
};

export function objectWriter(archive: Archive): ArchiveWriter {
  const { store, codec } = archive;
  const put = async (
    name: string,
    content: AsyncIterable<Uint8Array>,
    sizeBytes: number,
  ): Promise<string> => {
    await store.put(name + codec.ending, codec.encode(content), sizeBytes);
    return archive.pathOf(name + codec.ending);
  };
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
      return await put(name, content, summary.sizeBytes);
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
        async write(chunk) {
          const first = encodeSegmentStart({ ...head, previous });
          const sizeBytes = first.length + chunk.sizeBytes;
          const name = segmentObjectName(backup, { ...start(), summary: { ...chunk, sizeBytes } });
          await put(name, streamOf([first, ...chunk.batches]), sizeBytes);
          previous = chunk.last;
        },
        close: async () => {},
      };
    },
  };
}
