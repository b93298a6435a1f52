/** If this fails, a disconnected client keeps its place in the queue, and all others wait until its lease ends. */

import { expect, test } from "vitest";
import { Later } from "../../../../src/base/async/later.js";
import type { LeaseId } from "../../../../src/base/brand.js";
import { storeError } from "../../../../src/base/etcd/errors.js";
import { newMessage } from "../../../../src/base/protobuf/new-message.js";
import { RequestField } from "../../../../src/core/apply/raft-request.js";
import type { ApplyResult } from "../../../../src/core/apply/result.js";
import type { Caller } from "../../../../src/core/auth/caller.js";
import { decodeTxnRequest } from "../../../../src/core/mvcc/codec.js";
import { CampaignRequest } from "../../../../src/gen/election.js";
import { LockRequest } from "../../../../src/gen/lock.js";
import type { Member } from "../../../../src/member/contract.js";
import { electionMethods } from "../../../../src/net/api/locks/election.js";
import { lockMethods } from "../../../../src/net/api/locks/lock.js";
import type { UnaryService } from "../../../../src/net/api/service.js";
import { patientCall, patientClient, sameCaller } from "../../../support/fakes/callers.js";
import { freshStore, put, range } from "../../../support/fakes/mvcc.js";
import type { StoreAtOnce } from "../../../support/fakes/store-at-once.js";

/** A member that refuses every request whose caller has stopped waiting, as one without a leader does. */
class StrictMember {
  nowMs = 0;
  /** Changes of users that hit a request of the member itself. */
  userChanges = 0;
  readonly store: StoreAtOnce;
  /** Resolves when a request waits until another key is deleted. */
  readonly waits: Promise<void>;
  readonly member: Member;

  constructor(lease: LeaseId) {
    const { store, leases } = freshStore();
    leases.grant(lease);
    this.store = store;
    const { promise, resolve: waiting } = Promise.withResolvers<void>();
    this.waits = promise;
    const watch = () => {
      waiting();
      return { create: () => ({}), cancel: () => false, *close() {} };
    };
    const parts = {
      upkeep: { shortage: () => undefined },
      requests: { propose: this.propose.bind(this) },
      keys: {
        openRange: store.openRange.bind(store),
        names: () => store,
        watch,
        spaceLeftBytes: Number.POSITIVE_INFINITY,
      },
    };
    this.member = parts as unknown as Member;
  }

  private propose(field: number, body: Uint8Array, { untilMs, identity }: Caller): Later<ApplyResult> {
    expect(field).toBe(RequestField.Txn);
    if (identity.kind === "server" && this.userChanges-- > 0) return refused("AuthOldRevision");
    if (untilMs > this.nowMs) return Later.of({ kind: "txn", txn: this.store.txn(decodeTxnRequest(body)) });
    return refused("Timeout");
  }
}

function refused(code: "AuthOldRevision" | "Timeout"): Later<ApplyResult> {
  const answer = new Later<ApplyResult>();
  answer.reject(storeError(code));
  return answer;
}

// biome-ignore lint/suspicious/noExplicitAny: carries the messages of either method.
type AnyUnary = UnaryService<any, any>;

const lease = 7n;

test.each([
  ["lock", lockMethods, newMessage(LockRequest, { name: Buffer.from("queue"), lease })],
  ["election", electionMethods, newMessage(CampaignRequest, { name: Buffer.from("queue"), lease })],
] as const)(
  "%s: the key of a waiting client is deleted even if the client's deadline has passed, and users change",
  async (_name, methodsOf, request) => {
    const bench = new StrictMember(lease);
    const { store } = bench;
    store.put(put("queue/1", "the holder"));
    const [method] = methodsOf(bench.member, { ttlSecondsMin: 1 });
    const cancelListeners: (() => void)[] = [];
    const onCancel = (listener: () => void): void => void cancelListeners.push(listener);
    const caller = { ...patientClient, untilMs: 1_000 };
    const answer = (method as AnyUnary).handle(request, caller, { ...patientCall, onCancel }, sameCaller);
    await bench.waits;
    expect(store.range(range("queue/", "queue0")).count).toBe(2);
    bench.nowMs = caller.untilMs;
    bench.userChanges = 1;
    for (const listener of cancelListeners) listener();
    await expect(answer).rejects.toMatchObject({ message: "context canceled" });
    expect(store.range(range("queue/", "queue0")).count).toBe(1);
  },
);
