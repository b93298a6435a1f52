import { join } from "node:path";
import { build } from "esbuild";
import { etcdVersion } from "../../src/base/etcd/version.js";
import { repositoryRoot } from "../../test/support/processes/server-binary.js";
import type { Launch } from "../harness/servers.js";

/** Compiles floor.ts into `directory`, because Node.js 20 runs no TypeScript. */
export async function floorLaunch(directory: string): Promise<Launch> {
  const path = join(directory, "floor.mjs");
  const entryPoints = [join(repositoryRoot, "bench/floor/floor.ts")];
  await build({
    entryPoints,
    outfile: path,
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node26",
  });
  // The version selects the flags that a member gets.
  return { binary: { path, version: etcdVersion, ours: false }, command: "node", firstArgs: [path] };
}
