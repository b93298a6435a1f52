/** If these fail, long permissions allow other keys than short ones, or the first call of their holder fills the heap of every member. */
import { expect, test, vi } from "vitest";
import * as bytes from "../../../src/base/bytes.js";
import { emptyBytes, latin1ToBytes } from "../../../src/base/bytes.js";
import { keyAlone, rangeOf } from "../../../src/base/collections/key-interval.js";
import { grantsOfRoles } from "../../../src/core/auth/grants.js";
import type { Role } from "../../../src/core/auth/records.js";
import { Permission_Type } from "../../../src/gen/auth.js";
import { Dice } from "../../support/dice.js";

const { READ, WRITE, READWRITE } = Permission_Type;

test.each([1, 300, 600])("permissions with keys of up to %i bytes unite as sets of keys do", (length) => {
  const long = [..."abcd"].map((letter) => letter.padStart(length, "k"));
  const bounds = [...new Set(["j", "k", "kk", "kl", "l", ...long])].sort();
  // Each bound, and a key between it and the next.
  const keys = bounds.flatMap((bound) => [bound, `${bound}\0`]);
  const dice = Dice.of(length, "permissions");
  const drawSpan = () => {
    const at = dice.below(bounds.length);
    const rangeEnd = dice.pick(["", "", "\0", ...bounds.slice(at + 1, at + 4)]);
    return { key: latin1ToBytes(bounds[at]!), rangeEnd: latin1ToBytes(rangeEnd) };
  };
  const keysIn = (span: ReturnType<typeof drawSpan>): string[] => {
    const { start, end } = rangeOf(span);
    return keys.filter((key) => start <= key && (end === undefined || key < end));
  };
  for (let round = 0; round < 200; round++) {
    const permissions = Array.from({ length: dice.below(7) }, () => ({
      ...drawSpan(),
      permType: dice.pick([READ, WRITE, READWRITE]),
    }));
    const grants = grantsOfRoles([{ name: "r", permissions }]);
    const keysWithout = (type: Permission_Type) =>
      new Set(permissions.filter(({ permType }) => permType !== type).flatMap(keysIn));
    const [readable, writable] = [keysWithout(WRITE), keysWithout(READ)];
    for (const span of Array.from({ length: 10 }, drawSpan)) {
      expect(grants.mayRead(rangeOf(span))).toBe(keysIn(span).every((key) => readable.has(key)));
      expect(grants.mayWrite(rangeOf(span))).toBe(keysIn(span).every((key) => writable.has(key)));
    }
  }
});

test("grants keep no copy of long permissions, also where these overlap", () => {
  const long = (start: string) => latin1ToBytes(start.padEnd(100_000, "x"));
  const permissions = [
    { permType: READWRITE, key: long("a"), rangeEnd: emptyBytes },
    { permType: READWRITE, key: long("b"), rangeEnd: long("d") },
    { permType: READWRITE, key: long("c"), rangeEnd: long("e") },
  ];
  const role: Role = { name: "r", permissions };
  const { writable } = grantsOfRoles([role]);
  expect(writable.map(({ start, end }) => [start[0], end?.[0]])).toEqual([
    ["a", "a"],
    ["b", "e"],
  ]);
  const kept = JSON.stringify(writable, (name, value) => (name === "span" ? undefined : value));
  expect(kept.length).toBeLessThan(1_000);
});

test("a check of a short key reads only the start of long permissions", () => {
  const [key, rangeEnd] = ["b", "c"].map((start) => latin1ToBytes(start.padEnd(100_000, "x")));
  const grants = grantsOfRoles([
    { name: "r", permissions: [{ permType: READ, key: key!, rangeEnd: rangeEnd! }] },
  ]);
  const made = vi.spyOn(bytes, "bytesToLatin1");
  expect(["b", "by", "c", "cy"].map((each) => grants.mayRead(keyAlone(each)))).toEqual([
    false,
    true,
    true,
    false,
  ]);
  expect(grants.hasPartIn({ start: "a", end: "d" })).toBe(true);
  const lengths = made.mock.calls.map(([{ length }]) => length);
  made.mockRestore();
  expect(lengths.length).toBeGreaterThan(0);
  expect(Math.max(...lengths)).toBeLessThan(10);
});
