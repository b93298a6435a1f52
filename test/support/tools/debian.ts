/** Debian's packages that are only unpacked: an installation would start their services on the host, or replace Docker's containerd. */
import { mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { cacheDirectory, makeOnce, run } from "../made-once.js";

/** The folder that stands for "/". `packages` are names or patterns of apt. The first call needs the network. */
export function unpackedPackages(name: string, packages: readonly string[]): Promise<string> {
  return cached(name, async (work, output) => {
    mkdirSync(join(work, "lists/partial"), { recursive: true });
    const own = ["-qq", "-o", `Dir::State::Lists=${work}/lists`, "-o", `Dir::Cache=${work}`];
    await run("apt-get", [...own, "update"], work);
    await run("apt-get", [...own, "download", ...packages], work);
    for (const file of readdirSync(work).filter((one) => one.endsWith(".deb")))
      await run("dpkg", ["--extract", file, output], work);
  });
}

/** The folder that `make` has filled, now or in an earlier run. */
export async function cached(
  name: string,
  make: (work: string, output: string) => Promise<void>,
): Promise<string> {
  const folder = join(cacheDirectory, `${name}-${process.arch}`);
  await makeOnce(folder, async () => {
    const work = `${folder}.new`;
    rmSync(work, { recursive: true, force: true });
    mkdirSync(work);
    await make(work, join(work, "output"));
    renameSync(join(work, "output"), folder);
    rmSync(work, { recursive: true });
  });
  return folder;
}
