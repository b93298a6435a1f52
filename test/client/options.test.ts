/** If these fail, a misspelled option is ignored in silence, or a correct program is refused. */
import { expect, test } from "vitest";
import type { NamesOf } from "../../src/client/check-options.js";
import {
  compare,
  connect,
  del,
  GrpcCode,
  get,
  type LiveDecoder,
  type Permission,
  put,
  type QuorateClient,
  type QuorateClientError,
  type UsageMaxima,
} from "../../src/client/index.js";
import type { CallOptionName } from "../../src/client/option-table.js";
import {
  Election,
  type LeaderOptions,
  Mutex,
  openSession,
  type RebootLockOptions,
  type RebootOptions,
  type RegisterOptions,
  Services,
  type ServicesOptions,
  type SessionOptions,
} from "../../src/client/recipes/index.js";
import type { PromoteOptions } from "../../src/client/services/standby.js";
import { startServer } from "../../src/embedded/testing.js";
import { forAllTests } from "../support/vitest/fixtures.js";

/** The options of a call are those of its parameters that have a `signal`. */
type WithSignal<Parameter> = Parameter extends unknown
  ? "signal" extends keyof Parameter
    ? Parameter
    : never
  : never;
type OptionsOfCall<Call> = Call extends (...parameters: infer All) => unknown
  ? WithSignal<All[number]>
  : never;
type OptionsOfCalls<Service> = Service extends unknown ? OptionsOfCall<Service[keyof Service]> : never;

type AnyOptions =
  | OptionsOfCalls<QuorateClient | Exclude<QuorateClient[keyof QuorateClient], ArrayLike<unknown>>>
  | LiveDecoder<unknown>
  | PromoteOptions
  | UsageMaxima
  | SessionOptions
  | ServicesOptions
  | RegisterOptions
  | LeaderOptions
  | RebootLockOptions
  | RebootOptions
  // A range or a permission can be the options of its own key: `get(range.key, range)`.
  | Permission;

// If a line here does not compile, the table of options lacks a name, or has one that no call has.
type Nothing<Names extends never> = Names;
type _Missing = Nothing<Exclude<NamesOf<AnyOptions>, CallOptionName>>;
type _Surplus = Nothing<Exclude<CallOptionName, NamesOf<AnyOptions>>>;

const server = forAllTests(startServer, "stop");
const client = forAllTests(() => server.client());

async function first(items: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of items) return;
}

/** Makes each kind of call, with the options that `optionsFor` returns. */
async function callAll(own: QuorateClient, optionsFor: () => object): Promise<void> {
  await own.kv.put("k", "v", optionsFor());
  await own.kv.get("k", optionsFor());
  await own.put("k", "v", optionsFor());
  await own.get("k", optionsFor());
  await own.update("k", () => "v", optionsFor());
  await own.stm((tx) => tx.put("k", "v", optionsFor()), optionsFor());
  await first(own.kv.pages("k", optionsFor()));
  await first(own.kv.rangeStream("k", optionsFor()));
  const txn = own.txn().if(compare("k", "version", ">", 0, optionsFor()));
  txn.then(get("k", optionsFor()), put("k", "v", optionsFor())).else(del("k", optionsFor()));
  await txn.commit(optionsFor());
  await own.keys.list("k", optionsFor());
  await own.limits.set({ prefix: "k" }, optionsFor(), optionsFor());
  await own.maintenance.status(optionsFor());
  // The member is no standby, so it refuses a call that was sent.
  await own.standby.promote(optionsFor(), optionsFor()).catch((error: QuorateClientError) => {
    if (error.endpoint === undefined) throw error;
  });
  await using watch = own.watch("k", optionsFor());
  await watch.ready(optionsFor());
  await using copy = await own.live("k", optionsFor());
  await copy.fresh(optionsFor());
  await own.leases
    .keepAlive((await own.leases.grant(60, optionsFor())).id, optionsFor())
    .revoke(optionsFor());
  await using session = await openSession(own, optionsFor());
  await (await new Mutex(session, "m").lock(optionsFor())).unlock(optionsFor());
  await new Mutex(session, "m").tryLock(optionsFor());
  const election = new Election(own, "e");
  await election.campaign(session, "me", optionsFor());
  await election.leader(optionsFor());
  await first(election.observe(optionsFor()));
  const services = new Services(own, optionsFor());
  await using _entry = await services.register("shop", "10.0.0.7:80", optionsFor());
  await services.resolve("shop", optionsFor());
  await first(services.watch("shop", optionsFor()));
}

