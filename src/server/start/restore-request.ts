/** What the operator wants restored. Kubernetes rolls no new flag out to pods that are not ready, but it does update their files. */
import { existsSync } from "node:fs";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { privateKeyPrefix } from "../../base/text/shown-arguments.js";
import type { RestoreSettings } from "../data-dir/stored-backups.js";
import type { ServerConfig } from "../flags/server-config.js";

export interface RestoreRequest extends RestoreSettings {
  readonly location: string;
  /** The value of --restore-as-primary. */
  readonly asPrimary?: string | undefined;
}

/** Undefined if there is none. Rejects if it is incomplete, because a misspelt file name must not lead to an empty cluster. */
export async function readRestoreRequest({
  restoreFrom,
  restoreRequestDir: directory,
}: Pick<ServerConfig["bootstrap"], "restoreFrom" | "restoreRequestDir">): Promise<
  RestoreRequest | undefined
> {
  if (restoreFrom !== "") return { location: restoreFrom, identityFile: undefined };
  // A kubelet keeps hidden entries there, also without a Secret.
  const names = existsSync(directory)
    ? (await readdir(directory)).filter((name) => !name.startsWith("."))
    : [];
  if (names.length === 0) return undefined;
  const read = async (name: string) =>
    names.includes(name) ? (await readFile(join(directory, name), "utf8")).trim() : undefined;
  const location = await read("from");
  if (
    !location ||
    names.some((name) => !["from", "identity", "as-primary", "accept-revision"].includes(name))
  )
    throw new Error(
      `${directory} needs a location in the file "from", and at most "identity", "as-primary" and "accept-revision" beside it, but has: ${names.join(", ")}`,
    );
  // Later errors quote the location, and /readyz shows them to anybody.
  if (privateKeyPrefix.test(location))
    throw new Error(`${directory} has a private key in the file "from"; it belongs in "identity"`);
  const identityFile = names.includes("identity") ? join(directory, "identity") : undefined;
  return {
    location,
    identityFile,
    asPrimary: await read("as-primary"),
    acceptedRevision: await read("accept-revision"),
  };
}
