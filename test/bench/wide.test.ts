/** If these fail, the wide table can be tuned to fixed sizes, cannot be repeated, or has a mean that flatters. */
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { parseOptions } from "../../bench/options.js";
import { causes } from "../../bench/report/causes.js";
import { currentDocs, pageRows, replaceSection } from "../../bench/report/docs.js";
import type { WideRow } from "../../bench/report/results.js";
import { causeOf, figureCells, meanOf, worstFirst } from "../../bench/report/wide-table.js";
import { sizeOf } from "../../bench/wide/job.js";
import { jobs, wideRowList } from "../../bench/wide/wide.js";

const full = (seed: number) => ({ seed, quick: false });
const job = (id: string) => jobs.find((one) => one.id === id)!;
const seeds = Array.from({ length: 200 }, (_, seed) => seed);

function row(id: string, ours: number[], etcd: number[], more: Partial<WideRow> = {}): WideRow {
  return { id, title: id, unit: "ms", through: "Go client", samples: { ours, etcd }, ...more };
}

describe("sizes", () => {
  test("are the same for one seed, and others for another", () => {
    expect(wideRowList(full(7))).toEqual(wideRowList(full(7)));
    expect(new Set(seeds.map((seed) => sizeOf(job("go-put"), full(seed)).count)).size).toBeGreaterThan(100);
  });

  test("keep one client alone, and a transaction within etcd's limit", () => {
    const sizes = seeds.map((seed) => sizeOf(job("go-txn"), full(seed)));
    expect(new Set(sizes.map(({ clients }) => clients))).toEqual(new Set([1]));
    expect(Math.min(...sizes.map(({ keys }) => keys))).toBeGreaterThanOrEqual(80);
    expect(Math.max(...sizes.map(({ keys }) => keys))).toBeLessThanOrEqual(128);
  });

  test("of a store are the same in all jobs that read it", () => {
    expect(sizeOf(job("cli-export-large"), full(3))).toEqual(sizeOf(job("go-list-large"), full(3)));
  });

  test("come from --seed, which must be a whole number", () => {
    expect(parseOptions(["--wide", "--seed", "0"], "/tmp")).toMatchObject({ mode: "wide", seed: 0 });
    expect(() => parseOptions(["--wide", "--seed", "x"], "/tmp")).toThrow("--seed x");
  });
});

test("each row has its own id and a complete title, and each cause has its row", () => {
  const rows = wideRowList(full(1));
  const ids = rows.map(({ id }) => id);
  expect(new Set(ids).size).toBe(ids.length);
  expect(rows.filter(({ title }) => title.includes("{"))).toEqual([]);
  expect(ids).toEqual(expect.arrayContaining(Object.keys(causes)));
});

describe("the table", () => {
  const fast = row("fast", [1, 900, 1], [8, 8, 8]);
  const slow = row("slow", [4], [2]);
  const failed = row("failed", [1], [100], { failure: "ours: a wrong value" });
  const memory: WideRow = { id: "memory", title: "", unit: "MB", samples: { ours: [100], etcd: [30] } };

  test("has the geometric mean of the medians' ratios, of jobs alone", () => {
    expect(meanOf([fast, slow, memory])).toBeCloseTo(0.5);
  });

  test("has no mean and no ratio after a failure", () => {
    expect(meanOf([fast, slow, failed])).toBeUndefined();
    expect(figureCells(failed)).toEqual(["– ms", "– ms", "–", ""]);
    expect(causeOf(failed)).toBe("FAILED at ours: a wrong value");
  });

  test("begins with failures, and then the worst ratio", () => {
    expect(worstFirst([fast, slow, failed]).map(({ id }) => id)).toEqual(["failed", "slow", "fast"]);
  });

  test("excuses a slow row only by a floor that is slow too", () => {
    const withFloor = (floor: number) => ({ ...slow, samples: { ...slow.samples, floor: [floor] } });
    expect(causeOf(withFloor(3))).toContain("bare Node.js");
    expect([withFloor(1), slow, fast].map(causeOf)).toEqual(["Not explained.", "Not explained.", ""]);
  });
});

describe("the documents", () => {
  test("show the mean of all jobs, and the mean and the worst rows of each interface", () => {
    const rows = [1, 16, 2, 8, 4].map((ms) => row(`job ${ms}`, [ms], [1]));
    const lines = pageRows([...rows, row("json", [1], [32], { through: "JSON API" })]);
    expect(lines.map(([title, , , ratio]) => `${title} ${ratio}`)).toEqual([
      "**All 6 jobs: geometric mean** **1.78**",
      "**Go client: mean of 5 jobs, and the worst** **4**",
      ...["job 16 16", "job 8 8", "job 4 4"],
      "**JSON API: mean of 1 jobs, and the worst** **0.0313**",
      "json 0.0313",
    ]);
  });

  test("a section is replaced between its marks and nowhere else", () => {
    const document = "a\n<!-- bench:x -->\nold\n<!-- /bench:x -->\nb\n";
    expect(replaceSection(document, "x", "new")).toBe("a\n<!-- bench:x -->\n\nnew\n\n<!-- /bench:x -->\nb\n");
    expect(() => replaceSection(document, "y", "new")).toThrow("no marks for y");
  });

  test("have the figures of bench/results: npm run bench -- --write-docs", async () => {
    for (const [path, text] of await currentDocs()) expect(readFileSync(path, "utf8")).toBe(text);
  });
});
