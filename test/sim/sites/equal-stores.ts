/** Whether all members of both clusters have the same keys, and if not, where they differ first. */
import { utf8Text } from "../../../src/base/bytes.js";
import { storedKeyBytes } from "../../../src/core/mvcc/key-value.js";
import type { MemberProcess } from "../machine/member-process.js";
import type { World } from "./world.js";

interface MemberHash {
  readonly process: MemberProcess;
  /** With the revisions to which it belongs. */
  readonly text: string;
}

/** Returns undefined if they are equal. */
export async function differenceBetween(world: World): Promise<string | undefined> {
  const { clusters } = world;
  const hashes: MemberHash[] = [];
  for (const cluster of [clusters.a, clusters.b]) {
    for (const [at, url] of cluster.urls.entries()) {
      const process = cluster.running.find(({ name }) => url.includes(name));
      if (process === undefined) return `member ${at + 1} of ${cluster.name} does not run`;
      const { hash, hashRevision, compactRevision } = await world
        .client(cluster.name, [url])
        .maintenance.hashKv();
      hashes.push({
        process,
        text: `${hash} at revision ${hashRevision}, compacted at ${compactRevision}, with users at revision ${process.running!.core.state.auth.revision}`,
      });
    }
  }
  const [first, ...others] = hashes as [MemberHash, ...MemberHash[]];
  const other = others.find(({ text }) => text !== first.text);
  if (other === undefined) return undefined;
  const [before, after] = [await revisionsOf(first.process), await revisionsOf(other.process)];
  const only = [...before].find((one) => !after.has(one)) ?? [...after].find((one) => !before.has(one));
  const who = before.has(only ?? "") ? first : other;
  return `${first.process.name} has ${first.text}, ${other.process.name} has ${other.text}; only ${who.process.name} has ${only}`;
}

async function revisionsOf({ running }: MemberProcess): Promise<ReadonlySet<string>> {
  const view = await running!.member.upkeep.openStore();
  const found = new Set<string>();
  for await (const slice of view.revisions()) {
    for (const { main, sub, tombstone, keyValue } of slice.records())
      found.add(
        `${tombstone ? "the delete" : "the value"} of ${utf8Text(storedKeyBytes(keyValue))} at ${main}.${sub}`,
      );
  }
  await view.close();
  return found;
}
