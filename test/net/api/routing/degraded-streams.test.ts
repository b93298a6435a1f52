/** The streams of a degraded member. If this fails, a lock stays without a holder, or a client loses a watch that it keeps with etcd. */
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { type ServerFlags, startCluster, type TestMember } from "../../../../src/embedded/testing.js";
import * as pb from "../../../../src/gen/etcdserver.js";
import type { CallMetadata } from "../../../../src/http2/client/client.js";
import { noConnection, type RpcStatus, StatusCode } from "../../../../src/http2/rpc.js";
import { enableRoot } from "../../../support/clients/enable-auth.js";
import { postJson } from "../../../support/clients/http-post.js";
import { openChannel } from "../../../support/clients/open-channel.js";
import { RawClient, type WatchSession } from "../../../support/clients/watch-session.js";
import { serverOf, takeOverHealth } from "./degrade.js";

const go = { "client-api-version": "3.7" };
const idOf = (member: TestMember) => serverOf(member).member.memberId;

/** Three members. `sick` is a follower, and has the streams. */
async function start(flags: ServerFlags = {}) {
  const cluster = await startCluster({ clock: "virtual", flags });
  onTestFinished(() => cluster.stop());
  const leader = cluster.leader!;
  const [sick, other] = cluster.members.filter((member) => member !== leader) as [TestMember, TestMember];
  const setHealth = takeOverHealth(serverOf(sick));
  const host = new URL(sick.endpoint).host;
  const [channel, raw] = [await openChannel(host), new RawClient(host)];
  onTestFinished(() => {
    channel.close();
    raw.close();
  });
  /** Returns the stream with one watch, and the member that serves it. */
  const watch = async (metadata: Record<string, string>) => {
    const session = raw.watch(metadata);
    session.create("k");
    return { session, at: (await session.take()).header?.memberId };
  };
  /** Returns a list that gets the member id of each answer, and the final status. */
  const keepAlive = (ID: bigint, metadata: CallMetadata) => {
    const seen: unknown[] = [];
    const events = {
      onMessage: (bytes: Uint8Array) => seen.push(pb.LeaseKeepAliveResponse.decode(bytes).header?.memberId),
      onDrain: () => {},
      onEnd: (end: RpcStatus) => seen.push(end.message),
    };
    const stream = channel.openStream("/etcdserverpb.Lease/LeaseKeepAlive", metadata, events);
    stream.write(pb.LeaseKeepAliveRequest.encode({ ID }).finish());
    return seen;
  };
  return {
    ...{ cluster, leader, sick, other, raw, setHealth, watch, keepAlive },
    lag: (target = leader) => setHealth("lagging", [serverOf(target)]),
    stall: () => cluster.advance({ seconds: 2 }),
  };
}

/** The stream gets progress up to `revision`, and then ends so that its client opens it again. */
async function expectResume(session: WatchSession, revision: number): Promise<void> {
  const { header, events, canceled } = await session.take();
  expect([header?.revision, events, canceled]).toEqual([BigInt(revision), [], false]);
  expect((await session.ended).code).toBe(StatusCode.Unavailable);
}

async function expectOpen(session: WatchSession, at: TestMember): Promise<void> {
  session.create("l");
  expect(await session.take()).toMatchObject({ created: true, header: { memberId: idOf(at) } });
}

