/** Clients share watches at the member. If this fails, one that has lost its right is still fed, or takes the watch of another with it. */
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import type { QuorateClient } from "../../../src/client/index.js";
import { startServer } from "../../../src/embedded/testing.js";
import { StatusCode } from "../../../src/http2/rpc.js";
import { enableRoot } from "../../support/clients/enable-auth.js";
import { httpGet } from "../../support/clients/http-get.js";
import { postJson } from "../../support/clients/http-post.js";
import { RawClient, type WatchSession } from "../../support/clients/watch-session.js";
import { forAllTests } from "../../support/vitest/fixtures.js";
import { type RunningProxy, startProxy } from "./start-proxy.js";

const password = "pw";

let root: QuorateClient;
let proxy: RunningProxy;
let connection: RawClient;
let userCount = 0;

const member = forAllTests(() => startServer({ bcryptCost: 4 }), "stop");
beforeAll(async () => {
  const { auth } = member.client();
  await enableRoot(auth, password);
  root = member.client({ auth: { user: "root", password } });
  proxy = await startProxy([`--endpoints=${member.endpoint}`]);
  connection = new RawClient(proxy.endpoint);
});
afterAll(async () => {
  connection?.close();
  await proxy?.process.kill();
});

async function newUser() {
  const name = `app${++userCount}`;
  await root.auth.userAdd(name, { password });
  await root.auth.roleAdd(name);
  for (const key of ["k", "kept"]) await root.auth.roleGrantPermission(name, "read", key);
  await root.auth.userGrantRole(name, name);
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

async function watch(
  { token }: { readonly token: string },
  keys = ["k"],
  metadata = {},
): Promise<WatchSession> {
  const session = connection.watch({ ...metadata, token });
  onTestFinished(() => session.close());
  for (const key of keys) session.create(key);
  await session.takeMany(keys.length);
  return session;
}

const outcomeOf = (session: WatchSession) =>
  Promise.race([session.ended.then(({ code }) => code), session.takeEvents(1).then(() => "event")]);

test.each<[string, number, (name: string) => Promise<unknown>]>([
  ["user delete", StatusCode.PermissionDenied, (name) => root.auth.userDelete(name)],
  ["user revoke-role", StatusCode.PermissionDenied, (name) => root.auth.userRevokeRole(name, name)],
  ["user passwd", StatusCode.Unavailable, (name) => root.auth.userChangePassword(name, "new")],
])("%s ends the shared watches of that user, and no equal watch of another", async (_, code, change) => {
  const [first, second] = [await newUser(), await newUser()];
  const sessions = [await watch(first), await watch(first), await watch(second), await watch(second)];
  await root.kv.put("k", "shared");
  for (const session of sessions) await session.takeEvents(1);
  await expectAtMember({ streams: 2, watches: 2 });
  await change(first.name);
  await root.kv.put("k", "later");
  expect(await Promise.all(sessions.map(outcomeOf))).toEqual([code, code, "event", "event"]);
});

test("a lost permission cancels its watch, and the others of the stream continue", async () => {
  const user = await newUser();
  const session = await watch(user, ["k", "kept"]);
  await root.auth.roleRevokePermission(user.name, "k");
  await root.kv.put("k", "later");
  expect(await session.take()).toMatchObject({
    watchId: 0n,
    canceled: true,
    cancelReason: expect.stringContaining("permission denied"),
  });
  await root.kv.put("kept", "");
  expect(await session.takeEvents(1)).toEqual([expect.stringMatching(/^kept=/)]);
});

test("before a new password ends a stream, each idle watch of Go's client hears a revision that is not compacted", async () => {
  const user = await newUser();
  const session = await watch(user, ["k", "kept"], { "client-api-version": "3.7" });
  await root.kv.put("filler", "");
  const { revision } = (await root.kv.put("filler", "")).header!;
  await root.kv.compact(revision);
  await root.auth.userChangePassword(user.name, "new");
  expect((await session.ended).code).toBe(StatusCode.Unavailable);
  expect(session.untaken).toMatchObject([0n, 1n].map((watchId) => ({ watchId, header: { revision } })));
});
