/** The faults of a cluster and of its bucket. */
import { setTimeout as delay } from "node:timers/promises";
import type { Random } from "../../../src/base/prng.js";
import { parseObjectName, type Span } from "../../../src/extensions/backups/storage/object-names.js";
import type { MemoryBucket } from "../../../test/support/network/memory-bucket.js";
import { s3Error } from "../../../test/support/network/s3-proxy.js";
import { patienceMs } from "../../../test/support/patience.js";
import { poll } from "../../../test/support/polling.js";
import type { Testbed } from "../../cluster/testbed.js";
import { routesOf } from "../../faults/degradations.js";

export interface Site extends Pick<Testbed, "cluster" | "links"> {
  readonly bucket: MemoryBucket;
}

/** `at`: a member. Killed members are restarted by the caller. */
type Fault = (site: Site, at: number, forMs: number) => Promise<void>;

async function outage(
  { bucket }: Site,
  handler: MemoryBucket["handler"],
  during: () => Promise<void>,
): Promise<void> {
  bucket.handler = handler;
  await during();
  bucket.handler = undefined;
}

const unavailable = () => s3Error(503, "ServiceUnavailable");

export const faults: Readonly<Record<string, Fault>> = {
  kill: ({ cluster }, at, forMs) => cluster.kill(at).then(() => delay(forMs)),
  "kill-all": ({ cluster }, _, forMs) => cluster.killAll().then(() => delay(forMs)),
  partition: ({ cluster, links }, at, forMs) => delay(forMs).then(links.cut(routesOf(cluster, at))),
  outage: (site, _, forMs) => outage(site, unavailable, () => delay(forMs)),
  "lost-replies": (site, _, forMs) =>
    outage(
      site,
      (_, forward) => forward().then(() => "reset" as const),
      () => delay(forMs),
    ),
  // No member knows any longer when the writes of the outage were applied.
  "outage-and-kill-all": (site, _, forMs) =>
    outage(site, unavailable, () => delay(forMs).then(() => site.cluster.killAll())),
};

/** The member that archives, or in a third of the cases any. */
export async function drawVictim({ cluster, bucket }: Site, random: Random): Promise<number> {
  const [isAny, any] = [random.below(3) === 0, random.below(cluster.count)];
  if (isAny) return any;
  await using client = cluster.connect();
  const { members } = await client.cluster.memberList();
  const saver = members.find(({ ID }) => ID.toString(16) === lastSegmentIn(bucket)?.writer);
  return cluster.others(any).find((at) => cluster.plan(at).name === saver?.name) ?? any;
}

/** Resolves when the bucket has a snapshot, and the log up to `revision`. */
export async function archived(bucket: MemoryBucket, revision: number): Promise<void> {
  const hasSnapshot = () =>
    [...bucket.objects.keys()].some((name) => parseObjectName(name)?.kind === "snapshot");
  const isArchived = () => hasSnapshot() && (lastSegmentIn(bucket)?.summary.revision ?? 0) >= revision;
  await poll(
    isArchived,
    { timeoutMs: patienceMs, pauseMs: 100 },
    () => `revision ${revision} was not archived`,
  );
}

function lastSegmentIn({ objects }: MemoryBucket): Span | undefined {
  return [...objects.keys()]
    .map(parseObjectName)
    .flatMap((name) => (name?.kind === "segment" ? name.span : []))
    .at(-1);
}
