/** Several watches opened at once: each gets its own events, whatever stands between the client and the members. */

import { expect, test } from "vitest";
import { type Random, seededRandom } from "../../src/base/prng.js";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { connect, type Watcher } from "../../src/client/index.js";
import { ResponseHeader, type WatchRequest, WatchResponse } from "../../src/gen/etcdserver.js";
import { Event, KeyValue } from "../../src/gen/kv.js";
import { FakeConnection, watchesOn } from "./fake-connection.js";
import { etcdVersion, startEtcd, startEtcdProxy } from "./real-etcd.js";

async function firstKeyOf(watcher: Watcher): Promise<string> {
  for await (const { events } of watcher) return Buffer.from(events[0]!.kv.key).toString();
  return "";
}

/** Answers like etcd's grpc-proxy: refusals at once, and everything else in a random order. */
function proxyInDisorder(random: Random) {
  const ready: Partial<WatchResponse>[] = [];
  const keyOf = new Map<bigint, Uint8Array>();
  let nextId = 0n;
  const refusal = {
    created: true,
    canceled: true,
    watchId: -1n,
    cancelReason: "no",
    header: newMessage(ResponseHeader),
  };
  const connection = new FakeConnection<WatchRequest, WatchResponse>((_, { requestUnion }) => {
    if (requestUnion?.$case === "cancelRequest") keyOf.delete(requestUnion.value.watchId);
    if (requestUnion?.$case !== "createRequest") return;
    const { key } = requestUnion.value;
    if (Buffer.from(key).toString().startsWith("secret")) queueMicrotask(() => answer(refusal));
    else {
      keyOf.set(nextId, key);
      ready.push({ created: true, watchId: nextId++, header: newMessage(ResponseHeader, { revision: 1n }) });
    }
  });
  const answer = (response: Partial<WatchResponse>): void =>
    connection.latest.answer(newMessage(WatchResponse, response));
  return {
    connection,
    async settle(): Promise<void> {
      for (let quiet = 0; quiet < 3; quiet++) {
        await new Promise((resolve) => setImmediate(resolve));
        const [next] = ready.splice(random.below(Math.max(1, ready.length)), 1);
        if (next === undefined) continue;
        answer(next);
        quiet = -1;
      }
    },
    putAll(): void {
      const header = newMessage(ResponseHeader, { revision: 2n });
      for (const [watchId, key] of keyOf) {
        const kv = newMessage(KeyValue, { key, modRevision: 2n });
        answer({ watchId, header, events: [newMessage(Event, { kv })] });
      }
    },
  };
}

test("behind a proxy that answers in any order, each watch gets its own events or its own refusal", async () => {
  for (let seed = 1; seed <= 200; seed++) {
    const random = seededRandom(seed);
    const proxy = proxyInDisorder(random);
    const watches = watchesOn(proxy.connection);
    const keys = Array.from({ length: 6 }, (_, at) => `${random.fraction() < 0.2 ? "secret" : "open"}${at}`);
    const firsts = Promise.all(keys.map((key) => firstKeyOf(watches.watch(key)).catch(() => "refused")));
    await proxy.settle();
    proxy.putAll();
    expect(await firsts).toEqual(keys.map((key) => (key.startsWith("open") ? key : "refused")));
  }
});

test.skipIf(etcdVersion === undefined)("behind etcd's own grpc-proxy too", async () => {
  await using etcd = await startEtcd();
  await using proxy = await startEtcdProxy(etcd.endpoint);
  await using client = connect({ endpoints: [proxy.endpoint] });
  const keys = Array.from({ length: 200 }, (_, at) => `key${at}`);
  const watchers = keys.map((key) => client.watch(key));
  const refused = client.watch("key", { startRevision: -1 });
  await expect(refused.ready()).rejects.toThrow("required revision has been compacted");
  await Promise.all(watchers.map((watcher) => watcher.ready()));
  await Promise.all(keys.map((key) => client.kv.put(key, "")));
  expect(await Promise.all(watchers.map(firstKeyOf))).toEqual(keys);
});
