/** If these fail, a misspelled option is ignored in silence, or a correct program prints warnings. */
import { beforeEach, expect, test, vi } from "vitest";
import {
  compare,
  connect,
  del,
  get,
  type LiveDecoder,
  type Permission,
  put,
  type QuorateClient,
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

let warnings: string[];
beforeEach(() => {
  warnings = [];
  const spy = vi.spyOn(process, "emitWarning").mockImplementation((text, options) => {
    if ((options as { code?: string })?.code === "QUORATE_UNKNOWN_OPTION") warnings.push(String(text));
  });
  return () => spy.mockRestore();
});

const warnedNames = () => warnings.map((text) => /"(.*?)"/.exec(text)![1]);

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
  await expect(own.standby.promote(optionsFor(), optionsFor())).rejects.toThrow();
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

test.each(["client", "namespace"])("each call of a %s warns of an unknown option", async (kind) => {
  const given: string[] = [];
  await callAll(kind === "client" ? client : client.namespace("n/"), () => {
    given.push(`${kind}${given.length}`);
    return { [given.at(-1)!]: true };
  });
  expect(warnedNames()).toEqual(given);
});

test("a name is reported once, without its value, and the call works", async () => {
  for (const key of ["a", "b"]) await client.kv.put(key, "v", { tll: "secret", ttl: 60 } as object);
  expect((await client.kv.get("b", { tll: 1 } as object)).count).toBe(1n);
  expect(warnings).toEqual([`quorate's client has no option "tll", and ignores it`]);
});

test("shared options, undefined values, ranges and the client's own calls cause no warning", async () => {
  const shared = { timeoutMs: 30_000, prevKv: true, limit: 5n, serializable: true, label: undefined };
  await callAll(client, () => shared);
  await callAll(client, () => new AbortController());
  const range = { key: "a", rangeEnd: "b" };
  await client.kv.get(range.key, range);
  expect(warnings).toEqual([]);
});

test("a session names its own option for the `ttl` of a put", async () => {
  await using _session = await openSession(client, { ttl: 5 } as object);
  expect(warnings).toEqual([expect.stringContaining('use "ttlSeconds"')]);
});

test("a put with the `ttlSeconds` of a session keeps its key, and names its own option unless it has a lease", async () => {
  const shared = { ttlSeconds: 600, timeoutMs: 30_000 };
  await using session = await openSession(client, shared);
  await client.kv.put("shared", "v", { ...shared, lease: session.lease });
  expect(warnings).toEqual([]);
  await client.kv.put("shared", "v", shared);
  expect((await client.kv.get("shared")).kvs[0]!.lease).toBe(0n);
  expect(warnings).toEqual([expect.stringContaining('use "ttl"')]);
});

test("a put that names its lease ignores a `ttl`", async () => {
  const { id: lease } = await client.leases.grant(600);
  const shared = { lease, ttl: 5 };
  await client.kv.put("leased", "1", shared);
  await client.kv.put("leased", "2", { ignoreLease: true, ttl: 5 });
  expect((await client.kv.get("leased")).kvs[0]!.lease).toBe(lease);
  expect(put("leased", "3", shared)).toEqual(put("leased", "3", { lease }));
  expect(warnings).toEqual([expect.stringContaining('ignores "ttl"')]);
});

test("connect warns of its unknown options, also of nested ones", async () => {
  const mistakes = {
    user: "me",
    timeouts: { dial: 1 },
    tls: { ca: "" },
    auth: { token: "t", username: "me" },
  };
  await connect({ endpoints: [server.endpoint], ...(mistakes as object) }).close();
  expect(warnedNames()).toEqual(["user", "timeouts.dial", "tls.ca", "auth.username"]);
});
