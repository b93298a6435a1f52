/**
 * Prepares the foreign clients: compiled Go tests and a Python with its client library. Each function returns
 * quickly if its work is already done, and may be called by two processes at the same time.
 */
import { readdirSync } from "node:fs";
import { mkdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { cacheDirectory, fingerprint, makeOnce, run } from "../made-once.js";
import { repositoryRoot } from "../processes/server-binary.js";
import { goBinary } from "./go-tools.js";

const here = join(repositoryRoot, "test/interop");
export const goDirectory = join(here, "go");
export const pythonDirectory = join(here, "python");

/** Returns the path of the compiled Go tests. The first call needs `go` and access to the Go module proxy. */
export async function goTestBinary(): Promise<string> {
  const sources = readdirSync(goDirectory).filter((name) => /\.(go|mod|sum)$/.test(name));
  return goBinary("go-compat", goDirectory, sources, ["test", "-c"]);
}

/** Returns the path of a compiled program in a folder of `go/`. The first call needs the same as `goTestBinary`. */
export async function goProgram(program: "kv" | "load" | "naming" | "urls"): Promise<string> {
  const sources = [`${program}/main.go`, "go.mod", "go.sum"];
  return goBinary(`go-${program}`, goDirectory, sources, ["build"], `./${program}`);
}

export function pythonInterpreter(): Promise<string> {
  return pythonWith(pythonDirectory, "python");
}

/**
 * Returns the path of a Python with the packages of `requirements.txt` in `directory`. The first call needs `python3` and access
 * to PyPI. `label` begins the name in the cache.
 */
export async function pythonWith(directory: string, label: string): Promise<string> {
  const name = `${label}-${fingerprint(directory, ["requirements.txt"], process.arch)}`;
  const environment = join(cacheDirectory, name);
  const ready = join(environment, "ready");
  await mkdir(cacheDirectory, { recursive: true });
  await makeOnce(`${environment}.ready`, async () => {
    await rm(environment, { recursive: true, force: true });
    await run("python3", ["-m", "venv", environment], directory);
    const requirements = join(directory, "requirements.txt");
    await run(
      join(environment, "bin/python"),
      ["-m", "pip", "install", "--quiet", "--requirement", requirements],
      here,
    );
    await mkdir(ready);
    await rename(ready, `${environment}.ready`);
  });
  return join(environment, "bin/python");
}
