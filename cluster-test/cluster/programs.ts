/** The servers that `--programs` can name. Each function throws CannotRun if the host cannot build one. */
import { resolve } from "node:path";
import { buildRelease, findCommit } from "../../test/support/processes/old-release.js";
import { ourBinaryAt, type ServerBinary } from "../../test/support/processes/server-binary.js";
import { lastRelease } from "../../test/support/releases.js";
import { etcdOf } from "../../test/support/tools/go-tools.js";
import { required } from "./prerequisites.js";

/** The server of this checkout. */
export const ours = "quorate";

/** `program` is "quorate", "etcd", "release" for the last one, a commit of this repository, or the path of `bin/etcd` in another build of it. */
export async function serverOf(program: string, own: ServerBinary): Promise<ServerBinary> {
  if (program === ours) return own;
  if (program === "etcd") return required(await etcdOf("3.7"));
  if (program.endsWith("bin/etcd")) return ourBinaryAt(resolve(program));
  return releaseOf(program === "release" ? lastRelease.commit : program);
}

export async function serversOf(
  programs: Iterable<string>,
  own: ServerBinary,
): Promise<ReadonlyMap<string, ServerBinary>> {
  const servers = new Map<string, ServerBinary>();
  for (const program of programs) servers.set(program, await serverOf(program, own));
  return servers;
}

export function releaseOf(commit: string): Promise<ServerBinary> {
  return buildRelease(required(findCommit(commit)).hash);
}
