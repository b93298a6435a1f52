/** A watch through the proxy, whose connection to the only member breaks. The cluster has users. */

import { afterAll, beforeAll, expect, test } from "vitest";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { connect, type QuorateClient } from "../../../src/client/index.js";
import { WatchCreateRequest, WatchRequest, WatchResponse } from "../../../src/gen/etcdserver.js";
import type { GrpcChannel } from "../../../src/http2/client/client.js";
import { StatusCode } from "../../../src/http2/rpc.js";
import { type BreakingProxy, startProxy as startWire } from "../../client/breaking-proxy.js";
import { postJson } from "../../support/clients/http-post.js";
import { openChannel } from "../../support/clients/open-channel.js";
import { planCluster, type RunningMember, startMember } from "../../support/processes/cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import type { TempDir } from "../../support/temp-dir.js";
import { type RunningProxy, startProxy } from "./start-proxy.js";

const auth = { user: "root", password: "secret" };

let directory: TempDir;
let member: RunningMember;
let wire: BreakingProxy;
let proxy: RunningProxy;
let root: QuorateClient;
let channel: GrpcChannel;

beforeAll(async () => {
  const planned = await planCluster(1);
  ({ directory } = planned);
  const plan = planned.members[0]!;
  member = startMember(requireOurBinary(), plan, { members: [plan], extraArgs: [] });
  await member.healthy();
  await using first = connect({ endpoints: [member.endpoint] });
  await first.auth.userAdd("root", { password: auth.password });
  await first.auth.roleAdd("root");
  await first.auth.userGrantRole("root", "root");
  await first.auth.enable();
  root = connect({ endpoints: [member.endpoint], auth });
  wire = await startWire(member.endpoint);
  proxy = await startProxy([`--endpoints=${wire.endpoint}`]);
  channel = await openChannel(proxy.endpoint);
});
afterAll(async () => {
  channel?.close();
  await proxy?.process.kill();
  wire?.stop();
  await root?.close();
  await member?.process.kill();
  await directory?.remove();
});

/** Watches `key` with a new token, and resolves after the first event. `seen` gets values, and the code that ends the call. */
async function watch(key: string): Promise<readonly (string | StatusCode)[]> {
  const login = { name: auth.user, password: auth.password };
  const { body } = await postJson(`http://${member.endpoint}/v3/auth/authenticate`, login);
  const { token } = body as { readonly token: string };
  const seen: (string | StatusCode)[] = [];
  const stream = channel.openStream(
    "/etcdserverpb.Watch/Watch",
    { token },
    {
      onMessage(bytes) {
        const { created, canceled, events } = WatchResponse.decode(bytes);
        if (created) seen.push("created");
        if (canceled) seen.push("canceled");
        seen.push(...events.map(({ kv }) => Buffer.from(kv!.value).toString()));
      },
      onDrain: () => {},
      onEnd: ({ code }) => seen.push(code),
    },
  );
  const value = newMessage(WatchCreateRequest, { key: Buffer.from(key) });
  const request = newMessage(WatchRequest, { requestUnion: { $case: "createRequest", value } });
  stream.write(WatchRequest.encode(request).finish());
  await expect.poll(() => seen).toEqual(["created"]);
  await root.kv.put(key, "1");
  await expect.poll(() => seen).toEqual(["created", "1"]);
  return seen;
}

test("it resumes when there is a connection again", async () => {
  const seen = await watch("a");
  wire.cut();
  await root.kv.put("a", "2");
  await expect.poll(() => seen).toEqual(["created", "1", "2"]);
});

test("quorate's client hears of the lost connection, so that it can check for a restore, and misses nothing", async () => {
  await using client = connect({ endpoints: [proxy.endpoint], auth });
  const problems: unknown[] = [];
  const watcher = client.watch("c", { onConnectionChange: (problem) => problems.push(problem?.code) });
  const batches = watcher[Symbol.asyncIterator]();
  await watcher.ready();
  for (const value of ["1", "2"]) {
    if (value === "2") wire.cut();
    await root.kv.put("c", value);
    expect(String((await batches.next()).value?.events[0]?.kv.value)).toBe(value);
  }
  expect([problems[0], problems.at(-1)]).toEqual([StatusCode.Unavailable, undefined]);
});

test("its call ends if its token is no longer valid, so that the client comes with a new one", async () => {
  const seen = await watch("b");
  await root.auth.userChangePassword(auth.user, auth.password);
  wire.cut();
  await expect.poll(() => seen).toEqual(["created", "1", StatusCode.Unavailable]);
});
