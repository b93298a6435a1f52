/** Users share a watch at the member. If this fails, a deleted one is still fed by the watch of another, or takes the other's watch with it. */
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import type { QuorateClient } from "../../../src/client/index.js";
import { startServer, type TestServer } from "../../../src/embedded/testing.js";
import { StatusCode } from "../../../src/http2/rpc.js";
import { httpGet } from "../../support/clients/http-get.js";
import { postJson } from "../../support/clients/http-post.js";
import { RawClient, type WatchSession } from "../../support/clients/watch-session.js";
import { type RunningProxy, startProxy } from "./start-proxy.js";

const password = "pw";

let member: TestServer;
let root: QuorateClient;
let proxy: RunningProxy;
let connection: RawClient;
let userCount = 0;

beforeAll(async () => {
  member = await startServer({ bcryptCost: 4 });
  const { auth } = member.client();
  await auth.userAdd("root", { password });
  await auth.userGrantRole("root", "root");
  await auth.enable();
  root = member.client({ auth: { user: "root", password } });
  proxy = await startProxy([`--endpoints=${member.endpoint}`]);
  connection = new RawClient(proxy.endpoint);
});
afterAll(async () => {
  connection?.close();
  await proxy?.process.kill();
  await member?.stop();
});

async function newUser() {
  const name = `app${++userCount}`;
  await root.auth.userAdd(name, { password });
  await root.auth.userGrantRole(name, "root");
  const { body } = await postJson(`${member.endpoint}/v3/auth/authenticate`, { name, password });
  return { name, token: (body as { readonly token: string }).token };
}

async function expectAtMember(expected: { readonly streams: number; readonly watches: number }) {
  const counts = async () => {
    const { body } = await httpGet(`${member.endpoint}/metrics`);
    const gauge = (name: string) =>
      Number(new RegExp(`^etcd_debugging_mvcc_${name}_total (\\S+)$`, "m").exec(body)?.[1]);
    return { streams: gauge("watch_stream"), watches: gauge("watcher") };
  };
  await expect.poll(counts).toEqual(expected);
}

async function watch({ token }: { readonly token: string }, keys = ["k"]): Promise<WatchSession> {
  const session = connection.watch({ token });
  onTestFinished(() => session.close());
  for (const key of keys) session.create(key);
  await session.takeMany(keys.length);
  return session;
}

const outcomeOf = (session: WatchSession) =>
  Promise.race([session.ended.then(({ code }) => code), session.takeEvents(1).then(() => "event")]);

test.each([
  ["has opened", 0],
  ["has joined", 1],
])("if the user who %s a shared watch is deleted, only that user's watch ends", async (_, deleted) => {
  const users = [await newUser(), await newUser(), await newUser()];
  const sessions: WatchSession[] = [];
  for (const user of users) {
    sessions.push(await watch(user));
    await root.kv.put("k", "shared");
    for (const session of sessions) await session.takeEvents(1);
    await expectAtMember({ streams: sessions.length, watches: 1 });
  }
  await root.auth.userDelete(users[deleted]!.name);
  await root.kv.put("k", "later");
  const expected = users.map((_user, at) => (at === deleted ? StatusCode.PermissionDenied : "event"));
  expect(await Promise.all(sessions.map(outcomeOf))).toEqual(expected);
});

test("a token keeps one stream at the member for all its shared watches, and none after the last", async () => {
  const [first, second] = [await newUser(), await newUser()];
  await watch(first, ["a", "b"]);
  const sessions = [await watch(second, ["a"]), await watch(second, ["b"]), await watch(first, ["a"])];
  await root.kv.put("a", "");
  await root.kv.put("b", "");
  await expectAtMember({ streams: 3, watches: 2 });
  for (const session of sessions) session.close();
  await expectAtMember({ streams: 2, watches: 2 });
});
