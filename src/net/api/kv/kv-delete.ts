/**
 * Deletes on a nearly full disk. A delete first takes space for its tombstones, and a compaction frees nothing before they are flushed.
 * So one whose tombstones would not fit is refused before it enters the log. A delete of one key is never refused.
 */

import type { Later } from "../../../base/async/later.js";
import { isSingleKey, type KeySpan } from "../../../base/collections/key-interval.js";
import type { TxnRequest } from "../../../core/mvcc/requests.js";
import type { Member } from "../../../member/contract.js";
import { shortageError } from "./quota.js";

const shortage =
  "the disk of the data directory has too little free space to delete so many keys at once: delete them in parts, and compact after each part";

/** Calls `propose`, which deletes the keys of `spans`. Errors: ResourceExhausted. */
export function deleteIfFits<Result>(
  member: Pick<Member, "upkeep">,
  spans: readonly KeySpan[],
  propose: () => Later<Result>,
): Later<Result> | Promise<Awaited<Result>> {
  if (spans.length === 0 || (spans.length === 1 && isSingleKey(spans[0]!))) return propose();
  const space = member.upkeep.spaceForDelete(spans);
  if (space === "refused") throw shortageError(shortage, undefined);
  return space === "ample" ? propose() : releaseAfter(propose, space.release);
}

async function releaseAfter<Result>(
  propose: () => Later<Result>,
  release: () => void,
): Promise<Awaited<Result>> {
  try {
    return await propose();
  } finally {
    release();
  }
}

/** Adds the deletes of all branches to `spans`. */
export function deletesIn({ success, failure }: TxnRequest, spans: KeySpan[] = []): readonly KeySpan[] {
  for (const ops of [success, failure]) {
    for (const op of ops) {
      if (op.kind === "deleteRange") spans.push(op.request);
      else if (op.kind === "txn") deletesIn(op.request, spans);
    }
  }
  return spans;
}
