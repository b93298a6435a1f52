/** The store comes back with older data, and then has more revisions than before. Two programs must not hold one lock unnoticed. */
import { once } from "node:events";
import { expect, onTestFinished, test, vi } from "vitest";
import { GrpcCode, unsentError } from "../../../src/client/errors.js";
import { put, type QuorateClient } from "../../../src/client/index.js";
import { clientLimits } from "../../../src/client/limits.js";
import {
  Election,
  type JobContext,
  Mutex,
  openSession,
  Services,
  type Session,
  WorkQueue,
} from "../../../src/client/recipes/index.js";
import { startRestorableServer } from "../restorable-server.js";

const ttlSeconds = 600;

/** Then no revision shows that the store has gone back. */
async function overtake(client: QuorateClient): Promise<void> {
  for (let at = 0; at < 20; at++) await client.kv.put("other", "");
}

test("holders, waiters, observers and registered services notice that their keys are missing", async () => {
  const { far, near, proxy, save, restore } = await startRestorableServer();
  const session = await openSession(far, { ttlSeconds });
  await save();
  const held = await new Mutex(session, "job").lock();
  const unread = await new Mutex(session, "unread").lock();
  const leadership = await new Election(far, "boss").campaign(session, "A");
  const lost = [held.lost, leadership.lost].map((signal) => once(signal, "abort"));
  const waiter = expect(new Mutex(session, "job").lock()).rejects.toMatchObject({ reason: "session-lost" });
  await expect.poll(async () => (await far.kv.get("job/", { prefix: true })).count).toBe(2n);
  const leaders = new Election(far, "boss").observe();
  expect(String((await leaders.next()).value!.kv.value)).toBe("A");
  const nextLeader = leaders.next();
  await using _entry = await new Services(far).register("shop", "10.0.0.7:80", { ttlSeconds });

  await restore();
  const other = await openSession(near(), { ttlSeconds });
  expect((await new Mutex(other, "job").lock()).fencingRevision).toBe(held.fencingRevision);
  await new Election(other.client, "boss").campaign(other, "B");
  await overtake(other.client);
  proxy.resume();

  await Promise.all([...lost, waiter, once(unread.lost, "abort")]);
  expect(String((await nextLeader).value!.kv.value)).toBe("B");
  await leaders.return();
  await expect.poll(() => new Services(other.client).resolve("shop")).toHaveLength(1);
  expect(session.lost.aborted).toBe(false);
});

test("a waiter does not take the holder's key for its own, if a restore has given that the same revision", async () => {
  const { far, near, proxy, save, restore } = await startRestorableServer();
  const session = await openSession(far, { ttlSeconds });
  await save();
  await near().kv.put("job/first", "");
  await far.kv.get("job/");
  // The watch of its own key notices the loss later than its next read of the queue.
  const watch = far.watches.watchOneServer.bind(far.watches);
  const watching = vi.spyOn(far.watches, "watchOneServer").mockImplementation((key, options) => {
    if (String(key) !== "job/first") throw unsentError(GrpcCode.Unavailable, "not yet");
    return watch(key, options);
  });
  const waiter = expect(new Mutex(session, "job").lock()).rejects.toMatchObject({ reason: "session-lost" });
  await expect.poll(() => watching.mock.calls.length).toBeGreaterThan(0);

  await restore();
  await near().kv.put("other", "");
  await new Mutex(await openSession(near(), { ttlSeconds }), "job").lock();
  proxy.resume();
  await waiter;
});

const { clientReleasedLockNamesMax } = clientLimits;

test.each([clientReleasedLockNamesMax, 4])(
  "a session that remembers %i names releases again what it has given up, and keeps the rest",
  async (names) => {
    Object.assign(clientLimits, { clientReleasedLockNamesMax: names });
    onTestFinished(() => void Object.assign(clientLimits, { clientReleasedLockNamesMax }));
    const { far, near, proxy, save, restore } = await startRestorableServer();
    const session = await openSession(far, { ttlSeconds });
    const own = `q/own/${session.lease.toString(16)}`;
    await far.kv.put(own, "", { lease: session.lease });
    const kept = await new Mutex(session, "q/kept").lock();
    const given: AsyncDisposable[] = [await new Election(far, "q/boss").campaign(session, "A")];
    for (let at = 0; at < 2 * clientLimits.clientStrayDeletesMax + 2; at++)
      given.push(await new Mutex(session, `q/${at}`).lock());
    await save();
    await far.kv.get(own);
    for (const held of given) await held[Symbol.asyncDispose]();

    await restore();
    const { kv } = near();
    const keys = async (): Promise<string[]> =>
      (await kv.get("q/", { prefix: true })).kvs.map(({ key }) => String(key));
    expect(await keys()).toHaveLength(given.length + 2);
    proxy.resume();
    await expect.poll(keys).toEqual([Buffer.from(kept.key).toString(), own]);
    expect(kept.lost.aborted).toBe(false);
  },
);

const acquisitions = {
  lock: (session: Session) => new Mutex(session, "job").lock(),
  campaign: (session: Session) => new Election(session.client, "job").campaign(session, "me"),
};

