/**
 * Fetches the values of entries before they are applied, from the moment that they are in the log. Otherwise each entry would
 * wait for its own read, after its commit and after the read of the entry before it.
 *
 * It decodes each entry a second time, so it runs only while entries need the disk. Nothing but time depends on it. A transaction of more
 * than limits.sliceKeysMax operations is left to its own steps: to decode a backlog of them would take seconds of one turn.
 */
import type { Index } from "../../base/brand.js";
import { StoreError, storeError } from "../../base/etcd/errors.js";
import { limits } from "../../base/limits.js";
import { ProtoError } from "../../base/protobuf/protowire.js";
import type { HasWaitingClient } from "../apply/applier.js";
import { decodeLeaseId } from "../apply/lease-requests.js";
import { decodeRaftRequest, RequestField } from "../apply/raft-request.js";
import { decodeDeleteRangeRequest, decodePutRequest, decodeTxnRequest } from "../mvcc/codec.js";
import { type TxnRequest, withoutPrevKv } from "../mvcc/requests.js";
import { ValueGuess } from "../mvcc/value-guess.js";
import type { RaftNode } from "../raft/node.js";
import { EntryType } from "../raft/types.js";
import type { ReplicatedState } from "./replicated-state.js";

/** It looks so many entries ahead, and stops after so many that needed no disk. */
const entriesMax = 128;

export class FetchAhead {
  /** The last entry that it has looked at. */
  private lookedIndex: Index = 0;
  /** The last entry that needed the disk. */
  private missedIndex: Index = Number.NEGATIVE_INFINITY;
  /** The fetches for entries that are not applied yet. */
  private started: { readonly lastIndex: Index; readonly bytes: number }[] = [];
  /** Operations of transactions that the current `advance` has decoded. */
  private decodedOps = 0;

  constructor(
    private readonly deps: {
      readonly raft: RaftNode;
      readonly awaited: HasWaitingClient;
      readonly state: () => ReplicatedState;
    },
  ) {}

  /** An entry has to wait for the disk. */
  missed(index: Index): void {
    this.missedIndex = Math.max(this.missedIndex, index);
  }

  /** Starts a fetch for the new entries of the log. No snapshot may be installed meanwhile. */
  advance(appliedIndex: Index): void {
    if (appliedIndex >= this.missedIndex + entriesMax) return;
    const { log } = this.deps.raft.state;
    const last = Math.min(log.lastIndex(), appliedIndex + entriesMax);
    this.lookedIndex = Math.max(this.lookedIndex, appliedIndex);
    if (this.lookedIndex >= last) return;
    const { mvcc } = this.deps.state();
    this.started = this.started.filter(({ lastIndex }) => lastIndex > appliedIndex);
    // More would evict what the next entries need.
    if (this.started.reduce((sum, { bytes }) => sum + bytes, 0) > mvcc.log.cacheBytesMax / 4) return;
    const guess = new ValueGuess(mvcc, "entries");
    const { fetch } = guess;
    this.decodedOps = 0;
    while (this.lookedIndex < last && !guess.isFull && this.decodedOps < limits.sliceKeysMax) {
      const { type, data } = log.entry(++this.lookedIndex);
      if (type === EntryType.Normal && data.length > 0) this.look(data, guess);
    }
    if (fetch.isOver) return;
    this.missed(this.lookedIndex);
    this.started.push({ lastIndex: this.lookedIndex, bytes: fetch.bytes });
    fetch.whenOver(() => {});
  }

  private look(data: Uint8Array, guess: ValueGuess): void {
    try {
      const { id, field, body } = decodeRaftRequest(data);
      const isAwaited = this.deps.awaited(id);
      if (field === RequestField.Txn) guess.txn(this.decodeShortTxn(body), isAwaited);
      else if (field === RequestField.Put) guess.put(decodePutRequest(body));
      else if (field === RequestField.DeleteRange) {
        const request = decodeDeleteRangeRequest(body);
        guess.deleteRange(isAwaited ? request : withoutPrevKv(request));
      } else if (field === RequestField.LeaseRevoke) {
        const lease = this.deps.state().leases.find(decodeLeaseId(body));
        if (lease !== undefined && lease.keyCount <= limits.txnKeysAtOnceMax)
          for (const key of this.deps.state().mvcc.keysOf(lease.id)) guess.deleteKey(key);
      }
    } catch (error) {
      // The entry is too long for a guess, or is refused when it is applied.
      if (!(error instanceof ProtoError || error instanceof StoreError)) throw error;
    }
  }

  private decodeShortTxn(body: Uint8Array): TxnRequest {
    const opsMax = this.decodedOps + limits.sliceKeysMax;
    return decodeTxnRequest(body, undefined, () => {
      if (++this.decodedOps > opsMax) throw storeError("TooManyOps");
    });
  }
}
