/** If this fails, an application that was withdrawn still gets every write, or another one loses its watch for good. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import type { QuorateClient } from "../../src/client/index.js";
import {
  type ServerFlags,
  startCluster,
  startServer,
  type TestCluster,
  type TestMember,
} from "../../src/embedded/testing.js";
import { StatusCode } from "../../src/http2/rpc.js";
import { serverOf, takeOverHealth } from "../net/api/routing/degrade.js";
import { writeTlsFiles } from "../support/certificates/certificates.js";
import { jsonLines, openPost, postJson } from "../support/clients/http-post.js";
import { RawClient, type WatchSession } from "../support/clients/watch-session.js";
import { TestWebSocket } from "../support/clients/web-socket.js";
import { freePorts } from "../support/network/ports.js";
import { forAllTests, tempPathForTest } from "../support/vitest/fixtures.js";

type Target = Pick<TestMember, "endpoint">;

const password = "pw";
const as = (user: string) => ({ auth: { user, password } });
const denial = { code: StatusCode.PermissionDenied, message: "etcdserver: permission denied" };

let userCount = 0;

async function enableAuth(target: Pick<TestCluster, "client">, ...users: string[]): Promise<QuorateClient> {
  const client = target.client();
  const { auth } = client;
  await auth.userAdd("root", { password });
  await auth.userGrantRole("root", "root");
  await auth.roleAdd("app");
  await auth.roleGrantPermission("app", "readwrite", "k", { prefix: true });
  for (const name of users) await addUser(client, name);
  await auth.enable();
  return target.client(as("root"));
}

async function alone(flags: ServerFlags = {}) {
  const server = await startServer({ bcryptCost: 4, ...flags });
  onTestFinished(() => server.stop());
  return server;
}

const tempPath = (): Promise<string> => tempPathForTest("rights");

async function aloneWithJwt(options = "") {
  const keyFile = join(await tempPath(), "key");
  writeFileSync(keyFile, "a secret");
  return alone({ authToken: `jwt,sign-method=HS256,priv-key=${keyFile}${options}` });
}

const cluster = forAllTests(
  () => startCluster({ flags: { bcryptCost: 4, snapshotCount: 10, snapshotCatchupEntries: 5 } }),
  "stop",
);
const root = forAllTests(() => enableAuth(cluster));

async function addUser({ auth } = root, name = `app${++userCount}`): Promise<string> {
  await auth.userAdd(name, { password });
  await auth.userGrantRole(name, "app");
  return name;
}

async function logIn(name: string, { endpoint }: Target): Promise<string> {
  const { body } = await postJson(`${endpoint}/v3/auth/authenticate`, { name, password });
  return (body as { readonly token: string }).token;
}

function connectTo({ endpoint }: Target): RawClient {
  const client = new RawClient(new URL(endpoint).host);
  onTestFinished(() => client.close());
  return client;
}

/** A stream of this user with one watch of the key "k". */
async function watch(name: string, at: Target, connection = connectTo(at), metadata = {}) {
  const session = connection.watch({ ...metadata, token: await logIn(name, at) });
  onTestFinished(() => session.close());
  session.create("k");
  const { canceled, header } = await session.take();
  expect(canceled).toBe(false);
  return Object.assign(session, { servedBy: header!.memberId });
}

async function expectDenied(session: WatchSession): Promise<void> {
  const outcome = await Promise.race([session.ended, session.take()]);
  expect(outcome).toMatchObject({ code: denial.code, details: denial.message });
  expect(session.untaken).toEqual([]);
}

async function expectEvent(session: WatchSession): Promise<void> {
  expect(await Promise.race([session.ended, session.takeEvents(1)])).toEqual([expect.stringMatching(/^k=/)]);
}

/** Writes until no other member has the entries that `late` lacks. */
async function outrun(late: TestMember, { kv }: QuorateClient): Promise<void> {
  const coreOf = (member: TestMember) => serverOf(member).member.parts.core;
  const hasDropped = (member: TestMember) =>
    coreOf(member).appliedTermAt(coreOf(late).applied + 2) === undefined;
  while (!cluster.members.every((member) => member === late || hasDropped(member)))
    await kv.put("filler", "");
}

