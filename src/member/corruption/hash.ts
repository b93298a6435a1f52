/** The hashes that members compare, computed in slices, so that other requests continue. */

import { InOrder } from "../../base/async/in-order.js";
import { inParts, inSteps } from "../../base/async/next-turn.js";
import type { Revision } from "../../base/brand.js";
import { latin1ToBytes, utf8Bytes } from "../../base/bytes.js";
import { sortInSteps } from "../../base/collections/step-sort.js";
import { crc32c } from "../../base/crc32c.js";
import { isStoreError, storeError } from "../../base/etcd/errors.js";
import { otherMember } from "../../core/auth/caller.js";
import { finishedCompactionKey } from "../../core/member/replicated-state.js";
import type { HashResult } from "../../core/mvcc/compaction-hash.js";
import type { HashScope } from "../../core/mvcc/hash-kv.js";
import type { PeerHash, PeerHashRequest } from "../../core/ports/peer-rpcs.js";
import type { PartContext } from "../context.js";
import type { Asker } from "../contract.js";
import type { MemberRequests } from "../requests/requests.js";
import type { StoreKeeper } from "../store/store-keeper.js";

/**
 * Makes the hashes. A pass over millions of keys takes a while, and clients repeat a call that takes long. So passes run one after the
 * other, and a pass ends when its client has left.
 */
export class Hashes {
  private readonly hashes = new InOrder();

  constructor(
    private readonly deps: PartContext<"core"> & {
      readonly keeper: StoreKeeper;
      readonly requests: MemberRequests;
    },
  ) {}

  /**
   * The hash of the keys at a revision, as etcd answers it. `revision` 0 is the current one. For one of the last compacted
   * revisions, this is the hash that the compaction made. Errors: Compacted, FutureRev, Unavailable while the store is being
   * replaced, Canceled if the asker has left.
   */
  async keysAt(revision: Revision, asker: Asker = patientAsker): Promise<HashResult> {
    this.deps.keeper.checkReadable();
    const { compactionHashes } = this.deps.core.state.mvcc;
    return compactionHashes.at(revision) ?? (await this.keysNow(revision, asker));
  }

  /** The hash that the keys have after a restore of the current revision. Errors: Unavailable while the store is being replaced. */
  restoredKeys(): Promise<HashResult> {
    return this.keysNow(0, patientAsker, "restored");
  }

  /** Works like `keysAt`, without the hashes of compactions: from what the store has now. */
  private keysNow(revision: Revision, asker: Asker, scope: HashScope = "stored"): Promise<HashResult> {
    return this.serialized(asker, async (isWanted) => {
      while (true) {
        const result = await tryHashKv(revision, scope, this.deps, isWanted);
        if (result !== undefined) return result;
      }
    });
  }

  /**
   * The hash of the whole store: the keys now, and all leases, members and alarms. Members that have applied the same entries
   * have the same hash. Errors: Unavailable while the store is being replaced, Canceled if the asker has left.
   */
  store(asker: Asker = patientAsker): Promise<number> {
    return this.serialized(asker, (isWanted) => hashStore(this.deps, isWanted));
  }

  /**
   * Answers another member that compares its keys with those of this one. Errors: those of a linearizable read; Unavailable while the
   * store is being replaced.
   */
  async answer(request: PeerHashRequest): Promise<PeerHash> {
    const { core, requests } = this.deps;
    // Afterwards this member has everything that the other one had when it asked.
    if (request.revision > core.state.mvcc.revision) await requests.linearize(otherMember);
    const found = await this.comparable(request);
    const { revision, compactedRevision } = core.state.mvcc;
    return { hash: found?.hash, compactRevision: found?.compactRevision ?? compactedRevision, revision };
  }

  /** Makes no hash that the other member could not compare. */
  private async comparable({ revision, compactRevision }: PeerHashRequest): Promise<HashResult | undefined> {
    const { mvcc } = this.deps.core.state;
    const kept = mvcc.compactionHashes.at(revision);
    if (kept?.isComparable && kept.compactRevision === compactRevision) return kept;
    if (revision > mvcc.revision || mvcc.compactedRevision !== compactRevision) return undefined;
    try {
      const result = await this.keysNow(revision, patientAsker);
      return result.compactRevision === compactRevision ? result : undefined;
    } catch (error) {
      if (isStoreError(error, "Compacted")) return undefined;
      throw error;
    }
  }

  private serialized<Result>(
    asker: Asker,
    make: (isWanted: () => boolean) => Promise<Result>,
  ): Promise<Result> {
    let isWanted = true;
    asker.onCancel(() => {
      isWanted = false;
    });
    return this.hashes.run(() => make(() => isWanted));
  }
}

const patientAsker: Asker = { onCancel: () => {} };

async function hashStore(
  deps: PartContext<"core"> & { readonly keeper: StoreKeeper },
  isWanted: () => boolean,
): Promise<number> {
  while (true) {
    const records = deps.keeper.store.allState();
    const keys = await tryHashKv(0, "stored", deps, isWanted);
    if (keys === undefined) continue;
    let { hash } = keys;
    const { nextStep } = deps.keeper.store;
    // There is a record for each lease.
    const sorted = await inSteps(
      sortInSteps(records, ([a], [b]) => (a < b ? -1 : 1)),
      nextStep,
    );
    for await (const part of inParts(sorted, nextStep)) {
      for (const [key, value] of part) {
        // Leave out what only says how far a compaction is, because members free its space at different times.
        if (key !== finishedCompactionKey) hash = crc32c(latin1ToBytes(value), crc32c(utf8Bytes(key), hash));
      }
    }
    return hash;
  }
}

/**
 * Takes the state of this turn of the event loop. Returns undefined if a compaction or an installed snapshot has changed
 * the revisions meanwhile.
 */
async function tryHashKv(
  revision: Revision,
  scope: HashScope,
  { core, keeper }: PartContext<"core"> & { readonly keeper: StoreKeeper },
  isWanted: () => boolean,
): Promise<HashResult | undefined> {
  if (!isWanted()) throw storeError("Canceled");
  keeper.checkReadable();
  const { mvcc } = core.state;
  const at = revision === 0 ? mvcc.revision : revision;
  if (at > mvcc.revision) throw storeError("FutureRev");
  // As in etcd, nothing exists at a revision below 0, and that is no error.
  if (at > 0 && at < mvcc.compactedRevision) throw storeError("Compacted");
  const { compactedRevision } = mvcc;
  await keeper.flushTo(core.applied);
  if (mvcc.compactedRevision !== compactedRevision) return undefined;
  const hash = mvcc.openHash(at, scope);
  for await (const slice of keeper.store.heads()) {
    if (mvcc.compactedRevision !== compactedRevision) return undefined;
    if (!isWanted()) throw storeError("Canceled");
    if (slice.mainAt(0) > at) break;
    hash.feed(slice.records());
  }
  const unchanged = core.state.mvcc === mvcc && mvcc.compactedRevision === compactedRevision;
  return unchanged ? hash.result() : undefined;
}
