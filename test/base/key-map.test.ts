/** If this fails, a long key keeps or loses its lease by mistake. */
import fc from "fast-check";
import { expect, test } from "vitest";
import { bytesToLatin1, latin1ToBytes } from "../../src/base/bytes.js";
import { crc32c } from "../../src/base/crc32c.js";
import { KeyMap } from "../../src/base/key-map.js";

/** All texts of one length that end with their checksum have the same checksum. */
function withChecksum(text: string): string {
  const checksum = Buffer.alloc(4);
  checksum.writeUInt32LE(crc32c(latin1ToBytes(text)));
  return text + bytesToLatin1(checksum);
}

const alike = ["a", "b"].map((letter) => withChecksum(letter.repeat(20_000)));
const keys = ["", "a", "a".repeat(16_383), "a".repeat(16_384), "b".repeat(16_384), ...alike];

test("it behaves as a Map for short keys, long ones, and long ones with the same checksum", () => {
  expect(new Set(alike.map((key) => crc32c(latin1ToBytes(key)))).size).toBe(1);
  const change = fc.tuple(fc.nat(keys.length - 1), fc.option(fc.nat(), { freq: 2 }));
  fc.assert(
    fc.property(fc.array(change, { maxLength: 30 }), (changes) => {
      const [map, model] = [new KeyMap<number>(), new Map<string, number>()];
      for (const [at, value] of changes) {
        for (const each of [map, model]) value === null ? each.delete(keys[at]!) : each.set(keys[at]!, value);
        expect(map.isEmpty).toBe(model.size === 0);
        expect([map.size, map.keyBytes]).toEqual([model.size, [...model.keys()].join("").length]);
      }
      expect(keys.map((key) => map.get(key))).toEqual(keys.map((key) => model.get(key)));
      expect(new Map(map)).toEqual(model);
    }),
  );
});
