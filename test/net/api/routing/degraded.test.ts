/** The calls of a degraded member. If this fails, its clients wait or fail although a majority is healthy, or lose events of their watches. */
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { utf8Bytes } from "../../../../src/base/bytes.js";
import { newMessage } from "../../../../src/base/new-message.js";
import { type ServerFlags, startCluster, type TestMember } from "../../../../src/embedded/testing.js";
import * as pb from "../../../../src/gen/etcdserver.js";
import { HealthCheckResponse, HealthCheckResponse_ServingStatus } from "../../../../src/gen/health.js";
import type { CallMetadata } from "../../../../src/http2/client.js";
import { RefusedStatus, type RpcStatus, StatusCode } from "../../../../src/http2/rpc.js";
import { noConnection } from "../../../../src/net/api/routing/clients.js";
import { forwardedPath } from "../../../../src/net/api/routing/forwarded.js";
import type { RunningServer } from "../../../../src/server/embed.js";
import { httpGet } from "../../../support/http-get.js";
import { jsonLines, openPost, postJson } from "../../../support/http-post.js";
import { openChannel } from "../../../support/open-channel.js";
import { eventTexts, RawClient } from "../watch-session.js";
import { takeOverHealth } from "./degrade.js";

const go = { "client-api-version": "3.7" };
const [putPath, rangePath] = ["/etcdserverpb.KV/Put", "/etcdserverpb.KV/Range"];
const putOf = (key: string) =>
  pb.PutRequest.encode(newMessage(pb.PutRequest, { key: utf8Bytes(key) })).finish();
const getOf = (key: string, serializable = false) =>
  pb.RangeRequest.encode(newMessage(pb.RangeRequest, { key: utf8Bytes(key), serializable })).finish();

const serverOf = (member: TestMember): RunningServer =>
  (member as unknown as { server: RunningServer }).server;

/** Counts the reads and writes of clients that `member` begins itself from now on. */
function countRequests(member: TestMember): () => number {
  const { requests } = serverOf(member).member;
  const [linearize, propose] = [vi.spyOn(requests, "linearize"), vi.spyOn(requests, "propose")];
  const callers = () => [
    ...linearize.mock.calls.map(([caller]) => caller),
    ...propose.mock.calls.map(([, , caller]) => caller),
  ];
  return () => callers().filter(({ oneStepCall }) => oneStepCall !== undefined).length;
}

/** Three members. `sick` is a follower, and `channel` leads to it. */
async function start(flags: ServerFlags = {}) {
  const cluster = await startCluster({ clock: "virtual", flags });
  onTestFinished(() => cluster.stop());
  const leader = cluster.leader!;
  const [sick, other] = cluster.members.filter((member) => member !== leader) as [TestMember, TestMember];
  const setHealth = takeOverHealth(serverOf(sick));
  const host = new URL(sick.endpoint).host;
  const channel = await openChannel(host);
  const raw = new RawClient(host);
  onTestFinished(() => {
    channel.close();
    raw.close();
  });
  return {
    ...{ cluster, leader, sick, other, channel, raw, setHealth },
    ids: { leader: serverOf(leader).member.memberId, sick: serverOf(sick).member.memberId },
    lag: () => setHealth("lagging", [serverOf(leader)]),
    call: (path: string, request: Uint8Array, metadata: CallMetadata = {}) =>
      channel.unary(path, request, { timeoutMs: undefined, metadata }),
  };
}

