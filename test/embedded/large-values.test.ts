/**
 * Members use the memory of a request again (src/memory/buffer-pool.ts). If they do that too early, a value changes after its answer:
 * into that of another client, or into the bytes with which tests overwrite free memory.
 */
import { expect, test } from "vitest";
import { put } from "../../src/client/index.js";
import { startCluster } from "../../src/embedded/testing.js";

const sizes = [300, 5_000, 20_000, 70_000, 300_000, 1_200_000];
const writers = 4;
const putsEach = 6;
/** On a busy machine, many megabytes take their time. */

/** Each value repeats a different text, whose length divides no frame and no page. */
function valueAt(writer: number, turn: number): Buffer {
  return Buffer.alloc(sizes[(writer * 5 + turn * 7) % sizes.length]!, `<${writer}:${turn}:of this writer>`);
}

test("values of every size stay as they were put, at all members, for watches, and after a restart", async () => {
  await using cluster = await startCluster();
  const follower = cluster.members.find(({ isLeader }) => !isLeader)!;
  const clients = [cluster.leader!.client(), follower.client()];
  const wrong: string[] = [];
  const check = (what: string, key: string, value: Uint8Array | undefined): void => {
    const [writer, turn] = key.split("/").map(Number);
    if (value === undefined || !valueAt(writer!, turn!).equals(value)) wrong.push(`${what} ${key}`);
  };

  await using watcher = clients[1]!.watch("", { prefix: true });
  await watcher.ready();
  const watched = (async () => {
    let count = 0;
    for await (const { events } of watcher) {
      for (const { kv } of events) check("event", Buffer.from(kv.key).toString(), kv.value);
      count += events.length;
      if (count === writers * putsEach) return;
    }
  })();
  const write = async (writer: number): Promise<void> => {
    const client = clients[writer % 2]!;
    for (let turn = 0; turn < putsEach; turn++) {
      const key = `${writer}/${turn}`;
      const value = valueAt(writer, turn);
      if (turn % 3 === 0) await client.txn().then(put(key, value)).commit();
      else await client.kv.put(key, value);
      const { kvs } = await clients[turn % 2]!.kv.get(key);
      check("answer", key, kvs[0]?.value);
    }
  };
  await Promise.all(Array.from({ length: writers }, (_, writer) => write(writer)));
  await watched;

  await follower.stop();
  await follower.start();
  for (const member of cluster.members) {
    const client = member.client();
    for (let writer = 0; writer < writers; writer++) {
      for (let turn = 0; turn < putsEach; turn++) {
        const key = `${writer}/${turn}`;
        check(member.name, key, (await client.kv.get(key)).kvs[0]?.value);
      }
    }
  }
  expect(wrong).toEqual([]);
});
