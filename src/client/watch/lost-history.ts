/** How a watch ends where a restore, a forced start or a failover may have lost writes. */
import type { ResponseHeader } from "../../gen/etcdserver.js";
import { GrpcCode, WatchCanceledError } from "../errors.js";

/**
 * The gap at which a member has ended a watch: no write has a revision between `last` and `next`, and the watch has missed no event.
 * Undefined after a compaction, where the header has no revision, or that of the store.
 */
export function gapIn(end: {
  readonly header?: ResponseHeader | undefined;
  readonly compactRevision?: bigint | undefined;
}): { readonly last: bigint; readonly next: bigint } | undefined {
  const [last, next] = [end.header?.revision ?? 0n, end.compactRevision ?? 0n];
  return 0n < last && last + 1n < next ? { last, next } : undefined;
}

/** The error for a lost history. The program must read its keys again, as after a compaction. */
export function historyLost(text: string, header: ResponseHeader): WatchCanceledError {
  return new WatchCanceledError(GrpcCode.OutOfRange, text, header.revision + 1n, header, "");
}