describe("a member that reaches a healthy one", () => {
  test("forwards writes and linearizable reads, also as JSON, and answers the rest itself", async () => {
    const { sick, ids, lag, call, setHealth } = await start();
    lag();
    expect(pb.PutResponse.decode(await call(putPath, putOf("a"))).header?.memberId).toBe(ids.leader);
    const read = pb.RangeResponse.decode(await call(rangePath, getOf("a")));
    expect([read.header?.memberId, read.count]).toEqual([ids.leader, 1n]);
    const { body } = await postJson(`${sick.endpoint}/v3/kv/range`, { key: "YQ==" });
    expect(body).toMatchObject({ header: { member_id: String(ids.leader) }, count: "1" });
    await expect(call(putPath, putOf(""))).rejects.toThrow("etcdserver: key is not provided");

    expect(pb.RangeResponse.decode(await call(rangePath, getOf("a", true))).header?.memberId).toBe(ids.sick);
    const status = pb.StatusResponse.decode(await call("/etcdserverpb.Maintenance/Status", new Uint8Array()));
    expect([status.header?.memberId, status.errors]).toEqual([
      ids.sick,
      ["degraded: it lags behind the leader"],
    ]);

    setHealth(undefined);
    expect(pb.PutResponse.decode(await call(putPath, putOf("b"))).header?.memberId).toBe(ids.sick);
  });

  test("forwards no call twice, also if two members take each other for the healthy one", async () => {
    const { sick, other, call, setHealth } = await start();
    takeOverHealth(serverOf(other))("lagging", [serverOf(sick)]);
    setHealth("lagging", [serverOf(other)]);
    const { header } = pb.PutResponse.decode(await call(putPath, putOf("a"), go));
    expect([header?.memberId, header?.revision]).toEqual([serverOf(other).member.memberId, 2n]);
  });

  test("serves the call itself if the other member is gone", async () => {
    const { other, ids, call, setHealth } = await start();
    setHealth("lagging", [serverOf(other)]);
    await other.kill();
    expect(pb.PutResponse.decode(await call(putPath, putOf("a"))).header?.memberId).toBe(ids.sick);
  });

  test("keeps the caller's user", async () => {
    const { leader, sick, lag, call } = await start({ bcryptCost: 4 });
    const { auth } = leader.client();
    await auth.userAdd("root", { password: "pw" });
    await auth.userGrantRole("root", "root");
    await auth.userAdd("nobody", { password: "pw" });
    await auth.enable();
    lag();
    await sick.client({ auth: { user: "root", password: "pw" } }).kv.put("a", "1");
    await expect(sick.client({ auth: { user: "nobody", password: "pw" } }).kv.put("a", "2")).rejects.toThrow(
      "permission denied",
    );
    await expect(call(putPath, putOf("a"))).rejects.toThrow("user name is empty");
    // Neither a client's own metadata nor the path of forwarded calls makes it somebody else.
    const claim = { "x-client-name": "root" };
    await expect(call(putPath, putOf("a"), claim)).rejects.toThrow("user name is empty");
    const direct = await openChannel(new URL(leader.endpoint).host);
    onTestFinished(() => direct.close());
    const claimed = direct.unary(forwardedPath(putPath), putOf("a"), {
      timeoutMs: undefined,
      metadata: claim,
    });
    await expect(claimed).rejects.toMatchObject({ code: StatusCode.PermissionDenied });
  });

  test("moves open watches without a lost or repeated event, and their stream takes further requests", async () => {
    const { leader, sick, ids, raw, lag } = await start();
    const writer = leader.client();
    const session = raw.watch();
    session.create("k", { rangeEnd: "l" });
    session.create("k1", { watchId: 7n, prevKv: true, filters: [pb.WatchCreateRequest_FilterType.NOPUT] });
    await session.takeMany(2);
    const response = await openPost(`${sick.endpoint}/v3/watch`, '{"create_request":{"key":"azE="}}');
    onTestFinished(() => void response.destroy());
    const lines = jsonLines(response);
    await lines.next();

    const revisions: bigint[] = [];
    const seen: pb.WatchResponse[] = [];
    for (let at = 0; seen.at(-1)?.header?.memberId !== ids.leader; at++) {
      const written = writer.kv.put(`k-${at}`, "");
      if (at === 3) lag();
      revisions.push((await written).header!.revision);
      seen.push(await session.take());
    }
    expect(seen[0]?.header?.memberId).toBe(ids.sick);
    expect(seen.flatMap(({ events }) => events.map(({ kv }) => kv?.modRevision))).toEqual(revisions);
    expect(new Set(seen.map(({ watchId }) => watchId))).toEqual(new Set([0n]));

    session.cancel(0n);
    expect(await session.take()).toMatchObject({ watchId: 0n, canceled: true });
    await writer.kv.put("k1", "old");
    await writer.kv.delete("k1");
    const deleted = await session.take();
    expect([deleted.watchId, eventTexts(deleted).length, String(deleted.events[0]?.prevKv?.value)]).toEqual([
      7n,
      1,
      "old",
    ]);
    expect((await lines.next()).value).toMatchObject({ result: { events: [{ kv: { value: "b2xk" } }] } });
  });

  test("moves a stream of keep-alives, and answers the one that was under way", async () => {
    const { leader, sick, ids, channel, lag } = await start();
    const { ID } = await leader.client().leases.grant(60);
    const renew = vi
      .spyOn(serverOf(sick).member.leases, "renew")
      .mockReturnValue({ settle: () => {} } as never);
    const answers: (readonly unknown[])[] = [];
    const stream = channel.openStream(
      "/etcdserverpb.Lease/LeaseKeepAlive",
      {},
      {
        onMessage: (bytes) => {
          const { header, TTL } = pb.LeaseKeepAliveResponse.decode(bytes);
          answers.push([header?.memberId, TTL]);
        },
        onDrain: () => {},
        onEnd: ({ code }) => answers.push([code]),
      },
    );
    stream.write(pb.LeaseKeepAliveRequest.encode({ ID }).finish());
    await expect.poll(() => renew.mock.calls.length).toBe(1);
    lag();
    await expect.poll(() => answers.length).toBe(1);
    stream.write(pb.LeaseKeepAliveRequest.encode({ ID }).finish());
    stream.end();
    await expect.poll(() => answers).toEqual([[ids.leader, 60n], [ids.leader, 60n], [StatusCode.Ok]]);
  });

  test("forwards a JSON read that was waiting", async () => {
    const { cluster, leader, sick, other, lag } = await start();
    const begun = countRequests(sick);
    cluster.partition([leader, other]);
    const read = postJson(`${sick.endpoint}/v3/kv/range`, { key: "YQ==" });
    await expect.poll(begun).toBe(1);
    cluster.heal();
    lag();
    expect((await read).body).toMatchObject({
      header: { member_id: String(serverOf(leader).member.memberId) },
    });
  });
});

