/** A server goes away and comes back without its data, as one in a container without a volume. Nobody may wait in silence. */
import { once } from "node:events";
import { expect, test } from "vitest";
import { connect, WatchCanceledError } from "../../../src/client/index.js";
import { Election, Mutex, openSession, Services } from "../../../src/client/recipes/index.js";
import { startServer } from "../../../src/embedded/testing.js";

test("watches, locks, elections and entries of services notice that their store is gone, and go on", async () => {
  const first = await startServer();
  const listenClientUrls = first.endpoint;
  await using client = connect({ endpoints: [first.endpoint] });
  const ttlSeconds = 2;
  for (let count = 0; count < 50; count++) await client.kv.put("k", String(count));

  const changes: (string | undefined)[] = [];
  const watcher = client.watch("k", { onConnectionChange: (problem) => changes.push(problem?.message) });
  const loop = (async () => {
    for await (const _ of watcher);
  })().catch((error: unknown) => error);
  await watcher.ready();
  const session = await openSession(client, { ttlSeconds });
  const held = await new Mutex(session, "job").lock();
  const lost = once(held.lost, "abort");
  const leaders = new Election(client, "e").observe();
  await new Election(client, "e").campaign(session, "before");
  expect(String((await leaders.next()).value!.kv.value)).toBe("before");
  const nextLeader = leaders.next();
  const services = new Services(client);
  await using _entry = await services.register("shop", "10.0.0.7:80", { ttlSeconds });

  await first.stop();
  await using second = await startServer({ listenClientUrls });
  const error = await loop;
  expect(error).toBeInstanceOf(WatchCanceledError);
  expect((error as WatchCanceledError).compactRevision).toBeLessThan(50n);
  expect([changes.length > 1, changes.at(-1)]).toEqual([true, undefined]);
  await lost;
  await using other = await openSession(second.client(), { ttlSeconds });
  await new Election(second.client(), "e").campaign(other, "after");
  expect(String((await nextLeader).value!.kv.value)).toBe("after");
  await leaders.return();
  for await (const instances of services.watch("shop")) if (instances.length === 1) break;
});
