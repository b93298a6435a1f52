/** The servers that `--programs` can name. */
import { resolve } from "node:path";
import { buildRelease, findCommit } from "../../test/support/processes/old-release.js";
import { type Missing, type ServerBinary, versionOf } from "../../test/support/processes/server-binary.js";
import { lastRelease } from "../../test/support/releases.js";
import { etcdOf } from "../../test/support/tools/go-tools.js";

/** The server of this checkout. */
export const ours = "quorate";

/** `program` is "quorate", "etcd", "release" for the last one, a commit of this repository, or the path of `bin/etcd` in another build of it. */
export async function serverOf(program: string, own: ServerBinary): Promise<ServerBinary | Missing> {
  const found = program === ours ? own : program === "etcd" ? await etcdOf("3.7") : findBuild(program);
  if ("missing" in found) return found;
  return "hash" in found ? buildRelease(found.hash) : found;
}

function findBuild(program: string): ServerBinary | ReturnType<typeof findCommit> {
  if (!program.endsWith("bin/etcd")) return findCommit(program === "release" ? lastRelease.commit : program);
  const path = resolve(program);
  const version = versionOf(path);
  if (version === undefined) throw new Error(`${path} does not start`);
  return { path, version, ours: true };
}
