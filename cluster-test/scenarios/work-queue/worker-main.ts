/**
 * A worker of the scenario `work-queue`, which Node.js runs as it is against the last build. A completion writes a key with the number
 * of its job. Every second one also increments a counter.
 */
import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import { connectFromEnv, put } from "quorate/client";
import { WorkQueue } from "quorate/recipes";

const workMsMax = 60;

await using client = connectFromEnv();
const queue = new WorkQueue(client.namespace("app/"), "queue", { codec: Number });
await using worker = queue.work(
  // It ignores its signal, so that only the fence stops it after a freeze.
  async (job, { attempt, complete }) => {
    console.log(`started ${job}`);
    await delay(Math.random() * workMsMax);
    if (job % 25 === 0 && attempt === 1) throw new Error("the first attempt fails");
    if (job % 2 === 1) await complete(put(`done/${job}`, ""));
    else
      await complete(async (tx) => {
        tx.put(`done/${job}`, "");
        tx.put("even", ((await tx.get("even", { codec: Number })) ?? 0) + 1, { codec: Number });
      });
    console.log(`completed ${job}`);
  },
  { ttlSeconds: 2, onError: ({ message }) => console.error(message) },
);
await Promise.race([once(process, "SIGTERM"), worker.done]);
