/** Sends a standby what it lacks of the store, at one position in the log. */
import type { EpochMs } from "../../base/brand.js";
import { decodeNumber, revisionKey, scheduledCompactionKey } from "../../core/member/replicated-state.js";
import type { StoreView } from "../../core/ports/revision-store.js";
import { replicatedPrefixes } from "../../core/timelines/incremental-resync.js";
import { decodeReplicationRecord, replicationKey } from "../../core/timelines/record.js";
import { switchoverOf } from "../../core/timelines/role.js";
import { commonPosition, newTimeline } from "../../core/timelines/timelines.js";
import type {
  StandbyTakeRequest,
  StandbyTakeResponse,
  StoreRecord,
  StoreRevision,
} from "../../gen/quorate.js";
import { standbyLimits } from "./limits.js";

const nothing: StandbyTakeResponse = { head: undefined, records: [], revisions: [], isLast: false };

/**
 * `timeMs`: the view has everything that was written until then. `storeBytes`: of the whole store, about. Errors: DamageError.
 */
export async function* missingRecords(
  view: StoreView,
  { history, revision }: Pick<StandbyTakeRequest, "history" | "revision">,
  { timeMs, storeBytes }: { readonly timeMs: EpochMs; readonly storeBytes: number },
): AsyncGenerator<StandbyTakeResponse> {
  const { records, others } = await readRecords(view);
  const { timelines, role } = decodeReplicationRecord(others.get(replicationKey));
  const switchover = switchoverOf(role);
  const own = { timelines: [newTimeline(history)], revision: Number(revision) };
  const compactRevision = decodeNumber(others.get(scheduledCompactionKey), -1);
  // Without this revision, a compaction may have dropped the delete of a key that the standby has.
  const isShared = commonPosition(own, timelines)?.revision === own.revision;
  const hasCommon = isShared && own.revision >= compactRevision;
  const from = hasCommon ? own.revision : 0;
  yield {
    ...nothing,
    head: {
      histories: [...timelines],
      index: BigInt(view.applied.index),
      term: BigInt(view.applied.term),
      timeMs: BigInt(timeMs),
      revision: BigInt(decodeNumber(others.get(revisionKey), 1)),
      compactRevision: BigInt(compactRevision),
      fromRevision: BigInt(from),
      firstPart: 0n,
      isClosed: switchover !== undefined,
      handOverId: switchover?.id ?? "",
      isProvisional: switchover?.isFinal === false,
      wholeBytes: BigInt(hasCommon ? 0 : storeBytes),
    },
  };
  for (let at = 0; at < records.length; at += standbyLimits.partRecords)
    yield { ...nothing, records: records.slice(at, at + standbyLimits.partRecords) };
  let revisions: StoreRevision[] = [];
  let bytes = 0;
  for await (const slice of view.revisions()) {
    if (slice.mainAt(slice.count - 1) <= from) continue;
    for (const { main, sub, tombstone, keyValue } of slice.records()) {
      if (main <= from) continue;
      revisions.push({ main: BigInt(main), sub, tombstone, keyValue });
      bytes += keyValue.length;
      if (bytes < standbyLimits.partBytes) continue;
      yield { ...nothing, revisions };
      revisions = [];
      bytes = 0;
    }
  }
  yield { ...nothing, revisions, isLast: true };
}

/** `records`: those that a standby copies. */
export async function readRecords(
  view: StoreView,
): Promise<{ readonly records: StoreRecord[]; readonly others: ReadonlyMap<string, Uint8Array> }> {
  const records: StoreRecord[] = [];
  const others = new Map<string, Uint8Array>();
  for await (const slice of view.state()) {
    for (const [key, value] of slice) {
      if (replicatedPrefixes.some((prefix) => key.startsWith(prefix))) records.push({ key, value });
      else others.set(key, value);
    }
  }
  return { records, others };
}
