/** If this fails, a large delete is flushed with wrong revisions. */
import { expect, test } from "vitest";
import { RevisionRows } from "../../../src/storage/leveldb/pending/revision-rows.js";

test("rows keep their numbers while chunks are added and dropped", () => {
  const rows = new RevisionRows(3);
  let [first, next] = [0, 0];
  for (const [added, dropped] of [
    [140_000, 8_928],
    [5, 131_000],
    [70_000, 1],
  ] as const) {
    for (const end = next + added; next < end; next++)
      rows.push(2 ** 52 + next, 2 ** 31 + next, next, next + 1);
    rows.dropFirst(dropped);
    first += dropped;
    expect(rows.length).toBe(next - first);
    for (let row = rows.length - 1; row >= 0; row -= 4_096) {
      const numbers = [rows.main(row) - 2 ** 52, rows.sub(row) - 2 ** 31, rows.start(row), rows.end(row) - 1];
      expect(numbers).toEqual(Array(4).fill(first + row));
    }
  }
});
