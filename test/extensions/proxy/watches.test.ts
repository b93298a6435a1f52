/** Equal watches of many clients share one at the member, and no client notices: not by an event, nor by its order. */

import { afterAll, beforeAll, expect, test } from "vitest";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { connect, type QuorateClient, type Watcher } from "../../../src/client/index.js";
import { WatchCreateRequest, WatchRequest, WatchResponse } from "../../../src/gen/etcdserver.js";
import { httpGet } from "../../support/clients/http-get.js";
import { openChannel } from "../../support/clients/open-channel.js";
import { planCluster, type RunningMember, startMember } from "../../support/processes/cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import type { TempDir } from "../../support/temp-dir.js";
import { type RunningProxy, startProxy } from "./start-proxy.js";

const clientCount = 10;

let directory: TempDir;
let member: RunningMember;
let proxy: RunningProxy;
let restart: () => Promise<void>;
/** Each client has its own connection to the proxy. */
let clients: readonly QuorateClient[];

beforeAll(async () => {
  const planned = await planCluster(1);
  ({ directory } = planned);
  const plan = planned.members[0]!;
  const start = (): RunningMember =>
    startMember(requireOurBinary(), plan, { members: [plan], extraArgs: [] });
  member = start();
  await member.healthy();
  restart = async () => {
    await member.process.kill();
    member = start();
    await member.healthy();
  };
  proxy = await startProxy([`--endpoints=${member.endpoint}`]);
  clients = Array.from({ length: clientCount }, () => connect({ endpoints: [proxy.endpoint] }));
});
afterAll(async () => {
  await Promise.all(clients.map((client) => client.close()));
  await proxy?.process.kill();
  await member?.process.kill();
  await directory?.remove();
});

/** Reads until the value "end". */
async function valuesOf(watcher: Watcher): Promise<string[]> {
  const values: string[] = [];
  for await (const { events } of watcher) {
    values.push(...events.map(({ kv }) => Buffer.from(kv.value).toString()));
    if (values.at(-1) === "end") break;
  }
  return values;
}

async function metric(url: string, name: string): Promise<number> {
  const { body } = await httpGet(url);
  return Number(new RegExp(`^${name} (\\S+)$`, "m").exec(body)?.[1]);
}

async function write(from: number, to: number): Promise<void> {
  for (let value = from; value < to; value++) await clients[0]!.kv.put("shared/key", String(value));
}

test("every client gets each event once and in order, also from before it came and over a restart of the member", async () => {
  const { header } = await clients[0]!.kv.put("shared/key", "0");
  const startRevision = header!.revision;
  const reads: Promise<string[]>[] = [];
  const writes = write(1, 60);
  for (const client of clients) {
    const watcher = client.watch("shared/", { prefix: true, startRevision });
    reads.push(valuesOf(watcher));
    await watcher.ready();
  }
  await writes;
  const atMember = () => metric(`http://${proxy.endpoint}/metrics`, "etcd_debugging_mvcc_watcher_total");
  await expect.poll(atMember).toBe(1);
  expect(
    await metric(`http://${proxy.endpoint}/proxy/metrics`, "etcd_grpc_proxy_watchers_coalescing_total"),
  ).toBe(clientCount - 1);
  await restart();
  await write(60, 100);
  await clients[0]!.kv.put("shared/key", "end");
  const expected = [...Array.from({ length: 100 }, (_, value) => String(value)), "end"];
  for (const values of await Promise.all(reads)) expect(values).toEqual(expected);
});

test("each of 200 watches that a client opens at once gets its own events", async () => {
  const [client] = clients;
  const keys = Array.from({ length: 200 }, (_, at) => `own/${at}`);
  const watchers = keys.map((key) => client!.watch(key));
  await Promise.all(watchers.map((watcher) => watcher.ready()));
  await Promise.all(keys.map((key) => client!.kv.put(key, "end")));
  for (const [at, watcher] of watchers.entries()) {
    const next = await watcher[Symbol.asyncIterator]().next();
    expect(Buffer.from(next.value!.events[0]!.kv.key).toString()).toBe(keys[at]);
  }
});

test("a client that does not read keeps no other from its events, and gets them all later", async () => {
  const slow = await openChannel(proxy.endpoint);
  const watcher = clients[1]!.watch("big");
  const reading = valuesOf(watcher);
  await watcher.ready();
  // Our client's request, so that both can share a watch.
  const value = newMessage(WatchCreateRequest, {
    key: Buffer.from("big"),
    progressNotify: true,
    fragment: true,
  });
  const revisions: bigint[] = [];
  const { promise: isCreated, resolve: created } = Promise.withResolvers<void>();
  const { promise: isComplete, resolve: complete } = Promise.withResolvers<void>();
  const count = 20;
  const stream = slow.openStream(
    "/etcdserverpb.Watch/Watch",
    {},
    {
      onMessage: (bytes) => {
        const response = WatchResponse.decode(bytes);
        if (response.created) created();
        revisions.push(...response.events.map(({ kv }) => kv!.modRevision));
        if (revisions.length === count + 1) complete();
      },
      onDrain: () => {},
      onEnd: () => {},
    },
  );
  stream.write(
    WatchRequest.encode(
      newMessage(WatchRequest, { requestUnion: { $case: "createRequest", value } }),
    ).finish(),
  );
  await isCreated;
  stream.pause();
  // More than the window of the stream and the buffers of the sockets hold.
  const large = "x".repeat(500_000);
  for (let at = 0; at < count; at++) await clients[0]!.kv.put("big", large);
  await clients[0]!.kv.put("big", "end");
  expect(await reading).toHaveLength(count + 1);
  expect(revisions.length).toBeLessThan(count);
  stream.resume();
  await isComplete;
  expect(revisions).toEqual(revisions.map((_, at) => revisions[0]! + BigInt(at)));
  slow.close();
});
