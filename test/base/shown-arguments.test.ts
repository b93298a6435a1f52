import { expect, test } from "vitest";
import { secretFlag, switchFlag, textFlag } from "../../src/base/flags/flag-spec.js";
import { hidden, shownArguments } from "../../src/base/text/shown-arguments.js";

const flags = [
  secretFlag("password", ""),
  switchFlag("debug", ""),
  { ...textFlag("write-out", ""), short: "w" },
  textFlag("dir", ""),
];

test.each([
  ["--password=s -password s --dir /users", "--password=* -password * --dir /users"],
  ["--password --dir=s key", "--password * key"],
  ["--dir --password key", "--dir --password key"],
  ["--dir= --password s --password", "--dir= --password * --password"],
  ["--debug key s --dir d s", "--debug key * --dir d *"],
  ["-wjson -w json -w=json key s", "-wjson -w json -w=json key *"],
  ["key -- --dir=s -- s", "key -- * * *"],
  ["--debug --pasword s key", "--debug --pasword *"],
  ["--pasword=s key", "--pasword= *"],
])("with secret arguments after the first, %j is shown as %j", (line, shown) => {
  expect(shownArguments(line.split(" "), flags, 1).join(" ").replaceAll(hidden, "*")).toBe(shown);
});

test.each([
  ["--dir=s3://id:se/cret@bucket", "--dir=s3://(not shown)"],
  ["s3://bucket?key=secret", "s3://(not shown)"],
  ["--dir=AGE-SECRET-KEY-1ABC", "--dir=(not shown)"],
  ["# created: today\nAGE-SECRET-KEY-1ABC\nAGE-SECRET-KEY-1DEF", "# created: today\n(not shown)"],
  ["--dir=https://id:se/cret@host/bucket", "--dir=https://(not shown)@host/bucket"],
  ["socks5://id:secret@host", "socks5://(not shown)@host"],
  ["root:secret@host:2379", "(not shown)@host:2379"],
])("the misplaced secret in %j is hidden", (argument, shown) => {
  expect(shownArguments([argument], flags)).toEqual([shown]);
});

test("URLs and names without credentials are shown", () => {
  const args = ["s3://bucket/prefix", "https://host:2379", "admin@host:22", "unknown user: web@1"];
  expect(shownArguments(args, flags)).toEqual(args);
});