test("a deleted user's watches end at every member, and those of another user on their connections continue", async () => {
  const [gone, other] = [await addUser(), await addUser()];
  const pairs = [];
  for (const member of cluster.members) {
    const connection = connectTo(member);
    pairs.push([await watch(gone, member, connection), await watch(other, member, connection)] as const);
  }
  await root.auth.userDelete(gone);
  await root.kv.put("k", "later");
  for (const [ofGone, ofOther] of pairs) await Promise.all([expectDenied(ofGone), expectEvent(ofOther)]);
});

test("they end as JSON, on a WebSocket and in the client library, and so does the observation of an election", async () => {
  const [name, member] = [await addUser(), cluster.members[0]!];
  const token = await logIn(name, member);
  const request = JSON.stringify({ create_request: { key: btoa("k") } });
  const post = async (path: string, body: string) =>
    jsonLines(await openPost(`${member.endpoint}/v3/${path}`, body, { headers: { authorization: token } }));
  await root.electionService.campaign("k-election", (await root.leases.grant(600)).ID, "leader");
  const socket = await TestWebSocket.open(`${member.endpoint}/v3/watch`, {
    headers: { cookie: `token=${token}` },
  });
  onTestFinished(() => void socket.socket.destroy());
  socket.send(request);
  const messages = socket.messages();
  const lines = [
    await post("watch", request),
    await post("election/observe", JSON.stringify({ name: btoa("k-election") })),
  ];
  const watcher = member.client(as(name)).watch("k");
  await Promise.all([watcher.ready(), messages.next(), ...lines.map((each) => each.next())]);

  await root.auth.userDelete(name);
  await root.kv.put("k", "later");
  expect(JSON.parse((await messages.next()).value.text)).toMatchObject({ error: denial });
  for (const each of lines) expect((await each.next()).value).toMatchObject({ error: denial });
  await expect(watcher[Symbol.asyncIterator]().next()).rejects.toMatchObject({ code: denial.code });
});

test.each(["its log", "a snapshot"])(
  "a member that learns it late from %s ends them, also if the name is back, and sends no later event",
  async (source) => {
    const [gone, back, other] = [await addUser(), await addUser(), await addUser()];
    const late = cluster.members.find((member) => !member.isLeader)!;
    const admin = cluster.leader!.client(as("root"));
    const ending = [await watch(gone, late), await watch(back, late)];
    const staying = await watch(other, late);
    using install = vi.spyOn(serverOf(late).member.parts.keeper, "install");
    if (source === "a snapshot") cluster.partition(cluster.members.filter((member) => member !== late));
    else late.pause();
    await admin.auth.userDelete(gone);
    await admin.auth.userDelete(back);
    await addUser(admin, back);
    await admin.kv.put("k", "later");
    if (source === "a snapshot") await outrun(late, admin);
    cluster.heal();
    late.resume();
    await Promise.all([...ending.map(expectDenied), expectEvent(staying)]);
    if (source === "a snapshot") expect(install).toHaveBeenCalled();

    const ofSuccessor = await watch(back, late);
    await admin.auth.userDelete(other);
    await admin.kv.put("k", "for the successor");
    await Promise.all([expectEvent(ofSuccessor), expectDenied(staying)]);
  },
);

test("a watch that a member has forwarded ends", async () => {
  const [gone, other] = [await addUser(), await addUser()];
  const [leader, sick] = [cluster.leader!, cluster.members.find((member) => !member.isLeader)!];
  const setHealth = takeOverHealth(serverOf(sick));
  onTestFinished(() => setHealth(undefined));
  setHealth("lagging", [serverOf(leader)]);
  const forwarded = (name: string) => watch(name, sick, connectTo(sick), { "client-api-version": "3.7" });
  await expect.poll(async () => (await forwarded(other)).servedBy).toBe(serverOf(leader).member.memberId);
  const [ofGone, ofOther] = [await forwarded(gone), await forwarded(other)];
  expect(ofGone.servedBy).toBe(ofOther.servedBy);
  await root.auth.userDelete(gone);
  await root.kv.put("k", "later");
  await Promise.all([expectDenied(ofGone), expectEvent(ofOther)]);
});

