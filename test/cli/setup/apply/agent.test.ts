/** If this fails, a script that runs as root on each host may split or expand what is data. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { repositoryRoot } from "../../../support/processes/server-binary.js";
import { isLeftOut } from "../../../support/vitest/leave-out.js";

const missing = spawnSync("shellcheck", ["--version"]).error && "shellcheck is not installed";

test.skipIf(isLeftOut(missing))("shellcheck finds nothing in the agent", () => {
  const agent = join(repositoryRoot, "src/cli/setup/apply/agent.sh");
  expect(spawnSync("shellcheck", [agent], { encoding: "utf8" })).toMatchObject({ status: 0, stdout: "" });
});
