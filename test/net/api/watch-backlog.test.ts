/**
 * The Watch service with a client that does not read. If this fails, the memory for such clients grows without limit.
 */
import { expect, test } from "vitest";
import { concatBytes } from "../../../src/base/bytes.js";
import { MetricRegistry } from "../../../src/base/etcd/metrics.js";
import type { WatchRequest } from "../../../src/core/mvcc/watch/codec.js";
import { WatchResponse } from "../../../src/gen/etcdserver.js";
import type { BidiMethod } from "../../../src/http2/rpc.js";
import type { Member } from "../../../src/member/contract.js";
import { watchMethods } from "../../../src/net/api/watch/watch.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { WatchBench, watchCreate } from "../../core/mvcc/watch/fixture.js";
import { patientCall, servedByVoter } from "../../support/fakes/callers.js";
import { put } from "../../support/fakes/mvcc.js";
import { requestStream } from "../../support/fakes/request-stream.js";

const create = (key: string, rangeEnd = ""): WatchRequest => ({
  kind: "create",
  create: watchCreate(key, { rangeEnd }),
});

/**
 * Opens one call of the service. `written` holds its answers, `room` is the number of further answers that fit, and
 * `waits` counts how often the service waited for room.
 */
function call(bench: WatchBench) {
  const member = {
    header: (revision = bench.store.revision) => ({ clusterId: 1n, memberId: 2n, revision, raftTerm: 3 }),
    keys: { watch: (outlet: Parameters<typeof bench.hub.open>[0]) => bench.hub.open(outlet) },
  } as unknown as Member;
  const deps = { clock: nodeClock, registry: new MetricRegistry(), random: () => 0 };
  const options = { progressNotifyMs: 60_000, fragmentBytes: 1 << 20 };
  const [method] = servedByVoter(watchMethods(member, options, deps));
  const written: WatchResponse[] = [];
  const state = { room: Number.POSITIVE_INFINITY, drain: () => {}, waits: 0 };
  const sink = {
    write: (parts: Uint8Array | readonly Uint8Array[]) => {
      written.push(WatchResponse.decode(concatBytes([parts].flat())));
      return --state.room > 0;
    },
    drained: () => {
      state.waits++;
      return new Promise<void>((resolve) => {
        state.drain = () => {
          state.room = Number.POSITIVE_INFINITY;
          resolve();
        };
      });
    },
  };
  const requests: WatchRequest[] = [];
  let wake = (): void => {};
  async function* incoming(): AsyncIterable<WatchRequest> {
    for (;;) {
      const next = requests.shift();
      if (next !== undefined) yield next;
      else
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
    }
  }
  const { handle } = method as BidiMethod<WatchRequest, Uint8Array | readonly Uint8Array[]>;
  void handle(requestStream(incoming()), patientCall, sink);
  const ask = async (request: WatchRequest): Promise<void> => {
    requests.push(request);
    wake();
    await new Promise((resolve) => setImmediate(resolve));
  };
  return { written, state, ask };
}

test.each([
  ["a watch was created", create("b")],
  ["a watch was refused", create("b", "a")],
  ["a watch was canceled", { kind: "cancel", watchId: 1 }],
] as const)(
  "no event is sent after the answer that %s, if that answer has filled the stream",
  async (_what, request) => {
    const bench = new WatchBench();
    const { written, state, ask } = call(bench);
    await ask(create("a"));
    await ask(create("a"));
    state.room = 1;
    await ask(request as WatchRequest);
    expect(written).toHaveLength(3);
    bench.store.put(put("a", "1"));
    bench.settle();
    expect(written).toHaveLength(3);
    state.drain();
    await new Promise((resolve) => setImmediate(resolve));
    bench.settle();
    const received = written.slice(3).map(({ watchId, events }) => `${watchId}: ${events.length}`);
    expect(received.sort()).toEqual(request.kind === "cancel" ? ["0: 1"] : ["0: 1", "1: 1"]);
  },
);

test("a stream with a slow client registers only one wait for room, however many answers it writes", async () => {
  const { state, ask } = call(new WatchBench());
  state.room = 1;
  for (const key of ["a", "b", "c"]) await ask(create(key));
  expect(state.waits).toBe(1);
  state.drain();
  await new Promise((resolve) => setImmediate(resolve));
  state.room = 1;
  await ask(create("d"));
  expect(state.waits).toBe(2);
});
