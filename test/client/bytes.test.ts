import * as fc from "fast-check";
import { expect, test } from "vitest";
import { compareBytes, concatBytes, prefixEnd, zeroByte } from "../../src/base/bytes.js";
import { toBytes, toKeyRange } from "../../src/client/bytes.js";

const bytes = fc.uint8Array({ maxLength: 4 });

test("a prefix range holds exactly the keys that start with the prefix", async () => {
  await fc.assert(
    fc.property(
      fc.uint8Array({ minLength: 1, maxLength: 3 }),
      bytes,
      fc.boolean(),
      (prefix, tail, isBelow) => {
        const key = isBelow ? concatBytes([prefix, tail]) : tail;
        const end = prefixEnd(prefix);
        const isOpen = compareBytes(end, zeroByte) === 0;
        const inRange = compareBytes(key, prefix) >= 0 && (isOpen || compareBytes(key, end) < 0);
        expect(inRange).toBe(compareBytes(key.subarray(0, prefix.length), prefix) === 0);
      },
    ),
  );
});

test("prefixEnd skips trailing 0xff bytes and does not change its input", () => {
  const prefix = Uint8Array.of(0x61, 0xff, 0xff);
  expect([...prefixEnd(prefix)]).toEqual([0x62]);
  expect([...prefix]).toEqual([0x61, 0xff, 0xff]);
  expect([...prefixEnd(Uint8Array.of(0xff))]).toEqual([0]);
});

test("an empty key with prefix or fromKey selects all keys", () => {
  for (const options of [{ prefix: true }, { fromKey: true }]) {
    const { key, rangeEnd } = toKeyRange("", options);
    expect([[...key], [...rangeEnd]]).toEqual([[0], [0]]);
  }
});

test("a single key has no range end, and text is sent as UTF-8", () => {
  const { key, rangeEnd } = toKeyRange("é", {});
  expect([[...key], [...rangeEnd]]).toEqual([[0xc3, 0xa9], []]);
});

test("memory of each kind is taken as bytes, and anything else is named", () => {
  const memory = Uint8Array.of(0, 1, 2, 3).buffer;
  const views = [memory, new DataView(memory, 1, 2), new Uint16Array(memory, 2)];
  expect(views.map((view) => [...toBytes(view)])).toEqual([
    [0, 1, 2, 3],
    [1, 2],
    [2, 3],
  ]);
  for (const [value, kind] of [
    [5, "number"],
    [undefined, "undefined"],
    [null, "null"],
    [{}, "object"],
  ]) {
    const text = `a key or a value is a string or bytes, and not ${kind}`;
    expect(() => toBytes(value as string)).toThrow(text);
  }
});
