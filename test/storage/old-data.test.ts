/**
 * Members open the data directories of earlier releases whole. If this fails, an upgrade loses data.
 *
 * old-data/ has those of the commits in test/support/releases.ts: the files by path, compressed with Brotli. Their member was killed after it had
 * compacted its log at --snapshot-count=20, so its last writes are in the log alone. It was given what `writes` below says.
 * member/reserve is left out, because it has megabytes of random bytes.
 */
import { readdirSync } from "node:fs";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { brotliDecompressSync } from "node:zlib";
import { expect, test } from "vitest";
import { connect } from "../../src/client/index.js";
import { clientEndpoint, planCluster, startMember } from "../support/processes/cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";
import { releases } from "../support/releases.js";
import { forEachTest } from "../support/vitest/fixtures.js";

/** 50 puts to ten keys from revision 2 on, a large value, a key with a lease, a delete of the last key, a compaction. */
const writes = { puts: 50, keys: 10, largeBytes: 100_000, lease: 7n, revision: 54, compacted: 30 };

const folder = join(import.meta.dirname, "old-data");

const plan = forEachTest(() => planCluster(1), Symbol.asyncDispose);

async function unpack(name: string, directory: string): Promise<void> {
  const text = await readFile(join(folder, `${name}.json`), "utf8");
  const files: Readonly<Record<string, string>> = JSON.parse(text);
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(directory, path)), { recursive: true, mode: 0o700 });
    await writeFile(join(directory, path), brotliDecompressSync(Buffer.from(content, "base64")));
  }
}

const savedNames = readdirSync(folder).map((file) => basename(file, ".json"));
/** A patch release adds no format, so its data directory is optional. */
const saved = releases.filter(
  (release) => release.version.endsWith(".0") || savedNames.includes(release.commit),
);

test("each saved data directory is that of a release", () => {
  expect(savedNames.toSorted()).toEqual(saved.map(({ commit }) => commit).sort());
});

test.each(saved)(
  "data of $version ($commit) are there after an upgrade, and after a restart",
  async (release) => {
    const { members } = plan;
    await unpack(release.commit, members[0]!.dataDir);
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
      // The first format had no users yet.
      expect((await client.auth.userList()).users).toEqual(release.format === 1 ? [] : ["alice"]);
      await client.kv.put("new", `${start}`);
      await member.stop();
    }
  },
);
