/** If one of these fails, a release may count a check as passed that never ran on its commit, or repeat hours of checks. */
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { makeTempDir } from "../support/temp-dir.js";
import { Checklist } from "./checklist.js";

const commit =
  "git -c user.name=test -c user.email=test@localhost commit --quiet --no-gpg-sign --allow-empty --message=next";

let root: string;
const shell = (command: string) => execFileSync("sh", ["-c", command], { cwd: root });

beforeEach(async () => {
  const { path, remove } = await makeTempDir("checklist");
  root = join(path, "checkout");
  mkdirSync(root);
  shell(`git init --quiet && ${commit}`);
  return remove;
});

/** A new run of the checks "a", "b" and "c", of which "b" has this command. */
function run(command: string, ...names: readonly string[]) {
  const trace = join(root, "../trace");
  writeFileSync(trace, "");
  const checks = Object.entries({ a: "true", b: command, c: "true" }).map(([name, last]) => ({
    name,
    command: `printf ${name} >>../trace && ${last}`,
    shows: `${name} holds`,
  }));
  const checklist = new Checklist(root, checks);
  const hasPassed = checklist.run(names, () => {});
  return {
    hasPassed,
    ran: readFileSync(trace, "utf8"),
    table: checklist.table().map((row) => row.replace(/[\d.]+ min/, "N min")),
  };
}

test("a failure stops no other check, and the next run repeats only that one", () => {
  const first = run("false");
  expect(first).toMatchObject({ hasPassed: false, ran: "abc" });
  expect(first.table).toEqual([
    "a  passed  N min  a holds",
    "b  FAILED  N min  b holds",
    "c  passed  N min  c holds",
    expect.stringMatching(/^2 of 3 checks have passed for commit \w{12}; N min in all$/),
  ]);
  const second = run("true");
  expect(second).toMatchObject({ hasPassed: true, ran: "b" });
  expect(second.table[1]).toContain("passed, 1 failed before");
  expect(run("false")).toMatchObject({ hasPassed: true, ran: "" });
});

test("results count only for their commit", () => {
  run("true");
  shell(commit);
  expect(run("true").ran).toBe("abc");
});

test("a named check runs alone, also if it has passed, and its last result counts", () => {
  const alone = run("true", "b");
  expect(alone).toMatchObject({ hasPassed: true, ran: "b" });
  expect(alone.table[0]).toContain("not run");
  expect(run("false", "b")).toMatchObject({ hasPassed: false, ran: "b" });
  expect(run("true").ran).toBe("abc");
  expect(() => run("true", "b", "d")).toThrow('there is no check "d"');
});

test("no check runs in a checkout with changes", () => {
  writeFileSync(join(root, "new"), "");
  expect(() => run("true")).toThrow("the checkout has changes: commit or remove them first\n?? new");
  expect(readFileSync(join(root, "../trace"), "utf8")).toBe("");
});

test("a change during a check ends the run, and the next one continues with that check", () => {
  expect(() => run("touch new")).toThrow("the result of b is not recorded");
  rmSync(join(root, "new"));
  expect(() => run(commit)).toThrow("another commit is checked out now");
  shell("git reset --quiet --hard HEAD~");
  expect(run("true")).toMatchObject({ hasPassed: true, ran: "bc" });
});
