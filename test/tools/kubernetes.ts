/** The programs of a Kubernetes control plane: those in PATH, or else those of conda-forge, which micromamba fetches once. */
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { cacheDirectory, makeOnce, run } from "../support/made-once.js";
import { findProgram, type Missing, programVersion } from "../support/server-binary.js";

const release = "1.34.3";
const names = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"] as const;
export type KubernetesProgram = (typeof names)[number];

export interface KubernetesPrograms {
  readonly paths: Readonly<Record<KubernetesProgram, string>>;
  /** That of the API server, such as "1.34.3". */
  readonly version: string;
}

export async function kubernetesPrograms(): Promise<KubernetesPrograms | Missing> {
  const absent = names.filter((name) => findProgram(name) === undefined);
  if (absent.length === 0) return programsAt((name) => findProgram(name)!);
  if (findProgram("micromamba") === undefined)
    return { missing: `not in PATH: ${absent.join(", ")}, and micromamba, which would fetch them` };
  const folder = join(cacheDirectory, `kubernetes-${release}-${process.arch}`);
  // An environment of conda must not be renamed, so a file beside it says that it is complete.
  await makeOnce(`${folder}.ready`, async () => {
    await rm(folder, { recursive: true, force: true });
    const from = ["--override-channels", "--channel=conda-forge", `kubernetes-server=${release}`];
    await run("micromamba", ["create", "--yes", "--quiet", `--prefix=${folder}`, ...from], cacheDirectory);
    await writeFile(`${folder}.ready`, "");
  });
  return programsAt((name) => join(folder, "bin", name));
}

function programsAt(pathOf: (name: KubernetesProgram) => string): KubernetesPrograms {
  const paths = Object.fromEntries(names.map((name) => [name, pathOf(name)])) as KubernetesPrograms["paths"];
  const version = programVersion(paths["kube-apiserver"], "--version", /^Kubernetes v(\S+)/);
  if (version === undefined) throw new Error(`${paths["kube-apiserver"]} --version failed`);
  return { paths, version };
}