test("a watch at a standby ends", async () => {
  const primary = await alone();
  const admin = await enableAuth(primary);
  const [gone, other] = [await addUser(admin), await addUser(admin)];
  const standby = await alone({ standbyOf: [primary.endpoint], standbyUser: `root:${password}` });
  await expect.poll(() => logIn(other, standby)).toBeDefined();
  const [ofGone, ofOther] = [await watch(gone, standby), await watch(other, standby)];
  await admin.auth.userDelete(gone);
  await admin.kv.put("k", "later");
  await Promise.all([expectDenied(ofGone), expectEvent(ofOther)]);
});

test("a watch with a JWT ends, but not because the deletion has outdated the tokens of others", async () => {
  const server = await aloneWithJwt();
  const admin = await enableAuth(server);
  const [gone, other] = [await addUser(admin), await addUser(admin)];
  const [ofGone, ofOther] = [await watch(gone, server), await watch(other, server)];
  await admin.auth.userDelete(gone);
  await admin.kv.put("k", "later");
  await Promise.all([expectDenied(ofGone), expectEvent(ofOther)]);
});

test("a JWT ends with its password and with its user, also for the calls of administrators", async () => {
  const server = await aloneWithJwt();
  const admin = await enableAuth(server, "second");
  await admin.auth.userGrantRole("second", "root");
  const listUsers = async (authorization: string) =>
    (await postJson(`${server.endpoint}/v3/auth/user/list`, {}, { headers: { authorization } })).body;
  const [served, refused] = [{ users: ["root", "second"] }, { message: "etcdserver: invalid auth token" }];
  const [ofRoot, ofSecond] = [await logIn("root", server), await logIn("second", server)];

  await admin.auth.userDelete("second");
  expect(await listUsers(ofSecond)).toMatchObject(refused);
  await admin.auth.userGrantRole(await addUser(admin, "second"), "root");
  expect(await listUsers(ofSecond)).toMatchObject(refused);

  await admin.auth.userChangePassword("root", password);
  expect(await listUsers(ofRoot)).toMatchObject(served);
  await admin.auth.userChangePassword("root", "new");
  expect(await listUsers(ofRoot)).toMatchObject(refused);
});

test("a JWT from before a change of users opens no snapshot", async () => {
  const server = await aloneWithJwt();
  const admin = await enableAuth(server);
  const headers = { authorization: await logIn("root", server) };
  await addUser(admin);
  const lines = jsonLines(await openPost(`${server.endpoint}/v3/maintenance/snapshot`, "{}", { headers }));
  expect((await lines.next()).value).toMatchObject({
    error: { message: "etcdserver: revision of auth store is old" },
  });
});

test("a watch outlasts its JWT, also when its user then loses another permission", async () => {
  const server = await aloneWithJwt(",ttl=2s");
  const { auth, kv } = await enableAuth(server, "app");
  await auth.roleGrantPermission("app", "read", "other");
  const session = await watch("app", server);
  const refusal = async () => {
    session.create("idle");
    return (await session.take()).cancelReason;
  };
  await expect.poll(refusal).toContain("invalid auth token");
  await auth.roleRevokePermission("app", "other");
  await kv.put("k", "later");
  await expectEvent(session);
});

test("a watch that was admitted only after its member had caught up ends", async () => {
  const late = cluster.members.find((member) => !member.isLeader)!;
  const [name, admin] = [`app${++userCount}`, cluster.leader!.client(as("root"))];
  await admin.auth.userAdd(name, { password });
  const session = connectTo(late).watch({ token: await logIn(name, late) });
  const { requests } = serverOf(late).member;
  const linearize = requests.linearize.bind(requests);
  using _granting = vi.spyOn(requests, "linearize").mockImplementationOnce((async (caller: never) => {
    await admin.auth.userGrantRole(name, "app");
    return linearize(caller);
  }) as never);
  session.create("k");
  expect((await session.take()).canceled).toBe(false);
  await admin.auth.userDelete(name);
  await admin.kv.put("k", "later");
  await expectDenied(session);
});

