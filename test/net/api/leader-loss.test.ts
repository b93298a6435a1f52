/**
 * A client that sends "hasleader" must not stay on a member that is cut off, and must not be disconnected too early.
 */
import { expect, test } from "vitest";
import { storeError } from "../../../src/base/etcd/errors.js";
import type { Clock } from "../../../src/core/ports/clock.js";
import type { CallContext } from "../../../src/http2/rpc.js";
import type { Member } from "../../../src/member/contract.js";
import { LeaderLoss } from "../../../src/net/api/leader-loss.js";
import { patientCall } from "../../support/fakes/callers.js";

class Bench {
  readonly cluster = { leader: 1n };
  look: (() => void) | undefined;
  readonly loss: LeaderLoss;

  constructor() {
    const clock: Clock = {
      nowMs: () => 0,
      monotonicMs: () => 0,
      every: (intervalMs, fire) => {
        expect(intervalMs).toBe(1_000);
        this.look = fire;
        return () => {
          this.look = undefined;
        };
      },
      after: () => () => {},
    };
    this.loss = new LeaderLoss(
      { electionMs: 1_000 },
      { member: { cluster: this.cluster as Member["cluster"] }, clock },
    );
  }
}

function callThat(wants: boolean): { readonly call: CallContext; readonly causes: unknown[] } {
  const causes: unknown[] = [];
  const metadata = (key: string) => (wants && key === "hasleader" ? "true" : undefined);
  return { call: { ...patientCall, metadata, abort: (cause) => causes.push(cause) }, causes };
}

test("a stream ends at the third check without a leader", () => {
  const bench = new Bench();
  const { call, causes } = callThat(true);
  void bench.loss.watch(call, new Promise(() => {}));
  const look = (leader: bigint): void => {
    bench.cluster.leader = leader;
    bench.look?.();
  };
  // A leader that is back in time resets the count.
  for (const leader of [0n, 0n, 2n, 0n, 0n]) look(leader);
  expect(causes).toEqual([]);
  look(0n);
  expect(causes).toEqual([storeError("NoLeader")]);
});

test("the checks stop when the last stream has ended", async () => {
  const bench = new Bench();
  const { promise: handled, resolve: end } = Promise.withResolvers<void>();
  const failed = bench.loss.watch(callThat(true).call, Promise.reject(new Error("a failed handler")));
  const watched = bench.loss.watch(callThat(true).call, handled);
  await expect(failed).rejects.toThrow("a failed handler");
  expect(bench.look).toBeDefined();
  end();
  await watched;
  expect(bench.look).toBeUndefined();
});

test("the stream of a client that does not want a leader is not watched", () => {
  const bench = new Bench();
  void bench.loss.watch(callThat(false).call, new Promise(() => {}));
  expect(bench.look).toBeUndefined();
});
