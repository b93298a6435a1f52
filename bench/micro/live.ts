/** A live copy of 100,000 keys, from a member in the same process. */
import { setTimeout as pause } from "node:timers/promises";
import { put } from "../../src/client/index.js";
import { startServer } from "../../src/embedded/testing.js";
import { type Figure, type Timing, time, timeAsync, usedBytes } from "../harness/timing.js";

const keys = 100_000;
const writesPerTxn = 100;

export async function run(): Promise<readonly (Figure | Timing)[]> {
  await using server = await startServer();
  const client = server.client();
  const names = Array.from({ length: keys }, (_, at) => `routes/${String(at).padStart(8, "0")}`);
  const value = JSON.stringify({ host: "10.0.0.7", port: 8080, path: "/".padEnd(64, "x") });
  for (let at = 0; at < keys; at += writesPerTxn) {
    const writes = Array.from({ length: writesPerTxn }, (_, next) => put(`live/${names[at + next]}`, value));
    await client
      .txn()
      .then(...writes)
      .commit();
  }
  // The member keeps what it has read for a while, and that is no memory of the copy.
  (await client.live("live/")).close();
  await pause(100);
  const before = usedBytes();
  const startedMs = performance.now();
  const copy = await client.live("live/");
  const openMs = performance.now() - startedMs;
  const bytes = usedBytes() - before;
  let at = 0;
  const results = [
    { name: "read 100,000 keys of 20 bytes with values of 105", value: openMs, unit: "ms" },
    { name: "memory of the copy", value: bytes / 1e6, unit: "MB" },
    time("get", () => copy.get(names[at++ % keys]!)),
    await timeAsync("put until it is in the copy", async () => {
      await client.kv.put(`live/${names[5]}`, value);
      await copy.fresh();
    }),
  ];
  copy.close();
  return results;
}
