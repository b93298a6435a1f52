/** The order of the answers to keep-alives. If it breaks, a client takes the time of one lease for that of another. */

import { expect, test } from "vitest";
import { Later } from "../../../src/base/async/later.js";
import { nextTurn } from "../../../src/base/async/next-turn.js";
import type { LeaseId } from "../../../src/base/brand.js";
import { limits } from "../../../src/base/limits.js";
import type { ResponseHeader } from "../../../src/core/mvcc/codec.js";
import type { Member } from "../../../src/member/contract.js";
import { keepAliveMethod } from "../../../src/net/api/lease/keep-alives.js";
import { patientCall, patientClient } from "../../support/fakes/callers.js";
import { FakeMemory } from "../../support/fakes/fake-memory.js";
import { requestStream } from "../../support/fakes/request-stream.js";

async function* leases(count: number): AsyncIterable<LeaseId> {
  for (let at = 0; at < count; at++) yield BigInt(at);
}

function after<Value>(ms: number, value: Value): Promise<Value> {
  return new Promise((resolve) => setTimeout(() => resolve(value), ms));
}

/** Renews each lease with `renew`. The client takes the ids of the answered leases; `take` may return a promise for the time when it has room again. */
function answer(
  requests: AsyncIterable<LeaseId>,
  renew: (id: number) => Promise<number>,
  take: (id: number) => Promise<void> | undefined,
  call = patientCall,
  nextRenewals = async (): Promise<void> => {},
): Promise<void> {
  const member = {
    header: () => ({}) as ResponseHeader,
    leases: {
      nextRenewals,
      renew: (id: LeaseId) => {
        const renewed = new Later<number>();
        renew(Number(id)).then(
          (seconds) => renewed.resolve(seconds),
          (error: unknown) => renewed.reject(error),
        );
        return renewed;
      },
    } as Partial<Member["leases"]> as Member["leases"],
  };
  let drained: Promise<void> | undefined;
  const { handle } = keepAliveMethod(member, { voter: true, caller: "nothing" });
  return handle(
    requestStream(requests),
    () => patientClient,
    call,
    {
      write: ({ id }) => {
        drained = take(Number(id));
        return drained === undefined;
      },
      drained: () => drained ?? Promise.resolve(),
    },
    {} as never,
  );
}

async function answered(
  requests: AsyncIterable<LeaseId>,
  renew: (id: number) => Promise<number>,
): Promise<readonly number[]> {
  const given: number[] = [];
  await answer(requests, renew, (id) => void given.push(id));
  return given;
}

test("answers have the order of the requests, however long each takes", async () => {
  const given = await answered(leases(20), (id) => after((id * 7) % 5, 60));
  expect(given).toEqual(Array.from({ length: 20 }, (_, at) => at));
});

test("a stream with a backlog lets the event loop decide when it continues", async () => {
  let renewed = 0;
  const pausedAt: number[] = [];
  const pause = async (): Promise<void> => {
    const before = renewed;
    await nextTurn();
    if (renewed === before) pausedAt.push(before);
  };
  await answer(
    leases(200),
    async () => ++renewed,
    () => undefined,
    patientCall,
    pause,
  );
  expect(pausedAt).toEqual([64, 128, 192]);
});

test("requests run in parallel up to the limit, and not above it", async () => {
  let underWay = 0;
  let most = 0;
  await answered(leases(2 * limits.keepAlivesPerStreamMax), async () => {
    most = Math.max(most, ++underWay);
    await after(2, undefined);
    return underWay--;
  });
  expect(most).toBe(limits.keepAlivesPerStreamMax);
});

test("an answer does not wait for the next request", async () => {
  async function* oneThenSilence(): AsyncIterable<LeaseId> {
    yield 1n;
    await new Promise(() => {});
  }
  const first = new Promise<number>((give) => {
    void answer(
      oneThenSilence(),
      async () => 60,
      (id) => void give(id),
    );
  });
  expect(await first).toBe(1);
});

test("a slow client gets the next answer when it has room, and further requests wait until then", async () => {
  let makeRoom = (): void => {};
  let started = 0;
  const given: number[] = [];
  const count = limits.keepAlivesPerStreamMax + 10;
  const run = answer(
    leases(count),
    async () => {
      started++;
      return 60;
    },
    (id) => {
      given.push(id);
      if (id !== 1) return undefined;
      return new Promise((resolve) => {
        makeRoom = resolve;
      });
    },
  );
  await after(20, undefined);
  expect(given).toEqual([0, 1]);
  expect(started).toBe(limits.keepAlivesPerStreamMax + 2);
  makeRoom();
  await run;
  expect(given).toHaveLength(count);
});

test("the stream ends when a slow client disconnects", async () => {
  const gone = (): Promise<void> => Promise.reject(new Error("client gone"));
  await expect(answer(leases(3), async () => 60, gone)).rejects.toThrow("client gone");
});

test("a failed request ends the stream after all earlier answers, and no later answer is sent", async () => {
  const given: number[] = [];
  const run = answer(
    leases(5),
    async (id) => {
      if (id === 2) throw new Error("the third");
      return after(3 - id, 60);
    },
    (id) => void given.push(id),
  );
  await expect(run).rejects.toThrow("the third");
  await after(5, undefined);
  expect(given).toEqual([0, 1]);
});

test("an answer that cannot be sent ends the stream, and no later answer is sent", async () => {
  const given: number[] = [];
  const run = answer(
    leases(4),
    async () => 60,
    (id) => {
      if (id === 1) throw new Error("no bytes for it");
      given.push(id);
      return undefined;
    },
  );
  await expect(run).rejects.toThrow("no bytes for it");
  await after(5, undefined);
  expect(given).toEqual([0]);
});

test("an error of the request stream ends the answers too", async () => {
  async function* breaking(): AsyncIterable<LeaseId> {
    yield 1n;
    throw new Error("connection lost");
  }
  await expect(answered(breaking(), async () => 60)).rejects.toThrow("connection lost");
});

test("keep-alives that wait for the leader take only the spare memory, and are all answered", async () => {
  const memory = new FakeMemory(2 ** 20);
  const call = memory.call();
  memory.live.heap = 0.65 * 2 ** 20;
  let [waiting, waitingMax, answers] = [0, 0, 0];
  const renew = async (): Promise<number> => {
    waitingMax = Math.max(waitingMax, ++waiting);
    await after(0, undefined);
    waiting--;
    return 5;
  };
  await answer(leases(300), renew, () => void answers++, call);
  expect(waitingMax).toBeLessThan(50);
  expect([answers, memory.budget.usedBytes]).toEqual([300, 0]);
});
