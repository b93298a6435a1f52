/**
 * What airlock does with the store: it knows only its semaphore, and writes it if its version has not changed. On a conflict it
 * gives up, and the machine asks again. The program itself cannot be had from the Go module proxy.
 */
import { compare, put, type QuorateClient } from "../../../src/client/index.js";

/** Returns true if the machine has the slot, or has given it back. */
export async function airlockStep(
  client: QuorateClient,
  key: string,
  call: "lock" | "unlock",
  id: string,
): Promise<boolean> {
  const [kv] = (await client.kv.get(key)).kvs;
  const semaphore = JSON.parse(Buffer.from(kv!.value).toString()) as {
    readonly total_slots: number;
    readonly holders: readonly string[];
  };
  const { total_slots, holders } = semaphore;
  if (call === "lock" && holders.includes(id)) return true;
  if (call === "lock" && holders.length >= total_slots) return false;
  const others = holders.filter((holder) => holder !== id);
  const value = JSON.stringify({ total_slots, holders: call === "lock" ? [...others, id].sort() : others });
  const { succeeded } = await client
    .txn()
    .if(compare(key, "version", "=", kv!.version))
    .then(put(key, value))
    .commit();
  return succeeded;
}
