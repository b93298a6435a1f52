/** Clients of a cluster that go on whatever happens. */
import type { QuorateClient } from "../../../src/client/index.js";

const valueBytes = 32 * 1024;
const putsPerSecond = 20;
/** Writes that wait, as those of many programs would. */
const openMax = 100;
/** As often as Kubernetes does it, in the time of rules.ts. */
const putsPerCompaction = 7.5 * putsPerSecond;

/** Fills `storeBytes`, and goes on to change them and to compact the history. Returns a function that ends this, and closes the client. */
export async function startLoad(
  client: QuorateClient,
  { storeBytes }: { readonly storeBytes: number },
): Promise<() => Promise<void>> {
  const value = Buffer.alloc(valueBytes, 1);
  const keys = Math.floor(storeBytes / valueBytes);
  const put = (at: number): ReturnType<typeof client.kv.put> => client.kv.put(`load/${at % keys}`, value);
  for (let at = 0; at < keys; at++) await put(at);
  const open = new Set<Promise<void>>();
  let puts = 0;
  const change = async (): Promise<void> => {
    const isLast = ++puts % putsPerCompaction === 0;
    const { header } = await put(puts);
    if (isLast) await client.kv.compact(header!.revision);
  };
  // Programs cancel writes when they stop, or when their own callers do.
  const canceller = setInterval(() => {
    for (const ms of [1, 2])
      client.kv.put("cancelled", "", { signal: AbortSignal.timeout(ms) }).catch(() => {});
  }, 1_000);
  const timer = setInterval(() => {
    if (open.size >= openMax) return;
    const changed = change()
      .catch(() => {}) // It is the matter of the alerts.
      .finally(() => open.delete(changed));
    open.add(changed);
  }, 1_000 / putsPerSecond);
  return async () => {
    clearInterval(timer);
    clearInterval(canceller);
    await client.close();
    await Promise.all(open);
  };
}
