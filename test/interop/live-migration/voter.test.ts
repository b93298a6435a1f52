/** One of our members with a vote among etcd members, which may lead. Clients work on whichever member they use, and whoever leads. */
import { afterEach, beforeAll, describe, expect, test } from "vitest";
import type { QuorateClient } from "../../../src/client/index.js";
import type { MemberPlan } from "../../support/processes/cluster.js";
import {
  addLearner,
  eventually,
  lead,
  peerHash,
  promoteLearner,
  startMixed,
  tokenFrom,
} from "../../support/processes/mixed-cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { etcdOf } from "../../support/tools/go-tools.js";
import { forAllTests } from "../../support/vitest/fixtures.js";
import { leaveOut } from "../../support/vitest/leave-out.js";

const etcd = await etcdOf("3.5");

describe("two etcd members and one of ours", () => {
  if ("missing" in etcd) {
    leaveOut(["serve clients whoever leads"], etcd.missing);
    return;
  }
  const ours = requireOurBinary();
  let names: readonly MemberPlan[];
  let clients: readonly QuorateClient[];
  const admin = { user: "root", password: "secret" };

  const cluster = forAllTests(() => startMixed(etcd, 2, 3), "destroy");
  beforeAll(async () => {
    names = cluster.plans;
    clients = names.map((member) => cluster.clientOf(member));
    const joined = await addLearner(cluster, ours, names[2]!, names[0]!);
    await promoteLearner(clients[0]!);
    await joined.healthy();
    await clients[0]!.auth.userAdd(admin.user, admin);
    await clients[0]!.auth.userGrantRole(admin.user, "root");
  });
  afterEach(() => cluster.expectAllRun());

  async function expectEqualHashes(): Promise<void> {
    const { header } = await clients[0]!.kv.get("a");
    const revision = Number(header!.revision);
    const hashes = await Promise.all(names.map((member) => peerHash(member, revision)));
    expect(new Set(hashes.map((hash) => JSON.stringify(hash))).size).toBe(1);
  }

  describe.each([
    ["an etcd member", 0],
    ["our member", 2],
  ])("while %s leads", (_title, leader) => {
    beforeAll(() => lead(names[leader]!, clients));

    test("each member takes writes, and all read them", async () => {
      for (const [at, client] of clients.entries()) {
        await client.kv.put(`key ${at}`, `by ${leader}`);
        for (const reader of clients)
          expect((await reader.kv.get(`key ${at}`)).kvs[0]!.value.toString()).toBe(`by ${leader}`);
      }
      await expectEqualHashes();
    });

    test("a lease can be granted, renewed and looked at through each member", async () => {
      for (const client of clients) {
        const { ID } = await client.leases.grant(60);
        for (const other of clients) {
          expect((await other.leases.keepAliveOnce(ID)).TTL).toBe(60n);
          expect(await other.leases.timeToLive(ID)).toMatchObject({ ID, grantedTTL: 60n });
        }
        await client.leases.revoke(ID);
      }
    });

    test("members can be added, changed and removed through each member", async () => {
      for (const [at, client] of clients.entries()) {
        const urls = [1, 2].map((host) => `http://127.0.0.${host}:1${at}${leader}`);
        const { member } = await client.cluster.memberAdd([urls[0]!], { learner: true });
        await client.cluster.memberUpdate(member!.ID, [urls[1]!]);
        const changed = (await client.cluster.memberList()).members.find(({ ID }) => ID === member!.ID);
        expect(changed).toMatchObject({ peerURLs: [urls[1]], isLearner: true });
        await expect(client.cluster.memberPromote(member!.ID)).rejects.toThrow("in sync with leader");
        await client.cluster.memberRemove(member!.ID);
      }
      await expectEqualHashes();
    });

    test("an administrator logs in once for all members, can promote a learner through each, and nobody else can", async () => {
      const { member } = await clients[0]!.cluster.memberAdd([`http://127.0.0.3:${leader + 1}`], {
        learner: true,
      });
      await clients[0]!.auth.enable();
      const admins = names.map((one) => cluster.clientOf(one, admin));
      for (const [at, client] of clients.entries()) {
        await expect(client.cluster.memberPromote(member!.ID)).rejects.toThrow("user name is empty");
        await expect(admins[at]!.cluster.memberPromote(member!.ID)).rejects.toThrow("in sync with leader");
      }
      await admins[0]!.cluster.memberRemove(member!.ID);
      const [, , own] = names;
      for (const one of names) {
        const token = await tokenFrom(one, admin);
        // An etcd member that has not applied the log-in refuses the token of another etcd member.
        const others = one === own ? names : [one, own!];
        for (const other of others) await cluster.clientOf(other, { token }).kv.put("by", token);
      }
      await admins[0]!.auth.disable();
    });
  });

  test("a lease keeps its full time when an etcd member takes over the lead", async () => {
    await lead(names[2]!, clients);
    const { ID } = await clients[2]!.leases.grant(8);
    await eventually("second half of the lease", async () =>
      expect((await clients[2]!.leases.timeToLive(ID)).TTL).toBeLessThan(5n),
    );
    await lead(names[0]!, clients);
    await clients[0]!.leases.keepAliveOnce(ID);
    expect((await clients[0]!.leases.timeToLive(ID)).TTL).toBeGreaterThan(5n);
  });

  test("when the etcd members have left, our member works at its own version and takes usage limits again", async () => {
    const client = clients[2]!;
    await lead(names[2]!, clients);
    const { members, header } = await client.cluster.memberList();
    await expect(client.limits.set({ prefix: "b/" }, { keys: 5 })).rejects.toThrow("etcd runs on");
    for (const { ID } of members.filter(({ ID }) => ID !== header!.memberId))
      await client.cluster.memberRemove(ID);
    for (const gone of names.slice(0, 2)) {
      await cluster.running.get(gone)!.process.exited;
      cluster.running.delete(gone);
    }
    await client.limits.set({ prefix: "b/" }, { keys: 5 });
    await eventually("rise of the cluster version", async () => {
      const version = await cluster.running.get(names[2]!)!.get("/version");
      expect(JSON.parse(version.body)).toMatchObject({ etcdcluster: "3.7.0" });
    });
  });
});
