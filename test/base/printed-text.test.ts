import { spawnSync } from "node:child_process";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { prefixSpan } from "../../src/base/collections/key-interval.js";
import { assignment, escapeControls, shell } from "../../src/base/text/printed-text.js";
import { rangeText } from "../../src/base/text/range-text.js";
import { findProgram } from "../support/processes/server-binary.js";

const awkward = ["", "a b", "$(echo ran)", "`echo ran`", "it's", "\\'; echo ran; '", "a\nb", "~", "*", "ü;"];

test("a plain word is printed without quotes", () => {
  expect(shell`quorate get ${"/a/b-1"} --endpoints=${"http://a:1,b:2"} --rev ${7}`).toBe(
    "quorate get /a/b-1 --endpoints=http://a:1,b:2 --rev 7",
  );
});

test.runIf(findProgram("bash"))("bash reads each value back as one word with the same bytes", async () => {
  const drawn = await fc.sample(fc.uint8Array({ min: 1, maxLength: 6 }), { numRuns: 200 });
  const values = [...awkward.map((text) => Buffer.from(text)), ...drawn];
  const script = values.map((value) => shell`printf '%s\\0' ${value}`).join("\n");
  expect(spawnSync("bash", { input: script }).stdout).toEqual(
    Buffer.concat(values.flatMap((value) => [value, Buffer.of(0)])),
  );
});

test("a shell without $'…' runs no value either", () => {
  const script = awkward.map((value) => shell`set -- ${value}; echo $#`).join("\n");
  expect(spawnSync("sh", { input: script }).stdout.toString()).toBe("1\n".repeat(awkward.length));
});

test("an assignment expands nothing", () => {
  const value = '$(echo ran) `echo ran` "$HOME" \\';
  const script = `${assignment("NAME", value)}; printf %s "$NAME"`;
  expect(spawnSync("sh", { input: script }).stdout.toString()).toBe(value);
});

test("control characters are escaped, and JSON keeps its meaning", () => {
  const text = "a\x1b[2J\n\x9b\u202eü";
  expect(escapeControls(text)).toBe("a\\x1b[2J\\x0a\\u009b\\u202eü");
  expect(JSON.parse(escapeControls(JSON.stringify(text)))).toBe(text);
});

test("a prefix that ends in the highest byte is still called a prefix", () => {
  expect(rangeText(prefixSpan(Uint8Array.of(0x61, 0xff)))).toMatch(/^prefix /);
});
