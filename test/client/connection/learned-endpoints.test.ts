/** If these fail, a client is stranded when its cluster moves, or goes around a proxy to wherever the members point it. */
import { createConnection, createServer } from "node:net";
import { pipeline } from "node:stream";
import { describe, expect, test } from "vitest";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { parseEndpoint } from "../../../src/client/connection/endpoint.js";
import { LearnedEndpoints } from "../../../src/client/connection/learned-endpoints.js";
import { connect } from "../../../src/client/index.js";
import { startCluster, startServer, type TestMember } from "../../../src/embedded/testing.js";
import { Member, MemberListResponse, ResponseHeader } from "../../../src/gen/etcdserver.js";
import { enableRoot } from "../../support/clients/enable-auth.js";
import { patienceMs } from "../../support/patience.js";
import { startProxy } from "../breaking-proxy.js";

/** Members are separated by spaces, and the URLs of one member by commas. "learner:" marks a learner. */
function listOf(members: string, { clusterId = 1n, memberId = 1n } = {}): MemberListResponse {
  return newMessage(MemberListResponse, {
    header: newMessage(ResponseHeader, { clusterId, memberId }),
    members: members.split(" ").map((urls) =>
      newMessage(Member, {
        isLearner: urls.startsWith("learner:"),
        clientURLs: urls.replace("learner:", "").split(","),
      }),
    ),
  });
}

function learned(configured: string, ...lists: readonly MemberListResponse[]): string {
  const endpoints = new LearnedEndpoints(configured.split(" ").map(parseEndpoint));
  for (const list of lists) endpoints.update(list);
  return endpoints.all.map(({ name }) => name).join(" ");
}

describe("the choice", () => {
  test.each([
    ["a member's URL", "https://a:1", "https://a:1 https://b:1 https://c:1", "https://b:1 https://c:1"],
    ["a proxy or NAT", "https://proxy:1", "https://a:1 https://b:1", ""],
    [
      "a load balancer that all advertise",
      "http://lb:1",
      "http://lb:1,http://a:1 http://lb:1,http://b:1",
      "",
    ],
    ["a port forward", "http://localhost:1", "http://localhost:1,http://a:1 http://b:1", ""],
    [
      "a member that advertises its localhost",
      "http://a:1",
      "http://a:1 http://localhost:1 http://[::1]:2",
      "",
    ],
    ["a URL without TLS", "https://a:1", "https://a:1 http://b:1 http://c:2,https://c:1", "https://c:1"],
    [
      "a second URL of a known member",
      "http://a:1",
      "http://a:1,http://a:2 http://b:1,http://b:2",
      "http://b:1",
    ],
    ["a learner, and a URL that is none", "http://a:1", "http://a:1 learner:http://b:1 ftp://c", ""],
  ])("%s", (_name, configured, members, expected) => {
    expect(learned(configured, listOf(members))).toBe(expected);
  });

  test("the proxies that a gRPC proxy lists are no members", () => {
    expect(learned("http://p:1", listOf("http://p:1 http://q:1", { memberId: 0n }))).toBe("");
  });

  test("a cluster is followed after all configured hosts have moved, and its former hosts are forgotten", () => {
    const lists = ["http://a:1 http://b:1", "http://c:1 http://b:1", "http://c:1 http://d:1"];
    expect(learned("http://a:1", ...lists.map((list) => listOf(list)))).toBe("http://c:1 http://d:1");
  });

  test("each of two sites must be reached directly, and a restored cluster replaces its predecessor", () => {
    const [first, second] = [
      listOf("http://a:1 http://b:1"),
      listOf("http://x:1 http://y:1", { clusterId: 2n }),
    ];
    expect(learned("http://a:1 http://lb:1", first, second)).toBe("http://b:1");
    expect(learned("http://a:1 http://x:1", first, second)).toBe("http://b:1 http://y:1");
    expect(learned("http://a:1", first, listOf("http://a:1 http://c:1", { clusterId: 3n }))).toBe(
      "http://c:1",
    );
  });
});

