import { expect, test } from "vitest";
import { shownArguments } from "../../src/base/text/shown-arguments.js";

test("a command line is shown without its passwords, in both forms of flags", () => {
  const args = [
    "etcd",
    "--name",
    "m1",
    "--discovery-user=ann:secret",
    "--discovery-password",
    "secret",
    "-v=1",
  ];
  expect(shownArguments(args)).toEqual([
    "etcd",
    "--name",
    "m1",
    "--discovery-user=(not shown)",
    "--discovery-password",
    "(not shown)",
    "-v=1",
  ]);
});

test("the value of a password may look like a flag, and a path may contain the word", () => {
  expect(shownArguments(["--password", "--x=secret", "/srv/users/etcd", "--data-dir", "/users"])).toEqual([
    "--password",
    "(not shown)",
    "/srv/users/etcd",
    "--data-dir",
    "/users",
  ]);
});

test("credentials in the URL of a bucket are hidden", () => {
  const args = ["--backup-dir=s3://id:se/cret@bucket", "s3://bucket?key=secret", "s3://bucket/prefix"];
  expect(shownArguments(args)).toEqual(["--backup-dir=s3://(not shown)", "s3://(not shown)", args[2]]);
});

test.each([
  ["--backup-identity-file=AGE-SECRET-KEY-1ABC", "--backup-identity-file=(not shown)"],
  ["# created: today\nAGE-SECRET-KEY-1ABC\nAGE-SECRET-KEY-1DEF", "# created: today\n(not shown)"],
  ["--backup-dir=https://id:se/cret@host/bucket", "--backup-dir=https://(not shown)@host/bucket"],
])("the misplaced secret in %j is hidden", (argument, shown) => {
  expect(shownArguments([argument])).toEqual([shown]);
});
