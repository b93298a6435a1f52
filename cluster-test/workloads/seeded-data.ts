/**
 * Data that an old version of the server writes and that every later version must read: keys with history, deletions,
 * values of a megabyte, a compaction, and leases with keys.
 */
import { isDeepStrictEqual } from "node:util";
import { connect, type KeyValue, put, type QuorateClient } from "../../src/client/index.js";
import type { ProcessCluster } from "../../test/support/processes/process-cluster.js";
import { patienceMs, within } from "../../test/support/within.js";
import { recordedEvent, recordedPair } from "../checkers/recorded.js";
import { verifyHashes } from "../checkers/verify.js";
import type { RecordedEvent, RecordedPair } from "../checkers/watch-checker.js";

const prefix = "seeded/";
const keys: readonly string[] = Array.from(
  { length: 100 },
  (_, at) => `${prefix}${String(at).padStart(3, "0")}`,
);
const largeKey = `${prefix}large`;
const largeValueBytes = 1_000_000;
const leaseIds = [7_001n, 7_002n, 7_003n];
const leaseSeconds = 3_600;
/** Long, because a member that has just started reads everything from disk under load. */
const callTimeoutMs = 30_000;

interface StoredPair extends RecordedPair {
  readonly lease: bigint;
}

export class SeededData {
  /** The HashKV of all members at `revision`. */
  private hash = 0;

  private constructor(
    /** The last revision of this data. */
    readonly revision: number,
    /** Revision of the second compaction, which `compact` requests. The first one is part of the data. */
    readonly compactLater: number,
    private readonly states: ReadonlyMap<number, readonly StoredPair[]>,
    /** All events after `compactLater`, up to `revision`. */
    private readonly events: readonly RecordedEvent[],
  ) {}

  /** Writes the data to a new cluster. */
  static async write(cluster: ProcessCluster): Promise<SeededData> {
    await using client = cluster.connect();
    await writeRound(client, "first");
    await client.kv.compact(await writeRound(client, "second"));
    const compactLater = await writeRound(client, "third");
    const middle = await writeRound(client, "fourth");
    for (const id of leaseIds) {
      await client.leases.grant(leaseSeconds, { id });
      for (const key of leasedKeys(id)) await client.kv.put(key, "leased", { lease: id });
    }
    const revision = await writeRound(client, "fifth");
    const states = new Map<number, readonly StoredPair[]>();
    for (const at of [compactLater, middle, revision]) states.set(at, await stateAt(client, at));
    const events = await eventsBetween(client, compactLater + 1, revision);
    const data = new SeededData(revision, compactLater, states, events);
    data.hash = await data.commonHash(cluster);
    return data;
  }

  /**
   * Throws unless member `at` has the same states, events and leases as before, and all members have the same hash.
   */
  async verify(cluster: ProcessCluster, at: number): Promise<void> {
    const { name } = cluster.plan(at);
    await using client = connect({ endpoints: [cluster.endpoint(at)], timeouts: { callMs: callTimeoutMs } });
    for (const [revision, expected] of this.states) {
      const found = await stateAt(client, revision);
      if (!isDeepStrictEqual(found, expected)) {
        throw new Error(`${name}: revision ${revision} differs: ${firstDifference(found, expected)}`);
      }
    }
    const events = await eventsBetween(client, this.compactLater + 1, this.revision);
    if (!isDeepStrictEqual(events, this.events)) {
      throw new Error(`${name}: the events of old revisions differ: ${firstDifference(events, this.events)}`);
    }
    for (const id of leaseIds) await verifyLease(client, name, id);
    const hash = await this.commonHash(cluster);
    if (hash !== this.hash) {
      throw new Error(`${name}: the hash at revision ${this.revision} was ${this.hash} and is ${hash}`);
    }
  }

  /**
   * Compacts while members of both versions run. This changes the hash at an old revision. The new hash must be the
   * same at old and new members.
   */
  async compact(cluster: ProcessCluster): Promise<void> {
    await using client = cluster.connect();
    await client.kv.compact(this.compactLater);
    // A member that has applied this put has also applied the compaction before it.
    const { header } = await client.kv.put("after-compaction", "");
    await verifyHashes(client, cluster.endpoints, Number(header!.revision));
    this.hash = await this.commonHash(cluster);
  }

  private async commonHash(cluster: ProcessCluster): Promise<number> {
    await using client = cluster.connect();
    return await verifyHashes(client, cluster.endpoints, this.revision);
  }
}

/** Puts all keys, deletes some, and changes several in one transaction. Returns the last revision. */
async function writeRound(client: QuorateClient, value: string): Promise<number> {
  await Promise.all(keys.map((key, at) => client.kv.put(key, `${value} ${at}`)));
  await client.kv.put(largeKey, value.padEnd(largeValueBytes, "x"));
  await client.kv.delete(keys[10]!, { rangeEnd: keys[20]! });
  const several = keys.slice(15, 30).map((key) => put(key, `${value} together`));
  const { header } = await client
    .txn()
    .then(...several)
    .commit();
  return Number(header!.revision);
}

function leasedKeys(id: bigint): readonly string[] {
  return [`${prefix}leased/${id}/0`, `${prefix}leased/${id}/1`];
}

/** The read is serializable, so that the member answers from its own store. */
async function stateAt(client: QuorateClient, revision: number): Promise<readonly StoredPair[]> {
  const { kvs } = await client.kv.get(prefix, { prefix: true, revision, serializable: true });
  return kvs.map((kv: KeyValue) => ({ ...recordedPair(kv), lease: kv.lease }));
}

/** The events that a watch receives from revision `first` to `last`. */
async function eventsBetween(
  client: QuorateClient,
  first: number,
  last: number,
): Promise<readonly RecordedEvent[]> {
  await using watcher = client.watch(prefix, { prefix: true, startRevision: first });
  const events: RecordedEvent[] = [];
  const read = async (): Promise<void> => {
    for await (const answer of watcher) {
      for (const { type, kv, prevKv } of answer.events) events.push(recordedEvent(type, kv, prevKv));
      if (Number(answer.header.revision) >= last) return;
    }
  };
  await within(patienceMs(0), `the events of revisions ${first} to ${last}`, read());
  return events;
}

async function verifyLease(client: QuorateClient, member: string, id: bigint): Promise<void> {
  const { TTL, grantedTTL, keys: attached } = await client.leases.timeToLive(id, { keys: true });
  const names = attached.map((key) => Buffer.from(key).toString()).sort();
  const isRight =
    TTL > 0n &&
    TTL <= grantedTTL &&
    grantedTTL === BigInt(leaseSeconds) &&
    isDeepStrictEqual(names, leasedKeys(id));
  if (!isRight) {
    throw new Error(`${member}: lease ${id} has ${TTL} of ${grantedTTL} s left and the keys ${names}`);
  }
}

function firstDifference(found: readonly unknown[], expected: readonly unknown[]): string {
  const differs = found.findIndex((one, index) => !isDeepStrictEqual(one, expected[index]));
  const at = differs < 0 ? found.length : differs;
  const text = (value: unknown): string =>
    JSON.stringify(value, (_, part: unknown) => (typeof part === "bigint" ? `${part}` : part));
  return `entry ${at} of ${expected.length} is ${text(found[at])}, expected ${text(expected[at])}`;
}
