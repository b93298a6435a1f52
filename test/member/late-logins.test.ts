/** Members that apply a login long after it was made. If these fail, an expired token works again, or a live one is lost. */

import { expect, onTestFinished, test } from "vitest";
import { startCluster, startServer } from "../../src/embedded/testing.js";
import { enableRoot } from "../support/clients/enable-auth.js";
import { postJson } from "../support/clients/http-post.js";
import { freePorts } from "../support/network/ports.js";

interface Reachable {
  readonly endpoint: string;
}

async function logIn({ endpoint }: Reachable): Promise<string> {
  const { body } = await postJson(`${endpoint}/v3/auth/authenticate`, { name: "root", password: "pw" });
  return (body as { token: string }).token;
}

/** The HTTP status of a read, which renews the token. A serializable one does not tell the member that it has caught up. */
async function read({ endpoint }: Reachable, authorization: string): Promise<number> {
  const range = { key: "YQ==", serializable: true };
  return (await postJson(`${endpoint}/v3/kv/range`, range, { headers: { authorization } })).status;
}

test("a member that returns from a long partition takes the live token, and not the expired one", async () => {
  await using cluster = await startCluster({ clock: "virtual", flags: { bcryptCost: 4, authTokenTtl: 3 } });
  await enableRoot(cluster.client().auth, "pw");
  const leader = cluster.leader!;
  const [near, far] = cluster.members.filter((member) => member !== leader);
  cluster.partition([leader, near!], [far!]);
  const expired = await logIn(leader);
  await cluster.advance({ seconds: 4 });
  const live = await logIn(leader);
  cluster.heal();
  await cluster.advance({ seconds: 2 });
  for (const member of cluster.members)
    expect([await read(member, expired), await read(member, live)]).toEqual([401, 200]);
});

test("a single member takes logins after an idle time", async () => {
  await using cluster = await startCluster({
    members: 1,
    clock: "virtual",
    flags: { bcryptCost: 4, authTokenTtl: 1 },
  });
  const [member] = cluster.members;
  await enableRoot(cluster.client().auth, "pw");
  expect(await read(member!, await logIn(member!))).toBe(200);
  await cluster.advance({ seconds: 2 });
  expect(await read(member!, await logIn(member!))).toBe(200);
});

test("a new member takes the live token from the cluster, and no expired one from the log", async () => {
  await using cluster = await startCluster({
    members: 1,
    clock: "virtual",
    flags: { bcryptCost: 4, authTokenTtl: 3 },
  });
  const [first] = cluster.members;
  await enableRoot(cluster.client().auth, "pw");
  const expired = await logIn(first!);
  await cluster.advance({ seconds: 4 });
  const live = await logIn(first!);
  const peerUrl = `http://127.0.0.1:${(await freePorts(1))[0]}`;
  const root = cluster.client({ auth: { token: live } });
  const { members } = await root.cluster.memberAdd([peerUrl], { learner: true });
  const joining = startServer({
    name: "new",
    listenPeerUrls: peerUrl,
    initialAdvertisePeerUrls: peerUrl,
    initialCluster: members.map(({ name, peerURLs }) => `${name || "new"}=${peerURLs[0]}`).join(","),
    initialClusterState: "existing",
  });
  let hasJoined = false;
  void joining.finally(() => (hasJoined = true));
  while (!hasJoined) {
    expect(await read(first!, live)).toBe(200);
    await cluster.advance({ milliseconds: 10 });
  }
  const joined = await joining;
  onTestFinished(() => joined.stop());
  expect([await read(joined, expired), await read(joined, live)]).toEqual([401, 200]);
});
