/** The programs of a Kubernetes control plane. */
import { findProgram, type Missing, programVersion } from "../processes/server-binary.js";
import { condaTool } from "./conda.js";

const names = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"] as const;
type KubernetesProgram = (typeof names)[number];

export interface KubernetesPrograms {
  readonly paths: Readonly<Record<KubernetesProgram, string>>;
  /** That of the API server, such as "1.34.3". */
  readonly version: string;
}

export async function kubernetesPrograms(): Promise<KubernetesPrograms | Missing> {
  const absent = names.filter((name) => findProgram(name) === undefined);
  if (absent.length > 0 && findProgram("micromamba") === undefined)
    return { missing: `not in PATH: ${absent.join(", ")}, and micromamba, which would fetch them` };
  const paths = {} as Record<KubernetesProgram, string>;
  for (const name of names) paths[name] = await condaTool(name);
  const version = programVersion(paths["kube-apiserver"], "--version", /^Kubernetes v(\S+)/);
  if (version === undefined) throw new Error(`${paths["kube-apiserver"]} --version failed`);
  return { paths, version };
}