test.each([
  ["lock", "new"],
  ["campaign", "new"],
  ["lock", "inherited"],
  ["campaign", "inherited"],
] as const)(
  "a %s on a lease that is %s does not adopt the key that a lost release has left, and waits for the successor",
  async (call, origin) => {
    const { far, near, proxy, save, restore } = await startRestorableServer();
    const acquire = acquisitions[call];
    let session = await openSession(far, { ttlSeconds });
    if (origin === "inherited") {
      await acquire(session);
      session.orphan();
      session = await openSession(far, { lease: far.leases.keepAlive(session.lease) });
    }
    const first = await acquire(session);
    const lease = (await near().leases.grant(ttlSeconds)).id;
    await near().kv.put("job/successor", "", { lease });
    await save();
    await far.kv.get("job/");
    await first[Symbol.asyncDispose]();

    await restore();
    const again = acquire(session);
    proxy.resume();
    const { kv } = near();
    const queue = async (): Promise<string[]> =>
      (await kv.get("job/", { prefix: true, sortBy: "create" })).kvs.map(({ key }) => String(key));
    await expect.poll(queue).toEqual(["job/successor", Buffer.from(first.key).toString()]);
    await kv.delete("job/successor");
    expect((await again).fencingRevision).toBeGreaterThan(first.fencingRevision);
  },
);

/** No new watch of the client begins until the returned function is called, as if its pause between two attempts were long. */
function delayWatches(client: QuorateClient): () => void {
  const watch = vi.spyOn(client.watches, "watchOneServer").mockImplementation(() => {
    throw unsentError(GrpcCode.Unavailable, "not yet");
  });
  return () => watch.mockRestore();
}

test.each([
  ["may have seen it", false, false],
  ["has not seen it", true, false],
  ["has not seen it, and the store has more revisions than before", true, true],
])(
  "a worker whose completion a restore has lost does the job again, if its watch %s",
  async (_, isLate, isOvertaken) => {
    const { far, near, proxy, save, restore } = await startRestorableServer();
    const queue = new WorkQueue(far, "q");
    const mayComplete = Promise.withResolvers<void>();
    let [starts, completions] = [0, 0];
    await queue.add("job");
    await using _worker = queue.work(
      async (job, { complete }) => {
        starts++;
        await mayComplete.promise;
        await complete(put("done", job));
        completions++;
      },
      { ttlSeconds, onError: () => {} },
    );
    await expect.poll(() => starts).toBe(1);
    const resumeWatches = isLate ? delayWatches(far) : undefined;
    await save();
    mayComplete.resolve();
    await expect.poll(() => completions).toBe(1);
    await restore();
    if (isOvertaken) await overtake(near());
    resumeWatches?.();
    proxy.resume();
    await expect.poll(() => completions).toBe(2);
    expect((await near().kv.get("done")).kvs).toMatchObject([{ version: 1n }]);
  },
);

test("a worker whose watch is late keeps its claim when the store only restarts", async () => {
  const { far, save } = await startRestorableServer();
  const queue = new WorkQueue(far, "q");
  const errors: Error[] = [];
  const mayComplete = Promise.withResolvers<void>();
  const jobs: string[] = [];
  await queue.add("first");
  await queue.add("second");
  await using _worker = queue.work(
    async (job) => {
      jobs.push(job);
      await mayComplete.promise;
    },
    { ttlSeconds, onError: (error) => errors.push(error) },
  );
  await expect.poll(() => jobs).toEqual(["first"]);
  const resumeWatches = delayWatches(far);
  await save();
  mayComplete.resolve();
  await expect.poll(async () => (await far.kv.get("q/jobs/", { prefix: true })).count).toBe(1n);
  await save();
  resumeWatches();
  await expect.poll(() => jobs).toEqual(["first", "second"]);
  expect(errors).toEqual([]);
});

test("a worker notices that its claim is lost, also if another worker has that claim at the same revision", async () => {
  const { far, near, proxy, save, restore } = await startRestorableServer();
  const queue = new WorkQueue(far, "q");
  const mayComplete = Promise.withResolvers<void>();
  const signals: AbortSignal[] = [];
  const options = { ttlSeconds, onError: () => {} };
  const hold = (_: string, { signal }: { signal: AbortSignal }) => {
    signals.push(signal);
    return once(signal, "abort");
  };
  await queue.add("first");
  const claim = `q/state/claims/${await queue.add("second")}`;
  await using _worker = queue.work(
    (job, context) => (job === "first" ? mayComplete.promise : hold(job, context)),
    options,
  );
  await expect.poll(async () => (await far.kv.get("q/state/claims/", { prefix: true })).count).toBe(1n);
  await save();
  mayComplete.resolve();
  await expect.poll(() => signals).toHaveLength(1);
  const { modRevision } = (await far.kv.get(claim)).kvs[0]!;

  await restore();
  await using _other = new WorkQueue(near(), "q").work(hold, options);
  await expect.poll(() => signals).toHaveLength(2);
  expect((await near().kv.get(claim)).kvs).toMatchObject([{ modRevision }]);
  proxy.resume();
  await expect.poll(() => signals.map(({ aborted }) => aborted)).toEqual([true, false]);
});

const completions = {
  operations: ({ complete }: JobContext) => complete(put("done", "")),
  "a function": ({ complete }: JobContext) => complete((tx) => tx.put("done", "")),
};

test.each(Object.entries(completions))(
  "a completion with %s fails if a restore has made the worker idle again",
  async (_, finish) => {
    const { far, near, proxy, save, restore } = await startRestorableServer();
    const queue = new WorkQueue(far, "q");
    const claimed = Promise.withResolvers<JobContext>();
    await using _worker = queue.work(
      (_job, context) => {
        claimed.resolve(context);
        return once(context.signal, "abort");
      },
      { ttlSeconds, onError: () => {} },
    );
    await expect.poll(async () => (await far.kv.get("q/state/idle/", { prefix: true })).count).toBe(1n);
    await save();
    await far.kv.get("done");
    await queue.add("job");
    const context = await claimed.promise;
    await restore();
    const refused = expect(finish(context)).rejects.toThrow();
    proxy.resume();
    await refused;
    expect((await near().kv.get("done")).count).toBe(0n);
  },
);
