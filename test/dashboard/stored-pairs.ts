import { put, type QuorateClient } from "../../src/client/index.js";

/** Writes pairs in as few transactions as a member accepts. */
export async function putAll(client: QuorateClient, pairs: Readonly<Record<string, string>>): Promise<void> {
  const puts = Object.entries(pairs).map(([key, value]) => put(key, value));
  for (let at = 0; at < puts.length; at += 128)
    await client
      .txn()
      .then(...puts.slice(at, at + 128))
      .commit();
}

export async function storedPairs(client: QuorateClient): Promise<Record<string, string>> {
  const { kvs } = await client.kv.get("", { prefix: true });
  return Object.fromEntries(kvs.map(({ key, value }) => [String(key), String(value)]));
}
