/** Bun and Deno for Linux, from the npm packages of their makers. */
import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { run } from "../made-once.js";
import { cached } from "./debian.js";

const runtimes = {
  bun: {
    npmPackage: `@oven/bun-linux-${process.arch === "arm64" ? "aarch64" : process.arch}`,
    version: "1.5.0",
    program: "bin/bun",
  },
  deno: { npmPackage: `@deno/linux-${process.arch}-glibc`, version: "2.9.10", program: "deno" },
} as const;

export type RuntimeName = keyof typeof runtimes;

/** The path of a runtime. The first call needs npm's registry. */
export async function runtimeProgram(name: RuntimeName): Promise<string> {
  const { npmPackage, version, program } = runtimes[name];
  const folder = await cached(`${name}-${version}`, async (work, output) => {
    await run("npm", ["pack", "--loglevel=error", `${npmPackage}@${version}`], work);
    const [archive] = readdirSync(work);
    mkdirSync(output);
    await run(
      "tar",
      ["--extract", "--no-same-owner", "--strip-components=1", `--file=../${archive}`],
      output,
    );
  });
  return join(folder, program);
}

/** With these variables, neither runtime checks for updates or sends reports, and both keep their caches in `directory`. */
export function offlineEnvironment(directory: string): Record<string, string> {
  return {
    DO_NOT_TRACK: "1",
    BUN_RUNTIME_TRANSPILER_CACHE_PATH: join(directory, "bun"),
    DENO_NO_UPDATE_CHECK: "1",
    DENO_DIR: join(directory, "deno"),
    NO_COLOR: "1",
  };
}
