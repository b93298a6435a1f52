/** Runs etcd's own Go client against every target. Each test in test/interop/go appears here under its name. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { findProgram, isAtLeast } from "../support/processes/server-binary.js";
import { goDirectory, goTestBinary } from "../support/tools/interop-clients.js";
import { leaveOut } from "../support/vitest/leave-out.js";
import { GoTestRun } from "./go-run.js";
import { describeTargets, type TargetCluster } from "./targets.js";

interface GoTest {
  readonly name: string;
  /** The etcd version that introduced the tested feature. */
  readonly since: readonly [major: number, minor: number] | undefined;
  /** The etcd versions whose answer is wrong. */
  readonly wrongIn: "all" | readonly [major: number, minor: number] | undefined;
}

/** The names of the tests, read from the sources so that they are known even without Go. */
function listGoTests(): readonly GoTest[] {
  const sources = readdirSync(goDirectory).filter((file) => file.endsWith("_test.go"));
  const names = sources.flatMap((file) =>
    [...readFileSync(join(goDirectory, file), "utf8").matchAll(/^func (Test\w+)\(t \*testing\.T\)/gm)].map(
      (match) => match[1]!,
    ),
  );
  return names.map((name) => ({
    name,
    since: versionAfter("_Since", name),
    wrongIn: name.endsWith("_WrongInEtcd") ? "all" : versionAfter("_WrongInEtcd", name),
  }));
}

/** Returns 3 and 7 for a name that ends in the mark and 3_7. */
function versionAfter(mark: string, name: string): [number, number] | undefined {
  const version = /^(\d+)_(\d+)$/.exec(name.split(mark)[1] ?? "");
  return version === null ? undefined : [Number(version[1]), Number(version[2])];
}

const goTests = listGoTests();
const goTitles = goTests.map((each) => each.name);

function defineGoTests(cluster: TargetCluster): void {
  const { version, ours } = cluster.target.binary;
  const fits = ({ since, wrongIn }: GoTest): boolean => {
    if (since !== undefined && !isAtLeast(version, ...since)) return false;
    if (ours || wrongIn === undefined) return true;
    return wrongIn !== "all" && !version.startsWith(`${wrongIn.join(".")}.`);
  };
  let run: GoTestRun | undefined;
  beforeAll(async () => {
    run = new GoTestRun(await goTestBinary(), {
      cluster: cluster.cluster,
      version,
      leftOut: goTests.filter((each) => !fits(each)).map((each) => each.name),
    });
  });
  afterAll(async () => run?.stop());
  for (const each of goTests) {
    if (!fits(each)) {
      test.skip(`${each.name} (left out: this is ${version})`, () => undefined);
      continue;
    }
    test(each.name, async () => {
      const result = await run!.result(each.name);
      expect(result.verdict, result.output).toBe("PASS");
    });
  }
}

describe("Go clientv3", () => {
  if (findProgram("go") === undefined) leaveOut(goTitles, "go is not in PATH");
  else describeTargets(goTitles, defineGoTests);
});
