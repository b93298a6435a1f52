import { TestProcess } from "../support/processes/child-process.js";
import type { ProcessCluster } from "../support/processes/process-cluster.js";
import { hasChosenTargets, tlsEnvironment } from "./targets.js";

/** Go's own time limit for the whole run, shorter than that of our tests. It names a test that hangs, with the stacks of all goroutines. */
const runTimeoutSeconds = 1_000;
const killGraceMs = 1_000;

export interface GoTestResult {
  readonly verdict: "PASS" | "FAIL" | "SKIP";
  /** The output of the test, without the lines about subtests that passed. */
  readonly output: string;
}

interface GoRunOptions {
  readonly cluster: ProcessCluster;
  /** The version that the server reports. */
  readonly version: string;
  /** Tests that need a newer server. */
  readonly leftOut: readonly string[];
}

const startOfTest = /^=== RUN +(Test[^/\s]+)$/;
const endOfTest = /^--- (PASS|FAIL|SKIP): (Test[^/\s]+) /;
const noise = /^\s*(=== (RUN|NAME|CONT|PAUSE) |--- PASS: )/;

/**
 * One run of the compiled Go tests. Go prints the results of subtests below the line of the test, so the
 * output of a test is complete when the next test starts or the program ends.
 */
export class GoTestRun {
  readonly #process: TestProcess;
  readonly #results: Promise<ReadonlyMap<string, GoTestResult>>;

  constructor(binary: string, options: GoRunOptions) {
    const skip = options.leftOut.length === 0 ? [] : ["-test.skip", `^(${options.leftOut.join("|")})$`];
    const length = hasChosenTargets ? [] : ["-test.short"];
    const args = ["-test.v", "-test.timeout", `${runTimeoutSeconds}s`, ...length, ...skip];
    this.#process = new TestProcess(binary, args, {
      env: {
        QUORATE_COMPAT_ENDPOINTS: options.cluster.endpoints.join(","),
        QUORATE_COMPAT_VERSION: options.version,
        ...tlsEnvironment(options.cluster.tls),
      },
    });
    // After a member has ended, every later test would run into its time limit. The first failure is enough.
    for (const member of options.cluster.members) {
      void member.process.exited.then(() => this.#process.signal("SIGTERM"));
    }
    this.#results = this.#process.exited.then(() => collectResults(this.#process.stdout.lines));
  }

  /** Resolves at the end of the run. A test that did not run counts as failed. */
  async result(name: string): Promise<GoTestResult> {
    const result = (await this.#results).get(name);
    if (result !== undefined) return result;
    const output = `the run ended before it\n${this.#process.stdout.tail(20)}\n${this.#process.stderr.tail(40)}`;
    return { verdict: "FAIL", output };
  }

  async stop(): Promise<void> {
    await this.#process.stop(killGraceMs);
  }
}

/** Splits the output of the run by test. */
export function collectResults(lines: readonly string[]): ReadonlyMap<string, GoTestResult> {
  const results = new Map<string, GoTestResult>();
  let section: string[] = [];
  let verdict: GoTestResult["verdict"] | undefined;
  let name = "";
  const finish = (): void => {
    if (verdict === undefined) return;
    results.set(name, { verdict, output: section.filter((line) => !noise.test(line)).join("\n") });
  };
  for (const line of lines) {
    if (startOfTest.test(line)) {
      finish();
      section = [];
      verdict = undefined;
    }
    const end = endOfTest.exec(line);
    if (end !== null) {
      verdict = end[1] as GoTestResult["verdict"];
      name = end[2]!;
    }
    section.push(line);
  }
  finish();
  return results;
}
