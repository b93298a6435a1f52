/**
 * A seeded trial of the restore of a prefix: random keys and bytes, an export from each source, damage to the keys and to the file, an
 * import, and a comparison with a model. If it fails, some key does not come back as it was, or a damaged file changes the cluster.
 */
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { type Random, seededRandom } from "../../../src/base/prng.js";
import { exactText } from "../../../src/base/text/argument-bytes.js";
import { patienceMs } from "../../support/patience.js";
import { tempPathForSuite } from "../../support/vitest/fixtures.js";
import { cases } from "../../support/vitest/runs.js";
import { startQuorate } from "../one-quorate.js";
import { Site } from "./site.js";

const directory = tempPathForSuite("trial");
const backups = join(directory, "backups");

/** Keys and values as latin1. */
type Model = Map<string, string>;
const bytes = (text: string): Buffer => Buffer.from(text, "latin1");
const pick = <Item>(random: Random, items: readonly Item[]): Item => items[random.below(items.length)]!;

const awkward = [
  "a",
  "/",
  " ",
  '"',
  "\\",
  "\n",
  "\r\n",
  "\0",
  "ä",
  "😀",
  "\ufeff",
  "\u2028",
  '{"export":"end"}',
];

function drawBytes(random: Random, partsMax: number): string {
  const isText = random.below(2) === 0;
  const part = (): string =>
    isText ? Buffer.from(pick(random, awkward)).toString("latin1") : String.fromCharCode(random.below(256));
  return Array.from({ length: random.below(partsMax) }, part).join("");
}

/** The same keys, as people and their programs edit and save them. */
function resaved(random: Random, file: string): Buffer {
  const [begin, ...rest] = file.trimEnd().split("\n");
  const lines = rest.slice(0, -1);
  const mixed = [...lines, ...lines.slice(0, 3), ""]
    .map((line) => ({ line, rank: random.fraction() }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ line }) => line);
  const end = pick(random, ["\n", "\r\n"]);
  const text = [begin, ...mixed, '{"export":"end"}'].join(end) + pick(random, ["", end]);
  const wide = Buffer.from(`\ufeff${text}`, "utf16le");
  return pick(random, [Buffer.from(text), Buffer.from(`\ufeff${text}`), wide, Buffer.from(wide).swap16()]);
}

async function* inParts(random: Random, file: Buffer): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < file.length;) {
    const part = file.subarray(at, at + 1 + random.below(2_000));
    at += part.length;
    yield part;
  }
}

describe("a member with backups", () => {
  const site = new Site(startQuorate, [`--backup-dir=${backups}`]);

  /** Creates, changes and deletes keys, most of them below the prefix. */
  async function scramble(random: Random, model: Model, prefix: string, count: number): Promise<void> {
    const old = [...model.keys()];
    const drawKey = (): string =>
      old.length > 0 && random.below(2) === 0
        ? pick(random, old)
        : pick(random, [prefix, prefix, prefix, "a", "b"]) + drawBytes(random, 6);
    const keys = [...new Set(Array.from({ length: count }, drawKey))];
    for (const key of keys)
      if (model.has(key) && random.below(2) === 0) model.delete(key);
      else model.set(key, drawBytes(random, pick(random, [3, 30, 1_000])));
    const { kv } = site.client;
    await Promise.all(
      keys.map((key) =>
        model.has(key) ? kv.put(bytes(key), bytes(model.get(key)!)) : kv.delete(bytes(key)),
      ),
    );
  }

  async function stored(): Promise<Model> {
    const { kvs } = await site.client.kv.get("", { prefix: true });
    const text = (part: Uint8Array): string => Buffer.from(part).toString("latin1");
    return new Map(kvs.map(({ key, value }) => [text(key), text(value)]));
  }

  const moreSeeds = Array.from({ length: 17 }, (_, at) => at + 4);
  test.each(cases([1, 2, 3], moreSeeds))("gets a prefix back with seed %i", async (seed) => {
    const random = seededRandom(seed);
    const prefix = ["a/", "a\xff", "\xff\xff"][seed % 3]!;
    const destination = seed % 2 === 0 ? pick(random, ["b", `${prefix}a`]) : prefix;
    const model: Model = new Map();
    // A restore cannot reach what was written before the first snapshot.
    const exported = (...flags: string[]) => site.quorate(["export", exactText(bytes(prefix)), ...flags]);
    const patiently = { interval: 200, timeout: patienceMs };
    await expect.poll(() => exported("--from", backups), patiently).toMatchObject({ exitCode: 0 });
    await scramble(random, model, prefix, seed % 3 === 0 ? 30 : 400);
    const good = [...model].filter(([key]) => key.startsWith(prefix));
    const revision = await site.revision();
    const { out: file } = await exported();
    const snapshot = join(directory, "snapshot.db");
    await site.quorate(["snapshot", "save", snapshot]);
    await scramble(random, model, prefix, 200);

    const same = { exitCode: 0, out: file, error: expect.stringContaining(`at revision ${revision}\n`) };
    expect(await exported(`--rev=${revision}`)).toEqual(same);
    expect(await exported("--from", snapshot)).toEqual(same);
    await expect
      .poll(() => exported("--from", backups, `--to-revision=${revision}`), patiently)
      .toEqual(same);

    const [from, to] = [prefix, destination].map((each) => exactText(bytes(each)));
    const flags = [`--prefix=${from}`, `--dest-prefix=${to}`, "--delete"];
    if (good.length === 0) flags.push("--assume-complete");
    const saved = resaved(random, file);
    const lineEnd = file.lastIndexOf("\n", random.below(file.length - 1)) + 1;
    for (const cut of [saved.subarray(0, random.below(saved.length - 4)), file.slice(0, lineEnd)])
      expect((await site.import(cut, ...flags)).exitCode).toBe(3);
    expect(await stored()).toEqual(model);

    expect((await site.import(inParts(random, saved), ...flags)).exitCode).toBe(0);
    for (const key of [...model.keys()]) if (key.startsWith(destination)) model.delete(key);
    for (const [key, value] of good) model.set(destination + key.slice(prefix.length), value);
    expect(await stored()).toEqual(model);
    const restored = await site.revision();
    expect((await site.import(file, ...flags)).exitCode).toBe(0);
    expect(await site.revision()).toBe(restored);
  });
});
