import type { QuorateClient } from "../../src/client/index.js";

export const secret = "the value of a deleted key";

/** Leaves a dead put of `secret` among live values, and its tombstone among revisions that are all dead. */
export async function leaveDeadSecret({ kv }: QuorateClient): Promise<void> {
  const value = "v".repeat(20_000);
  for (let key = 0; key < 60; key++) await kv.put(`key/${key}`, key === 7 ? secret + value : value);
  for (let write = 0; write < 10; write++) {
    await kv.put("busy", value);
    if (write === 4) await kv.delete("key/7");
  }
  const { header } = await kv.put("busy", "");
  await kv.compact(header!.revision, { physical: true });
}

export async function keysAndHash({ kv, maintenance }: QuorateClient) {
  const { count } = await kv.get("key/", { prefix: true, countOnly: true });
  return { count, hash: (await maintenance.hashKv()).hash };
}
