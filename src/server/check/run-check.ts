/** Runs `etcd --check-config`. The problems go to standard error, without the log's format. */
import { extensions } from "../extensions.js";
import { findDefaultHost } from "../network/default-host.js";
import { ExitStatus } from "../process/process-life.js";
import { checkConfig } from "./check-config.js";

export async function runCheck(args: readonly string[]): Promise<void> {
  const environment = process.env;
  const problems = await checkConfig({ args, environment, defaultHost: findDefaultHost(), extensions });
  if (problems.length === 0) {
    process.stdout.write("The configuration is valid.\n");
    return;
  }
  process.stderr.write(problems.map((problem) => `${problem}\n`).join(""));
  process.exitCode = ExitStatus.failure;
}
