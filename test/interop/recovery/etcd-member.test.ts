/**
 * A member of etcd, which knows no gaps, in a cluster that has one. If this fails, a transaction or a compaction that names a skipped
 * revision leaves other data at that member than at ours.
 */
import { expect, test } from "vitest";
import {
  decodeResponse,
  encodeRequest,
  type Fields,
  type Method,
} from "../../../cluster-test/scenarios/effects/methods.js";
import { type Random, seededRandom } from "../../../src/base/prng.js";
import { GrpcCode, type QuorateClient } from "../../../src/client/index.js";
import type { GrpcChannel } from "../../../src/http2/client/client.js";
import { RpcStatus } from "../../../src/http2/rpc.js";
import { noDeadline, openChannel } from "../../support/clients/open-channel.js";
import { advertisedPeerUrl, restoreFlagsOf } from "../../support/processes/cluster.js";
import {
  addLearner,
  eventually,
  lead,
  promoteLearner,
  startMixed,
} from "../../support/processes/mixed-cluster.js";
import { buildRelease, findCommit } from "../../support/processes/old-release.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { requireOurBinary, type ServerBinary } from "../../support/processes/server-binary.js";
import { pinnedEtcdBinary } from "../../support/tools/go-tools.js";
import { leaveOut } from "../../support/vitest/leave-out.js";
import { isLongRun, runs } from "../../support/vitest/runs.js";
import { drawTransaction, type Gap, keysAfter, keysBefore, revisionsAround } from "./drawn-transactions.js";
import { quorate, restore } from "./lost-writes.js";

/** The indexes of the members. */
const [ours, etcds] = [0, 1];
const compacted = "etcdserver: mvcc: required revision has been compacted";
/** The last release that gave a gap a fixed size. */
const fixedGapsCommit = "699cd941";

/** A message without its empty fields, and without its headers, which name the member. */
function show(message: Fields): string {
  return JSON.stringify(message, function (this: Fields, name) {
    const field = this[name];
    if (name === "header" || !field) return undefined;
    if (field instanceof Uint8Array) return Buffer.from(field).toString() || undefined;
    return typeof field === "bigint" ? String(field) : field;
  });
}

/** Returns the answer, or the text of the refusal. Rejects during an election. */
async function ask(channel: GrpcChannel, method: Method, fields: Fields): Promise<string> {
  try {
    const request = encodeRequest(method, fields);
    return show(decodeResponse(method, await channel.unary(`/etcdserverpb.${method}`, request, noDeadline)));
  } catch (error) {
    if (error instanceof RpcStatus && error.code !== GrpcCode.Unavailable) return error.message;
    throw error;
  }
}

async function putAll({ kv }: QuorateClient, keys: readonly string[]): Promise<void> {
  for (const key of keys) await kv.put(key, "");
}

async function stateOf({ kv, maintenance }: QuorateClient) {
  const { kvs, header } = await kv.get("", { prefix: true });
  const { hash, compactRevision } = await maintenance.hashKv();
  const keys = kvs.map(({ key, createRevision, modRevision }) => `${key} ${createRevision} ${modRevision}`);
  return { revision: header!.revision, keys, hash, compactRevision };
}

class Comparison {
  /** Transactions through the etcd member that have read in the gap. */
  gapReads = 0;

  constructor(
    private readonly clients: readonly QuorateClient[],
    private readonly channels: readonly GrpcChannel[],
    private readonly gap: Gap,
    private readonly random: Random,
  ) {}

  /** Sends each through both members. Only a read in the gap may have another answer, because our member refuses it. */
  async sendTransactions(count: number): Promise<void> {
    for (let sent = 0; sent < count; sent++) {
      const { fields, readsInGap } = drawTransaction(this.random, this.gap);
      const here = await this.send(ours, "KV/Txn", fields);
      const there = await this.send(etcds, "KV/Txn", fields);
      if (readsInGap && here === compacted && there !== compacted) this.gapReads++;
      else expect(here, show(fields)).toBe(there);
    }
  }

  async send(at: number, method: Method, fields: Fields): Promise<string> {
    const answer = await eventually("answer", () => ask(this.channels[at]!, method, fields));
    const [here, there] = await Promise.all(this.clients.map(stateOf));
    const sent = `${method} through ${at === ours ? "our member" : "etcd"}: ${show(fields)}`;
    expect(here, `after ${sent}`).toEqual(there);
    return answer;
  }
}

