/**
 * Where etcd-raft's own test scripts are. They belong to etcd and are not part of this repository. They are taken from the first of
 * these places that exists: RAFT_CONFORMANCE_DIR, the folder ../shared/raft-conformance, or the sources of etcd-raft from Go's module
 * proxy, of which a copy stays in the cache of the tests.
 */
import { existsSync } from "node:fs";
import { mkdir, readdir, readFile, rename, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { cacheDirectory, makeOnce } from "../../support/made-once.js";
import { findProgram, repositoryRoot } from "../../support/processes/server-binary.js";
import { goModuleSources } from "../../support/tools/go-tools.js";

const cached = join(cacheDirectory, "raft-scripts");

/** The folder with the scripts that are on this machine already. */
export function presentScripts(): string | undefined {
  const given = process.env.RAFT_CONFORMANCE_DIR;
  if (given !== undefined) return resolve(given);
  return [resolve(repositoryRoot, "../shared/raft-conformance"), cached].find((path) => existsSync(path));
}

/** Downloads them where there are none. Undefined without Go. */
export async function findScripts(): Promise<string | undefined> {
  const present = presentScripts();
  if (present !== undefined || findProgram("go") === undefined) return present;
  await makeOnce(cached, async () => {
    const sources = await goModuleSources("go.etcd.io/raft/v3");
    // Not the folders themselves: Go has made them read-only.
    for (const folder of ["testdata", "confchange/testdata", "quorum/testdata"]) {
      await mkdir(join(`${cached}.new`, folder), { recursive: true });
      for (const name of await readdir(join(sources, folder)))
        await writeFile(join(`${cached}.new`, folder, name), await readFile(join(sources, folder, name)));
    }
    await rename(`${cached}.new`, cached);
  });
  return cached;
}
