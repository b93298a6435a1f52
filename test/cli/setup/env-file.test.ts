/** If this fails, `setup` takes a setting for another one than the member gets, or passes on a line that has no effect. */
import { expect, test } from "vitest";
import { readEnvFile, wordsIn } from "../../../src/cli/setup/env-file.js";

test.for([
  ["A=1", "1"],
  ["  A = 1 \t\r\n", "1"],
  ["A=0\n# A=2\n; A=3\n\nA=1\n", "1"],
  ["A=", ""],
  ["A=a b#c=$(d)", "a b#c=$(d)"],
  ["A='a # \\n \"b\"\nc'", 'a # \\n "b"\nc'],
  ['A="a \\"b\\" \\$c \\d"', 'a "b" $c \\d'],
  ["A=--one \\\n--two\n", "--one --two"],
])("%j gives a service %j", ([text, value]) => {
  expect(readEnvFile(text!)).toMatchObject({ variables: new Map([["A", value]]), faults: [] });
});

test.for([
  ["export A=secret", 'begins with "export"'],
  ["A=secret # why", "has a comment after the value of A"],
  ['A="secret" # why', "has a comment after the value of A"],
  ["A= # secret", "has a comment after the value of A"],
  ["A='secret", "does not close the quote of A"],
  ["A='se'cret", "continues after the closing quote of A"],
  ["--quota-backend-bytes=secret", "is no NAME=VALUE"],
  ["A: secret", "is no NAME=VALUE"],
  ["<<<<<<< secret", "is no NAME=VALUE"],
])("%j is refused with its line, and without its value", ([text, fault]) => {
  const { faults } = readEnvFile(`B="one\ntwo"\n${text}\nC=3\n`);
  expect(faults).toEqual([expect.stringContaining(`line 3 ${fault}`)]);
  expect(faults[0]).not.toContain("cret");
});

test("a value that a shell would run or split is a fault only in a file that one sources", () => {
  const isSafe = (text: string) => readEnvFile(text).shellFaults.length === 0;
  expect(["A=a/b+c=", "A='$(b) c'", 'A="b c"', "# $(b)"].filter(isSafe)).toHaveLength(4);
  expect(["A=$(b)", "A=b c", 'A="$b"', "A=`b`", "A = b", "A=b;c", "; b"].filter(isSafe)).toEqual([]);
});

test("quotes keep a word together", () => {
  expect(wordsIn(`--a=1  "B=c d" --e='f g'\n`)).toEqual(["--a=1", "B=c d", "--e=f g"]);
});
