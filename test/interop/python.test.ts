/**
 * Runs Python clients against every target: aetcd on grpc.aio, etcd3gw and Patroni on JSON. Each case in test/interop/python appears
 * here by name.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { runToEnd } from "../support/processes/child-process.js";
import { findProgram } from "../support/processes/server-binary.js";
import { pythonDirectory, pythonInterpreter } from "../support/tools/interop-clients.js";
import { leaveOut } from "../support/vitest/leave-out.js";
import { describeTargets, type TargetCluster, tlsEnvironment } from "./targets.js";

/** The names of the cases, read from the sources so that they are known even without Python. */
function listCases(): readonly string[] {
  const sources = readdirSync(pythonDirectory)
    .filter((file) => file.endsWith("_cases.py"))
    .sort();
  return sources.flatMap((file) =>
    [...readFileSync(join(pythonDirectory, file), "utf8").matchAll(/^async def case_(\w+)\(/gm)].map(
      (match) => match[1]!,
    ),
  );
}

const titles = listCases().map((name) => name.replaceAll("_", " "));

interface CaseResult {
  readonly name: string;
  readonly error: string | null;
}

async function runCases(cluster: TargetCluster): Promise<ReadonlyMap<string, string | null>> {
  const finished = await runToEnd(await pythonInterpreter(), ["-u", join(pythonDirectory, "run.py")], {
    env: {
      QUORATE_COMPAT_ENDPOINTS: cluster.endpoints.join(","),
      PYTHONDONTWRITEBYTECODE: "1",
      ...tlsEnvironment(cluster.cluster.tls),
    },
    cwd: pythonDirectory,
  });
  const lines = finished.stdout.split("\n").filter((line) => line.startsWith("{"));
  const results = lines.map((line) => JSON.parse(line) as CaseResult);
  const byTitle = new Map(results.map((result) => [result.name.replaceAll("_", " "), result.error]));
  const ended = `the run ended before it (code ${finished.code}):\n${finished.stderr}`;
  for (const title of titles) if (!byTitle.has(title)) byTitle.set(title, ended);
  return byTitle;
}

function definePythonTests(cluster: TargetCluster): void {
  let results: ReadonlyMap<string, string | null> = new Map();
  beforeAll(async () => {
    results = await runCases(cluster);
  });
  for (const title of titles) {
    test(title, () => {
      expect(results.get(title)).toBe(null);
    });
  }
}

describe("Python aetcd", () => {
  if (findProgram("python3") === undefined) leaveOut(titles, "python3 is not in PATH");
  else describeTargets(titles, definePythonTests, "quorate-3-tls");
});