const refusalOf = (text: string) => ({
  code: GrpcCode.InvalidArgument,
  message: expect.stringContaining(text),
  mayHaveBeenApplied: false,
});

test.each(["client", "namespace"])("each call of a %s refuses an unknown option", async (kind) => {
  const own = kind === "client" ? client : client.namespace("n/");
  let calls = 0;
  await callAll(own, () => ({ name: String(++calls) }));
  for (let wrong = 0; wrong < calls; wrong++) {
    let at = 0;
    const all = callAll(own.namespace(`${wrong}/`), () => (at++ === wrong ? { [`typo${wrong}`]: true } : {}));
    await expect(all, `call ${wrong}`).rejects.toMatchObject(refusalOf(`"typo${wrong}"`));
  }
});

test.each<[unknown, string]>([
  [{ leaseId: 1n }, `quorate's client has no option "leaseId"`],
  [{ ttl: 60, prevKV: true }, '"prevKV"'],
  [{ ttlSeconds: 60 }, 'use "ttl"'],
  [{ id: 1n }, 'use "lease"'],
  [60, "such as { lease } or { ttl }"],
])("a put with %o writes no key, and grants no lease", async (given, text) => {
  const options = given as object;
  const { leases } = await client.leases.list();
  const puts = [
    () => client.put("forever", "v", options),
    () => client.kv.put("forever", "v", options),
    () => client.update("forever", () => "v", options),
    () => put("forever", "v", options),
  ];
  for (const one of puts) await expect(Promise.try<unknown, []>(one)).rejects.toMatchObject(refusalOf(text));
  expect(await client.get("forever")).toBeUndefined();
  expect((await client.leases.list()).leases.length).toBeLessThanOrEqual(leases.length);
});

test("a lock stays held after an unlock with an unknown option", async () => {
  await using session = await openSession(client);
  const held = await new Mutex(session, "held").lock();
  await expect(held.unlock({ timeout: 1 } as object)).rejects.toMatchObject(refusalOf('"timeout"'));
  await expect(session.close({ timeout: 1 } as object)).rejects.toMatchObject(refusalOf('"timeout"'));
  expect([held.lost.aborted, session.lost.aborted]).toEqual([false, false]);
});

test("shared options, undefined values and ranges are accepted", async () => {
  const shared = { timeoutMs: 30_000, prevKv: true, limit: 0n, serializable: true, label: undefined };
  await callAll(client, () => shared);
  await callAll(client, () => new AbortController());
  await callAll(client, () => ({ headers: { a: "b" }, prefix: false, rangeEnd: new Uint8Array() }));
  const range = { key: "k", rangeEnd: "l" };
  expect((await client.kv.get(range.key, range)).count).toBe(1n);
});

test("a session names its own option for the `ttl` of a put", async () => {
  await expect(openSession(client, { ttl: 5 } as object)).rejects.toMatchObject(
    refusalOf('use "ttlSeconds"'),
  );
});

test("a put that names its lease ignores a `ttl`, and the `ttlSeconds` of a session", async () => {
  const { id: lease } = await client.leases.grant(600);
  const shared = { lease, ttl: 5, ttlSeconds: 5 };
  await client.kv.put("leased", "1", shared);
  await client.kv.put("leased", "2", { ignoreLease: true, ttl: 5 });
  expect((await client.kv.get("leased")).kvs[0]!.lease).toBe(lease);
  expect(put("leased", "3", shared)).toEqual(put("leased", "3", { lease }));
});

