/** The calls of a degraded member. If this fails, its clients wait or fail although a majority is healthy, or lose events of their watches. */
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { Later } from "../../../../src/base/async/later.js";
import { utf8Bytes } from "../../../../src/base/bytes.js";
import { storeError } from "../../../../src/base/etcd/errors.js";
import { newMessage } from "../../../../src/base/protobuf/new-message.js";
import { type ServerFlags, startCluster, type TestMember } from "../../../../src/embedded/testing.js";
import * as pb from "../../../../src/gen/etcdserver.js";
import { HealthCheckResponse, HealthCheckResponse_ServingStatus } from "../../../../src/gen/health.js";
import type { CallMetadata } from "../../../../src/http2/client/client.js";
import { ReadTurns } from "../../../../src/http2/connection/read-turns.js";
import { noConnection, type RpcStatus, StatusCode } from "../../../../src/http2/rpc.js";
import { forwardedPath } from "../../../../src/net/api/routing/forwarded.js";
import { enableRoot } from "../../../support/clients/enable-auth.js";
import { httpGet } from "../../../support/clients/http-get.js";
import { postJson } from "../../../support/clients/http-post.js";
import { openChannel } from "../../../support/clients/open-channel.js";
import { RawClient } from "../../../support/clients/watch-session.js";
import { serverOf, takeOverHealth } from "./degrade.js";

const go = { "client-api-version": "3.7" };
const [putPath, rangePath] = ["/etcdserverpb.KV/Put", "/etcdserverpb.KV/Range"];
const putOf = (key: string) =>
  pb.PutRequest.encode(newMessage(pb.PutRequest, { key: utf8Bytes(key) })).finish();
