/** The tests of namespaces, for any server. If they fail, a namespace misses keys, or reaches those of another program. */
import { once } from "node:events";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Random, seededRandom } from "../../../src/base/prng.js";
import {
  compare,
  connect,
  del,
  GrpcCode,
  get,
  prefixEnd,
  put,
  type QuorateClient,
  type RangeOptions,
  type RequestOp,
} from "../../../src/client/index.js";
import { Election, Mutex, openSession, Services } from "../../../src/client/recipes/index.js";
import { forAllTests } from "../../support/vitest/fixtures.js";
import { runs } from "../../support/vitest/runs.js";
import type { SuiteServer } from "../recipes/recipe-suite.js";

const bytes = (text: string): Buffer => Buffer.from(text, "latin1");

/** How one of the two compared clients names keys and ranges. */
interface Side {
  readonly client: QuorateClient;
  key(key: string): Buffer;
  range(key: string, options: { prefix?: true; fromKey?: true; rangeEnd?: string }): [Buffer, RangeOptions];
}

function insideOf(client: QuorateClient): Side {
  return {
    client,
    key: bytes,
    range: (key, { rangeEnd, ...options }) => [
      bytes(key),
      { ...options, rangeEnd: rangeEnd && bytes(rangeEnd) },
    ],
  };
}

/** A plain client, whose program writes the prefix itself. */
function outsideOf(client: QuorateClient, prefix: string): Side {
  const end = prefixEnd(bytes(prefix));
  return {
    client,
    key: (key) => bytes(prefix + key),
    range(key, options) {
      if (options.fromKey || options.rangeEnd === "\0" || key === "")
        return [bytes(prefix + (key || "\0")), { rangeEnd: end }];
      return [
        bytes(prefix + key),
        { ...options, rangeEnd: options.rangeEnd && bytes(prefix + options.rangeEnd) },
      ];
    },
  };
}

/** Makes one random call. The same seed gives the same call on both sides. */
async function randomCall(side: Side, random: Random): Promise<unknown> {
  const pick = <Item>(...items: Item[]): Item => items[random.below(items.length)]!;
  const letter = () => pick("\0", "a", "/", "\xff");
  const name = () => letter() + pick("", letter());
  const range = () =>
    pick(
      side.range(name(), {}),
      side.range(name(), { rangeEnd: name() }),
      side.range(pick("", name()), { prefix: true }),
      side.range(pick("", name()), { fromKey: true }),
    );
  const [key, options] = range();
  const { kv } = side.client;
  // A transaction may not write a key twice, so only its innermost branches write.
  const txn = (depth: number) => {
    const branch = (): RequestOp[] => {
      const [start, span] = range();
      const write = pick<RequestOp>(
        put(side.key(name()), name(), { prevKv: true }),
        del(start, { ...span, prevKv: true }),
      );
      return [depth > 0 ? txn(depth - 1).asOperation() : write, get(...range())];
    };
    const [start, span] = range();
    const condition = compare(start, "version", pick("=", ">"), pick(0, 1), span);
    return kv
      .txn()
      .if(condition)
      .then(...branch())
      .else(...branch());
  };
  const pages = async () => {
    const keys = [];
    const [start, span] = side.range(pick("", letter()), { prefix: true });
    if (span.rangeEnd !== undefined) return (await kv.get(start, span)).kvs;
    for await (const { kvs } of kv.pages(start, { pageKeysMax: 2 })) keys.push(...kvs);
    return keys;
  };
  const write = () => kv.put(side.key(name()), name(), { prevKv: true });
  return pick<() => Promise<unknown>>(
    write,
    write,
    write,
    write,
    () => kv.get(key, { ...options, limit: pick(0, 2), order: pick("ascend", "descend") }),
    () => kv.delete(key, { ...options, prevKv: true }),
    () => txn(random.below(3)).commit(),
    pages,
  )();
}

