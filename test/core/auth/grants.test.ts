/** If these fail, long permissions allow other keys than short ones, or the first call of their holder fills the heap of every member. */
import { expect, test } from "vitest";
import { emptyBytes, latin1ToBytes } from "../../../src/base/bytes.js";
import { rangeOf } from "../../../src/base/key-interval.js";
import { grantsOfRoles } from "../../../src/core/auth/grants.js";
import type { Role } from "../../../src/core/auth/records.js";
import { Permission_Type } from "../../../src/gen/auth.js";
import { Dice } from "../../sim/dice.js";

const { READ, WRITE, READWRITE } = Permission_Type;

test.each([1, 300, 600])("permissions with keys of %i bytes unite as sets of keys do", (length) => {
  const bounds = [..."abcdefgh"].map((letter) => letter.padStart(length, "k"));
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
