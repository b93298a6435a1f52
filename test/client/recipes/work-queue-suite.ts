/** The tests of work queues, for any server. If they fail, a job can be lost, completed twice, or hold up the others. */
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { z } from "zod";
import { connect, put, type Stm } from "../../../src/client/index.js";
import { type JobContext, WorkQueue } from "../../../src/client/recipes/index.js";
import { startProxy } from "../breaking-proxy.js";
import { type Current, untilAborted } from "./task-suite.js";

const onError = (): void => {};

export function testWorkQueue(current: Current): void {
  /** A queue in a namespace of its own. `far` reaches it through a proxy. */
  async function setUp() {
    const { client, endpoint, name } = current();
    const proxy = await startProxy(endpoint);
    const farClient = connect({ endpoints: [proxy.endpoint] });
    const [near, far] = [client.namespace(`${name}/`), farClient.namespace(`${name}/`)];
    onTestFinished(async () => {
      await Promise.all([near.close(), farClient.close()]);
      proxy.stop();
    });
    const count = async (prefix: string) => Number((await near.kv.get(prefix, { prefix: true })).count);
    const untilCount = (prefix: string, wanted: number) =>
      expect.poll(() => count(prefix), { interval: 10 }).toBe(wanted);
    return {
      near,
      far,
      proxy,
      count,
      untilCount,
      queue: new WorkQueue(near, "q"),
      farQueue: new WorkQueue(far, "q"),
    };
  }

  describe("a work queue", () => {
    test("passes typed jobs in their order, refuses a wrong one, and leaves no key", async () => {
      const { near, count, untilCount } = await setUp();
      const queue = new WorkQueue(near, "q", {
        codec: z.object({ n: z.int(), unit: z.string().default("kg") }),
      });
      await expect(queue.add({ n: 0.5 })).rejects.toThrow("cannot be written");
      const ids: string[] = [];
      for (let n = 0; n < 10; n++) ids.push(await queue.add({ n }));
      const seen: unknown[] = [];
      const worker = queue.work(({ n, unit }, { id, attempt }) => seen.push([n, unit.length, id, attempt]));
      await untilCount("q/jobs/", 0);
      await worker.stop();
      expect(seen).toEqual(ids.map((id, n) => [n, 2, id, 1]));
      expect(await count("")).toBe(0);
    });

    test("works off the keys that earlier releases have stored, with their claims and failures", async () => {
      const { near, queue, count, untilCount } = await setUp();
      const stored = [
        ["247ce206-3933-4afc-a4a5-1b79fcbc50d1", "failed", "1"],
        ["0231ef74-d647-49c7-a88b-020528f9c452", "new", "0"],
      ] as const;
      for (const [id, job, failures] of stored)
        await near
          .txn()
          .then(put(`q/jobs/${id}`, job), put(`q/state/open/${id}`, failures))
          .commit();
      await near.kv.put(`q/state/claims/${stored[0][0]}`, "");
      const seen: unknown[] = [];
      const worker = queue.work((job, { attempt }) => seen.push([job, attempt]));
      await untilCount("q/jobs/", 1);
      await near.kv.delete("q/state/claims/", { prefix: true });
      await untilCount("q/jobs/", 0);
      await worker.stop();
      expect(seen).toEqual([
        ["new", 1],
        ["failed", 2],
      ]);
      expect(await count("")).toBe(0);
    });

    test("completes a job together with its writes and its next job, and only once", async () => {
      const { near, queue, untilCount } = await setUp();
      await queue.add("first");
      const repeated: unknown[] = [];
      await using _worker = queue.work(async (job, { complete }) => {
        if (job === "first") await complete(put("a", job), await queue.addOperation("second"));
        else await complete(async (tx) => tx.put("b", `${await tx.get("a")} ${job}`));
        await complete(put("c", job)).catch((error: unknown) => repeated.push(error));
      });
      await untilCount("q/jobs/", 0);
      await expect.poll(() => repeated).toMatchObject([{ reason: "not-held" }, { reason: "not-held" }]);
      expect([await near.get("b"), await near.get("c")]).toEqual(["first second", undefined]);
    });

    test("adds no job in a transaction of another namespace", async () => {
      const { near, far, queue, count } = await setUp();
      const operation = await queue.addOperation("job");
      expect(() => current().client.txn().then(operation)).toThrow("another namespace");
      expect(() => near.namespace("inner/").txn().else(operation)).toThrow("another namespace");
      await far.txn().then(operation).commit();
      expect(await count("q/jobs/")).toBe(1);
    });

    test("does not leave the oldest job to a busy handler for as long as there are other jobs", async () => {
      const { queue, untilCount } = await setUp();
      await queue.add("long");
      await using _busy = queue.work(async (_job, context) => {
        await context.complete();
        await untilAborted(context);
      });
      await untilCount("q/jobs/", 0);
      for (const job of ["oldest", "endless", "endless", "endless"]) await queue.add(job);
      const seen = new Set<string>();
      await using _other = queue.work(async (job, { complete }) => {
        seen.add(job);
        await complete(await queue.addOperation("endless"));
      });
      await expect.poll(() => seen).toContain("oldest");
    });

    test("does not complete a job without the operations that the function of its completion returns", async () => {
      const { queue, count } = await setUp();
      for (const job of ["one", "list"]) await queue.add(job);
      const errors: string[] = [];
      await using _worker = queue.work(
        (job, { complete }) => complete(() => (job === "one" ? queue.addOperation("next") : [put("a", job)])),
        { onError: ({ message }) => errors.push(message) },
      );
      const refusal = expect.stringContaining("has returned an operation");
      await expect.poll(() => errors).toEqual([refusal, refusal]);
      expect(await count("q/jobs/")).toBe(2);
    });

    test("lets a handler complete its job in another way after a completion has failed", async () => {
      const { near, queue, untilCount } = await setUp();
      await queue.add("job");
      const errors: Error[] = [];
      const soldOut = (tx: Stm): never => {
        tx.put("paid", "");
        throw new Error("sold out");
      };
      const worker = queue.work(
        (_job, { complete }) => complete(soldOut).catch(({ message }) => complete(put("failed", message))),
        { onError: (error) => errors.push(error) },
      );
      await untilCount("q/jobs/", 0);
      await worker.stop();
      expect([await near.get("paid"), await near.get("failed"), errors]).toEqual([undefined, "sold out", []]);
    });

    test("retries later a job that fails or does not decode, and does the others meanwhile", async () => {
      const { near, queue, untilCount } = await setUp();
      const wrong = await queue.add("no JSON");
      for (const job of ["1", "2", "3"]) await queue.add(job);
      const seen: string[] = [];
      const errors: Error[] = [];
      const startedMs = performance.now();
      await using _worker = new WorkQueue(near, "q", { codec: z.int() }).work(
        async (job, { attempt, complete }) => {
          seen.push(`${job}.${attempt}`);
          if (job === 1 && attempt === 1) throw new Error("not yet");
          // The server refuses this completion. The job has failed although the handler returns.
          if (job === 2 && attempt === 1) await complete(put("k", "", { lease: 1 })).catch(() => {});
        },
        { onError: (error) => errors.push(error) },
      );
      await expect.poll(() => seen.length).toBeGreaterThan(2);
      expect((await near.kv.delete(`q/jobs/${wrong}`)).deleted).toBe(1n);
      await untilCount("q/state/open/", 0);
      expect(performance.now() - startedMs).toBeGreaterThan(1_500);
      expect([...seen.slice(0, 3), ...seen.slice(3).sort()]).toEqual(["1.1", "2.1", "3.1", "1.2", "2.2"]);
      expect(errors.slice(0, 2)).toMatchObject([
        { reason: "job-failed", message: expect.stringContaining(`q/jobs/${wrong}`) },
        { reason: "job-failed", cause: { message: "not yet" } },
      ]);
    });

    test("returns the job of a stopped worker, ahead of the others, unless the handler has completed it", async () => {
      const { queue, untilCount, count } = await setUp();
      for (const job of ["a", "b"]) await queue.add(job);
      const seen: string[] = [];
      const handler = async (job: string, context: JobContext): Promise<void> => {
        const isFirst = seen.push(job) === 1;
        await untilAborted(context);
        if (!isFirst) await context.complete();
      };
      for (const times of [1, 2]) {
        await using _worker = queue.work(handler, { ttlSeconds: 6_000 });
        await expect.poll(() => seen.length).toBe(times);
      }
      await untilCount("q/state/claims/", 0);
      expect([seen, await count("q/jobs/")]).toEqual([["a", "a"], 1]);
    });

    const completions = [
      ["operations", ({ complete }: JobContext, text: string) => complete(put("done", text))],
      ["a function", ({ complete }: JobContext, text: string) => complete((tx: Stm) => tx.put("done", text))],
    ] as const;

    test.each(completions)(
      "a worker that has lost its claim unnoticed cannot complete with %s",
      async (_, finish) => {
        const { near, proxy, queue, farQueue, untilCount } = await setUp();
        await queue.add("job");
        const claimed = Promise.withResolvers<JobContext>();
        const handler = (_: string, context: JobContext) => {
          claimed.resolve(context);
          return untilAborted(context);
        };
        await using _late = farQueue.work(handler, { onError, ttlSeconds: 6_000 });
        const context = await claimed.promise;
        proxy.hold("requests");
        proxy.hold("answers");
        await near.kv.delete("q/state/claims/", { prefix: true });
        await using _other = queue.work((_job, other) => finish(other, "other"));
        await untilCount("q/jobs/", 0);
        const refused = expect(finish(context, "late")).rejects.toMatchObject({ reason: "not-held" });
        proxy.release();
        await refused;
        expect((await near.kv.get("done")).kvs).toMatchObject([{ version: 1n, value: Buffer.from("other") }]);
      },
    );

    test("a claim and a completion whose answers are lost count once", async () => {
      const { near, far, proxy, queue, farQueue, untilCount } = await setUp();
      const txn = far.txn.bind(far);
      const unanswered = () => {
        proxy.hold("answers");
        return txn();
      };
      using _ = vi.spyOn(far, "txn").mockImplementationOnce(unanswered).mockImplementationOnce(unanswered);
      await queue.add("job");
      const [seen, errors]: [string[], Error[]] = [[], []];
      await using _worker = farQueue.work(
        async (job, { complete }) => {
          seen.push("started");
          await complete(put("done", job));
          seen.push("completed");
        },
        { onError: (error) => errors.push(error), ttlSeconds: 6_000 },
      );
      await untilCount("q/state/claims/", 1);
      proxy.cut();
      proxy.release();
      await untilCount("done", 1);
      proxy.cut();
      proxy.release();
      await expect.poll(() => seen).toEqual(["started", "completed"]);
      expect([errors, (await near.kv.get("done")).kvs[0]?.version]).toEqual([[], 1n]);
    });

    test("an idle worker that is frozen does not hold up a job until its TTL", async () => {
      const { proxy, queue, farQueue, untilCount } = await setUp();
      await using _frozen = farQueue.work(() => {}, { ttlSeconds: 6_000 });
      await untilCount("q/state/idle/", 1);
      proxy.hold("answers");
      await using _awake = queue.work(() => {});
      await queue.add("job");
      await untilCount("q/jobs/", 0);
      proxy.release();
    });

    test("a worker continues after a compaction that it has missed, and after the queue was deleted", async () => {
      const { near, proxy, queue, farQueue, untilCount } = await setUp();
      const seen: string[] = [];
      await using _worker = farQueue.work((job) => seen.push(job), { onError, ttlSeconds: 6_000 });
      await queue.add("before");
      await untilCount("q/jobs/", 0);
      proxy.pause();
      await queue.add("missed");
      await near.kv.compact((await near.kv.put("other", "")).header.revision);
      proxy.resume();
      await untilCount("q/jobs/", 0);
      await near.kv.delete("q/", { prefix: true });
      await queue.add("after");
      await expect.poll(() => seen).toEqual(["before", "missed", "after"]);
    });

    test("twenty workers need about two transactions for a job, in an idle queue and in a long one", async () => {
      const { far, queue, farQueue, untilCount } = await setUp();
      // Half of them share a watch.
      const queues = Array.from({ length: 20 }, (_, at) => (at < 10 ? farQueue : new WorkQueue(far, "q")));
      const workers = queues.map((own) => own.work(() => {}, { ttlSeconds: 6_000 }));
      await untilCount("q/state/idle/", 20);
      using txn = vi.spyOn(far, "txn");
      for (let job = 0; job < 10; job++) {
        await queue.add("single");
        await untilCount("q/jobs/", 0);
      }
      await Promise.all(Array.from({ length: 90 }, () => queue.add("many")));
      await untilCount("q/jobs/", 0);
      await Promise.all(workers.map((worker) => worker.stop()));
      // On a busy host, a worker can take another one for frozen.
      expect(txn.mock.calls.length).toBeLessThan(300);
    });
  });
}
