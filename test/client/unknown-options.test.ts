/** If these fail, a misspelled option is ignored in silence, or a correct program is refused. */
import { expect, test } from "vitest";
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
import {
  Election,
  type LeaderOptions,
  Mutex,
  openSession,
  type RegisterOptions,
  Services,
  type ServicesOptions,
  type SessionOptions,
} from "../../src/client/recipes/index.js";
import type { PromoteOptions } from "../../src/client/services/standby.js";
import type { CallOptionName, NamesOf } from "../../src/client/unknown-options.js";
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
  await callAll(own, () => ({ value: String(++calls) }));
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
  const shared = { timeoutMs: 30_000, prevKv: true, limit: 5n, serializable: true, label: undefined };
  await callAll(client, () => shared);
  await callAll(client, () => new AbortController());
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
