/** The failpoint with which etcd's robustness tests stop a member just before it sends events. */
import { afterEach, expect, test } from "vitest";
import { concatBytes } from "../../../src/base/bytes.js";
import { type FailpointAction, failpoints } from "../../../src/base/etcd/failpoint.js";
import { MetricRegistry } from "../../../src/base/etcd/metrics.js";
import type { WatchRequest } from "../../../src/core/mvcc/watch/codec.js";
import { WatchResponse } from "../../../src/gen/etcdserver.js";
import type { BidiMethod, CallContext } from "../../../src/http2/rpc.js";
import type { Member } from "../../../src/member/contract.js";
import { watchMethods } from "../../../src/net/api/watch/watch.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { WatchBench, watchCreate } from "../../core/mvcc/watch/fixture.js";
import { patientCall, servedByVoter } from "../../support/fakes/callers.js";
import { put } from "../../support/fakes/mvcc.js";
import { requestStream } from "../../support/fakes/request-stream.js";

type WatchMethod = BidiMethod<WatchRequest, Uint8Array | readonly Uint8Array[]>;

afterEach(() => {
  failpoints.beforeSendWatchResponse = undefined;
});

/** Opens a stream with a watch of "a". `order` lists its answers and the calls of the failpoint. */
async function watched(failpoint: FailpointAction): Promise<{
  readonly bench: WatchBench;
  readonly order: string[];
  readonly end: () => Promise<void>;
}> {
  const bench = new WatchBench();
  const keys: Partial<Member["keys"]> = { watch: (outlet) => bench.hub.open(outlet) };
  const parts: Partial<Member> = {
    keys: keys as Member["keys"],
    header: (revision = 1) => ({ clusterId: 1n, memberId: 2n, revision, raftTerm: 3 }),
  };
  const options = { progressNotifyMs: 600_000, fragmentBytes: 1 << 20 };
  const deps = { clock: nodeClock, registry: new MetricRegistry(), random: () => 0 };
  const [method] = servedByVoter(watchMethods(parts as Member, options, deps)) as readonly WatchMethod[];
  const order: string[] = [];
  failpoints.beforeSendWatchResponse = (onSleep) => {
    order.push("failpoint");
    return failpoint(onSleep);
  };
  let cancel = (): void => {};
  const call: CallContext = {
    ...patientCall,
    onCancel: (listener) => {
      cancel = listener;
    },
  };
  async function* requests(): AsyncGenerator<WatchRequest> {
    yield { kind: "create", create: watchCreate("a") };
  }
  const sink = {
    write: (answer: Uint8Array | readonly Uint8Array[]) => {
      const { created, events } = WatchResponse.decode(concatBytes([answer].flat()));
      order.push(created ? "created" : `${events.length} event`);
      return true;
    },
    drained: async () => {},
  };
  const over = method!.handle(requestStream(requests()), call, sink);
  await new Promise((resolve) => setImmediate(resolve));
  const end = async (): Promise<void> => {
    cancel();
    await over;
  };
  return { bench, order, end };
}

test("the failpoint beforeSendWatchResponse is reached only before answers with events", async () => {
  const { bench, order, end } = await watched(() => undefined);
  for (const value of ["1", "2"]) {
    bench.store.put(put("a", value));
    bench.settle();
  }
  expect(order).toEqual(["created", "failpoint", "1 event", "failpoint", "1 event"]);
  await end();
});

test("a sleep at beforeSendWatchResponse delays only its stream, and no event is lost", async () => {
  const { promise: held, resolve: release } = Promise.withResolvers<void>();
  const { bench, order, end } = await watched((onSleep) => {
    onSleep?.(held);
    return undefined;
  });
  for (const value of ["1", "2", "3"]) {
    bench.store.put(put("a", value));
    bench.settle();
  }
  expect(order).toEqual(["created", "failpoint", "1 event"]);
  release();
  await new Promise((resolve) => setImmediate(resolve));
  bench.settle();
  expect(order).toEqual(["created", "failpoint", "1 event", "failpoint", "2 event"]);
  await end();
});
