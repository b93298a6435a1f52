/**
 * Tells a current copy of the directory from a stale one. The file `history` begins with the cluster's ID, and gets a line for each version
 * of what the hosts shall have: a digest of their folders, the package and the line before. Each folder has a copy. So a host whose last line is missing
 * in a directory has changes that this directory lacks.
 *
 * Example: two admins have the lines A, B. One renews the certificates, and installs A, B, C. The other then adds a host, and has A, B, D.
 * The hosts' C is not among those, so the second admin is refused.
 */
import { createHash, type X509Certificate } from "node:crypto";
import { cliError } from "../failure.js";
import { certificateOf } from "./certificates.js";
import type { Draft } from "./draft.js";
import { folderOf, type Host, memberAt, type Plan } from "./plan.js";

export const historyFile = "history";
/** The file in each folder that holds the ID of the last restore. */
export const generationFile = "generation";
export const packageFile = "quorate.deb";

export const staleAdvice =
  'Get the current directory from whoever has changed the cluster last. If it is lost, make a new one with "quorate setup recover", and keep this copy for its backup key';

export function digestOf(bytes: Buffer | string): string {
  return createHash("sha256").update(bytes).digest("hex");
}

/** Identifies a cluster by the key of its first peer CA. So a host of 0.6.0, which has no history, shows it too. */
export function clusterIdOf(peerCa: X509Certificate): string {
  return digestOf(peerCa.publicKey.export({ type: "spki", format: "der" }));
}

/** `name` is for the message. Errors: CliFailure, also for an empty file. */
export function historyIn(name: string, text: string): readonly string[] {
  const lines = text.trim().split("\n");
  const odd = lines.findIndex((line) => !/^[\da-f]{64}$/.test(line));
  if (odd < 0) return lines;
  throw cliError(
    `line ${odd + 1} of ${name} is damaged, perhaps by a merge; bring that file back from the current copy of the directory`,
  );
}

export function historyOf(draft: Draft): readonly string[] {
  if (!draft.has(historyFile)) return [clusterIdOf(certificateOf(draft, "peer-ca"))];
  const { name, bytes } = draft.read(historyFile);
  return historyIn(name, bytes.toString());
}

export function setHistory(draft: Draft, lines: readonly string[]): void {
  draft.set(historyFile, `${lines.join("\n")}\n`);
}

/** The digest of each file that a host shall have, except the history. */
export function filesOf(draft: Draft, host: Host): ReadonlyMap<string, string> {
  const folder = folderOf(host);
  const names = draft.filesIn(folder).filter((name) => name !== historyFile);
  return new Map(names.map((name) => [name, digestOf(draft.read(`${folder}/${name}`).bytes)]));
}

export interface Version {
  readonly packageDigest?: string | undefined;
}

/** Changes nothing if the folders are as at the last call. The members of a Compose project read the directory itself. */
export function recordVersion(draft: Draft, plan: Plan): Version {
  if (plan.isCompose) return {};
  const packageDigest = draft.has(packageFile) ? digestOf(draft.read(packageFile).bytes) : undefined;
  const hosts = plan.hosts.filter((host) => draft.filesIn(folderOf(host)).length > 0);
  const content = JSON.stringify([hosts.map((host) => [...filesOf(draft, host)]), packageDigest]);
  const history = historyOf(draft);
  const isRecorded = history.at(-1) === digestOf(history.at(-2) + content);
  setHistory(draft, isRecorded ? history : [...history, digestOf(history.at(-1) + content)]);
  for (const host of hosts) draft.set(`${folderOf(host)}/${historyFile}`, draft.read(historyFile).bytes);
  return { packageDigest };
}

/** The refusal for a cluster with a member that is none of `hosts`; undefined if it has none. */
export function unknownMemberText(
  members: readonly { readonly name: string; readonly peerURLs: readonly string[] }[],
  hosts: readonly Host[],
): string | undefined {
  const unknown = members.find((member) => !hosts.some((host) => memberAt([member], host)));
  return (
    unknown &&
    `the cluster has the member ${unknown.name}=${unknown.peerURLs.join()}, which this copy of the directory lacks. ${staleAdvice}. ` +
      'If you have added that member by hand, record it with "quorate setup add-host NAME=ADDRESS"'
  );
}
