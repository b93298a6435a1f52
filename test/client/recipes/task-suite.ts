/** The tests of `whileLeader` and `whileLocked`, and of what they share with workers, for any server. */
import { once } from "node:events";
import { describe, expect, test, vi } from "vitest";
import { connect, GrpcCode, put, QuorateClientError } from "../../../src/client/index.js";
import {
  Election,
  type Holding,
  WorkQueue,
  whileLeader,
  whileLocked,
} from "../../../src/client/recipes/index.js";
import { enableRoot } from "../../support/clients/enable-auth.js";
import { startProxy } from "../breaking-proxy.js";
import type { SuiteServer, testRecipes } from "./recipe-suite.js";

export type Current = ReturnType<typeof testRecipes>;

export async function untilAborted({ signal }: { readonly signal: AbortSignal }): Promise<void> {
  if (!signal.aborted) await once(signal, "abort");
}

/** A function for a task that records its calls, and runs until its signal is aborted. */
function recorded() {
  const calls: Holding[] = [];
  const run = (holding: Holding): Promise<void> => {
    calls.push(holding);
    return untilAborted(holding);
  };
  return { calls, run, untilCalled: (times: number) => expect.poll(() => calls.length).toBe(times) };
}

const onError = (): void => {};

export function testTasks(current: Current, start: () => Promise<SuiteServer>): void {
  describe.each(Object.entries({ whileLeader, whileLocked }))("%s", (_, whileHeld) => {
    test("runs in one process at a time, and a stop hands over without waiting for the TTL", async () => {
      const { client, name, keysOf, untilQueued } = current();
      const [first, second] = [recorded(), recorded()];
      const stopping = new AbortController();
      const task = whileHeld(client, name, first.run, { ttlSeconds: 6_000, signal: stopping.signal });
      await first.untilCalled(1);
      const successor = whileHeld(client, name, second.run);
      await untilQueued(2);
      expect(second.calls).toEqual([]);
      stopping.abort();
      await task.done;
      await second.untilCalled(1);
      const [before, now] = [first.calls[0]!, second.calls[0]!];
      expect(now.fencingRevision).toBeGreaterThan(before.fencingRevision);
      expect((await client.txn().if(before.fence).commit()).succeeded).toBe(false);
      expect((await client.txn().if(now.fence).commit()).succeeded).toBe(true);
      await successor.stop();
      expect(await keysOf()).toEqual([]);
    });

    test("after a loss it runs again, but not before the last call has ended", async () => {
      const { client, name, keysOf } = current();
      const { calls, run, untilCalled } = recorded();
      const mayEnd = Promise.withResolvers<void>();
      const errors: Error[] = [];
      const slow = async (holding: Holding): Promise<void> => {
        await run(holding);
        await mayEnd.promise;
        throw new Error("cut short");
      };
      await using _task = whileHeld(client, name, slow, { onError: (error) => errors.push(error) });
      await untilCalled(1);
      await client.leases.revoke((await client.kv.get(`${name}/`, { prefix: true })).kvs[0]!.lease);
      await untilAborted(calls[0]!);
      await whileHeld(client, name, () => {}).done;
      expect([calls.length, await keysOf()]).toEqual([1, []]);
      mayEnd.resolve();
      await untilCalled(2);
      expect(errors).toMatchObject([{ message: "cut short" }, { reason: "session-lost" }]);
    });
  });

  describe("a function of the leader", () => {
    test("that returns ends the task, and observers have seen its value", async () => {
      const { client, name, keysOf } = current();
      const seen: string[] = [];
      const run = async () => seen.push(String((await new Election(client, name).leader()).kv.value));
      await whileLeader(client, name, run, { value: "me" }).done;
      expect([seen, await keysOf()]).toEqual([["me"], []]);
    });

    test("that returns because its fence has failed runs again", async () => {
      const { client, name } = current();
      let calls = 0;
      const run = async (): Promise<void> => {
        if (++calls === 1) await client.kv.delete(`${name}/`, { prefix: true });
      };
      await whileLeader(client, name, run, { onError }).done;
      expect(calls).toBe(2);
    });

    test("that throws because its fence has failed runs again", async () => {
      const { client, name } = current();
      const errors: Error[] = [];
      let calls = 0;
      // The signal shows no loss.
      using _ = vi.spyOn(client.watches, "watchOneServer").mockImplementation(() => {
        throw new QuorateClientError(GrpcCode.Unavailable, "not yet", false, undefined);
      });
      const run = async (): Promise<void> => {
        if (++calls > 1) return;
        await client.kv.delete(`${name}/`, { prefix: true });
        throw new Error("the fence has failed");
      };
      await whileLeader(client, name, run, { onError: (error) => errors.push(error) }).done;
      expect(calls).toBe(2);
      expect(errors).toMatchObject([{ message: "the fence has failed" }, { reason: "session-lost" }]);
    });

    test("keeps the lead after an outage, and gives it up after another error", async () => {
      const { client, name, keysOf } = current();
      const fences: bigint[] = [];
      const task = whileLeader(
        client,
        name,
        ({ fencingRevision }) => {
          if (fences.push(fencingRevision) === 2) throw new RangeError("a bug");
          throw new QuorateClientError(GrpcCode.Unavailable, "etcdserver: leader changed", true, undefined);
        },
        { onError },
      );
      await expect(task.done).rejects.toThrow("a bug");
      await task.stop();
      expect([fences[1], await keysOf()]).toEqual([fences[0], []]);
    });

    test("whose error nobody awaits causes a warning, and the end of the block throws it", async () => {
      const { client, name } = current();
      using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
      const task = whileLeader(client, name, () => Promise.reject(new RangeError("a bug")));
      await expect.poll(() => warn.mock.calls).toMatchObject([[{ message: "a bug" }]]);
      await expect(task[Symbol.asyncDispose]()).rejects.toThrow("a bug");
    });

    test("that was frozen beyond its TTL sees the loss at its first look", async () => {
      const { endpoint, name } = current();
      await using client = connect({ endpoints: [endpoint] });
      const looks: boolean[] = [];
      const run = ({ signal }: Holding): void => {
        const laterMs = performance.now() + (looks.length === 0 ? 60_000 : 0);
        using _ = vi.spyOn(performance, "now").mockReturnValue(laterMs);
        looks.push(signal.aborted);
      };
      await whileLeader(client, name, run, { onError }).done;
      expect(looks).toEqual([true, false]);
    });

    test("that was lost in an outage does not wait for its own old lease afterwards", async () => {
      const { endpoint, name } = current();
      using proxy = await startProxy(endpoint);
      await using client = connect({ endpoints: [proxy.endpoint], timeouts: { dialMs: 50 } });
      const losses: boolean[] = [];
      const run = ({ signal }: Holding): void => {
        if (losses.length > 0) return;
        proxy.pause();
        using _ = vi.spyOn(performance, "now").mockReturnValue(Number.MAX_SAFE_INTEGER);
        losses.push(signal.aborted);
      };
      const endOutage = (error: Error): void => {
        if (error instanceof QuorateClientError) proxy.resume();
      };
      await whileLeader(client, name, run, { ttlSeconds: 6_000, onError: endOutage }).done;
      expect(losses).toEqual([true]);
    });

    test("waits for a server, with pauses that grow", async () => {
      const { endpoint, name } = current();
      using proxy = await startProxy(endpoint);
      proxy.pause();
      await using client = connect({ endpoints: [proxy.endpoint], timeouts: { dialMs: 1 } });
      const times: number[] = [];
      const task = whileLeader(client, name, () => {}, { onError: () => times.push(performance.now()) });
      await expect.poll(() => times.length).toBeGreaterThan(3);
      expect(times[3]! - times[0]!).toBeGreaterThan(300);
      proxy.resume();
      await task.done;
    });

    test("is checked at once, and so is the name", () => {
      const { client, name } = current();
      expect(() => whileLeader(client, "", () => {})).toThrow("the name must be");
      expect(() => whileLocked(client, name, {} as never)).toThrow("needs a function");
    });
  });

  test("tasks work for a user with one prefix, and end with the error outside of it", async () => {
    const server = await start();
    await using cleanup = new AsyncDisposableStack();
    cleanup.defer(() => server.stop());
    const endpoints = [server.endpoint];
    const { auth } = cleanup.use(connect({ endpoints }));
    await auth.roleAdd("app");
    await auth.roleGrantPermission("app", "readwrite", "app/", { prefix: true });
    await auth.roleGrantPermission("app", "write", "blind/", { prefix: true });
    await auth.userAdd("app", { password: "secret" });
    await auth.userGrantRole("app", "app");
    await enableRoot(auth, "secret");
    const client = cleanup.use(connect({ endpoints, auth: { user: "app", password: "secret" } }));
    const app = client.namespace("app/");
    const queue = new WorkQueue(app, "queue");
    const addJob = async ({ fence }: Holding) =>
      app
        .txn()
        .if(fence)
        .then(await queue.addOperation("job"))
        .commit();
    await whileLeader(app, "leader", addJob).done;
    cleanup.use(queue.work((job, { complete }) => complete(put("done", job))));
    await expect.poll(() => client.get("app/done")).toBe("job");
    const refused = [
      whileLeader(client, "other", () => {}),
      new WorkQueue(client, "other").work(() => {}),
      new WorkQueue(client, "blind").work(() => {}),
    ];
    await Promise.all(refused.map(({ done }) => expect(done).rejects.toThrow("permission denied")));
  });
}
