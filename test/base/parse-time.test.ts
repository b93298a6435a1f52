/** If these fail, a restore or a search goes to another time than the one that was typed. */
import { expect, test } from "vitest";
import { parseSince, parseTime } from "../../src/base/text/parse-time.js";

const nowMs = Date.parse("2026-12-19T18:00:00Z");

test.each([
  ["10m ago", "2026-12-19T17:50:00Z"],
  ["1h30m ago", "2026-12-19T16:30:00Z"],
  ["2026-12-19T18:04:05+01:00", "2026-12-19T17:04:05Z"],
])("%s is %s", (text, time) => {
  expect([parseTime(text, nowMs), parseSince(text, nowMs)]).toEqual([Date.parse(time), Date.parse(time)]);
});

test.each(["10 ago", "-10m ago", " ago", "10m ago ago", "2026-12-19T18:04:05"])("%j is no time", (text) => {
  expect([parseTime(text, nowMs), parseSince(text, nowMs)]).toEqual([undefined, undefined]);
});

test("only --since takes a duration alone", () => {
  expect([parseTime("10m", nowMs), parseSince("10m", nowMs)]).toEqual([undefined, nowMs - 600_000]);
});
