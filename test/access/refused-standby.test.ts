/** A standby that its primary no longer admits. If this fails, it serves its keys by users and passwords that the primary has withdrawn. */
import { expect, test } from "vitest";
import type { TestServer } from "../../src/embedded/testing.js";
import { caughtUp, lastingSite, server } from "../extensions/standby/sites.js";
import { postJson } from "../support/clients/http-post.js";

const rootWith = (password: string) => ({ auth: { user: "root", password } });
const value = btoa("value");

/** The answer as text. quorate's client would repeat a call that is `Unavailable`. */
async function post({ endpoint }: TestServer, path: string, request: object, token = ""): Promise<string> {
  const options = token === "" ? {} : { headers: { Authorization: token } };
  return JSON.stringify((await postJson(`${endpoint}/v3/${path}`, request, options)).body);
}

const read = (site: TestServer, token = "") =>
  post(site, "kv/range", { key: btoa("before"), serializable: true }, token);
const logIn = (site: TestServer, password: string) =>
  post(site, "auth/authenticate", { name: "root", password });

async function primaryWithRoot() {
  const primary = await server({ bcryptCost: 4 });
  const { auth, kv } = primary.client();
  await kv.put("before", "value");
  await auth.userAdd("root", { password: "old" });
  return { primary, auth, flags: { ...(await lastingSite()), standbyOf: [primary.endpoint] } };
}

test("a standby without credentials gets `auth enable` and nothing after it, and keeps that through a failover", async () => {
  const { primary, auth, flags } = await primaryWithRoot();
  const standby = await server(flags);
  await caughtUp(primary.client(), standby.client());
  // As in etcdctl, the first attempt fails.
  await expect(auth.enable()).rejects.toThrow("root role");
  await auth.userGrantRole("root", "root");
  await auth.enable();
  const root = primary.client(rootWith("old"));
  await root.kv.put("after", "secret");
  await root.auth.enable();
  await expect.poll(() => read(standby)).toContain("user name is empty");
  await primary.stop();
  await expect(standby.client().standby.promote()).rejects.toThrow("user name is empty");
  const promoted = standby.client(rootWith("old"));
  await promoted.standby.promote();
  expect((await promoted.kv.get("after")).kvs).toEqual([]);
  expect(await read(standby)).toContain("user name is empty");
});

test("a standby that has missed `auth enable` serves nobody until it has credentials", async () => {
  const { primary, auth, flags } = await primaryWithRoot();
  const first = await server(flags);
  await caughtUp(primary.client(), first.client());
  await first.stop();
  await auth.userGrantRole("root", "root");
  await auth.enable();
  const refused = await server(flags);
  await expect.poll(() => read(refused)).toContain("--standby-user");
  await refused.stop();
  const again = await server({ ...flags, standbyUser: "root:old" });
  await expect.poll(() => read(again)).toContain("user name is empty");
  expect((await again.client(rootWith("old")).kv.get("before", { serializable: true })).kvs).toHaveLength(1);
});

test("a standby whose password has changed admits the old one only for a failover", async () => {
  const { primary, auth, flags } = await primaryWithRoot();
  await auth.userGrantRole("root", "root");
  await auth.enable();
  const standby = await server({ ...flags, standbyUser: "root:old" });
  const root = primary.client(rootWith("old"));
  await caughtUp(root, standby.client());
  const { token } = JSON.parse(await logIn(primary, "old"));
  await expect.poll(() => read(standby, token)).toContain(value);
  await root.auth.userChangePassword("root", "new");
  await primary.client(rootWith("new")).kv.put("after", "secret");
  await expect.poll(() => read(standby, token)).toContain("--standby-user");
  const promote = () => post(standby, "standby/promote", {}, token);
  expect(await promote()).toContain("stop all members of the primary");
  await primary.stop();
  await expect.poll(promote).toContain("header");
  expect((await standby.client(rootWith("old")).kv.get("after")).kvs).toEqual([]);
  expect(await logIn(standby, "new")).toContain("authentication failed");
});
