/** The Node.js that the packages bring, whatever Node.js makes them. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";

/**
 * The newest release with long-term support whose program runs on small systems. Node.js 26 needs libatomic, which Debian's and Red Hat's
 * smallest images lack. With the next one, change both, and `docs/internals/dependencies.md`.
 */
export const packagedNode = { major: 24, supportEnds: "2028-04-30" };

/** Throws an Error if the release gets no security fixes any more. */
export function checkSupport({ major, supportEnds }, nowMs) {
  if (nowMs <= Date.parse(supportEnds)) return;
  throw new Error(
    `Node.js ${major} has had no support since ${supportEnds}. Choose the next release in packaging/node.mjs.`,
  );
}

/** The path of Node.js `major`: the program that runs this, one that npm has brought into `cache`, or a new one. */
export function findNode(cache, major = packagedNode.major) {
  const isRight = (version) => version.startsWith(`v${major}.`);
  if (isRight(process.version)) return process.execPath;
  const name = `node-linux-${process.arch}`;
  const folder = join(cache, `node-${major}`);
  const program = join(folder, "node_modules", name, "bin/node");
  if (!existsSync(program) || !isRight(execFileSync(program, ["--version"], { encoding: "utf8" }))) {
    console.log(`npm brings Node.js ${major} for the packages`);
    mkdirSync(folder, { recursive: true });
    const install = [
      "install",
      "--prefix",
      folder,
      "--no-save",
      "--no-audit",
      "--no-fund",
      "--ignore-scripts",
    ];
    execFileSync("npm", [...install, `${name}@${major}`], {
      stdio: ["ignore", "ignore", "inherit"],
    });
  }
  if (!existsSync(program)) throw new Error(`npm has brought no program: ${readdirSync(folder).join(", ")}`);
  return program;
}
