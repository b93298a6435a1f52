/** Foreign programs that Debian lacks: those in PATH, or else those of conda-forge, which micromamba fetches once. */
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { cacheDirectory, makeOnce, run } from "../made-once.js";
import { findProgram } from "../processes/server-binary.js";

const kubernetes = "kubernetes-server=1.34.3";

/** The package of each program. */
const packages = {
  actionlint: "actionlint=1.7.12",
  coredns: "coredns=1.8.4",
  crane: "crane=0.21.6",
  helm: "kubernetes-helm=4.2.0",
  "kube-apiserver": kubernetes,
  "kube-controller-manager": kubernetes,
  "kube-proxy": kubernetes,
  "kube-scheduler": kubernetes,
  kubectl: "kubernetes-client=1.34.3",
  kubelet: kubernetes,
  minio: "minio-server=2025.01.20.14.49.07",
  "docker-compose": "docker-compose=2.40.1",
  syft: "syft=1.44.0",
  trivy: "trivy=0.70.0",
  weed: "seaweedfs=4.18",
} as const;

/** The path of a program. The first call needs the network. */
export async function condaTool(name: keyof typeof packages): Promise<string> {
  const installed = findProgram(name);
  return installed ?? condaProgram(name, packages[name]);
}

/** The same for a program of the package `pinned`, whatever PATH has. */
export async function condaProgram(name: string, pinned: string): Promise<string> {
  const folder = join(cacheDirectory, `${pinned.replace("=", "-")}-${process.arch}`);
  // An environment of conda must not be renamed, so a file beside it says that it is complete.
  await makeOnce(`${folder}.ready`, async () => {
    if (findProgram("micromamba") === undefined)
      throw new Error(`not in PATH: ${name}, and micromamba, which would fetch it`);
    await rm(folder, { recursive: true, force: true });
    const from = ["--override-channels", "--channel=conda-forge", pinned];
    await run("micromamba", ["create", "--yes", "--quiet", `--prefix=${folder}`, ...from], cacheDirectory);
    await writeFile(`${folder}.ready`, "");
  });
  return join(folder, "bin", name);
}