/** An answer without its revisions, and with `prefix` before each key. */
function described(answer: unknown, prefix: string): unknown {
  if (answer instanceof Uint8Array) return Buffer.from(answer).toString("latin1");
  if (Array.isArray(answer)) return answer.map((item) => described(item, prefix));
  if (typeof answer !== "object" || answer === null) return answer;
  const fields = Object.entries(answer).filter(([name]) => !/^header$|Revision$/.test(name));
  return Object.fromEntries(
    fields.map(([name, part]) => [
      name,
      name === "key" ? prefix + described(part, "") : described(part, prefix),
    ]),
  );
}

/** Runs the calls of a seed on a store that has only the neighbours of the prefix. Returns the answers, the events and the store. */
async function trial(root: QuorateClient, side: Side, prefix: string, hidden: string, seed: number) {
  await root.kv.delete("", { prefix: true });
  const neighbours = [
    bytes("\0"),
    bytes(prefix),
    bytes(`${prefix.slice(0, -1)}\0`),
    prefixEnd(bytes(prefix)),
  ];
  for (const key of neighbours) await root.kv.put(key, "neighbour");
  const [start, all] = side.range("", { prefix: true });
  await using watch = side.client.watch(start, { ...all, prevKv: true });
  await watch.ready();
  const random = seededRandom(seed);
  const seen: unknown[] = [];
  for (let step = 0; step < runs(240); step++) seen.push(await randomCall(side, random));
  const { header } = await side.client.kv.put(side.key("last"), "");
  for await (const { events } of watch) {
    seen.push(...events);
    if (events.at(-1)?.kv.modRevision === header!.revision) break;
  }
  return [described(seen, hidden), described(await root.kv.get("", { prefix: true }), "")];
}

async function next<Item>(items: AsyncIterable<Item>): Promise<Item> {
  for await (const item of items) return item;
  throw new Error("the loop has ended");
}

