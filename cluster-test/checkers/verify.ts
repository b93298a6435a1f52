/** Checks after any fault: no acknowledged write is lost, the revision has not gone back, all members agree. */
import { GrpcCode, isClientError, type QuorateClient } from "../../src/client/index.js";
import { patienceMs } from "../../test/support/patience.js";
import { retried } from "../../test/support/polling.js";
import type { ProcessCluster } from "../../test/support/processes/process-cluster.js";
import type { Acknowledged, Writers } from "../workloads/writers.js";

const patience = { timeoutMs: patienceMs, pauseMs: 50 };
const lettersShown = 60;

/** Runs all checks. Returns the store's revision, which must be at least `floor`. All members must be up. */
export async function verifyCluster(
  cluster: ProcessCluster,
  writers: Writers,
  floor: number,
): Promise<number> {
  await using client = cluster.connect();
  const known = writers.acknowledged.slice();
  const newest = known.reduce((highest, put) => Math.max(highest, put.revision), floor);
  const revision = await verifyRevision(client, newest);
  await verifyAcknowledged(client, known);
  try {
    await verifyHashes(client, cluster.endpoints, revision);
  } catch (error) {
    throw new Error(
      `${(error as Error).message}; ${await firstDifference(cluster, revision).catch(String)}`,
      {
        cause: error,
      },
    );
  }
  return revision;
}

/** Names the first key that is not the same at all members. */
async function firstDifference(cluster: ProcessCluster, revision: number): Promise<string> {
  const pairs = await Promise.all(cluster.endpoints.map((_, at) => allPairs(cluster, at, revision)));
  const keys = new Set(pairs.flatMap((ofMember) => [...ofMember.keys()]));
  for (const key of [...keys].sort()) {
    const found = pairs.map((ofMember) => ofMember.get(key) ?? "missing");
    if (new Set(found).size === 1) continue;
    return `${key}: ${found.map((pair, at) => `${cluster.plan(at).name} ${pair}`).join(", ")}`;
  }
  return "the newest pairs are equal, so older ones differ";
}

/** What one member has under each key, as text. */
async function allPairs(
  cluster: ProcessCluster,
  at: number,
  revision: number,
): Promise<ReadonlyMap<string, string>> {
  await using client = cluster.connectTo(at);
  const pairs = new Map<string, string>();
  for await (const { kvs } of client.kv.rangeStream("", { prefix: true, serializable: true, revision }))
    for (const { key, value, modRevision } of kvs)
      pairs.set(
        Buffer.from(key).toString(),
        `${Buffer.from(value).toString().slice(0, lettersShown)} (revision ${modRevision})`,
      );
  return pairs;
}

/** Throws at the first key that is lost or changed. */
export async function verifyAcknowledged(
  client: QuorateClient,
  acknowledged: readonly Acknowledged[],
): Promise<void> {
  const stored = new Map<string, { readonly value: string; readonly revision: number }>();
  for await (const answer of client.kv.rangeStream("writer/", { prefix: true })) {
    for (const kv of answer.kvs) {
      stored.set(Buffer.from(kv.key).toString(), {
        value: Buffer.from(kv.value).toString(),
        revision: Number(kv.modRevision),
      });
    }
  }
  for (const put of acknowledged) {
    const found = stored.get(put.key);
    if (found === undefined) throw new Error(`lost: ${put.key}, acknowledged at revision ${put.revision}`);
    if (found.value !== put.value) throw new Error(`altered: ${put.key} is ${found.value}`);
    if (found.revision !== put.revision) {
      throw new Error(
        `moved: ${put.key} was acknowledged at revision ${put.revision} and is now at ${found.revision}`,
      );
    }
  }
}

/** Returns the store's revision, which must be at least `floor`. */
export async function verifyRevision(client: QuorateClient, floor: number): Promise<number> {
  const answer = await client.kv.get("writer/", { prefix: true, countOnly: true });
  const revision = Number(answer.header!.revision);
  if (revision < floor) throw new Error(`the revision went back from ${floor} to ${revision}`);
  return revision;
}

/** Returns the hash at `revision`, which must be the same at every member. Waits for members that lag. */
export async function verifyHashes(
  client: QuorateClient,
  endpoints: readonly string[],
  revision: number,
): Promise<number> {
  // A member that lags answers OutOfRange, because the revision is in its future.
  const lags = (error: unknown): boolean =>
    isClientError(error, GrpcCode.OutOfRange) || isClientError(error, GrpcCode.Unavailable);
  const hashAt = (endpoint: string) =>
    retried(() => client.maintenance.hashKv(revision, { endpoint }), patience, lags);
  const hashes = (await Promise.all(endpoints.map(hashAt))).map(({ hash }) => hash);
  const [first] = hashes;
  if (hashes.some((hash) => hash !== first)) {
    throw new Error(
      `the members disagree at revision ${revision}: ${endpoints.map((name, at) => `${name} ${hashes[at]}`).join(", ")}`,
    );
  }
  return first!;
}

/** Returns the newest revision, at which all members must have the same data. */
export async function verifyAgreement(cluster: ProcessCluster): Promise<number> {
  await using client = cluster.connect();
  const revision = await verifyRevision(client, 0);
  await verifyHashes(client, cluster.endpoints, revision);
  return revision;
}

export function verifyNoErrors(cluster: ProcessCluster): void {
  const [first] = cluster.errorLines();
  if (first !== undefined) throw new Error(`a member logged an error: ${first}`);
}
