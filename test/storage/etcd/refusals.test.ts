/** A snapshot or a command line that cannot be right is refused with etcd's text, and nothing is written. */
import { createHash } from "node:crypto";
import { cp, mkdir, readdir, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { revisionKeyMemory, writeRevisionKey } from "../../../src/core/mvcc/revision-key.js";
import { prepareDataDir } from "../../../src/server/data-dir/data-dir.js";
import { restoreMember } from "../../../src/server/data-dir/restore-member.js";
import { EtcdFile } from "../../../src/storage/etcd/etcd-file.js";
import { run } from "../../support/fakes/fake-host.js";
import { makeTempDir } from "../../support/temp-dir.js";
import { tempDirForAllTests } from "../../support/vitest/fixtures.js";
import { type Buckets, writeDatabase } from "./database-file.js";

function revision(main: number): string {
  const key = revisionKeyMemory();
  writeRevisionKey(key, main, 0);
  return Buffer.from(key.subarray(0, 17)).toString("latin1");
}

/** Key "a", created and modified at 2, value "x". */
const pair = "\x0a\x01a\x10\x02\x18\x02\x20\x01\x2a\x01x";
const sound: Buckets = { key: [[revision(2), pair]], meta: [["finishedCompactRev", revision(1)]] };

function withSha256(database: Uint8Array): Buffer {
  return Buffer.concat([database, createHash("sha256").update(database).digest()]);
}

const directory = tempDirForAllTests("refusals");

/** Runs a command on a file with this content. Returns its exit code and last line on standard error. */
async function on(content: Uint8Array, command: string, ...flags: readonly string[]): Promise<string> {
  const file = join(directory.path, "file.db");
  await writeFile(file, content);
  const { exitCode, error } = await run([...command.split(" "), file, ...flags], { program: "etcdutl" });
  return `${exitCode} ${error
    .split("\n")
    .filter((line) => !line.startsWith("{"))
    .join("\n")
    .trim()}`;
}

const restored = (): string => join(directory.path, "restored");
const restore = (content: Uint8Array, ...flags: readonly string[]): Promise<string> =>
  on(content, "snapshot restore", "--data-dir", restored(), ...flags);

describe("snapshot restore refuses", () => {
  const wrongFiles: Readonly<Record<string, readonly [content: () => Uint8Array, error: string]>> = {
    "a file without its hash": [
      () => writeDatabase(sound),
      "snapshot missing hash but --skip-hash-check=false",
    ],
    "a changed file": [() => withSha256(writeDatabase(sound)).fill(1, 9_000, 9_001), "expected sha256 ["],
    "a cut file": [() => withSha256(writeDatabase(sound)).subarray(0, 9_000), "snapshot missing hash"],
    "an empty file": [() => new Uint8Array(0), "snapshot missing hash"],
    "a file of another program": [() => withSha256(Buffer.alloc(4_096, "text")), "invalid database"],
    "a bbolt file of another program": [
      () => withSha256(writeDatabase({ users: [["a", "b"]] })),
      'bucket "key" not found',
    ],
    "a key that is no revision": [
      () => withSha256(writeDatabase({ key: [["a", pair]] })),
      "cannot parse revision key",
    ],
    "a value that is no pair": [
      () => withSha256(writeDatabase({ key: [[revision(2), "\x0a\x7fa"]] })),
      "cannot unmarshal value",
    ],
    "a damaged user": [
      () => withSha256(writeDatabase({ ...sound, authUsers: [["root", "\x0a\x7f"]] })),
      'a record in bucket "authUsers" is damaged',
    ],
  };
  for (const [what, [content, text]] of Object.entries(wrongFiles)) {
    test(what, async () => {
      expect(await restore(content())).toMatch(`1 Error: ${text}`);
      expect(await readdir(directory.path)).toEqual(["file.db"]);
    });
  }

  const wrongFlags: readonly (readonly [flags: readonly string[], outcome: string])[] = [
    [["--name", "m1"], `1 Error: couldn't find local name "m1" in the initial cluster configuration`],
    [
      ["--initial-advertise-peer-urls", "http://127.0.0.1:1"],
      "1 Error: --initial-cluster has default=http://localhost:2380 but missing from " +
        "--initial-advertise-peer-urls=http://127.0.0.1:1",
    ],
    [
      ["--initial-cluster", "default=http://localhost:2380,b=http://localhost:2380"],
      "1 Error: initial cluster",
    ],
    [["--initial-advertise-peer-urls", "localhost"], "1 Error: "],
    [["--bump-revision", "5"], "128 Error: --mark-compacted required if --revision-bump > 0"],
    [["--mark-compacted"], "128 Error: --mark-compacted required if --revision-bump > 0"],
    [["another"], "128 Error: snapshot restore requires exactly one argument"],
    [["--to-revision", "5"], "128 Error: --to-revision and --to-time need the directory of --backup-dir"],
    [["--to-revision", "0"], "128 Error: --to-revision must be at least 1"],
    [
      ["--to-revision", "5", "--to-time", "2026-12-19T18:04:05Z"],
      "128 Error: --to-revision and --to-time ex",
    ],
    // Without a time zone, it would depend on the machine.
    [["--to-time", "2026-12-19T18:04:05"], '128 Error: --to-time "2026-12-19T18:04:05" is not a time like'],
  ];
  for (const [flags, outcome] of wrongFlags) {
    test(flags.join(" "), async () => {
      expect((await restore(withSha256(writeDatabase(sound)), ...flags)).slice(0, outcome.length)).toBe(
        outcome,
      );
      expect(await readdir(directory.path)).toEqual(["file.db"]);
    });
  }

  test("a member that starts where a restore was interrupted, until it is repeated", async () => {
    const dataDir = await makeTempDir("interrupted");
    const flags = {
      ...{ name: "default", dataDir: dataDir.path, walDir: undefined, initialClusterToken: "t" },
      ...{ initialCluster: "default=http://localhost:2380", advertisePeerUrls: ["http://localhost:2380"] },
      ...{ revisionBump: 0, skipHashCheck: false },
    };
    const content = withSha256(writeDatabase(sound));
    const path = join(directory.path, "file.db");
    await writeFile(path, content);
    const file = new EtcdFile(path);
    await using left = await makeTempDir("left");
    // The files as they would be after a kill.
    const interrupted = restoreMember(file, flags, async () => {
      await cp(dataDir.path, left.path, { recursive: true });
      throw new Error("killed");
    });
    await expect(interrupted).rejects.toThrow("killed");
    file.close();
    expect(() => prepareDataDir(left.path, silentLogger)).toThrow(
      "was interrupted: run `etcdutl snapshot re",
    );
    expect(await on(content, "snapshot restore", "--data-dir", left.path)).toBe("0 ");
    expect(await readdir(left.path)).toEqual(["member"]);
    expect(prepareDataDir(left.path, silentLogger)).toBe("member");
    await dataDir.remove();
  });

  test("a directory that is not empty, and leaves it as it is", async () => {
    await using used = await makeTempDir("used");
    await writeFile(join(used.path, "notes"), "mine");
    await mkdir(join(used.path, "wal"));
    const file = withSha256(writeDatabase(sound));
    const data = `1 Error: data-dir ${JSON.stringify(used.path)} not empty or could not be read`;
    expect(await on(file, "snapshot restore", "--data-dir", used.path)).toBe(data);
    const wal = join(used.path, "wal");
    expect(await restore(file, "--wal-dir", wal)).toBe(`1 Error: wal-dir ${JSON.stringify(wal)} exists`);
    expect(await readFile(join(used.path, "notes"), "utf8")).toBe("mine");
  });
});

test("a sound snapshot is restored into a directory that only its owner can read", async () => {
  const database = writeDatabase(sound);
  expect(await restore(database, "--skip-hash-check")).toBe("0 ");
  expect((await stat(join(restored(), "member"))).mode & 0o777).toBe(0o700);
  expect(await readdir(restored())).toEqual(["member"]);
});

test("a snapshot is restored to the root of a new volume, which has a folder of the file system", async () => {
  await using volume = await makeTempDir("volume");
  await mkdir(join(volume.path, "lost+found"));
  const file = withSha256(writeDatabase(sound));
  expect(await on(file, "snapshot restore", "--data-dir", volume.path)).toBe("0 ");
  expect((await readdir(volume.path)).sort()).toEqual(["lost+found", "member"]);
});

test("snapshot status and hashkv refuse what they cannot read", async () => {
  const damaged = withSha256(writeDatabase(sound));
  damaged.writeUInt16LE(9, 2 * 4_096 + 8);
  expect(await on(damaged, "snapshot status")).toBe(
    "1 Error: snapshot file integrity check failed. 1 errors found.\nunexpected page type (flags: 9) for pgId:2",
  );
  expect(await on(Buffer.alloc(100), "hashkv")).toBe("1 Error: invalid database");
  const file = withSha256(writeDatabase(sound));
  expect(await on(file, "hashkv", "--rev", "9")).toBe(
    "1 Error: mvcc: required revision is a future revision",
  );
  const missing = join(directory.path, "missing");
  expect(await run(["hashkv", missing], { program: "etcdutl" })).toMatchObject({
    exitCode: 1,
    error: `Error: stat ${missing}: no such file or directory\n`,
  });
});