/** A restore replays the archived entries without an etcd member. */
async function restoredState(backups: string, revision: bigint) {
  await using cluster = await ProcessCluster.prepare({ count: 1 });
  const plan = cluster.plan(0);
  const flags = [`--to-revision=${revision}`, ...restoreFlagsOf(plan)];
  await eventually(`backup of revision ${revision}`, () => quorate("snapshot", "restore", backups, ...flags));
  await cluster.startMember(requireOurBinary(), plan, [plan], []).healthy();
  return await stateOf(cluster.clientOf(plan));
}

/** `first` runs the member that `makeGap` gives its gap. The server of this checkout then replaces it. */
async function compareAroundGap(
  { first, etcd }: Readonly<Record<"first" | "etcd", ServerBinary>>,
  seed: number,
  makeGap: (cluster: ProcessCluster) => Promise<void>,
): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const cluster = cleanup.use(await startMixed(first, 1, 2));
  const clients = cluster.plans.map((plan) => cluster.clientOf(plan));
  const client = clients[ours]!;
  const revision = async () => (await client.kv.get("any")).header!.revision;
  await putAll(client, keysBefore);
  const last = await revision();
  await makeGap(cluster);
  const gap = { last, next: await revision() };
  expect(gap.next - gap.last).toBeGreaterThan(1_000n);
  await putAll(client, keysAfter);

  const backups = `${cluster.plan(ours).dataDir}.backups`;
  await cluster.stop(ours);
  cluster.startMember(
    requireOurBinary(),
    cluster.plan(ours),
    [cluster.plan(ours)],
    [`--backup-dir=${backups}`],
  );
  await cluster.healthy(ours);
  await addLearner(cluster, etcd, cluster.plan(etcds), cluster.plan(ours));
  await promoteLearner(client);
  await cluster.allHealthy();

  const channels = await Promise.all(cluster.endpoints.map((endpoint) => openChannel(endpoint)));
  for (const channel of channels) cleanup.defer(() => channel.close());
  const comparison = new Comparison(clients, channels, gap, seededRandom(seed));
  for (const leader of cluster.plans) {
    await lead(leader, clients);
    await comparison.sendTransactions(runs(200));
  }
  expect(comparison.gapReads).toBeGreaterThan(0);
  expect(await restoredState(backups, await revision())).toEqual(await stateOf(client));

  // Our member takes this number for one before the gap.
  expect(await comparison.send(ours, "KV/Compact", { revision: gap.next - 3n })).not.toBe(compacted);
  for (const [at, revision] of revisionsAround(gap).entries()) {
    await lead(cluster.plan((seed + at) % 2), clients);
    for (const through of [ours, etcds])
      await comparison.send(through, "KV/Compact", { revision, physical: true });
    await comparison.sendTransactions(runs(20));
  }
  cluster.expectAllRun();
}

const etcd = await pinnedEtcdBinary();
const old = findCommit(fixedGapsCommit);
const title =
  "after a restore, requests around the gap have the same effect at etcd, at our member and in its backups";
const oldTitle = `so they have around a gap that ${fixedGapsCommit} has made before an upgrade`;

if ("missing" in etcd) leaveOut([title], etcd.missing);
else {
  test(title, () =>
    compareAroundGap({ first: requireOurBinary(), etcd }, 1, (cluster) =>
      restore.lose(cluster, async () => {}),
    ),
  );
  if (isLongRun && "missing" in old) leaveOut([oldTitle], old.missing);
  if (isLongRun && "hash" in old)
    test(oldTitle, async () =>
      compareAroundGap({ first: await buildRelease(old.hash), etcd }, 2, async (cluster) => {
        // A sole voter loses no write, and so is forced without a gap.
        await cluster
          .clientOf(cluster.plan(ours))
          .cluster.memberAdd([advertisedPeerUrl(cluster.plan(etcds))]);
        await cluster.stop(ours);
        cluster.restart(ours, {}, ["--force-new-cluster"]);
        await cluster.healthy(ours);
      }),
    );
}
