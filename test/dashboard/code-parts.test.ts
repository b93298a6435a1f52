/** If these fail, a value looks as if it said something else. */
import { expect, test } from "vitest";
import { codeParts } from "../../dashboard/src/keys/code-parts.js";

const kindsOf = (text: string, isJson: boolean) =>
  codeParts(text, isJson)
    ?.filter(([kind]) => kind !== "plain")
    .map(([kind, part]) => `${kind} ${part}`);

test("names, texts and numbers of JSON have their colours, also in half a text", () => {
  const text = '{"a:1": "x\\"y", "n": -1.5e3, "ok": true, "half';
  expect(kindsOf(text, true)).toEqual([
    'name "a:1"',
    'string "x\\"y"',
    'name "n"',
    "number -1.5e3",
    'name "ok"',
    "number true",
  ]);
  expect(
    codeParts(text, true)!
      .map(([, part]) => part)
      .join(""),
  ).toBe(text);
});

test("so have those of YAML, and other text has none", () => {
  const text = '# limits\nsearch: true\nhosts:\n  - name: a:80\n    url: "x # y" # why\n  - 7\n';
  expect(kindsOf(text, false)).toEqual([
    "comment # limits",
    "name search",
    "number true",
    "name hosts",
    "name name",
    "name url",
    'string "x # y"',
    "comment # why",
    "number 7",
  ]);
  expect(
    codeParts(text, false)!
      .map(([, part]) => part)
      .join(""),
  ).toBe(text);
  for (const other of ["10.0.0.1:80", "plain text", "http://a", ""])
    expect(codeParts(other, false)).toBeUndefined();
});

// Each further line once doubled the time, so whoever could write a key could freeze the browser of an operator.
test("a text of comments and empty lines is told from YAML without backtracking", () => {
  expect(codeParts(`${"#\n\n".repeat(100)}plain text`, false)).toBeUndefined();
});
