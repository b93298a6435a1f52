/** How much history the store has, and where the recent part of it begins. */
import { Gaps } from "../../../src/core/mvcc/gaps.js";
import { gapsIn } from "../../../src/core/timelines/timelines.js";
import { toBase64 } from "../api/bytes.js";
import { call } from "../api/gateway.js";

export interface HistoryExtent {
  readonly newest: number;
  /** Older revisions cannot be read. */
  readonly compacted: number;
  /** Revisions that failovers have skipped. They are no changes. */
  readonly gaps: Gaps;
  /** The size of older values and deleted keys. */
  readonly bytes: number;
  /** The revision of up to an hour ago; undefined if this member has only just started. */
  readonly recent: RevisionAt | undefined;
}

interface RevisionAt {
  readonly atMs: number;
  readonly revision: number;
}

/** The newest revision at times of the last hour, the oldest first. It begins with the start of this member. */
export async function loadRevisionTimes(signal: AbortSignal): Promise<readonly RevisionAt[]> {
  return (await fetch("load", { signal })).json() as Promise<readonly RevisionAt[]>;
}

/** Errors: GatewayError. */
export async function loadHistoryExtent(signal: AbortSignal): Promise<HistoryExtent> {
  const [{ header, total }, metrics, samples, gaps] = await Promise.all([
    call<{ header: { revision: string }; total?: { history_bytes?: string } }>(
      "keys/list",
      { delimiter: toBase64(Uint8Array.of(0)), limit: 1, deleted: true },
      { signal },
    ),
    fetch("/metrics", { signal }).then((answer) => answer.text()),
    loadRevisionTimes(signal),
    loadGaps(signal),
  ]);
  const compacted = /^etcd_debugging_mvcc_compact_revision (\S+)$/m.exec(metrics)?.[1];
  return {
    newest: Number(header.revision),
    compacted: Math.max(0, Number(compacted ?? 0)),
    gaps,
    bytes: Number(total?.history_bytes ?? 0),
    recent: samples[0],
  };
}

async function loadGaps(signal: AbortSignal): Promise<Gaps> {
  type Listed = { readonly id: string; readonly last_revision?: string; readonly first_revision?: string };
  const { histories = [] } = await call<{ histories?: readonly Listed[] }>("standby/status", {}, { signal });
  const timelines = histories.map(({ id, last_revision = "0", first_revision = "0" }) => ({
    id,
    lastRevision: BigInt(last_revision),
    firstRevision: BigInt(first_revision),
    endedMs: 0n,
  }));
  return new Gaps(gapsIn(timelines));
}