describe("a member that is cut off", () => {
  test("sends clientv3 to its next endpoint, also with a read that waits, but not with a proposed write", async () => {
    const { cluster, leader, sick, other, call, setHealth } = await start();
    const begun = countRequests(leader);
    const setLeaderHealth = takeOverHealth(serverOf(leader));
    const atLeader = await openChannel(new URL(leader.endpoint).host);
    onTestFinished(() => atLeader.close());
    cluster.partition([sick, other]);
    const asGo = { timeoutMs: undefined, metadata: go };
    const proposed = atLeader.unary(putPath, putOf("proposed"), asGo);
    const read = atLeader.unary(rangePath, getOf("a"), asGo);
    await expect.poll(begun).toBe(2);
    await atLeader.unary(rangePath, getOf("a", true), asGo);

    setLeaderHealth("cutOff");
    await expect(read).rejects.toBeInstanceOf(RefusedStatus);
    await expect(atLeader.unary(putPath, putOf("new"), asGo)).rejects.toThrow(noConnection.message);
    cluster.heal();
    setLeaderHealth(undefined);
    await cluster.advance({ seconds: 3 });
    await proposed;
    setHealth(undefined);
    expect(pb.RangeResponse.decode(await call(rangePath, getOf("new"))).count).toBe(0n);
  });

  test("lets clients wait that would fail after a redirect", async () => {
    const { cluster, leader, sick, other, call, setHealth } = await start();
    const begun = countRequests(sick);
    cluster.partition([leader, other]);
    const reads = [call(rangePath, getOf("a"))];
    await expect.poll(begun).toBe(1);
    setHealth("cutOff");
    const json = postJson(`${sick.endpoint}/v3/kv/range`, { key: "YQ==" });
    reads.push(call(rangePath, getOf("a")));
    await expect.poll(begun).toBe(3);
    cluster.heal();
    await cluster.advance({ seconds: 3 });
    await Promise.all(reads);
    expect((await json).status).toBe(200);
  });

  test("ends the watches of clientv3, refuses a new one, and serves it if it comes back", async () => {
    const { raw, channel, setHealth } = await start();
    const [ofGo, ofOthers] = [raw.watch(go), raw.watch()];
    for (const session of [ofGo, ofOthers]) {
      session.create("k");
      await session.take();
    }
    setHealth("cutOff");
    expect((await ofGo.ended).code).toBe(StatusCode.Unavailable);
    ofOthers.create("l");
    expect((await ofOthers.take()).created).toBe(true);

    const open = () =>
      new Promise<RpcStatus | "served">((resolve) => {
        const events = { onMessage: () => resolve("served"), onDrain: () => {}, onEnd: resolve };
        channel.openStream("/etcdserverpb.Watch/Watch", go, events).write(Uint8Array.of(10, 3, 10, 1, 107));
      });
    const [first, second] = await Promise.all([open(), open()]);
    expect([first instanceof RefusedStatus, second]).toEqual([true, "served"]);
  });
});

describe("health checks", () => {
  const checks = async ({ sick, call }: Awaited<ReturnType<typeof start>>) => {
    const statusOf = async (path: string) => (await httpGet(`${sick.endpoint}${path}`)).status;
    const { status } = HealthCheckResponse.decode(
      await call("/grpc.health.v1.Health/Check", new Uint8Array()),
    );
    const grpc = HealthCheckResponse_ServingStatus[status];
    return {
      livez: await statusOf("/livez"),
      health: await statusOf("/health"),
      readyz: await statusOf("/readyz"),
      grpc,
    };
  };

  test("show a degraded member to load balancers, and give nobody a reason to restart all members", async () => {
    const started = await start();
    const { leader, sick, setHealth } = started;
    setHealth("slowDisk", [serverOf(leader)]);
    expect(await checks(started)).toEqual({ livez: 200, health: 200, readyz: 503, grpc: "NOT_SERVING" });
    expect((await httpGet(`${sick.endpoint}/metrics`)).body).toContain(
      'quorate_member_degraded{cause="slow_disk"} 1',
    );
    setHealth("cutOff");
    expect(await checks(started)).toMatchObject({ livez: 200, readyz: 503, grpc: "SERVING" });
  });

  test("and calls stay as they are with --degraded-mitigation=false", async () => {
    const started = await start({ degradedMitigation: false });
    started.lag();
    expect(await checks(started)).toEqual({ livez: 200, health: 200, readyz: 200, grpc: "SERVING" });
    const { header } = pb.PutResponse.decode(await started.call(putPath, putOf("a"), go));
    expect(header?.memberId).toBe(started.ids.sick);
  });
});
