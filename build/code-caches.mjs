/** Writes V8's code caches of the bundled programs, which `src/server/process/code-cache.ts` reads. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";

const root = dirname(import.meta.dirname);

/** Node.js releases with the same V8 accept each other's code, but then crash, so the name says which one wrote it. */
const codeName = ({ version, arch }) => `program-${version}-${arch}.code`;

export const isCodeCacheOfOther = (name, node) => name.endsWith(".code") && name !== codeName(node);

/** `node.command` starts the Node.js that will read them. Its `version` and `arch` are as in `process`. */
export function writeCodeCaches(node) {
  // The server's cache is valid only with the V8 flags in bin/etcd.
  const [, flags] = /^exec node (.*) "\$here/m.exec(readFileSync(join(root, "bin/etcd"), "utf8"));
  const writers = {
    cli: ["build/bundle-used-code.mjs"],
    "cli/small": ["build/bundle-used-code.mjs"],
    server: [...flags.split(" "), "build/bundle-code.mjs"],
  };
  for (const [part, writer] of Object.entries(writers)) {
    const files = ["program.js", codeName(node)].map((name) => join(root, "dist/bundle", part, name));
    // With the same seed, streams and variables, V8 writes the same bytes each time.
    const [program, ...args] = [...node.command, "--random-seed=1", ...writer, ...files];
    execFileSync(program, args, { cwd: root, env: {}, stdio: ["ignore", "ignore", "pipe"] });
  }
}
