/**
 * Builds the server with planted bugs into a temporary directory. Only this build has them: it replaces the one module that
 * assembles a member. `npm run build` knows nothing of it.
 */
import { copyFile, mkdir, readdir, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { build, type Plugin } from "esbuild";
import { handTo } from "../../../test/support/cleanup.js";
import { repositoryRoot, type ServerBinary } from "../../../test/support/processes/server-binary.js";
import { makeTempDir } from "../../../test/support/temp-dir.js";
import type { ServerBug } from "./bugs.js";

export interface PlantedBuild extends AsyncDisposable {
  /** A server whose members have this bug. */
  server(bug: ServerBug): Promise<ServerBinary>;
}

const plantBugs: Plugin = {
  name: "plant bugs",
  setup({ onResolve }) {
    const path = join(import.meta.dirname, "assemble.ts");
    onResolve({ filter: /\/member\/assemble\.js$/ }, ({ importer }) =>
      importer === path ? undefined : { path },
    );
  },
};

/** `released` is the server of `npm run build`. The new one uses its start script and its threads. */
export async function buildPlanted(released: ServerBinary): Promise<PlantedBuild> {
  await using cleanup = new AsyncDisposableStack();
  const { path } = cleanup.use(await makeTempDir("planted"));
  const scripts = join(path, "bin");
  const server = join(path, "dist/bundle/server");
  await mkdir(scripts);
  await mkdir(server, { recursive: true });
  for (const name of await readdir(join(repositoryRoot, "bin")))
    await copyFile(join(repositoryRoot, "bin", name), join(scripts, name));
  for (const name of [
    "node_modules",
    "package.json",
    "dist/bundle/dashboard",
    "dist/bundle/server/dns-worker.js",
  ])
    await symlink(join(repositoryRoot, name), join(path, name));
  await build({
    entryPoints: [join(repositoryRoot, "src/server/main.ts")],
    outfile: join(server, "main.js"),
    bundle: true,
    platform: "node",
    target: "node26",
    format: "esm",
    external: ["level", "bcrypt"],
    plugins: [plantBugs],
    logLevel: "warning",
    banner: {
      js: 'import { createRequire as requireFrom } from "node:module";\nconst require = requireFrom(import.meta.url);',
    },
  });
  return handTo(cleanup, {
    server: async (bug: ServerBug) => {
      const start = join(scripts, `etcd-with-${bug}`);
      const script = `#!/bin/sh\nQUORATE_PLANTED_BUG=${bug} exec "${join(scripts, "etcd")}" "$@"\n`;
      await writeFile(start, script, { mode: 0o755 });
      return { ...released, path: start };
    },
  });
}
