/** If this fails, a backlog of large transactions blocks the event loop for seconds, and the member misses its heartbeats. */
import { expect, test, vi } from "vitest";
import { latin1ToBytes } from "../../src/base/bytes.js";
import { limits } from "../../src/base/limits.js";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { RequestField } from "../../src/core/apply/raft-request.js";
import { FetchAhead } from "../../src/core/member/fetch-ahead.js";
import type { Fetch } from "../../src/core/mvcc/contract.js";
import { ValueGuess } from "../../src/core/mvcc/value-guess.js";
import { Compare, TxnRequest } from "../../src/gen/etcdserver.js";
import { electedCluster } from "../core/lease/core-cluster.js";

test.for([
  { compares: 10, guessed: 5 },
  { compares: limits.sliceKeysMax / 2, guessed: 2 },
  { compares: 2 * limits.sliceKeysMax, guessed: 0 },
])(
  "one turn looks ahead at a bounded number of operations: $compares in each entry",
  ({ compares, guessed }) => {
    const cluster = electedCluster(1);
    const { leader } = cluster;
    const { raft, state, applied } = leader.core;
    const compare = Array(compares).fill(newMessage(Compare, { key: latin1ToBytes("key") }));
    const body = TxnRequest.encode(newMessage(TxnRequest, { compare })).finish();
    for (let at = 0; at < 5; at++) cluster.submit(leader, RequestField.Txn, body);
    cluster.settle();
    vi.spyOn(state.mvcc.log, "fetch").mockReturnValue({ isOver: true, isFull: false } as Fetch);
    using looked = vi.spyOn(ValueGuess.prototype, "txn");
    const ahead = new FetchAhead({ raft, awaited: () => false, state: () => state });
    ahead.missed(applied);
    ahead.advance(applied);
    expect(looked).toHaveBeenCalledTimes(guessed);
  },
);