test("a lost permission cancels its watches, also one that lags, and the others of the stream continue", async () => {
  const server = await alone();
  const { auth, kv } = await enableAuth(server, "app");
  await auth.roleGrantPermission("app", "read", "other");
  const session = await watch("app", server);
  session.create("other");
  await session.take();
  session.stopReading();
  for (let at = 0; at < 16; at++) await kv.put("k", new Uint8Array(1 << 20));
  await auth.roleRevokePermission("app", "k", { prefix: true });
  await kv.put("k", "later");
  await kv.put("other", "later");
  session.read();
  let answer = await session.take();
  for (; !answer.canceled; answer = await session.take())
    expect(answer.events.at(-1)!.kv!.value.length).toBe(1 << 20);
  expect(answer).toMatchObject({ watchId: 0n, cancelReason: expect.stringContaining(denial.message) });
  expect(await session.takeEvents(1)).toEqual([expect.stringMatching(/^other=later/)]);
});

test("after a new password, the client library resumes an idle watch beyond a compaction, and keeps its lease", async () => {
  const [name, member] = [await addUser(), cluster.members[0]!];
  let current = password;
  const client = member.client({ auth: { user: name, password: () => current } });
  await using watcher = client.watch("k-idle");
  await watcher.ready();
  const onRenewed = vi.fn();
  await using lease = await client.leases.keep(3, { onRenewed });
  await root.kv.put("filler", "");
  await root.kv.compact((await root.kv.put("filler", "")).header!.revision);
  current = "new";
  await root.auth.userChangePassword(name, current);
  const { header } = await root.kv.put("k-idle", "later");
  const { value } = await watcher[Symbol.asyncIterator]().next();
  expect(value).toMatchObject({ events: [{ kv: { modRevision: header!.revision } }] });
  onRenewed.mockClear();
  await expect.poll(() => onRenewed).toHaveBeenCalled();
  expect(lease.lost.aborted).toBe(false);
});

test("the watch of a certificate outlasts `auth enable` and a new password, but not its role", async () => {
  const tls = await writeTlsFiles(await tempPath());
  const [port] = await freePorts(1);
  const server = await alone({
    listenClientUrls: ["http://127.0.0.1:0", `https://127.0.0.1:${port}`],
    advertiseClientUrls: `https://127.0.0.1:${port}`,
    ...{ certFile: tls.server.cert, keyFile: tls.server.key, trustedCaFile: tls.ca, clientCertAuth: true },
  });
  const connection = new RawClient(`localhost:${port}`, tls);
  onTestFinished(() => connection.close());
  const session = connection.watch();
  session.create("k");
  await session.take();
  const { auth, kv } = await enableAuth(server, "alice");
  await auth.userChangePassword("alice", "new");
  await kv.put("k", "later");
  await expectEvent(session);
  await auth.userRevokeRole("alice", "app");
  await kv.put("k", "later");
  await expectDenied(session);
});

test("a standby gets no write after its password has changed, and its resync sends none to a watch that has lost its right", async () => {
  const primary = await alone({ snapshotCount: 10, snapshotCatchupEntries: 5 });
  const admin = await enableAuth(primary, "standby", "gone", "other");
  await admin.auth.userGrantRole("standby", "root");
  const standby = await alone({ standbyOf: [primary.endpoint], standbyUser: `standby:${password}` });
  await expect.poll(() => logIn("other", standby)).toBeDefined();
  const [ofGone, ofOther] = [await watch("gone", standby), await watch("other", standby)];
  const { member } = serverOf(standby as never);
  const { revision } = member.header();
  await admin.auth.userChangePassword("standby", "new");
  await admin.auth.userRevokeRole("gone", "app");
  await admin.kv.put("k", "later");
  const { log } = serverOf(primary as never).member;
  // The resync has several parts.
  for (const { applied } = log; log.appliedTermAt(applied) !== undefined;)
    await admin.kv.put("filler", new Uint8Array(1 << 18));
  expect(member.header().revision).toBe(revision);
  await admin.auth.userChangePassword("standby", password);
  await Promise.all([expectDenied(ofGone), expectEvent(ofOther)]);
});

test("a deletion ends no watch while authentication is off, but when it is on again", async () => {
  const server = await alone();
  const admin = await enableAuth(server);
  const [gone, back] = [await addUser(admin), await addUser(admin)];
  const sessions = [await watch(gone, server), await watch(back, server)];
  await admin.auth.disable();
  for (const name of [gone, back]) await admin.auth.userDelete(name);
  await addUser(admin, back);
  await admin.kv.put("k", "for everybody");
  await Promise.all(sessions.map(expectEvent));
  await admin.auth.enable();
  await admin.kv.put("k", "later");
  await Promise.all(sessions.map(expectDenied));
});
