/** The main example stays short, and passes the tests that are shipped with it. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { runToEnd } from "../../support/processes/child-process.js";
import { repositoryRoot } from "../../support/processes/server-binary.js";

test("the service has at most 50 lines, and no cast", () => {
  const code = readFileSync(join(repositoryRoot, "examples/service.ts"), "utf8");
  expect(code.trimEnd().split("\n").length).toBeLessThanOrEqual(50);
  expect(code.replace(/\/\/.*|\/\*.*\*\//g, "")).not.toMatch(/\bas\b|\bany\b|[\w)\]]!/);
});

test("its own tests pass", async () => {
  const args = ["--test", "--test-reporter=tap", "examples/service.test.ts"];
  const { code, stdout, stderr } = await runToEnd(process.execPath, args, { cwd: repositoryRoot });
  expect(code, stdout + stderr).toBe(0);
  expect(stdout).toContain("# pass 1");
});
