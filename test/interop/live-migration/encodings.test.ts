/** Valid requests that etcd's encoder would not write. If this fails, an etcd member loses keys that ours keeps, or crashes. */
import { afterEach, expect, test } from "vitest";
import { seededRandom } from "../../../src/base/prng.js";
import { messagesOf } from "../../../src/net/api/json/messages.js";
import { RandomEncodings } from "../../core/apply/unusual-encoding.js";
import { noDeadline, openChannel } from "../../support/clients/open-channel.js";
import { clientEndpoint, type MemberPlan } from "../../support/processes/cluster.js";
import { addLearner, peerHash, promoteLearner, startMixed } from "../../support/processes/mixed-cluster.js";
import type { ProcessCluster } from "../../support/processes/process-cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { etcdOf } from "../../support/tools/go-tools.js";
import { leaveOut } from "../../support/vitest/leave-out.js";

const etcd = await etcdOf("3.6");
/** Replaces the lease and both `ignore_` flags of a put by their defaults. */
const plainPut = Buffer.from("180028003000", "hex");
const title = "etcd 3.6 applies a request as our member does, however its client has encoded it";

if ("missing" in etcd) leaveOut([title], etcd.missing);
else {
  let cluster: ProcessCluster;
  afterEach(() => cluster.destroy());

  test(title, async () => {
    cluster = await startMixed(etcd, 1, 2);
    const [theirs, ours] = cluster.plans as [MemberPlan, MemberPlan];
    const joined = await addLearner(cluster, requireOurBinary(), ours, theirs);
    const { kv } = cluster.clientOf(theirs);
    await promoteLearner(cluster.clientOf(theirs));
    await joined.healthy();
    for (const key of ["a", "b", "c", "d"]) await kv.put(key, "1");
    const channel = await openChannel(clientEndpoint(ours));
    const send = (name: string, body: Uint8Array) =>
      channel.unary(`/etcdserverpb.KV/${name}`, body, noDeadline);
    try {
      // Deletes of "b" and of "c" with an explicit empty range_end, as npm's etcd3 sends them.
      await send("DeleteRange", Buffer.from("0a01621200", "hex"));
      await send("Txn", Buffer.from("12071a050a01631200", "hex"));
      const { kvs } = await kv.get("", { prefix: true });
      expect(kvs.map(({ key }) => key.toString())).toEqual(["a", "d"]);

      const encodings = new RandomEncodings(seededRandom(1), 3);
      for (let round = 0; round < 50; round++) {
        for (const name of ["Put", "DeleteRange", "Txn"]) {
          const { unusual } = encodings.message(messagesOf(`/etcdserverpb.KV/${name}`).input);
          // Many are invalid, such as those without a key.
          await send(name, name === "Put" ? Buffer.concat([unusual, plainPut]) : unusual).catch(() => {});
          cluster.expectAllRun();
        }
      }
    } finally {
      channel.close();
    }
    const revision = Number((await kv.put("last", "1")).header!.revision);
    expect(revision).toBeGreaterThan(20);
    expect(await peerHash(ours, revision)).toEqual(await peerHash(theirs, revision));
  });
}