test.each([
  ["user", { user: "me" }],
  ["timeouts.dial", { timeouts: { dial: 1 } }],
  ["tls.ca", { tls: { ca: "" } }],
  ["auth.username", { auth: { token: "t", username: "me" } }],
])("connect refuses the option %s", (name, mistake: object) => {
  expect(() => connect({ endpoints: [server.endpoint], ...mistake })).toThrow(`no option "${name}"`);
});

test("connect refuses TLS settings that it would replace with the defaults", () => {
  const endpoints = ["https://127.0.0.1:1"];
  for (const tls of [Promise.resolve({}), async () => ({})])
    expect(() => connect({ endpoints, tls: tls as never })).toThrow("takes no promise");
  expect(() => connect({ endpoints, tls: () => ({ ca: "" }) as object })).toThrow('no option "tls.ca"');
});

test.each<object>([
  { prefix: true, rangeEnd: "range/b" },
  { fromKey: true, rangeEnd: "range/b" },
  { fromKey: true, prefix: "range/" },
  { prefix: "range/" },
])("a delete with the unclear range %o deletes nothing", async (range) => {
  await client.put("range/c", "v");
  const deletion = Promise.try(() => client.kv.delete("range/", range));
  await expect(deletion).rejects.toMatchObject(refusalOf("prefix"));
  expect(await client.get("range/c")).toBe("v");
});

test.each<object>([{ lease: 5n }, { value: "other" }, { keys: ["spared/a"] }, { isPractice: true }])(
  "a delete that should spare keys by %o deletes nothing",
  async (guard) => {
    await client.put("spared/b", "v");
    const deletion = Promise.try(() => client.kv.delete("spared/", { prefix: true, ...guard }));
    await expect(deletion).rejects.toMatchObject(refusalOf("cannot obey"));
    expect(await client.get("spared/b")).toBe("v");
  },
);

test.each<object>([{ noPassword: true, password: "secret" }, { noPassword: false }])(
  "no user is added with %o",
  async (options) => {
    const adding = Promise.try(() => client.auth.userAdd("unclear", options as never));
    await expect(adding).rejects.toMatchObject(refusalOf("either a password or noPassword"));
  },
);

test("the options of a read do not change who leads, or which addresses a service has", async () => {
  const shared = { timeoutMs: 30_000, order: "descend", keysOnly: true, prefix: false };
  await using session = await openSession(client);
  const election = new Election(client, "sorted");
  await election.campaign(session, "first");
  await client.put("sorted/later", "second");
  expect(String((await election.leader(shared)).kv.value)).toBe("first");
  const services = new Services(client);
  await using _entry = await services.register("listed", "10.0.0.7:80");
  expect(await services.resolve("listed", shared)).toHaveLength(1);
  expect(await services.list("listed", shared)).toHaveLength(1);
});

test("a user keeps its password beside `noPassword: false`", async () => {
  const own = await startServer();
  await using _ = own;
  const { auth } = own.client();
  const options = { password: "secret", noPassword: false };
  await auth.userAdd("root", options);
  await auth.userGrantRole("root", "root");
  await auth.enable();
  await using root = connect({ endpoints: [own.endpoint], auth: { user: "root", password: "secret" } });
  await root.auth.logIn();
});

test("a limit is not set for more than its subject, and no search is wider than its query", async () => {
  const misplaced = { prefix: "p", keys: 1 };
  await expect(Promise.try(() => client.limits.set(misplaced, {}))).rejects.toThrow("in the second argument");
  await expect(Promise.try(() => client.limits.set({ user: "u", prefix: "p" }, { keys: 1 }))).rejects.toThrow(
    "both",
  );
  await expect(client.records.searchAudit({ prefix: true } as object)).rejects.toThrow('no option "prefix"');
});
