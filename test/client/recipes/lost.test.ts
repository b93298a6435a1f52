/** If these fail, a program works on without its lock, waits longer than it has allowed, or hangs at the end of a block. */
import { once } from "node:events";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { Etcd3, EtcdLeaseInvalidError } from "../../../src/client/etcd3/index.js";
import { connect, GrpcCode, type QuorateClient } from "../../../src/client/index.js";
import { Election, Mutex, openSession, Services, type Session } from "../../../src/client/recipes/index.js";
import { startServer } from "../../../src/embedded/testing.js";
import { forAllTests } from "../../support/vitest/fixtures.js";
import { type BreakingProxy, startProxy } from "../breaking-proxy.js";

let proxy: BreakingProxy;
/** Behind the proxy. Its calls never time out by themselves. */
let far: QuorateClient;
let near: QuorateClient;
let session: Session;

const server = forAllTests(startServer, "stop");
beforeEach(async () => {
  await server.reset();
  proxy = await startProxy(new URL(server.endpoint).host);
  far = connect({ endpoints: [proxy.endpoint], timeouts: { callMs: Infinity } });
  near = server.client();
  session = await openSession(far, { ttlSeconds: 600 });
});
afterEach(async () => {
  await Promise.all([far.close(), near.close()]);
  proxy.stop();
});

/** Runs `read` as after a block of the event loop: the clock has passed the TTL, and no timer has fired. */
function afterTtl<Value>(read: () => Value): Value {
  using _clock = vi.spyOn(performance, "now").mockReturnValue(performance.now() + 600_000);
  return read();
}

const keyCount = async (): Promise<bigint> => (await near.kv.get("job/", { prefix: true })).count;
const late = { code: GrpcCode.DeadlineExceeded };

describe.each([
  ["lock", (owner: Session, options = {}) => new Mutex(owner, "job").lock(options)],
  [
    "leadership",
    (owner: Session, options = {}) => new Election(owner.client, "job").campaign(owner, "", options),
  ],
])("a %s", (_name, acquire) => {
  test("whose key was deleted is lost at the first read", async () => {
    const held = await acquire(session);
    await near.kv.delete(held.key);
    // A read of `lost` here would start the watch.
    await expect.poll(() => Reflect.get(held, "guard").loss).toBeDefined();
    expect(() => held.lost.throwIfAborted()).toThrow("somebody deleted the key");
  });

  test("is lost if its release finds the key gone, and not if it is released twice", async () => {
    const kept = await acquire(session);
    await Promise.all([kept[Symbol.asyncDispose](), kept[Symbol.asyncDispose]()]);
    const held = await acquire(session);
    proxy.hold("answers");
    await near.kv.delete(held.key);
    const released = "unlock" in held ? held.unlock() : held.resign();
    proxy.release();
    await released;
    expect([kept.lost.aborted, held.lost.aborted]).toEqual([false, true]);
  });

  test("is lost after the TTL before any timer has fired, also by a signal that was read earlier", async () => {
    const { lost } = await acquire(session);
    expect(() => afterTtl(() => lost.throwIfAborted())).toThrow("not renewed within its TTL");
  });

  test("that was lost stays lost after its release", async () => {
    const held = await acquire(session);
    await afterTtl(() => held[Symbol.asyncDispose]());
    expect(held.lost.reason).toMatchObject(late);
  });

  test("is not waited for beyond `timeoutMs`, and leaves no key", async () => {
    await acquire(await openSession(near));
    await expect(acquire(session, { timeoutMs: 50 })).rejects.toMatchObject(late);
    await expect.poll(keyCount).toBe(1n);
    await expect(acquire(session, { timeoutMs: Number.NaN })).rejects.toThrow("not a number");
    const options = { timeoutMs: 600_000, signal: AbortSignal.timeout(1) };
    await expect(acquire(session, options)).rejects.toMatchObject({ code: GrpcCode.Canceled });
  });

  test("ends with its block in an outage, keeps the block's error, and is released afterwards", async () => {
    const block = async (): Promise<void> => {
      await using _held = await acquire(session);
      proxy.hold("requests");
      throw new RangeError("own");
    };
    await expect(block()).rejects.toThrow(RangeError);
    proxy.release();
    await expect.poll(keyCount).toBe(0n);
  });
});

