/** The last segment of a Raft log, replayed as at a start. The first byte is the index up to which the store is durable. */
import { DamageError } from "../../../src/base/etcd/errors.js";
import { emptyConfState } from "../../../src/core/raft/types.js";
import { BatchEncoder } from "../../../src/storage/wal/batch-encoder.js";
import {
  crcVarintBytes,
  frameChecksum,
  frameHeaderBytes,
  RecordType,
  readFrame,
} from "../../../src/storage/wal/record.js";
import { LogReplay } from "../../../src/storage/wal/replay.js";
import { segmentRef } from "../../../src/storage/wal/segment-name.js";
import { confState, entry } from "../samples.js";
import { chosenSeed, type FuzzTarget } from "../target.js";

function segment(): Buffer {
  const encoder = new BatchEncoder(0);
  encoder.start(4_096);
  encoder.chainRecord();
  encoder.metadata(Buffer.from("member"));
  encoder.snapshotRecord({ index: 0, term: 0, confState: emptyConfState });
  for (const index of [1, 2, 3]) encoder.entry(entry(index));
  encoder.hardState({ term: 2, vote: 1n, commit: 2 });
  encoder.chainRecord();
  encoder.snapshotRecord({ index: 2, term: 1, confState });
  encoder.entry(entry(3, 2));
  // It spans a sector, which a crash can lose.
  encoder.entry(entry(4, 2, 900));
  return Buffer.concat(encoder.parts());
}

export const target: FuzzTarget = {
  seeds: () => [
    chosenSeed(0, segment()),
    chosenSeed(2, segment()),
    chosenSeed(2, segment().fill(0, 512, 1_024)),
  ],
  repair(input) {
    const bytes = input.subarray(1);
    let chain = 0;
    for (let at = 0, frame = readFrame(bytes, 0); frame.kind === "frame"; frame = readFrame(bytes, at)) {
      if (frame.type !== RecordType.Crc) chain = frameChecksum(bytes, frame, chain);
      // The checksum follows two tags and the type.
      const start = at + frameHeaderBytes + 3;
      for (let group = 0; group < crcVarintBytes; group++)
        bytes[start + group] = ((chain >>> (7 * group)) & 0x7f) | (group < crcVarintBytes - 1 ? 0x80 : 0);
      at = frame.end;
    }
  },
  parse(input) {
    const replay = new LogReplay(input[0] ?? 0);
    replay.read({ ref: segmentRef(0, 0), bytes: input.subarray(1), isLast: true });
    replay.finish();
  },
  errors: [DamageError],
};
