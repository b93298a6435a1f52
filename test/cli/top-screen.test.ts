/** What `quorate top` draws, without a terminal. If this fails, the screen of a small window is unreadable, or keys do nothing. */
import { expect, test } from "vitest";
import { utf8Bytes } from "../../src/base/bytes.js";
import { columns } from "../../src/cli/top/columns.js";
import { keysIn } from "../../src/cli/top/keys.js";
import { type Line, paint, widthOf } from "../../src/cli/top/lines.js";
import { firstState, press, screenOf, type TopState, withNewView } from "../../src/cli/top/screen.js";
import type { TopMember, TopView } from "../../src/diagnosis/load-cluster.js";

function memberAt(at: number, changes: Partial<TopMember> = {}): TopMember {
  const status = {
    version: "3.7.1",
    isLeader: at === 1,
    hasLeader: true,
    raftIndex: 100,
    appliedIndex: 100 - at,
    storeBytes: 1_000,
    usedBytes: 1_000 * at,
    quotaBytes: 2_000_000,
    errors: [],
    troubles: [],
  };
  const work = {
    seconds: 2,
    reads: [0, 20 * at],
    writes: [0, 0, 4],
    syncs: [3],
    processorMs: 200,
    processorWaitMs: 0,
    syncingMs: 0,
  };
  const urls = [`http://10.0.0.${at}:2379`];
  const known = { id: String(at), name: `m${at}`, urls, peerUrls: [], isLearner: false };
  return { ...known, load: undefined, status, work, ...changes };
}

const view: TopView = {
  members: [...Array(9).keys()].map((at) => memberAt(at + 1)),
  alarms: [],
  revision: "7",
  newestIndex: 100,
  awaited: [],
  prefixes: [{ name: utf8Bytes("/jobs/\x1b[2J"), requestsPerSecond: 12.3 }],
  users: [{ name: utf8Bytes("alice"), requestsPerSecond: 4 }],
};

const textOf = (lines: readonly Line[]): string =>
  lines.map((line) => line.map((part) => (typeof part === "string" ? part : part[0])).join("")).join("\n");

const typed = (state: TopState, keys: string): TopState =>
  keysIn(Buffer.from(keys)).reduce<TopState>((before, key) => press(before, key) as TopState, state);

const size = { columns: 120, rows: 40 };

test("a window of any size has as many lines as fit, and the chosen member among them", () => {
  const last = typed(withNewView(firstState, view), "\x1b[B".repeat(20));
  for (const rows of [1, 2, 8, 12, 40])
    for (const width of [1, 20, 80, 300]) {
      const lines = screenOf(last, { columns: width, rows });
      expect(lines).toHaveLength(rows);
      for (const line of lines) {
        // biome-ignore lint/suspicious/noControlCharactersInRegex: styles are such sequences.
        const shown = paint(line, { width, hasColour: true }).replace(/\x1b\[[\d;]*m/g, "");
        expect([...shown].length).toBe(Math.min(width, widthOf(line)));
      }
      if (rows >= 8 && width >= 20) expect(textOf(lines)).toContain("m9");
    }
});

test("arrows sort by each column, r turns the order, and Enter opens the member that was chosen", () => {
  const order = (state: TopState): readonly string[] => textOf(screenOf(state, size)).match(/^m\d/gm)!;
  const start = withNewView(firstState, view);
  expect(order(start)[0]).toBe("m1");
  const byReads = typed(start, "\x1b[C\x1bOC");
  expect(textOf(screenOf(byReads, size))).toContain("reads/s▼");
  expect(order(byReads)[0]).toBe("m9");
  expect(order(typed(byReads, "r"))[0]).toBe("m1");
  expect(typed(start, "\x1b[D").sortedBy).toBe(columns.at(-1));
  const opened = textOf(screenOf(typed(start, "jj\r"), size));
  expect(opened).toMatch(/^m3 {2}follower/);
  expect(opened).toContain("http://10.0.0.3:2379");
  expect(press(start, keysIn(Buffer.from("\x03"))[0]!)).toBe("quit");
});

test("the screen says whose numbers are from an earlier look", () => {
  const text = textOf(screenOf(withNewView(firstState, { ...view, awaited: ["10.0.0.3:2379"] }), size));
  expect(text).toContain("waiting for 10.0.0.3:2379");
});

test("names of keys cannot control the terminal", () => {
  const text = textOf(screenOf(withNewView(firstState, view), size));
  expect(text).toContain("/jobs/\\x1b[2J");
  expect(text).not.toContain("\x1b");
});
