/** If this fails, a majority on old volumes overwrites newer writes, or members of one log refuse each other. */
import { expect, test } from "vitest";
import {
  type CommittedLog,
  haveDiverged,
  TermSpans,
  termSpansMax,
} from "../../../src/core/identity/term-spans.js";

/** "2 2a": an empty entry of term 2, and one with the data "a". */
function logOf(text: string, { compacted = 0, committed = text.split(" ").length } = {}): CommittedLog {
  const entries = text
    .split(" ")
    .map((word) => ({ term: Number.parseInt(word, 10), data: Buffer.from(word.replace(/\d+/, "")) }));
  return {
    committed,
    firstIndex: () => compacted + 1,
    term: (index) => entries[index - 1]!.term,
    entry: (index) => ({ ...entries[index - 1]!, index, type: 0 }),
  };
}

function outline(...logs: readonly CommittedLog[]) {
  const spans = new TermSpans();
  for (const log of logs) spans.follow(log);
  return spans.all;
}

test.each([
  ["a new term over committed entries", "1 2 2a 2b", "1 2 2a 3"],
  ["one term from two indexes", "1 2 2a 2b 3 3c", "1 2 2a 3 3d 3e"],
  ["two terms from one index", "1 2 2a 4", "1 2 2a 3"],
  ["one term from one index", "1 2 2a 3 3b", "1 2 2a 3 3c 3d"],
])("logs have diverged with %s, also after log compaction", (_, one, other) => {
  const later = logOf(`${other} 9 9x 9y`, { compacted: other.split(" ").length + 2 });
  const [a, b] = [outline(logOf(one)), outline(logOf(other), later)];
  expect([haveDiverged(a, b), haveDiverged(b, a)]).toEqual([true, true]);
});

test("no two parts of one log have diverged, whatever snapshots have skipped", () => {
  const text = "1a 1b 2 2c 2d 3 5 5e 5f";
  const upTo = (last: number) => Array.from({ length: last + 1 }, (_, at) => at);
  const outlines = upTo(9).flatMap((committed) =>
    upTo(committed).flatMap((compacted) =>
      upTo(compacted).map((before) =>
        outline(logOf(text, { committed: before }), logOf(text, { committed, compacted })),
      ),
    ),
  );
  expect(outlines.filter((a) => outlines.some((b) => haveDiverged(a, b)))).toEqual([]);
});

test("entries that are committed one by one give the same outline, with its checksums", () => {
  const text = "1 2 2a 2b 3 3c";
  const steps = text.split(" ").map((_, at) => logOf(text, { committed: at + 1 }));
  expect(outline(...steps)).toEqual(outline(logOf(text)));
});

test("a member forgets entries that a crash has taken from its log", () => {
  expect(outline(logOf("1 2 2a 3 3b"), logOf("1 2 2a"))).toEqual(outline(logOf("1 2 2a")));
});

test("only the newest terms are kept", () => {
  const terms = Array.from({ length: termSpansMax + 5 }, (_, at) => at + 1);
  expect(outline(logOf(terms.join(" "))).map(({ term }) => term)).toEqual(terms.slice(5));
});
