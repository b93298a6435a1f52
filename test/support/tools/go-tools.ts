/**
 * Foreign programs written in Go that tests run. Each folder beside this file is one Go module, which pins its
 * programs with all that they are made of: `clients` has grpcurl, the load generator ghz and h2spec; `etcd` has etcd
 * and etcdctl of the release whose behaviour is ours, and with them etcd-raft's sources; `etcd35` and `etcd36` have the
 * earlier releases that quorate members join; `backup` has the programs that read etcd's files; `coredns` has a small
 * CoreDNS; `kwok` plays nodes and pods for Kubernetes; `prometheus` has Prometheus, and jsonnet, in which etcd's alerts are
 * written.
 */
import { readdirSync } from "node:fs";
import { mkdir, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { cacheDirectory, fingerprint, makeOnce, run } from "../made-once.js";
import { findProgram, type Missing, type ServerBinary, versionOf } from "../processes/server-binary.js";

const here = dirname(fileURLToPath(import.meta.url));

/** Where a program comes from, and what `go build` calls it. */
const tools = {
  ghz: { module: "clients", file: "ghz" },
  grpcurl: { module: "clients", file: "grpcurl" },
  h2spec: { module: "clients", file: "h2spec" },
  etcd: { module: "etcd", file: "server" },
  etcdctl: { module: "etcd", file: "etcdctl" },
  etcdutl: { module: "backup", file: "etcdutl" },
  "etcd 3.5": { module: "etcd35", file: "server" },
  "etcdutl 3.5": { module: "etcd35", file: "etcdutl" },
  "etcd 3.6": { module: "etcd36", file: "server" },
  "etcdutl 3.6": { module: "etcd36", file: "etcdutl" },
  bbolt: { module: "backup", file: "bbolt" },
  coredns: { module: "coredns", file: "coredns" },
  kwok: { module: "kwok", file: "kwok" },
  prometheus: { module: "prometheus", file: "prometheus" },
  jsonnet: { module: "prometheus", file: "jsonnet" },
} as const;
type GoTool = keyof typeof tools;

/** Without the parts of Prometheus that ask clouds for its targets. They would take half of its build. */
const leftOut = ["-tags=remove_all_sd"];

/** Path of one of them. Needs `go`, and the Go module proxy the first time. */
export async function goTool(name: GoTool): Promise<string> {
  const { module, file } = tools[name];
  const source = join(here, module);
  const folderName = `go-${module}-${fingerprint(source, readdirSync(source), process.arch)}`;
  const folder = join(cacheDirectory, folderName);
  await makeOnce(folder, async () => {
    const unfinished = `${folder}.new`;
    await rm(unfinished, { recursive: true, force: true });
    await mkdir(unfinished, { recursive: true });
    await run("go", ["build", ...leftOut, "-ldflags=-s -w", "-o", `${unfinished}/`, "tool"], source);
    await rename(unfinished, folder);
  });
  return join(folder, file);
}

/** Runs `go` with `command` on `target` in `directory`, once for each version of `sources`. Returns the path of the program. */
export async function goBinary(
  label: string,
  directory: string,
  sources: readonly string[],
  command: readonly string[],
  target = ".",
): Promise<string> {
  const binary = join(cacheDirectory, `${label}-${fingerprint(directory, sources, process.arch)}`);
  await makeOnce(binary, async () => {
    await run("go", [...command, "-o", `${binary}.new`, target], directory);
    await rename(`${binary}.new`, binary);
  });
  return binary;
}

/** Folder with the sources of a module that `tool` is made of, or of `module@version`. Needs `go`, and the proxy the first time. */
export async function goModuleSources(path: string, tool: GoTool = "etcd"): Promise<string> {
  const source = join(here, tools[tool].module);
  await run("go", ["mod", "download", path], source);
  return (await run("go", ["list", "-m", "-f", "{{.Dir}}", path], source)).trim();
}

/** The releases of etcd that a quorate member can join, with their programs. */
export const etcdReleases = {
  "3.5": { etcd: "etcd 3.5", etcdutl: "etcdutl 3.5" },
  "3.6": { etcd: "etcd 3.6", etcdutl: "etcdutl 3.6" },
  "3.7": { etcd: "etcd", etcdutl: "etcdutl" },
} as const;
export type EtcdRelease = keyof typeof etcdReleases;

/** The etcd of `etcd/go.mod`. */
export function pinnedEtcdBinary(): Promise<ServerBinary | Missing> {
  return etcdOf("3.7");
}

export async function etcdOf(release: EtcdRelease): Promise<ServerBinary | Missing> {
  if (findProgram("go") === undefined) return { missing: "go is not in PATH" };
  const path = await goTool(etcdReleases[release].etcd);
  const version = versionOf(path);
  return version === undefined ? { missing: `${path} --version failed` } : { path, version, ours: false };
}
