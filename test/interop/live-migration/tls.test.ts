/** Clusters with secret data have TLS between their members, and users. If this fails, none of them can move. */
import { expect, test } from "vitest";
import { type Outcome, run } from "../../support/fakes/fake-host.js";
import { clientUrl, type MemberPlan } from "../../support/processes/cluster.js";
import {
  addLearner,
  lead,
  promoteLearner,
  startMixed,
  tokenFrom,
} from "../../support/processes/mixed-cluster.js";
import { addUsers, app, root, signedTokens } from "../../support/processes/mixed-users.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { makeTempDir } from "../../support/temp-dir.js";
import { pinnedEtcdBinary } from "../../support/tools/go-tools.js";
import { leaveOut } from "../../support/vitest/leave-out.js";

const etcd = await pinnedEtcdBinary();
const title =
  "an etcd member and ours work together with client certificates, an allowed name, users and signed tokens";

/** What an operator sees before the move. */
function checkAs(member: MemberPlan, ...flags: readonly string[]): Promise<Outcome> {
  const { ca, client } = member.tls!;
  const files = [`--cacert=${ca}`, `--cert=${client.cert}`, `--key=${client.key}`];
  const command = ["takeover", `--endpoints=${clientUrl(member)}`, "--check"];
  return run([...command, ...files, ...flags], { program: "quorate" });
}

if ("missing" in etcd) leaveOut([title], etcd.missing);
else
  test(title, async () => {
    await using directory = await makeTempDir("tokens");
    const flags = ["--peer-cert-allowed-cn=server", "--bcrypt-cost=4", await signedTokens(directory.path)];
    await using cluster = await startMixed(etcd, 1, 2, flags, { tls: "mutual" });
    const [old, ours] = cluster.plans;
    await addUsers(cluster.clientOf(old!), "app/");
    const admins = [old!, ours!].map((member) => cluster.clientOf(member, root));
    expect((await checkAs(old!)).error).toContain("log in as an administrator with --user");
    expect((await checkAs(old!, "--user=root:secret")).out.toString()).toContain(
      "Nothing blocks a migration",
    );
    const joined = await addLearner(cluster, requireOurBinary(), ours!, old!, flags, root);
    await promoteLearner(admins[0]!);
    await joined.healthy();
    for (const leader of [old!, ours!]) {
      await lead(leader, admins);
      for (const [one, other] of [
        [old!, ours!],
        [ours!, old!],
      ]) {
        const client = cluster.clientOf(other!, { token: await tokenFrom(one!, app) });
        const { ID: lease } = await client.leases.grant(60);
        await client.kv.put("app/key", one!.name, { lease });
        expect((await client.leases.keepAliveOnce(lease)).TTL).toBe(60n);
        expect((await client.kv.get("app/key")).kvs[0]!.value.toString()).toBe(one!.name);
        await expect(client.kv.get("key")).rejects.toThrow("permission denied");
      }
    }
    cluster.expectAllRun();
  });
