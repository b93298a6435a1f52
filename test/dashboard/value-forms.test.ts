/** If these fail, somebody who only looks at a value sees something else, and saves it. */
import { expect, test } from "vitest";
import { utf8 } from "../../dashboard/src/api/bytes.js";
import { bestForm, fromForm, inForm, keepsBytes } from "../../dashboard/src/keys/value-forms.js";

test.each([
  ['{"id":12345678901234567890,"price":1.0}', '{\n  "id": 12345678901234567890,\n  "price": 1.0\n}'],
  ['{"b":1,"10":[],"2":{},"b":[1,"\\"[,\\\\"]}', undefined],
  ['"text"', '"text"'],
  ["[[true],null]", "[\n  [\n    true\n  ],\n  null\n]"],
])("JSON is indented and written back as it was: %s", (text, shown) => {
  const indented = inForm(utf8(text), "json")!;
  if (shown !== undefined) expect(indented).toBe(shown);
  expect(Buffer.from(fromForm(indented, "json")).toString()).toBe(text);
});

test("text that is no JSON has no such form", () => {
  expect(inForm(utf8("{a:1}"), "json")).toBeUndefined();
  expect(() => fromForm("[1,]", "json")).toThrow(SyntaxError);
});

test.each(["a\r\nb\r\n", "\ufeffa\n", '\ufeff{"a":1}', '{\r\n  "a": 1\r\n}\r\n', '{"a": 1}', '{"a":1}'])(
  "the form in which %j opens keeps its bytes",
  (text) => {
    const value = utf8(text);
    const form = bestForm(value);
    const shown = inForm(value, form)!;
    expect(shown).not.toContain("\r");
    expect(fromForm(shown, form, value)).toEqual(value);
  },
);

test.each(["a\r\nb\n", "a\rb", "a\r\r\n"])("%j cannot be edited as text", (text) => {
  expect(keepsBytes(utf8(text), "text")).toBe(false);
});