describe("a member that lags", () => {
  test("ends an idle watch of clientv3 with progress, forwards the next, and has it ended after the recovery", async () => {
    const { leader, raw, watch, lag, stall, setHealth, sick } = await start();
    const old = await watch(go);
    const revision = await raw.put("other", "");
    lag();
    await stall();
    await expectResume(old.session, revision);

    const forwarded = await watch(go);
    expect(forwarded.at).toBe(idOf(leader));
    await raw.put("k", "");
    expect((await forwarded.session.take()).events).toHaveLength(1);
    const newest = await raw.put("other", "");
    setHealth(undefined);
    await expectResume(forwarded.session, newest);
    expect((await watch(go)).at).toBe(idOf(sick));
  });

  test("sends progress at the revision of a watch's creation, whose event clientv3 would otherwise get", async () => {
    const { raw, watch, lag, stall } = await start();
    const revision = await raw.put("k", "");
    const { session } = await watch(go);
    lag();
    await stall();
    await expectResume(session, revision);
  });

  test("sends no progress at the revision of a watch's last event, which older clientv3 would get again", async () => {
    const { raw, watch, lag, stall } = await start();
    const { session } = await watch(go);
    await raw.put("k", "");
    expect((await session.take()).events).toHaveLength(1);
    lag();
    await stall();
    await session.ended;
    expect(session.untaken).toEqual([]);
  });

  test("gives progress to more watches of a stream than its buffer has room for", async () => {
    const { raw, watch, lag, stall } = await start();
    const { session } = await watch(go);
    const more = 12_000;
    for (let at = 0; at < more; at++) session.create("l");
    for (let at = 0; at < more; at++) await session.take();
    await raw.put("other", "");
    lag();
    await stall();
    await session.ended;
    expect(new Set(session.untaken.map(({ watchId }) => watchId)).size).toBe(more + 1);
  });

  test("gives an idle watch progress although another one of its stream starts in the future", async () => {
    const { raw, watch, lag, stall } = await start();
    const { session } = await watch(go);
    session.create("l", { startRevision: 100n });
    await session.take();
    const revision = await raw.put("other", "");
    lag();
    await stall();
    await expectResume(session, revision);
  });

  test("feeds the watch of quorate/client through another member", async () => {
    const { leader, sick, lag, stall } = await start();
    const client = sick.client();
    const batches = client.watch("k")[Symbol.asyncIterator]();
    await client.kv.put("a", "");
    lag();
    await stall();
    await expect
      .poll(async () => {
        await leader.client().kv.put("k", "");
        return (await batches.next()).value?.header.memberId;
      })
      .toBe(idOf(leader));
  });

  test("keeps the streams of clients that do not reopen them, old and new", async () => {
    const { leader, sick, watch, keepAlive, lag, stall } = await start();
    const { ID } = await leader.client().leases.grant(60);
    const [old, ofGo] = [await watch({}), await watch(go)];
    lag();
    await stall();
    await ofGo.session.ended;
    await expectOpen(old.session, sick);
    expect((await watch({})).at).toBe(idOf(sick));
    const renewed = keepAlive(ID, {});
    await expect.poll(() => renewed).toEqual([idOf(sick)]);
  });

  test("keeps a watch through several short lags", async () => {
    const { cluster, sick, watch, lag, setHealth } = await start();
    const { session } = await watch(go);
    for (let lags = 0; lags < 3; lags++) {
      lag();
      await cluster.advance({ seconds: 1 });
      setHealth(undefined);
    }
    await cluster.advance({ seconds: 2 });
    await expectOpen(session, sick);
  });

  test("keeps a watch if no member takes its calls", async () => {
    const { sick, other, watch, setHealth, stall } = await start();
    const { session } = await watch(go);
    const target = serverOf(other);
    await other.kill();
    setHealth("lagging", [target]);
    await stall();
    await expectOpen(session, sick);
  });

  test("has a forwarded watch ended by a target that cannot serve either", async () => {
    const { other, watch, lag, stall } = await start();
    lag(other);
    await stall();
    const { session, at } = await watch(go);
    expect(at).toBe(idOf(other));
    takeOverHealth(serverOf(other))("lagging");
    await stall();
    expect((await session.ended).code).toBe(StatusCode.Unavailable);
  });

  test("forwards new keep-alives at once, ends open ones later, and the forwarded ones after the recovery", async () => {
    const { leader, sick, keepAlive, lag, stall, setHealth } = await start();
    const { ID } = await leader.client().leases.grant(60);
    const old = keepAlive(ID, go);
    await expect.poll(() => old).toEqual([idOf(sick)]);
    lag();
    const fresh = keepAlive(ID, go);
    await expect.poll(() => [old, fresh]).toEqual([[idOf(sick)], [idOf(leader)]]);
    await stall();
    await expect.poll(() => [old, fresh]).toEqual([[idOf(sick), noConnection.message], [idOf(leader)]]);
    setHealth(undefined);
    await expect.poll(() => fresh).toEqual([idOf(leader), noConnection.message]);
  });

  test("forwards the keep-alive of any client whose login it has not applied", async () => {
    const { leader, sick, keepAlive, lag } = await start({ bcryptCost: 4 });
    const { auth, leases } = leader.client();
    const { ID } = await leases.grant(60);
    await enableRoot(auth, "pw");
    lag();
    vi.spyOn(serverOf(sick).member.access.sessions, "use").mockReturnValue(undefined);
    const { body } = await postJson(`${sick.endpoint}/v3/auth/authenticate`, {
      name: "root",
      password: "pw",
    });
    const renewed = keepAlive(ID, { token: (body as { token: string }).token });
    await expect.poll(() => renewed).toEqual([idOf(leader)]);
  });
});

test("a member that is cut off and has no target keeps the watches of clientv3", async () => {
  const { sick, watch, setHealth, stall } = await start();
  const { session } = await watch(go);
  setHealth("cutOff");
  await stall();
  await stall();
  await expectOpen(session, sick);
});