test("a client of one member keeps its watch when that member is gone, but none goes around a proxy", async () => {
  await using cluster = await startCluster({ flags: { bcryptCost: 4 } });
  await enableRoot(cluster.client().auth, "secret");
  const member = cluster.members.find(({ isLeader }) => !isLeader)!;
  using proxy = await startProxy(new URL(member.endpoint).host);
  const common = { auth: { user: "root", password: "secret" }, timeouts: { callMs: patienceMs } };
  await using proxied = connect({ ...common, endpoints: [proxy.endpoint] });
  await using pinned = connect({ ...common, endpoints: [member.endpoint], learnEndpoints: false });
  await using client = connect({ ...common, endpoints: [new URL(member.endpoint).host] });
  for (const other of [proxied, pinned]) await other.kv.get("a");
  await using watch = client.watch("a");
  await watch.ready();
  await expect.poll(() => client.knownEndpoints.length).toBe(3);
  await member.kill();
  await cluster.client(common).kv.put("a", "1");
  for await (const { events } of watch) {
    expect(String(events[0]!.kv.value)).toBe("1");
    break;
  }
  expect((await client.kv.get("a")).count).toBe(1n);
  expect([proxied.knownEndpoints, pinned.knownEndpoints]).toEqual([[proxy.endpoint], [member.endpoint]]);
  expect(client.endpoints).toHaveLength(1);
  await expect(client.maintenance.status({ timeoutMs: 200 }), "it means the dead member").rejects.toThrow();
});

test("another cluster at a learned address gets no write", async () => {
  await using cluster = await startCluster();
  const [first, moved, third] = cluster.members as [TestMember, TestMember, TestMember];
  await using client = connect({ endpoints: [first.endpoint] });
  await client.kv.get("a", { timeoutMs: patienceMs });
  await expect.poll(() => client.knownEndpoints.length).toBe(3);
  for (const member of [first, moved, third]) await member.kill();
  await using stranger = await startServer();
  using _atAddress = await startProxy(new URL(stranger.endpoint).host, Number(new URL(moved.endpoint).port));
  const isForgotten = async (): Promise<boolean> => {
    await expect(client.kv.put("a", "1", { timeoutMs: 1_000 })).rejects.toThrow();
    return !client.knownEndpoints.includes(moved.endpoint);
  };
  await expect.poll(isForgotten).toBe(true);
  expect((await stranger.client().kv.get("a")).count).toBe(0n);
});

test("another cluster at a learned address gets neither a password nor a token", async () => {
  await using cluster = await startCluster();
  await enableRoot(cluster.client().auth, "secret");
  const [first, moved, third] = cluster.members as [TestMember, TestMember, TestMember];
  await using client = connect({ endpoints: [first.endpoint], auth: { user: "root", password: "secret" } });
  await client.kv.get("a", { timeoutMs: patienceMs });
  await expect.poll(() => client.knownEndpoints.length).toBe(3);
  for (const member of [first, moved, third]) await member.kill();
  await using stranger = await startServer({ bcryptCost: 4 });
  await enableRoot(stranger.client().auth, "other");
  const { port } = new URL(stranger.endpoint);
  let received = "";
  await using _atAddress = createServer((near) => {
    const far = createConnection(Number(port), "127.0.0.1");
    near.on("data", (bytes) => {
      received += bytes.toString("latin1");
    });
    pipeline(near, far, near, () => {});
  }).listen(Number(new URL(moved.endpoint).port), "127.0.0.1");
  const isForgotten = async (): Promise<boolean> => {
    await expect(client.kv.put("a", "1", { timeoutMs: 1_000 })).rejects.toThrow();
    return !client.knownEndpoints.includes(moved.endpoint) || received.includes("secret");
  };
  await expect.poll(isForgotten).toBe(true);
  await client.close();
  expect(received).toContain("/etcdserverpb.Cluster/MemberList");
  expect(received).not.toMatch(/secret|token/);
});

test("reading the member list uses up nobody's rate limit", async () => {
  await using server = await startServer({ bcryptCost: 4 });
  const { auth, limits } = server.client();
  await auth.userAdd("app", { password: "secret" });
  await limits.set({ user: "app" }, { requestsPerSecond: 1 });
  await enableRoot(auth, "secret");
  const { cluster } = server.client({ auth: { user: "app", password: "secret" } });
  const lists = await Promise.all(Array.from({ length: 30 }, () => cluster.memberList()));
  expect(lists).toHaveLength(30);
});
