import { expect, test } from "vitest";
import { utf8Bytes } from "../../../src/base/bytes.js";
import { anonymous, type Identity } from "../../../src/core/auth/caller.js";
import { BusyNames } from "../../../src/extensions/load/busy-names.js";
import { loadLimits } from "../../../src/extensions/load/limits.js";

/** A clock that a test sets, with one timer. */
class HandClock {
  ms = 5_000;
  fire: (() => void) | undefined;
  monotonicMs(): number {
    return this.ms;
  }
  after(_delayMs: number, fire: () => void): () => void {
    this.fire = fire;
    return () => {
      this.fire = undefined;
    };
  }
}

const alice: Identity = { kind: "user", name: "алиса", authRevision: 1 };

test.each([
  ["/registry/pods/default/web-1", "/registry/pods/"],
  ["/registry/pods", "/registry/"],
  ["config/db/url", "config/db/"],
  ["app/a", "app/"],
  ["user:17", "user:"],
  ["key17", "key"],
  ["greeting", "greeting"],
  ["/a", "/a"],
  ["ключ/a", "ключ/"],
])("the key %s counts for the prefix %s", (key, prefix) => {
  const clock = new HandClock();
  const busy = new BusyNames(clock);
  busy.busiest();
  busy.count(utf8Bytes(key), anonymous, "[::1]:77", "KV/Range");
  clock.ms += 2_000;
  expect(busy.busiest().prefixes).toMatchObject([{ name: utf8Bytes(prefix) }]);
});

test("names are counted from the first question, as requests a second since the last one", () => {
  const clock = new HandClock();
  const busy = new BusyNames(clock);
  expect(busy.isCounting).toBe(false);
  expect(busy.busiest()).toEqual({ prefixes: [], users: [], addresses: [], calls: [] });
  for (let request = 0; request < 30; request++)
    busy.count(utf8Bytes(`/jobs/${request}`), alice, "10.0.0.5:4242", "KV/Put");
  busy.count(utf8Bytes("greeting"), anonymous, "[::1]:77", "KV/Range");
  clock.ms += 2_000;
  const expected = {
    prefixes: [
      { name: utf8Bytes("/jobs/"), requestsPerSecond: 15 },
      { name: utf8Bytes("greeting"), requestsPerSecond: 0.5 },
    ],
    users: [{ name: utf8Bytes("алиса"), requestsPerSecond: 15 }],
    addresses: [
      { name: utf8Bytes("10.0.0.5"), requestsPerSecond: 15 },
      { name: utf8Bytes("[::1]"), requestsPerSecond: 0.5 },
    ],
    calls: [
      { name: utf8Bytes("KV/Put"), requestsPerSecond: 15 },
      { name: utf8Bytes("KV/Range"), requestsPerSecond: 0.5 },
    ],
  };
  expect(busy.busiest()).toEqual(expected);
  // A second reader that asks right after the first one sees the same.
  clock.ms += 100;
  expect(busy.busiest()).toEqual(expected);
  clock.fire!();
  expect(busy.isCounting).toBe(false);
});

test("one busy prefix is found among more names than a member remembers", () => {
  const clock = new HandClock();
  const busy = new BusyNames(clock);
  busy.busiest();
  for (let request = 0; request < 20 * loadLimits.busyNamesMax; request++) {
    busy.count(utf8Bytes(`/${request}/a`), anonymous, "[::1]:77", "KV/Range");
    if (request % 10 === 0) busy.count(utf8Bytes("/busy/a"), anonymous, "[::1]:77", "KV/Range");
  }
  clock.ms += 1_000;
  const { prefixes } = busy.busiest();
  expect(prefixes[0]!.name).toEqual(utf8Bytes("/busy/"));
  expect(prefixes.length).toBeLessThanOrEqual(loadLimits.busyNamesShownMax);
});