test("the leaderships of one session share their loss, and the one that resigns has none", async () => {
  const election = new Election(far, "job");
  const [first, second] = [await election.campaign(session, "a"), await election.campaign(session, "b")];
  await second.resign();
  expect([first.lost.aborted, second.lost.aborted]).toEqual([true, false]);
});

test("a lease, a registration and etcd3's lease know of their end before any timer has fired", async () => {
  const lease = await far.leases.keep(60);
  await using entry = await new Services(far).register("shop", "10.0.0.7:80");
  const etcd3 = new Etcd3({ hosts: server.endpoint });
  const theirs = etcd3.lease(60);
  await theirs.grant();
  const read = () => [session.lost.aborted, lease.lost.aborted, !entry.isAnnounced, theirs.revoked()];
  expect(read()).toEqual([false, false, false, false]);
  expect(afterTtl(read)).toEqual([true, true, true, true]);
  etcd3.close();
});

test("etcd3's `do` fails if its lock was lost, and not if the work has released it", async () => {
  const etcd3 = new Etcd3({ hosts: server.endpoint });
  await expect(etcd3.lock("job").do(() => near.kv.delete("job"))).rejects.toBeInstanceOf(
    EtcdLeaseInvalidError,
  );
  const lock = etcd3.lock("job");
  await lock.do(() => lock.release());
  etcd3.close();
});

test("a session, a lease and a registration end with their block in an outage", async () => {
  const all = [session, await far.leases.keep(60), await new Services(far).register("shop", "10.0.0.7:80")];
  proxy.hold("requests");
  await Promise.all(all.map((one) => one[Symbol.asyncDispose]()));
});

const first = (items: AsyncIterable<unknown>) => items[Symbol.asyncIterator]().next();

test.each<readonly [string, (options: { readonly timeoutMs: number }) => Promise<unknown>]>([
  ["tryLock", (options) => new Mutex(session, "job").tryLock(options)],
  ["openSession", (options) => openSession(far, options)],
  ["register", (options) => new Services(far).register("shop", "10.0.0.7:80", options)],
  ["watch", (options) => first(far.watch("k", options))],
  ["observe", (options) => first(new Election(far, "job").observe(options))],
  ["services.watch", (options) => first(new Services(far).watch("shop", options))],
])("`timeoutMs` ends a %s that no server answers", async (_name, call) => {
  proxy.hold("requests");
  await expect(call({ timeoutMs: 20 })).rejects.toMatchObject(late);
});

test("the signal of `openSession` and `register` ends the call, and not what it has opened", async () => {
  const caller = new AbortController();
  const { signal } = caller;
  const register = () => new Services(far).register("shop", "10.0.0.7:80", { signal });
  const [own, entry] = [await openSession(far, { signal }), await register()];
  caller.abort();
  expect([own.lost.aborted, entry.isAnnounced]).toEqual([false, true]);
  for (const call of [() => openSession(far, { signal }), register])
    await expect(call()).rejects.toMatchObject({ code: GrpcCode.Canceled });
});

test("the default timeout of calls does not end the wait for a lock", async () => {
  const held = await new Mutex(session, "job").lock();
  await using hasty = connect({ endpoints: [server.endpoint], timeouts: { callMs: 500 } });
  const waiting = new Mutex(await openSession(hasty, { timeoutMs: 60_000 }), "job").lock();
  await expect.poll(keyCount).toBe(2n);
  await once(AbortSignal.timeout(600), "abort");
  await held.unlock();
  await waiting;
});