const getOf = (key: string, serializable = false) =>
  pb.RangeRequest.encode(newMessage(pb.RangeRequest, { key: utf8Bytes(key), serializable })).finish();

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

  test("forwards on a connection that takes turns at the target, so that a flood cannot hold up Raft there", async () => {
    const { lag, call } = await start();
    using take = vi.spyOn(ReadTurns.prototype, "take");
    const takingTurns = () =>
      new Set((take.mock.contexts as ReadTurns[]).filter((reads) => reads.isTimeLimited)).size;
    await call(putPath, putOf("a"));
    expect(takingTurns()).toBe(1);
    lag();
    await call(putPath, putOf("b"));
    expect(takingTurns()).toBe(2);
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

  test("repeats a read whose outcome at the other member is unknown, but no write", async () => {
    const { leader, ids, lag, call } = await start();
    const { requests } = serverOf(leader).member;
    const propose = requests.propose.bind(requests);
    vi.spyOn(requests, "propose").mockImplementationOnce((...args) => {
      const lost = new Later<never>();
      void propose(...args).then(() => lost.reject(storeError("Timeout")));
      return lost;
    });
    vi.spyOn(requests, "linearize").mockImplementationOnce(() => {
      throw storeError("Timeout");
    });
    lag();
    await expect(call(putPath, putOf("a"))).rejects.toThrow("request timed out");
    const { header, kvs } = pb.RangeResponse.decode(await call(rangePath, getOf("a")));
    expect([header?.memberId, kvs[0]?.version]).toEqual([ids.sick, 1n]);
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

  test("serves a call itself whose token has expired only at the other member", async () => {
    const { cluster, leader, sick, ids, lag, call } = await start({ bcryptCost: 4 });
    const { auth } = leader.client();
    await enableRoot(auth, "pw");
    const { body } = await postJson(`${leader.endpoint}/v3/auth/authenticate`, {
      name: "root",
      password: "pw",
    });
    const metadata = { token: (body as { token: string }).token };
    await call(putPath, putOf("a"), metadata);
    lag();
    const use = vi.spyOn(serverOf(sick).member.access.sessions, "use");
    expect(pb.PutResponse.decode(await call(putPath, putOf("a"), metadata)).header?.memberId).toBe(
      ids.leader,
    );
    expect(use).toHaveBeenCalledWith(metadata.token);
    vi.spyOn(serverOf(leader).member.access.sessions, "use").mockReturnValue(undefined);
    expect(pb.PutResponse.decode(await call(putPath, putOf("a"), metadata)).header?.memberId).toBe(ids.sick);
    await expect(call(putPath, putOf("a"), { token: "unknown" })).rejects.toThrow("invalid auth token");

    // The other member may reject it because of a new password that this one has yet to apply.
    const catchUp = vi.spyOn(serverOf(sick).member.requests, "linearize");
    catchUp.mockRejectedValueOnce(new Error("timed out"));
    await expect(call(putPath, putOf("a"), metadata)).rejects.toThrow("invalid auth token");
    catchUp.mockReturnValueOnce(new Promise(() => {}) as never);
    const stuck = expect(call(putPath, putOf("a"), { ...metadata, ...go })).rejects.toThrow(
      "invalid auth token",
    );
    await expect.poll(() => catchUp.mock.calls.length).toBe(2);
    await cluster.advance({ seconds: 1 });
    await stuck;
    catchUp.mockImplementationOnce((async () => void use.mockReturnValue(undefined)) as never);
    await expect(call(putPath, putOf("a"), metadata)).rejects.toThrow("invalid auth token");
  });

  test("keeps its watches in a short lag, old and new", async () => {
    const { leader, ids, raw, lag, call } = await start();
    const old = raw.watch(go);
    old.create("k");
    await old.take();
    lag();
    await call(putPath, putOf("a"));
    const fresh = raw.watch(go);
    fresh.create("k");
    await fresh.take();
    await leader.client().kv.put("k", "");
    for (const session of [old, fresh]) expect((await session.take()).header?.memberId).toBe(ids.sick);
  });

  test.each(["lock/lock", "election/campaign"])(
    "forwards a call of %s that waits for its turn, which keeps its position",
    async (path) => {
      const { cluster, leader, sick, other, ids, lag } = await start();
      const { kv, leases } = leader.client();
      const enter = async ({ endpoint }: TestMember, position: number) => {
        const lease = (await leases.grant(600)).ID;
        const answer = postJson(`${endpoint}/v3/${path}`, { name: "YQ==", lease: String(lease) });
        await expect.poll(async () => (await kv.get("a/", { prefix: true })).count).toBe(BigInt(position));
        return { lease, answer };
      };
      const holder = await enter(leader, 1);
      const [first, second] = [await enter(sick, 2), await enter(other, 3)];
      lag();
      await cluster.advance({ seconds: 3 });
      await leases.revoke(holder.lease);
      expect((await first.answer).body).toMatchObject({ header: { member_id: String(ids.leader) } });
      expect((await kv.get("a/", { prefix: true })).count).toBe(2n);
      await leases.revoke(first.lease);
      expect((await second.answer).status).toBe(200);
    },
  );

  test.each(["the lag is short", "the other member is gone"])(
    "keeps a waiting lock if %s",
    async (reason) => {
      const { cluster, leader, sick, other, ids, setHealth } = await start();
      const { kv, leases } = leader.client();
      const lease = String((await leases.grant(600)).ID);
      await kv.put("a/holder", "");
      const answer = postJson(`${sick.endpoint}/v3/lock/lock`, { name: "YQ==", lease });
      await expect.poll(async () => (await kv.get("a/", { prefix: true })).count).toBe(2n);
      const target = serverOf(other);
      if (reason === "the other member is gone") await other.kill();
      setHealth("lagging", [target]);
      await cluster.advance({ seconds: 1 });
      if (reason === "the lag is short") setHealth(undefined);
      await cluster.advance({ seconds: 2 });
      await kv.delete("a/holder");
      expect((await answer).body).toMatchObject({ header: { member_id: String(ids.sick) } });
    },
  );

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
    await expect(read).rejects.toThrow(noConnection.message);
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
    const reads = [call(rangePath, getOf("a"), { "user-agent": "grpc-python/1.85.1 grpc-c/56.0.0" })];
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

  test("keeps the watches of clientv3 at first, and ends its keep-alives with a status", async () => {
    const { leader, raw, channel, setHealth } = await start();
    const { ID } = await leader.client().leases.grant(60);
    const keepAlive = (metadata: CallMetadata) => {
      const seen: (string | RpcStatus)[] = [];
      const events = {
        onMessage: () => seen.push("renewed"),
        onDrain: () => {},
        onEnd: (end: RpcStatus) => seen.push(end.message),
      };
      const stream = channel.openStream("/etcdserverpb.Lease/LeaseKeepAlive", metadata, events);
      stream.write(pb.LeaseKeepAliveRequest.encode({ ID }).finish());
      return seen;
    };
    const watch = raw.watch(go);
    watch.create("k");
    await watch.take();
    const streams = [keepAlive(go), keepAlive({})];
    await expect.poll(() => streams).toEqual([["renewed"], ["renewed"]]);
    setHealth("cutOff");
    streams.push(keepAlive(go));
    await expect
      .poll(() => streams)
      .toEqual([["renewed", noConnection.message], ["renewed"], [noConnection.message]]);
    for (const session of [watch, raw.watch(go)]) {
      session.create("l");
      expect((await session.take()).created).toBe(true);
    }
    const asked = await raw.watch({ "quorate-redirect": "true" }).ended;
    expect([asked.code, asked.details]).toEqual([StatusCode.Unavailable, noConnection.message]);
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

  test("show a member that cannot serve to load balancers, and give nobody a reason to restart all members", async () => {
    const started = await start();
    started.lag();
    expect(await checks(started)).toEqual({ livez: 200, health: 200, readyz: 503, grpc: "NOT_SERVING" });
    started.setHealth("cutOff");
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
