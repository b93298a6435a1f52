/** The key index beside lists of revisions, with keys and numbers of all sizes. If it fails, pages mix up keys or their revisions. */
import { deepStrictEqual as same } from "node:assert";
import { expect, test } from "vitest";
import { allKeys } from "../../../src/base/collections/key-interval.js";
import { seededRandom } from "../../../src/base/prng.js";
import { KeyIndex } from "../../../src/core/mvcc/key-index/key-index.js";
import type { KeyRevision, SizedRevision } from "../../../src/core/mvcc/key-index/key-revisions.js";
import { runs } from "../../support/vitest/runs.js";

const everything = Number.POSITIVE_INFINITY;
type Below = (end: number) => number;

const shapes: Readonly<Record<string, readonly [writes: number, keyOf: (below: Below) => string]>> = {
  short: [2_000, (below) => `k/${below(12_000)}`],
  hot: [1_000, (below) => `${below(1 + below(1 + below(400)))}`],
  nested: [600, (below) => Array.from({ length: below(9) }, () => "\0a\xff"[below(3)]).join("")],
  "long suffix": [200, (below) => `${below(300)}`.padEnd([5, 70, 3_000, 7_000, 20_000][below(5)]!, "s")],
  "long prefix": [
    300,
    (below) =>
      `${"p".repeat([0, 255, 256, 1_100, 13_000][below(5)]!)}${below(200)}${"s".repeat(below(2) * 5_000)}`,
  ],
};

class Model {
  readonly index = new KeyIndex();
  readonly keys = new Map<string, { readonly id: number; revisions: readonly SizedRevision[] }>();

  write(key: string, main: number, sub: number, sizeBytes: number): void {
    const { index, keys } = this;
    const last = this.at(key, main);
    if (sizeBytes > 0) index.put(key, main, sub, sizeBytes);
    else if (last !== undefined) index.tombstone(keys.get(key)!.id, main, sub);
    else index.restore(key, main, sub, 0, 0, 0);
    const [create, version] = sizeBytes === 0 ? [0, 0] : [last?.create ?? main, (last?.version ?? 0) + 1];
    const { id, revisions } = keys.get(key) ?? { id: index.idOf(key), revisions: [] };
    keys.set(key, { id, revisions: [...revisions, { main, sub, create, version, sizeBytes }] });
  }

  compact(compacted: number): void {
    const [expected, dropped]: [string[], string[]] = [[], []];
    for (const [key, entry] of this.keys) {
      const seen = entry.revisions.findLast(({ main }) => main <= compacted);
      entry.revisions = entry.revisions.filter((revision) => {
        const { main, sub, version } = revision;
        const stays = main > compacted || (revision === seen && (version > 0 || main === compacted));
        if (!stays) expected.push(`${main}.${sub}`);
        return stays;
      });
      if (entry.revisions.length === 0) this.keys.delete(key);
    }
    for (let from: string | undefined = ""; from !== undefined;)
      from = this.index.prune(from, compacted, 100, (main, sub) => void dropped.push(`${main}.${sub}`));
    same(dropped.sort(), expected.sort());
  }

  check(atMain: number, subEnd: number, start: string, end: string): void {
    const { index, keys } = this;
    const sorted = [...keys.keys()].sort();
    const ids = [...keys.values()].map(({ id }) => id).sort((a, b) => index.compare(a, b));
    same(
      ids.map((id) => index.keyOf(id)),
      sorted,
    );
    for (const key of keys.keys()) same(index.sizeOf(key, atMain), this.at(key, atMain)?.sizeBytes ?? 0);
    const inside = sorted.filter((key) => key >= start && key < end);
    const visited: KeyRevision[] = [];
    index.visit({ start, end }, atMain, everything, (_, revision) => visited.push(revision) > 0, subEnd);
    same(
      visited,
      inside.flatMap((key) => this.at(key, atMain, subEnd) ?? []).map(({ sizeBytes: _, ...rest }) => rest),
    );
    same(index.count({ start, end }, atMain), inside.filter((key) => this.at(key, atMain)).length);
    same(index.count(allKeys, atMain), sorted.filter((key) => this.at(key, atMain)).length);
    same(
      index.bytesOf({ start, end }),
      inside.reduce((sum, key) => sum + (this.at(key)?.sizeBytes ?? 0), 0),
    );
    same(
      index.liveKeyBytes,
      sorted.reduce((sum, key) => sum + (this.at(key) ? key.length : 0), 0),
    );
    index.visitUse({ start, end }, atMain, everything, (key, { bytes, olderBytes }) => {
      const stored = keys.get(key)!.revisions.filter(({ main }) => main <= atMain);
      same(
        bytes + olderBytes,
        stored.reduce((sum, { sizeBytes }) => sum + (sizeBytes || key.length), 0),
      );
    });
  }

  private at(key: string, atMain = everything, subEnd = everything): SizedRevision | undefined {
    const seen = this.keys
      .get(key)
      ?.revisions.findLast(({ main, sub }) => main < atMain || (main === atMain && sub < subEnd));
    return seen?.version === 0 ? undefined : seen;
  }
}

test.each(Object.entries(shapes))(
  "seeded writes and compactions of %s keys read as in the model",
  (_, [writes, keyOf]) => {
    for (let seed = 1; seed <= runs(1); seed++) {
      const random = seededRandom(seed);
      const below: Below = (end) => random.below(end);
      const model = new Model();
      let [main, past] = [1, 1];
      for (let round = 0; round < 8; round++) {
        if (round % 3 === 2) main += 2 ** 51;
        for (let at = 0; at < writes; at++) {
          main += below(2);
          model.write(keyOf(below), main, at, below(4) === 0 ? 0 : 2 ** below(31));
        }
        main++;
        if (round === 5)
          for (const [at, key] of [...model.keys.keys()].entries())
            if (below(10) > 0) model.write(key, main, at, 0);
        // The same revision as in the round before, whose counts the tree remembers.
        model.check(past, below(writes), keyOf(below), keyOf(below));
        past = main++ - below(2) * below(writes / 4);
        if (round % 2 === 0) model.compact(past);
        model.check(past, below(writes), keyOf(below), "\xff");
      }
      for (const key of model.keys.keys()) model.write(key, ++main, 0, 0);
      model.compact(main + 1);
      expect(model.index.pageBytes).toBe(0);
    }
  },
);

test("the largest numbers survive in a page and in a history", () => {
  const index = new KeyIndex();
  const revisions = Array.from({ length: 20 }, (_, at) => {
    const main = Number.MAX_SAFE_INTEGER - 19 + at;
    return { main, sub: 2 ** 31 - 1, create: main - 1, version: main };
  });
  for (const { main, sub, create, version } of revisions) index.restore("k", main, sub, create, version, 1);
  expect(revisions.map(({ main }) => index.get("k", main))).toEqual(revisions);
});
