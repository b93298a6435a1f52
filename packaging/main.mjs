/**
 * `npm run package`: makes what operators install, in `dist/packages/`: an archive, a Debian package, a container image as a file,
 * and a Helm chart. Names select some of them: `npm run package -- archive`.
 *
 * All bring the same Node.js, whatever Node.js runs this program: npm fetches it where it is missing. The same commit gives the same bytes on
 * the same machine.
 */
import { spawnSync } from "node:child_process";
import { dirname, join } from "node:path";
import { checkSupport, findNode, packagedNode } from "./node.mjs";

const root = dirname(import.meta.dirname);
const run = (node, program, args) => {
  const { status } = spawnSync(node, [join(root, program), ...args], {
    cwd: process.cwd(),
    stdio: "inherit",
  });
  if (status !== 0) process.exit(status ?? 1);
};

checkSupport(packagedNode, Date.now());
// Notes the commit, which the packages name.
run(process.execPath, "build/build.mjs", []);
run(findNode(join(root, "node_modules/.cache")), "packaging/make.mjs", process.argv.slice(2));
