/** A TCP relay that delays all data, to test members that are far from each other. */
import { once } from "node:events";
import { Worker } from "node:worker_threads";

export interface LateLink {
  stop(): Promise<void>;
}

/**
 * Relays connections from the loopback port `port` to `targetPort`, with a delay of `delayMs` in each direction. It has its own
 * thread: members close a link that is silent for some seconds, and a test with many clients can keep its thread busy for so long.
 */
export async function startLateLink(port: number, targetPort: number, delayMs: number): Promise<LateLink> {
  const thread = new Worker(new URL("./late-link-thread.mjs", import.meta.url), {
    workerData: { port, targetPort, delayMs },
  });
  await once(thread, "message");
  return {
    async stop() {
      await thread.terminate();
    },
  };
}
