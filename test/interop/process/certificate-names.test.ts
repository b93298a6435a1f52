import { text } from "node:stream/consumers";
import { Etcd3 } from "etcd3";
import { expect } from "vitest";
import { etcd3Tls } from "../../support/clients/etcd3-tls.js";
import { openPost } from "../../support/clients/http-post.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { describeBinaries } from "./binaries.js";

const rootPassword = "root's password";

/** With the certificate of "alice"; a password comes before that. */
function connect({ members: [member], tls }: ProcessCluster, username?: string): Etcd3 {
  return new Etcd3({
    hosts: member!.url(""),
    ...etcd3Tls({ ca: tls!.ca, ...tls!.client }),
    ...(username === undefined ? {} : { auth: { username, password: rootPassword } }),
  });
}

async function addUsers(client: Etcd3): Promise<void> {
  const team = client.role("team");
  await team.create();
  await team.grant({ permission: "Readwrite", range: client.range({ prefix: "team/" }) });
  await client.user("alice").create("a password that she does not need");
  await client.user("alice").addRole("team");
  await client.user("root").create(rootPassword);
  await client.role("root").create();
  await client.user("root").addRole("root");
  await client.auth.authEnable();
}

// Known bug (access): JSON callers acted under the name in the gateway's certificate (CVE-2018-16886).
describeBinaries([
  {
    title: "the name in a client's certificate is its user, and never that of the gateway",
    run: async (binary) => {
      const cluster = await ProcessCluster.start(binary, { count: 1, tls: "mutual" });
      const alice = connect(cluster);
      const root = connect(cluster, "root");
      try {
        await addUsers(alice);
        await alice.put("team/a").value("1");
        expect(await alice.get("team/a").string()).toBe("1");
        await expect(alice.put("other/a").value("1")).rejects.toThrow("permission denied");
        await expect(alice.get("other/a")).rejects.toThrow("permission denied");
        await root.put("other/a").value("1");
        const url = cluster.members[0]!.url("/v3/kv/range");
        const read = async (key: string) => {
          const answer = await openPost(url, JSON.stringify({ key: btoa(key) }), { tls: cluster.tls });
          await text(answer);
          return answer.statusCode;
        };
        // By default, the name does not log a JSON caller in.
        expect([await read("team/a"), await read("other/a")]).toEqual([400, 400]);
      } finally {
        alice.close();
        root.close();
        await cluster.destroy();
      }
    },
  },
]);
