/**
 * Preloaded into each member of the local cluster (local-cluster.ts). The member stops as after SIGTERM when the process that started it
 * has exited, even by SIGKILL: then the IPC channel between the two closes.
 */
import { isMainThread } from "node:worker_threads";

const stop = (): void => void process.kill(process.pid, "SIGTERM");

if (isMainThread) {
  if (!process.connected) stop();
  process.once("disconnect", stop);
  // A member that refuses its flags exits by having nothing left to do.
  process.channel?.unref();
}
