/** If this fails, an application that was withdrawn still gets every write, or another one loses its watch for good. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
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
import { jsonLines, openPost, postJson } from "../support/clients/http-post.js";
import { RawClient, type WatchSession } from "../support/clients/watch-session.js";
import { TestWebSocket } from "../support/clients/web-socket.js";
import { makeTempDir } from "../support/temp-dir.js";

type Target = Pick<TestMember, "endpoint">;

const password = "pw";
const as = (user: string) => ({ auth: { user, password } });
const denial = { code: StatusCode.PermissionDenied, message: "etcdserver: permission denied" };

let cluster: TestCluster;
let root: QuorateClient;
let userCount = 0;

async function enableAuth(target: Pick<TestCluster, "client">): Promise<QuorateClient> {
  const { auth } = target.client();
  await auth.userAdd("root", { password });
  await auth.userGrantRole("root", "root");
  await auth.roleAdd("app");
  await auth.roleGrantPermission("app", "readwrite", "k", { prefix: true });
  await auth.enable();
  return target.client(as("root"));
}

async function alone(flags: ServerFlags = {}) {
  const server = await startServer({ bcryptCost: 4, ...flags });
  onTestFinished(() => server.stop());
  return server;
}

beforeAll(async () => {
  cluster = await startCluster({ flags: { bcryptCost: 4, snapshotCount: 10, snapshotCatchupEntries: 5 } });
  root = await enableAuth(cluster);
});
afterAll(() => cluster?.stop());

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
    const install = vi.spyOn(serverOf(late).member.parts.keeper, "install");
    onTestFinished(() => install.mockRestore());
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
  const directory = await makeTempDir("jwt");
  onTestFinished(directory.remove);
  const keyFile = join(directory.path, "key");
  writeFileSync(keyFile, "a secret");
  const server = await alone({ authToken: `jwt,sign-method=HS256,priv-key=${keyFile}` });
  const admin = await enableAuth(server);
  const [gone, other] = [await addUser(admin), await addUser(admin)];
  const [ofGone, ofOther] = [await watch(gone, server), await watch(other, server)];
  await admin.auth.userDelete(gone);
  await admin.kv.put("k", "later");
  await Promise.all([expectDenied(ofGone), expectEvent(ofOther)]);
});

test("a watch that was admitted only after its member had caught up ends", async () => {
  const late = cluster.members.find((member) => !member.isLeader)!;
  const [name, admin] = [`app${++userCount}`, cluster.leader!.client(as("root"))];
  await admin.auth.userAdd(name, { password });
  const session = connectTo(late).watch({ token: await logIn(name, late) });
  const { requests } = serverOf(late).member;
  const linearize = requests.linearize.bind(requests);
  const granting = vi.spyOn(requests, "linearize").mockImplementationOnce((async (caller: never) => {
    await admin.auth.userGrantRole(name, "app");
    return linearize(caller);
  }) as never);
  onTestFinished(() => granting.mockRestore());
  session.create("k");
  expect((await session.take()).canceled).toBe(false);
  await admin.auth.userDelete(name);
  await admin.kv.put("k", "later");
  await expectDenied(session);
});

test("no other change of users, roles or authentication ends a watch", async () => {
  const server = await alone();
  const { auth, kv } = await enableAuth(server);
  const name = await addUser(server.client(as("root")));
  const session = await watch(name, server);
  for (const change of [
    () => auth.userChangePassword(name, "another"),
    () => auth.roleRevokePermission("app", "k", { prefix: true }),
    () => auth.userRevokeRole(name, "app"),
    () => auth.roleDelete("app"),
    () => auth.userAdd("other", { password }),
    () => auth.userDelete("other"),
    () => auth.disable(),
    () => auth.enable(),
  ]) {
    await change();
    await kv.put("k", "later");
    await expectEvent(session);
  }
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

test("a stream that has ended leaves nothing at its member", async () => {
  const server = await alone();
  const name = await addUser(await enableAuth(server));
  const { users } = serverOf(server as never).member.gate as unknown as { users: Map<string, unknown> };
  const session = await watch(name, server);
  expect([...users.keys()]).toEqual([name]);
  session.close();
  await expect.poll(() => users.size).toBe(0);
});
