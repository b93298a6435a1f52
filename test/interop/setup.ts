/**
 * Prepares all foreign programs before the tests: `npx vite-node test/interop/setup.ts`. The second run is
 * quick.
 */
import { findProgram } from "../support/processes/server-binary.js";
import { goTool } from "../support/tools/go-tools.js";
import { goProgram, goTestBinary, pythonInterpreter } from "../support/tools/interop-clients.js";

const steps = [
  { program: "go", prepare: goTestBinary },
  { program: "go", prepare: () => goProgram("kv") },
  { program: "go", prepare: () => goProgram("load") },
  { program: "go", prepare: () => goProgram("naming") },
  { program: "go", prepare: () => goProgram("urls") },
  { program: "go", prepare: () => goTool("grpcurl") },
  { program: "go", prepare: () => goTool("etcd") },
  { program: "go", prepare: () => goTool("etcd 3.5") },
  { program: "go", prepare: () => goTool("etcd 3.6") },
  { program: "go", prepare: () => goTool("etcdutl") },
  { program: "go", prepare: () => goTool("coredns") },
  { program: "python3", prepare: pythonInterpreter },
];
for (const { program, prepare } of steps) {
  if (findProgram(program) !== undefined) console.log(`${program}: ${await prepare()}`);
}
for (const program of ["go", "python3", "openssl", "etcd", "etcdctl"]) {
  if (findProgram(program) !== undefined) continue;
  console.warn(`${program} is not in PATH: its tests will be left out`);
  if (process.env.CI === "true") process.exitCode = 1;
}
