import { readdir } from "node:fs/promises";
import { expect, onTestFinished, test } from "vitest";
import { TestProcess } from "../support/processes/child-process.js";
import { memberArgs, planCluster } from "../support/processes/cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";

test("a mistyped URL does not become a directory, but one that has backups continues with a warning", async () => {
  const binary = requireOurBinary();
  const { members, directory } = await planCluster(1);
  onTestFinished(directory.remove);
  const logOf = async (location: string, last: RegExp): Promise<string> => {
    const args = [...memberArgs(binary, members[0]!, members), `--backup-dir=${location}`];
    const member = new TestProcess(binary.path, args, { cwd: directory.path });
    await member.stderr.waitFor(String(last), (line) => last.test(line));
    await member.kill();
    return member.stderr.lines.join("\n");
  };
  expect(await logOf("s3:/bucket", /looks mistyped|saved a backup/)).toMatch(/looks mistyped.*: write s3:/);
  expect(await readdir(directory.path)).not.toContain("s3:");
  expect(await logOf("./s3:/bucket", /saved a backup/)).not.toContain("looks mistyped");
  expect(await logOf("s3:/bucket", /ready to serve/)).toMatch(/"warn".*looks mistyped/);
});
