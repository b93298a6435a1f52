/** Planted bugs that make a member take itself for rolled back after an ordinary fault. */
import type { Index } from "../../../src/base/brand.js";
import type { RaftLog } from "../../../src/core/raft/raft-log.js";
import type { Sabotage } from "./sabotage.js";

export const plantedWatermarkBugs = ["watermark-not-durable", "watermark-of-arriving-snapshot"] as const;

function watermarkAt(indexOf: (log: RaftLog) => Index | undefined): Partial<Sabotage> {
  return {
    parts: ({ watermarks }) => {
      const { log, known } = watermarks as unknown as { log: RaftLog; known: { dataId: string } };
      const get = () => {
        const index = indexOf(log);
        return index && { dataId: known.dataId, index, term: log.term(index) };
      };
      Object.defineProperty(watermarks, "own", { get: () => get() || undefined });
    },
  };
}

export const watermarkSabotages: Readonly<Record<(typeof plantedWatermarkBugs)[number], Partial<Sabotage>>> =
  {
    /** A power failure takes back entries that a quorum of the others has committed. */
    "watermark-not-durable": watermarkAt(({ committed, memory }) =>
      memory.installing ? undefined : committed,
    ),
    /** A crash takes back a snapshot that was not installed yet. */
    "watermark-of-arriving-snapshot": watermarkAt(({ committed, memory }) =>
      Math.min(committed, memory.durableIndex),
    ),
  };
