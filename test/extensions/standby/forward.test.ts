/** Clients that list both sites. If this fails, their logins, compactions and lists fail while nothing is wrong. */
import { Etcd3 } from "etcd3";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { ServerFlags, TestServer } from "../../../src/embedded/testing.js";
import { RoleMachine } from "../../../src/extensions/standby/role-machine.js";
import { AuthenticateRequest, AuthenticateResponse } from "../../../src/gen/etcdserver.js";
import { noConnection } from "../../../src/http2/rpc.js";
import { refusedStatus } from "../../../src/net/api/routing/clients.js";
import { Forwarder } from "../../../src/net/api/routing/forwarder.js";
import { postJson } from "../../support/clients/http-post.js";
import { openChannel } from "../../support/clients/open-channel.js";
import { longTest } from "../../support/vitest/long-test.js";
import { DailyWork } from "./daily-work.js";
import { caughtUp, clientOf, server } from "./sites.js";

const root = { auth: { user: "root", password: "pw" } };

async function startSites(flags: ServerFlags, { withUsers = false } = {}) {
  const common = { ...flags, bcryptCost: 4, ...(withUsers && { standbyUser: "root:pw" }) };
  const primary = await server(common);
  if (withUsers) {
    const { auth } = primary.client();
    for (const name of ["root", "nobody"]) await auth.userAdd(name, { password: "pw" });
    await auth.userGrantRole("root", "root");
    await auth.enable();
  }
  const standby = await server({ ...common, standbyOf: [primary.endpoint] });
  const options = withUsers ? root : {};
  await caughtUp(primary.client(options), standby.client(options));
  return { primary, standby };
}

const post = ({ endpoint }: TestServer, path: string, body: object, token?: string) =>
  postJson(`${endpoint}/v3/${path}`, body, { headers: token === undefined ? {} : { authorization: token } });

async function logIn(site: TestServer, name: string): Promise<string> {
  return ((await post(site, "auth/authenticate", { name, password: "pw" })).body as { token: string }).token;
}

/** Without a deadline, and as the first call of a connection. */
async function logInLikeGoWatch({ endpoint }: TestServer): Promise<string> {
  const channel = await openChannel(new URL(endpoint).host);
  onTestFinished(() => channel.close());
  const request = AuthenticateRequest.encode({ name: "root", password: "pw" }).finish();
  const call = { timeoutMs: undefined, metadata: { "client-api-version": "3.7" } };
  return AuthenticateResponse.decode(await channel.unary("/etcdserverpb.Auth/Authenticate", request, call))
    .token;
}

/** Puts through a switchover with npm's etcd3, which has no setting for it. Returns the failures. */
async function etcd3Failures({
  primary,
  standby,
}: Awaited<ReturnType<typeof startSites>>): Promise<string[]> {
  const client = new Etcd3({ hosts: [primary.endpoint, standby.endpoint] });
  onTestFinished(() => client.close());
  const failures: string[] = [];
  let switchover: Promise<unknown> | undefined;
  for (let at = 0; at < 40; at++) {
    if (at === 20) switchover = standby.client().standby.promote({ afterLastWrite: true });
    if (at === 30) await switchover;
    await client
      .put(`k${at}`)
      .value("")
      .exec()
      .catch((error: Error) => failures.push(error.message));
  }
  expect((await standby.client().kv.get("k", { prefix: true })).kvs.map(({ version }) => version)).toEqual(
    Array(40 - failures.length).fill(1n),
  );
  return failures;
}

