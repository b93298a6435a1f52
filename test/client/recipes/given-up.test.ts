/** A program that gives up a request for a lock must not keep the lock: nobody would know of it, and the session would renew it. */
import { beforeEach, expect, test } from "vitest";
import { connect, GrpcCode, type QuorateClient } from "../../../src/client/index.js";
import { clientLimits } from "../../../src/client/limits.js";
import { Election, Mutex, openSession, type Session } from "../../../src/client/recipes/index.js";
import { startServer } from "../../../src/embedded/testing.js";
import { forAllTests } from "../../support/vitest/fixtures.js";
import { startProxy } from "../breaking-proxy.js";

/** Of the program whose answers get lost. */
let shaken: QuorateClient;
let session: Session;
/** Another program. */
let other: Session;

const server = forAllTests(startServer, "stop");
const proxy = forAllTests(() => startProxy(server.endpoint.replace("http://", "")), "stop");
beforeEach(async () => {
  await server.reset();
  shaken = connect({ endpoints: [proxy.endpoint] });
  session = await openSession(shaken);
  other = await openSession(server.client());
  return () => shaken.close();
});

/** Begins a call whose answer is held back, and gives it up when the server has executed it. */
async function giveUp(call: (signal: AbortSignal) => Promise<unknown>): Promise<void> {
  const watcher = server.client().watch("job/", { prefix: true });
  await watcher.ready();
  proxy.hold("answers");
  const caller = new AbortController();
  const outcome = expect(call(caller.signal)).rejects.toMatchObject({ code: GrpcCode.Canceled });
  for await (const _ of watcher) break;
  caller.abort();
  // The caller does not wait for the answer.
  await outcome;
  proxy.release();
}

test.each<readonly [string, (signal: AbortSignal) => Promise<unknown>]>([
  ["lock", (signal) => new Mutex(session, "job").lock({ signal })],
  ["tryLock", (signal) => new Mutex(session, "job").tryLock({ signal })],
  ["campaign", (signal) => new Election(shaken, "job").campaign(session, "me", { signal })],
])("after a %s that was given up, another program gets in, and then this one", async (_name, call) => {
  await giveUp(call);
  const held = await new Mutex(other, "job").lock();
  await held.unlock();
  const again = await new Mutex(session, "job").lock();
  expect(again.lost.aborted).toBe(false);
  await again.unlock();
  const leadership = await new Election(shaken, "job").campaign(session, "me");
  expect(leadership.lost.aborted).toBe(false);
});

test("a request that a suspended member executes much later takes no lock either", async () => {
  await giveUp((signal) => new Mutex(session, "job").lock({ signal }));
  const first = await new Mutex(other, "job").lock();
  await first.unlock();
  // This is what the member does when it wakes up.
  const { kv } = server.client();
  await kv.put(`job/${session.lease.toString(16)}`, "", { lease: session.lease });
  await new Mutex(other, "job").lock();
});

test("an unlock whose answer is lost unlocks in the end, and its caller need not wait", async () => {
  const held = await new Mutex(session, "job").lock();
  proxy.hold("requests");
  await expect(held.unlock({ timeoutMs: 100 })).rejects.toMatchObject({ code: GrpcCode.DeadlineExceeded });
  proxy.cut();
  proxy.release();
  await new Mutex(other, "job").lock();
});

test("the tasks of one program exclude each other in their order, and another program takes its turn", async () => {
  const order: string[] = [];
  let holders = 0;
  const work = async (name: string, owner: Session): Promise<void> => {
    await using held = await new Mutex(owner, "job").lock();
    expect([++holders, held.lost.aborted]).toEqual([1, false]);
    order.push(name);
    // Whoever else could get in would do so now.
    await server.client().kv.get("job/", { prefix: true });
    holders--;
  };
  const held = await new Mutex(session, "job").lock();
  const tasks = ["a", "b", "c", "d"].map((name) => work(name, session));
  expect(await new Mutex(session, "job").tryLock()).toBeUndefined();
  await held.unlock();
  await Promise.all([...tasks, work("other", other)]);
  expect(order.filter((name) => name !== "other")).toEqual(["a", "b", "c", "d"]);
  expect(order).toHaveLength(5);
  expect((await server.client().kv.get("job/", { prefix: true })).count).toBe(0n);
});

test("each task hears of the loss of its own lock, and gives up its place alone", async () => {
  const mutex = new Mutex(session, "job");
  const first = await mutex.lock();
  const caller = new AbortController();
  const givenUp = expect(mutex.lock({ signal: caller.signal })).rejects.toMatchObject({ code: 1 });
  const second = mutex.lock();
  caller.abort();
  await givenUp;
  await server.client().kv.delete(first.key);
  const { lost } = await second;
  expect(first.fencingRevision < (await second).fencingRevision).toBe(true);
  // The first task has no lock any more, and its unlock does not touch the second one's.
  await first.unlock();
  expect(lost.aborted).toBe(false);
  await session.close();
  expect(lost.aborted).toBe(true);
});

test("tasks that wait for each other hear of the end of their session", async () => {
  const mutex = new Mutex(session, "job");
  await mutex.lock();
  const waiting = [mutex.lock(), mutex.lock()].map((lock) =>
    expect(lock).rejects.toMatchObject({ reason: "session-lost" }),
  );
  await session.close();
  await Promise.all(waiting);
});

test("`lost` is not aborted after the holder's own unlock, also if it is first read then, or the unlock has failed", async () => {
  const unlocked = await new Mutex(session, "job").lock();
  await unlocked.unlock();
  const failed = await new Mutex(session, "job").lock();
  const signals = [unlocked.lost, failed.lost];
  await expect(failed.unlock({ signal: AbortSignal.abort() })).rejects.toMatchObject({
    code: GrpcCode.Canceled,
  });
  await new Mutex(other, "job").lock();
  await session.close();
  expect(signals.map(({ aborted }) => aborted)).toEqual([false, false]);
});

test("requests for many locks that were given up cost one write each, and spare the other keys of the lease", async () => {
  const { kv } = server.client();
  const own = `workers/${session.lease.toString(16)}`;
  await kv.put(own, "", { lease: session.lease });
  const count = 4 * clientLimits.clientStrayDeletesMax;
  const keys = async (): Promise<number> => Number((await kv.get("job/", { prefix: true })).count);
  const appliedIndex = async (): Promise<bigint> =>
    (await other.client.maintenance.status()).raftAppliedIndex;
  proxy.hold("answers");
  const caller = new AbortController();
  const calls = Array.from({ length: count }, (_, at) =>
    new Mutex(session, `job/${at % (count - 10)}`).tryLock({ signal: caller.signal }),
  );
  await expect.poll(keys).toBe(count);
  const before = await appliedIndex();
  caller.abort();
  await Promise.allSettled(calls);
  proxy.release();
  await expect.poll(keys).toBe(0);
  expect((await appliedIndex()) - before).toBe(BigInt(count));
  expect((await kv.get(own)).count).toBe(1n);
});
