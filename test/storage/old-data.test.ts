/**
 * Members open the data directories of earlier releases whole. If this fails, an upgrade loses data.
 *
 * old-data/ has those of commits c572e56 (format 1), f0e1c4a (format 2), c6811559, c430cf51, ddf69b98, 27c75c9b, e078aa20, 9ad1996c and ab49259e (format 2
 * with additions): the files by path, compressed with Brotli. Their member was killed after it had compacted its log at --snapshot-count=20, so its
 * last writes are in the log alone. It was given what `writes` below says.
 */
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { brotliDecompressSync } from "node:zlib";
import { afterEach, beforeEach, expect, test } from "vitest";
import { connect } from "../../src/client/index.js";
import { type ClusterPlan, clientEndpoint, planCluster, startMember } from "../support/processes/cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";

/** 50 puts to ten keys from revision 2 on, a large value, a key with a lease, a delete of the last key, a compaction. */
const writes = { puts: 50, keys: 10, largeBytes: 100_000, lease: 7n, revision: 54, compacted: 30 };

let plan: ClusterPlan;
beforeEach(async () => {
  plan = await planCluster(1);
});
afterEach(() => plan.directory.remove());

async function unpack(name: string, directory: string): Promise<void> {
  const text = await readFile(join(import.meta.dirname, "old-data", `${name}.json`), "utf8");
  const files: Readonly<Record<string, string>> = JSON.parse(text);
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(directory, path)), { recursive: true, mode: 0o700 });
    await writeFile(join(directory, path), brotliDecompressSync(Buffer.from(content, "base64")));
  }
}

test.each([
  // It had no users yet.
  { name: "format-1", users: [] },
  { name: "format-2", users: ["alice"] },
  { name: "c6811559", users: ["alice"] },
  { name: "c430cf51", users: ["alice"] },
  { name: "ddf69b98", users: ["alice"] },
  { name: "27c75c9b", users: ["alice"] },
  { name: "e078aa20", users: ["alice"] },
  { name: "9ad1996c", users: ["alice"] },
  { name: "ab49259e", users: ["alice"] },
])("data of $name are there after an upgrade, and after a restart", async ({ name, users }) => {
  const { members } = plan;
  await unpack(name, members[0]!.dataDir);
  for (const start of [1, 2]) {
    const member = startMember(requireOurBinary(), members[0]!, { members, extraArgs: [] });
    await member.healthy();
    await using client = connect({ endpoints: [clientEndpoint(members[0]!)] });
    const { kvs, header } = await client.kv.get("key/", { prefix: true });
    expect(Number(header!.revision)).toBe(writes.revision + start - 1);
    const newest = Array.from(
      { length: writes.keys - 1 },
      (_, n) => `value ${writes.puts - writes.keys + n}`,
    );
    expect(kvs.map(({ value }) => value.toString())).toEqual(newest);
    const before = await client.kv.get("key/9", { revision: BigInt(writes.compacted) });
    expect(before.kvs[0]!.value.toString()).toBe("value 19");
    await expect(client.kv.get("key/9", { revision: BigInt(writes.compacted - 1) })).rejects.toThrow(
      "compacted",
    );
    expect((await client.kv.get("large")).kvs[0]!.value).toHaveLength(writes.largeBytes);
    expect((await client.kv.get("leased")).kvs[0]!.lease).toBe(writes.lease);
    expect((await client.auth.userList()).users).toEqual(users);
    await client.kv.put("new", `${start}`);
    await member.stop();
  }
});
