/** The server of `--against`. */
import { statSync } from "node:fs";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { cacheDirectory, makeOnce, run } from "../../test/support/made-once.js";
import { findCommit, installSources } from "../../test/support/processes/old-release.js";
import { ourBinaryAt, type ServerBinary } from "../../test/support/processes/server-binary.js";

/** `name` is a `bin/etcd`, or a commit of this repository. */
export async function otherBuild(name: string): Promise<ServerBinary> {
  const isFile = statSync(name, { throwIfNoEntry: false })?.isFile() === true;
  return ourBinaryAt(isFile ? resolve(name) : await buildCommit(name));
}

/** Runs the commit's own build, unless the cache has it. The quick build of `buildRelease` has no bundle, so it is not what users run. */
async function buildCommit(commit: string): Promise<string> {
  const found = findCommit(commit);
  if ("missing" in found) throw new Error(found.missing);
  // A build holds compiled code for the Node.js release that made it. Without that code, a new member is slower.
  const directory = join(
    cacheDirectory,
    `bench-${found.hash.slice(0, 12)}-${process.version}-${process.arch}`,
  );
  await makeOnce(`${directory}.ready`, async () => {
    await rm(directory, { recursive: true, force: true });
    await mkdir(directory);
    await run("npm", ["run", "build"], await installSources(found.hash, directory));
    await writeFile(`${directory}.ready`, "");
  });
  return join(directory, "source/bin/etcd");
}