export function testNamespaces(start: () => Promise<SuiteServer>): void {
  let root: QuorateClient;
  let user: QuorateClient;
  let app: QuorateClient;
  const stored = async (prefix: string) =>
    (await root.kv.get(`app/${prefix}`, { prefix: true })).kvs.map(({ key }) => String(key));

  const server = forAllTests(start, "stop");
  beforeAll(async () => {
    const login = (name: string) =>
      connect({
        endpoints: [server.endpoint],
        auth: { user: name, password: name },
        timeouts: { callMs: 30_000 },
      });
    await using setup = login("root");
    for (const name of ["root", "app"]) {
      await setup.auth.userAdd(name, { password: name });
      await setup.auth.roleAdd(name);
      await setup.auth.userGrantRole(name, name);
    }
    for (const prefix of ["app/", "a\xff", "\xff\xff", "\x80\0"])
      await setup.auth.roleGrantPermission("app", "readwrite", bytes(prefix), { prefix: true });
    await setup.auth.enable();
    [root, user] = [login("root"), login("app")];
    app = user.namespace("app/");
  });
  afterAll(() => Promise.all([root.close(), user.close()]));

  const nestings = [["app/"], ["a\xff"], ["\xff\xff"], ["\x80\0"], ["ap", "", "p/", "\xff"]];
  test.each(nestings.map((parts, seed) => ({ parts, seed })))(
    "a user with rights for one prefix sees what a plain client sees of it: seed $seed",
    async ({ parts, seed }) => {
      const prefix = parts.join("");
      const inner = parts.reduce((client, part) => client.namespace(bytes(part)), user);
      const expected = await trial(root, outsideOf(root, prefix), prefix, "", seed);
      expect(await trial(root, insideOf(inner), prefix, prefix, seed)).toEqual(expected);
    },
  );

  test("an empty key is refused, as outside of a namespace", async () => {
    await expect(app.kv.put("", "v")).rejects.toThrow("key is not provided");
    await expect(app.kv.delete("", { rangeEnd: "z" })).rejects.toThrow("key is not provided");
  });

  test("a live copy has the keys of the namespace", async () => {
    await app.kv.put("live/a", "1");
    await using copy = await app.namespace("live/").live("");
    await root.kv.put("app/live/b", "2");
    await copy.fresh();
    expect(Object.fromEntries(copy)).toEqual({ a: "1", b: "2" });
  });

  test("a lease lists only the keys of the namespace", async () => {
    const { lease } = await app.kv.put("lease/in", "", { ttl: 600 });
    for (const key of ["app/other", "app/lease/"]) await user.kv.put(key, "", { lease });
    const { keys } = await app.namespace("lease/").leases.timeToLive(lease!, { keys: true });
    expect(keys.map(String)).toEqual(["in"]);
  });

  test("the server's locks and elections are those of the prefixed names", async () => {
    const { id } = await app.leases.grant(600);
    const { key } = await app.lockService.lock("rpc/l", id);
    const leader = (await app.electionService.campaign("rpc/e", id, "one")).leader!;
    expect(String(leader.name)).toBe("rpc/e");
    expect(await stored("rpc/")).toEqual([`app/${leader.key}`, `app/${key}`]);
    await app.electionService.proclaim(leader, "two");
    const proclaimed = { kv: { key: leader.key, value: bytes("two") } };
    expect(await app.electionService.leader("rpc/e")).toMatchObject(proclaimed);
    expect(await next(app.electionService.observe("rpc/e"))).toMatchObject(proclaimed);
    await app.electionService.resign(leader);
    await app.lockService.unlock(key);
    expect(await stored("rpc/")).toEqual([]);
  });

  test("a lock excludes that of the prefixed name, and not that of another namespace", async () => {
    await using inside = await openSession(app);
    await using outside = await openSession(root);
    const theirs = await new Mutex(outside, "app/job").lock();
    expect(await new Mutex(inside, "job").tryLock()).toBeUndefined();
    const waiting = new Mutex(inside, "job").lock();
    await theirs.unlock();
    const held = await waiting;
    expect(await new Mutex(outside, "job").tryLock()).toBeDefined();
    expect((await app.txn().if(held.isOwner()).commit()).succeeded).toBe(true);
    const lost = once(held.lost, "abort");
    await root.kv.delete(`app/${Buffer.from(held.key)}`);
    await lost;
  });

  test("an election has one leader, and refuses a session of another namespace", async () => {
    await using session = await openSession(user.namespace("ap").namespace("p/"));
    const election = new Election(app, "boss");
    const leadership = await election.campaign(session, "me");
    expect(String((await next(election.observe())).kv.key)).toBe(Buffer.from(leadership.key).toString());
    expect(String((await new Election(root, "app/boss").leader()).kv.value)).toBe("me");
    await expect(new Election(root, "boss").campaign(session, "me")).rejects.toThrow("another namespace");
  });

  test("services are registered and found below the prefix", async () => {
    const services = new Services(app);
    await using _entry = await services.register("shop", "10.0.0.7:80");
    const instances = [{ address: "10.0.0.7:80" }];
    expect(await services.resolve("shop")).toMatchObject(instances);
    expect(await next(services.watch("shop"))).toMatchObject(instances);
    expect(await services.list()).toMatchObject([{ name: "shop", instances }]);
    expect(await stored("shop/")).toEqual(["app/shop/10.0.0.7:80"]);
  });

  test("closing a namespace ends its own work and that of inner ones, and nothing else", async () => {
    const own = user.namespace("app/");
    const { id } = await app.leases.grant(600);
    await app.lockService.lock("taken", id);
    const [ours, theirs] = [own.namespace("c").watch("k"), app.watch("ck")];
    await Promise.all([ours.ready(), theirs.ready()]);
    const lease = await own.leases.keep(600);
    const waits = [next(ours), next(await own.live("c")), own.lockService.lock("taken", lease.id)];
    const ends = Promise.all(waits.map((wait) => wait.catch((error) => error.code)));
    const lost = once(lease.lost, "abort");
    await own.close();
    expect(await ends).toEqual(waits.map(() => GrpcCode.Canceled));
    await lost;
    await expect(own.kv.get("k")).rejects.toThrow("the client is closed");
    await app.kv.put("ck", "v");
    expect((await next(theirs)).events).toHaveLength(1);
  });
}
