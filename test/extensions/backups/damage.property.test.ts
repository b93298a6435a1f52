/**
 * Changes, cuts or zeroes any part of any file of a backup or a snapshot. Each reader then gives all the data, or fails, or says exactly how
 * far it got. If this fails, a restore drops writes without a word. The name of a case has its seed and its damage.
 */
import { readFile, rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { expect, test } from "vitest";
import { utf8Bytes, utf8Text } from "../../../src/base/bytes.js";
import { type Random, seededRandom } from "../../../src/base/prng.js";
import { withStoredKeys } from "../../../src/cli/commands/backups/stored-keys.js";
import { CliFailure } from "../../../src/cli/failure.js";
import type { CliHost } from "../../../src/cli/host.js";
import { newTimeline } from "../../../src/core/timelines/timelines.js";
import type { RestoreTarget } from "../../../src/extensions/backups/candidates.js";
import { listRestorable } from "../../../src/extensions/backups/restorable-ranges.js";
import { makeAgeKey } from "../../support/certificates/age-keys.js";
import { run } from "../../support/fakes/fake-host.js";
import { runs } from "../../support/vitest/runs.js";
import { BucketCluster, hourMs, tempPath } from "./bucket-cluster.js";

interface Damage {
  readonly text: string;
  /** Undefined: the file is gone. */
  readonly bytes: Buffer | undefined;
}

function damaged(intact: Buffer, random: Random): Damage {
  // Heads and last records are small targets.
  const near = random.below(Math.min(intact.length, 40));
  const from = [near, intact.length - 1 - near][random.below(6)] ?? random.below(intact.length);
  const to = Math.min(intact.length, from + 1 + random.below(2 ** random.below(13)));
  const kind = (["flip", "flip", "scramble", "zero", "truncate", "excise", "remove"] as const)[
    random.below(7)
  ]!;
  let bytes: Buffer | undefined = Buffer.from(intact);
  if (kind === "flip") bytes[from]! ^= 1 << random.below(8);
  if (kind === "scramble") for (let at = from; at < to; at++) bytes[at] = random.below(256);
  if (kind === "zero") bytes.fill(0, from, to);
  if (kind === "truncate") bytes = bytes.subarray(0, from);
  if (kind === "excise") bytes = Buffer.concat([bytes.subarray(0, from), bytes.subarray(to)]);
  if (kind === "remove") bytes = undefined;
  return { text: `${kind} ${from} to ${to} of ${intact.length}`, bytes };
}

/** Calls `check` with each damage in turn. */
async function withEachDamage(
  paths: readonly string[],
  count: number,
  check: (path: string, damage: Damage, random: Random) => Promise<void>,
): Promise<void> {
  for (let seed = 1; seed <= count; seed++) {
    const random = seededRandom(seed);
    const path = paths[random.below(paths.length)]!;
    const intact = await readFile(path);
    const damage = damaged(intact, random);
    await (damage.bytes === undefined ? rm(path) : writeFile(path, damage.bytes));
    await check(path, damage, random).catch((cause: unknown) => {
      throw new Error(`seed ${seed}: ${damage.text} in ${basename(path)}: ${cause}`, { cause });
    });
    await writeFile(path, intact);
  }
}

const valueAt = (revision: number): string => `${revision} `.repeat(1 + ((revision * 37) % 150));

/** Two snapshots, each with a log of several segments. The one key has `valueAt` its revision. */
async function history(options: Parameters<BucketCluster["start"]>[0]) {
  const settings = { intervalMs: hourMs, ...options };
  const cluster = await BucketCluster.create();
  cluster.log.state.standby.update({ timelines: [newTimeline("a")] });
  cluster.put(utf8Bytes(valueAt(3)));
  const timesMs = new Map<number, number>();
  for (let segment = 0; segment < 4; segment++) {
    await cluster.start(settings);
    if (segment === 2) await cluster.pass(hourMs);
    for (let count = 0; count < 3; count++) {
      cluster.log.nowMs += 1_000;
      cluster.put(utf8Bytes(valueAt(cluster.log.revision + 1)));
      timesMs.set(cluster.log.revision, cluster.log.nowMs);
      await cluster.pass(4_000);
    }
  }
  return { cluster, timesMs };
}

/** As `export --from`, which restores as all other commands do. Returns the revision, whose value it has checked, or the error's text. */
async function read(location: string, until: RestoreTarget, identityFile = ""): Promise<number | string> {
  const span = { key: utf8Bytes("k"), rangeEnd: new Uint8Array() };
  const host = { error() {} } as unknown as CliHost;
  return await withStoredKeys(
    { location, span, until, identityFile, skipHashCheck: false },
    host,
    async (keys) => {
      const values: string[] = [];
      for await (const page of keys.pages()) values.push(...page.map(({ value }) => utf8Text(value)));
      expect(values).toEqual([valueAt(keys.revision)]);
      return keys.revision;
    },
  ).catch((error: unknown) => (error instanceof CliFailure ? error.message : Promise.reject(error)));
}

test.each([
  ["a directory", 160],
  ["a bucket", 40],
  ["an encrypted directory", 40],
])("no damage in %s is taken for the end of its log", async (kind, count) => {
  const key = kind === "an encrypted directory" ? await makeAgeKey(await tempPath(), "key") : undefined;
  const { cluster, timesMs } = await history({
    isDirectory: kind !== "a bucket",
    recipientsFile: key?.recipientsFile ?? "",
  });
  const { directory, revision: newest } = cluster.log;
  const restore = (until: RestoreTarget) => read(directory, until, key?.identityFile);
  await cluster.backups.stop();
  const paths = await cluster.paths(/./);
  const lastSegment = (await cluster.paths(/\.log/)).at(-1)!;
  const [olderBackup] = (await cluster.archive.backups(Date.now())).map(({ name }) => name);
  const outcomes = new Set<string>();
  await withEachDamage([...paths, lastSegment], runs(count), async (path, _, random) => {
    const found = await restore({ kind: "newest" });
    if (path.includes(olderBackup!)) expect(found).toBe(newest);
    if (typeof found === "number") expect(found).toBe(newest);
    if (typeof found === "string" && path.includes(".db")) expect(found).toContain(path);
    else if (typeof found === "string") {
      const revision = Number(/restore with --to-revision (\d+)$/.exec(found)?.[1]);
      expect(await restore({ kind: "revision", revision }), found).toBe(revision);
      expect(await restore({ kind: "revision", revision: revision + 1 })).toBeTypeOf("string");
      // Only the names of objects are listed.
      const listed =
        kind === "a directory" && (await listRestorable(directory, Date.now())).at(-1)!.ranges.at(-1)!;
      if (listed) expect(listed).toMatchObject({ to: { revision }, gap: expect.any(String) });
    }
    outcomes.add(typeof found);

    const [revision, timeMs] = [...timesMs][random.below(timesMs.size)]!;
    const earlier = await restore(
      random.below(2) === 0 ? { kind: "revision", revision } : { kind: "time", timeMs },
    );
    if (typeof earlier === "number") expect(earlier).toBe(revision);
  });
  expect(outcomes.size).toBe(2);
});

test("no damage in a snapshot file goes unnoticed", async () => {
  const cluster = await BucketCluster.create();
  cluster.put(utf8Bytes(valueAt(3)));
  const [path] = (await (await cluster.start({ isDirectory: true })).paths(/\.db$/)) as [string];
  const intact = await readFile(path);
  const print = (...words: string[]) => run([...words, path], { program: "etcdutl" });
  const printing = [["snapshot", "status"], ["hashkv"]];
  const printed = await Promise.all(printing.map((words) => print(...words)));
  const dataDir = join(await tempPath(), "restored");
  await withEachDamage([path], runs(200), async (_, { bytes }) => {
    if (bytes?.equals(intact)) return;
    expect(await read(path, { kind: "newest" })).toBeTypeOf("string");
    expect((await print("snapshot", "restore", "--data-dir", dataDir)).exitCode).toBe(1);
    for (const [at, words] of printing.entries()) {
      const { exitCode, out } = await print(...words);
      // Without its SHA-256, it is the copy of a database.
      if (exitCode === 0) expect([bytes!.length % 512, out]).toEqual([0, printed[at]!.out]);
      else expect(exitCode).toBe(1);
    }
  });
});
