/** If these fail, a program whose password or token comes from a store of secrets hangs, or stays locked out. */
import { expect, test } from "vitest";
import { GrpcCode } from "../../../src/client/index.js";
import { startServer } from "../../../src/embedded/testing.js";
import { enableRoot } from "../../support/clients/enable-auth.js";
import { postJson } from "../../support/clients/http-post.js";
import { patienceMs } from "../../support/patience.js";
import { forAllTests } from "../../support/vitest/fixtures.js";

const password = "secret";
const server = forAllTests(async () => {
  const started = await startServer({ bcryptCost: 4 });
  await enableRoot(started.client().auth, password);
  return started;
}, "stop");

async function newToken(): Promise<string> {
  const { body } = await postJson(`${server.endpoint}/v3/auth/authenticate`, { name: "root", password });
  return (body as { readonly token: string }).token;
}

test("a token's function is asked once for all calls, and again after the token was rejected", async () => {
  let asked = 0;
  const client = server.client({ auth: { token: async () => (++asked === 1 ? "expired.1" : newToken()) } });
  await Promise.all(["a", "b", "c"].map((key) => client.kv.put(key, "1")));
  await client.kv.get("a");
  expect(asked).toBe(2);
});

test("a function that has only bad tokens gets the server's reason, not a timeout", async () => {
  const client = server.client({ auth: { token: async () => "expired.1" } });
  await expect(client.kv.get("a")).rejects.toMatchObject({ problem: "invalid-token" });
});

test.each([
  ["fails", () => Promise.reject(new Error("sealed")), GrpcCode.Unavailable, "has failed: Error: sealed"],
  ["hangs", () => new Promise<string>(() => {}), GrpcCode.Unavailable, "has not returned within 1000 ms"],
  ["returns nothing", async () => undefined as never, GrpcCode.InvalidArgument, "must return a string"],
])("a password's function that %s is named, and is asked again", async (_name, first, code, text) => {
  const functions = [first];
  const auth = { user: "root", password: async () => functions.pop()?.() ?? password };
  const client = server.client({ auth, timeouts: { authMs: 1_000 } });
  const message = `the function auth.password ${text}`;
  await expect(client.kv.put("a", "1")).rejects.toMatchObject({ code, message, mayHaveBeenApplied: false });
  await expect.poll(() => client.kv.put("a", "1")).toBeDefined();
});

test("a watch outlasts an outage of the store of secrets", async () => {
  let asked = 0;
  const flaky = async (): Promise<string> => (++asked < 3 ? Promise.reject(new Error("sealed")) : password);
  await using watch = server.client({ auth: { user: "root", password: flaky } }).watch("a");
  await watch.ready({ timeoutMs: patienceMs });
  expect(asked).toBe(3);
});