describe("with --standby-forward", () => {
  const forwarding = { standbyForward: true };

  test("a client that knows only one site works on through a switchover and back", async () => {
    const { primary, standby } = await startSites(forwarding);
    const work = await DailyWork.begin(clientOf([standby.endpoint]));
    await work.goOn();
    await standby.client().standby.promote({ afterLastWrite: true });
    await work.goOn();
    await primary.client().standby.begin([standby.endpoint]);
    await caughtUp(standby.client(), primary.client());
    await primary.client().standby.promote({ afterLastWrite: true });
    await work.goOn();
    await work.end();
  });

  test("a compaction reaches the primary", async () => {
    const { primary, standby } = await startSites(forwarding);
    for (const value of ["1", "2"]) await standby.client().kv.put("a", value);
    expect((await post(standby, "kv/compaction", { revision: 3 })).status).toBe(200);
    await expect(primary.client().kv.get("a", { revision: 2n })).rejects.toThrow("compacted");
  });

  test("one login works at both sites, and nobody gets the rights of the replication user", async () => {
    const { primary, standby } = await startSites(forwarding, { withUsers: true });
    const put = { key: "YQ==" };
    for (const site of [primary, standby]) {
      const token = await logIn(site, "root");
      for (const other of [primary, standby]) {
        expect((await post(other, "kv/put", put, token)).status).toBe(200);
        expect((await post(other, "kv/range", { ...put, serializable: true }, token)).status).toBe(200);
      }
    }
    const denied = await post(standby, "kv/put", put, await logIn(standby, "nobody"));
    expect(denied.body).toMatchObject({ message: "etcdserver: permission denied" });
    expect((await post(standby, "kv/put", put)).body).toMatchObject({
      message: "etcdserver: user name is empty",
    });
    const invalid = await post(standby, "maintenance/status", {}, "abcdefghijklmnop.1");
    expect(invalid.body).toMatchObject({ message: "etcdserver: invalid auth token" });
  });

  test("a login just before a switchover is good at the new primary, until users change there", async () => {
    const { primary, standby } = await startSites(forwarding, { withUsers: true });
    const tokens = [await logIn(primary, "root"), await logIn(primary, "root")];
    await standby.client(root).standby.promote({ afterLastWrite: true });
    expect((await post(standby, "kv/put", { key: "YQ==" }, tokens[0])).status).toBe(200);
    await standby.client(root).auth.userChangePassword("root", "other");
    for (const token of tokens)
      expect((await post(standby, "kv/put", { key: "YQ==" }, token)).status).toBe(401);
  });

  test("a new password ends the primary's token at the standby too", async () => {
    const { primary, standby } = await startSites(forwarding, { withUsers: true });
    const token = await logIn(primary, "nobody");
    const status = async () => (await post(standby, "maintenance/status", {}, token)).status;
    expect(await status()).toBe(200);
    await primary.client(root).auth.userChangePassword("nobody", "other");
    await expect.poll(status).toBe(401);
  });

  test("without the primary, clients are redirected, and an operator logs in and promotes", async () => {
    const { primary, standby } = await startSites(forwarding, { withUsers: true });
    await primary.stop();
    const token = await logIn(standby, "root");
    expect((await post(standby, "kv/put", { key: "YQ==" }, token)).body).toMatchObject({ code: 14 });
    await standby.client(root).standby.promote();
    expect((await post(standby, "kv/put", { key: "YQ==" }, token)).status).toBe(200);
  });

  test("no put of etcd3 fails in a switchover", async () => {
    expect(await etcd3Failures(await startSites(forwarding))).toEqual([]);
  });

  test("a drill cannot have it", async () => {
    const drill = server({ ...forwarding, standbyOf: ["http://127.0.0.1:1"], standbyPractice: true });
    await expect(drill).rejects.toThrow("a drill must not write to the primary");
  });
});

describe("without it", () => {
  test("clientv3 is sent on with compactions, changes of users and logins, whatever its token is", async () => {
    const { primary, standby } = await startSites({}, { withUsers: true });
    const channel = await openChannel(new URL(standby.endpoint).host);
    onTestFinished(() => channel.close());
    const metadata = { "client-api-version": "3.7", token: await logIn(primary, "root") };
    for (const path of ["KV/Put", "KV/Compact", "Auth/RoleAdd", "Auth/Authenticate", "Lease/LeaseGrant"]) {
      const answer = channel.unary(`/etcdserverpb.${path}`, new Uint8Array(), {
        timeoutMs: undefined,
        metadata,
      });
      await expect(answer, path).rejects.toThrow(noConnection.message);
    }
    await channel.unary("/etcdserverpb.Cluster/MemberList", new Uint8Array(), {
      timeoutMs: undefined,
      metadata,
    });
  });

  longTest(
    "behind nginx, the login of a Go watch gives a token for both sites, or the standby's own without the primary",
    async () => {
      const { primary, standby } = await startSites({}, { withUsers: true });
      const readAt = async (...sites: TestServer[]): Promise<number[]> => {
        const token = await logInLikeGoWatch(standby);
        const read = { key: "YQ==", serializable: true };
        return Promise.all(sites.map(async (site) => (await post(site, "kv/range", read, token)).status));
      };
      await expect.poll(() => readAt(primary, standby)).toEqual([200, 200]);
      await primary.stop();
      await expect.poll(() => readAt(standby)).toEqual([200]);
    },
  );

  test("if the primary misses such a login, the client is sent on, because that one would refuse the standby's token", async () => {
    const { standby } = await startSites({}, { withUsers: true });
    const open = vi.spyOn(Forwarder.prototype, "open").mockRejectedValue(refusedStatus("no connection"));
    const silence = vi.spyOn(RoleMachine.prototype, "isPrimarySilent", "get").mockReturnValue(false);
    for (const spy of [open, silence]) onTestFinished(() => spy.mockRestore());
    await expect(logInLikeGoWatch(standby)).rejects.toThrow(noConnection.message);
  });

  test("no put of etcd3 fails in a switchover", async () => {
    expect(await etcd3Failures(await startSites({}))).toEqual([]);
  });
});
