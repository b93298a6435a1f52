/** Text formats of Go's standard library that etcdctl prints. The expected values come from Go. */
import { describe, expect, test } from "vitest";
import { hexId, jsonText, quoteBytes, quoteText } from "../../../src/base/go/format.js";
import { formatDurationMs, parseBool, parseDurationMs, parseInteger } from "../../../src/base/go/values.js";

describe("reading", () => {
  test.each([
    ["10", 10n],
    ["-1", -1n],
    ["+7", 7n],
    ["0x1F", 31n],
    ["0b101", 5n],
    ["0o17", 15n],
    ["017", 15n],
    ["1_000", 1000n],
    ["0x_ff", 255n],
    ["0_17", 15n],
    ["0", 0n],
    ["-9223372036854775808", -(2n ** 63n)],
  ])("integer %s", (text, value) => {
    expect(parseInteger(text, "int")).toBe(value);
  });

  test.each(["", "-", "x", "1.5", "_1", "1_", "1__0", "08", "0x", "1e3", "１"])(
    "%j is not an integer",
    (text) => {
      expect(() => parseInteger(text, "int")).toThrow(
        `strconv.ParseInt: parsing ${JSON.stringify(text)}: invalid syntax`,
      );
    },
  );

  test("hexadecimal ids, and values out of range", () => {
    expect(parseInteger("1234abcd", "int", 16)).toBe(0x1234abcdn);
    expect(parseInteger("ffffffffffffffff", "uint", 16)).toBe(2n ** 64n - 1n);
    expect(() => parseInteger("-1", "uint", 16)).toThrow('strconv.ParseUint: parsing "-1": invalid syntax');
    expect(() => parseInteger("4294967296", "uint32")).toThrow("value out of range");
    expect(() => parseInteger("8000000000000000", "int", 16)).toThrow(
      'strconv.ParseInt: parsing "8000000000000000": value out of range',
    );
  });

  test.each([
    ["1h2m3.5s", 3_723_500],
    ["300ms", 300],
    ["1.5s", 1_500],
    [".5m", 30_000],
    ["1us", 0.001],
    ["1µs", 0.001],
    ["0", 0],
    ["-2s", -2_000],
  ])("duration %s", (text, ms) => {
    expect(parseDurationMs(text)).toBeCloseTo(ms, 9);
  });

  test.each([
    ["", 'time: invalid duration ""'],
    ["5", 'time: missing unit in duration "5"'],
    ["--5s", 'time: invalid duration "--5s"'],
    ["5x", 'time: unknown unit "x" in duration "5x"'],
    ["s", 'time: invalid duration "s"'],
    [".s", 'time: invalid duration ".s"'],
    ["3000000h", 'time: invalid duration "3000000h"'],
  ])("no duration: %j", (text, message) => {
    expect(() => parseDurationMs(text)).toThrow(message);
  });

  test("booleans in all their spellings", () => {
    expect(["1", "t", "TRUE", "True"].map(parseBool)).toEqual([true, true, true, true]);
    expect(["0", "f", "FALSE", "False"].map(parseBool)).toEqual([false, false, false, false]);
    expect(() => parseBool("yes")).toThrow('strconv.ParseBool: parsing "yes": invalid syntax');
  });
});

describe("writing", () => {
  test("%q of bytes that are partly not text", () => {
    const bytes = Buffer.concat([
      Buffer.from("x\0"),
      Uint8Array.of(0xff),
      Buffer.from('\x01\x7f\u00ad\u200b日本😀\ue000"\\\t\v\u{e0001}'),
      Uint8Array.of(0xe6, 0x97),
    ]);
    expect(quoteBytes(bytes)).toBe(
      '"x\\x00\\xff\\x01\\x7f\\u00ad\\u200b日本😀\\ue000\\"\\\\\\t\\v\\U000e0001\\xe6\\x97"',
    );
  });

  test.each([
    [[0xc0, 0x80], '"\\xc0\\x80"'],
    [[0xed, 0xa0, 0x80], '"\\xed\\xa0\\x80"'],
    [[0xf4, 0x90, 0x80, 0x80], '"\\xf4\\x90\\x80\\x80"'],
    [[0xf0, 0x8f, 0xbf, 0xbf], '"\\xf0\\x8f\\xbf\\xbf"'],
  ])("overlong, surrogate and too high UTF-8 %j is shown byte by byte", (bytes, quoted) => {
    expect(quoteBytes(Uint8Array.from(bytes))).toBe(quoted);
  });

  test("JSON strings escape characters that are special in HTML", () => {
    expect(jsonText('<a href="x">&\u2028é\n\x01')).toBe(
      '"\\u003ca href=\\"x\\"\\u003e\\u0026\\u2028é\\n\\u0001"',
    );
    expect(quoteText("http://a")).toBe('"http://a"');
  });

  test.each([
    [0, "0s"],
    [0.0000005, "1ns"],
    [0.001, "1µs"],
    [2.414845, "2.414845ms"],
    [200.42445, "200.42445ms"],
    [1000.85178, "1.00085178s"],
    [90_000, "1m30s"],
    [3_600_000, "1h0m0s"],
    [-1_500, "-1.5s"],
  ])("duration of %d ms", (ms, text) => {
    expect(formatDurationMs(ms)).toBe(text);
  });

  test("ids are unsigned, and padded on request", () => {
    expect([hexId(0xabcn), hexId(-1n), hexId(0n, 16)]).toEqual(["abc", "f".repeat(16), "0".repeat(16)]);
  });
});
