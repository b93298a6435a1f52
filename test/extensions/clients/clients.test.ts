/** If these fail, `quorate clients` hides a connection, shows it wrongly, or closes another one. */
import { once } from "node:events";
import { expect, test } from "vitest";
import { ClusterReader } from "../../../src/diagnosis/load-cluster.js";
import { problemsOf } from "../../../src/diagnosis/problems.js";
import { startCluster, startServer } from "../../../src/embedded/testing.js";
import { enableRoot } from "../../support/clients/enable-auth.js";
import { openPost, postJson } from "../../support/clients/http-post.js";
import { TestWebSocket } from "../../support/clients/web-socket.js";
import { run } from "../../support/fakes/fake-host.js";
import { advised, type } from "../../support/manual/advice.js";
import { listed } from "./listed.js";

const quorate = (...words: readonly string[]) => run(words, { program: "quorate" });
const createWatch = JSON.stringify({ create_request: { key: btoa("a") } });

test("connections by gRPC, JSON and WebSocket have their user, watches and leases, and each can be closed", async () => {
  await using server = await startServer({ bcryptCost: 4 });
  const { auth } = server.client();
  const user = "иван\n\x1b[2J";
  await auth.userAdd(user, { password: "pw" });
  await auth.roleAdd("root");
  await auth.userGrantRole(user, "root");
  await enableRoot(auth, "pw");
  const asRoot = [`--endpoints=${server.endpoint}`, "--user=root:pw"];

  const client = server.client({ auth: { user, password: "pw" } });
  for (const key of ["a", "b"]) await client.watch(key).ready;
  const [kept, revoked] = [await client.leases.grant(60), await client.leases.grant(60)];
  for (const { id } of [kept, kept, revoked]) await client.leases.keepAliveOnce(id);
  await client.leases.revoke(revoked.id);
  const { body } = await postJson(`${server.endpoint}/v3/auth/authenticate`, { name: user, password: "pw" });
  const { token } = body as { token: string };
  const json = await openPost(`${server.endpoint}/v3/watch`, createWatch, {
    headers: { authorization: token },
  });
  const headers = { "Sec-WebSocket-Protocol": `Bearer, ${token}` };
  const webSocket = await TestWebSocket.open(`${server.endpoint}/v3/watch`, { headers });
  webSocket.send(createWatch);
  await once(webSocket.socket, "data");

  const { clients, exitCode } = await listed([...asRoot, `--name=${user}`, "--sort=age"]);
  expect(exitCode).toBe(0);
  expect(clients).toMatchObject([
    { protocol: "grpc", user, watches: 2, leases: 1 },
    { protocol: "json", user, watches: 1, leases: 0, address: `127.0.0.1:${json.socket.localPort}` },
    { protocol: "websocket", user, watches: 1, address: `127.0.0.1:${webSocket.socket.localPort}` },
  ]);
  expect(clients.map(({ behind }) => behind)).toEqual([undefined, undefined, undefined]);
  const table = await quorate("clients", ...asRoot, `--address=${clients[1]!.address}`);
  expect(String(table.out)).toMatch(/^ID +MEMBER .*\n\S+ +\S+ +127\S+ +json +иван\\x0a\\x1b\[2J +- +- .*\n$/);

  const closed = [json.on("error", () => {}).resume().socket, webSocket.socket].map((socket) =>
    once(socket, "close"),
  );
  for (const { id } of clients)
    expect(await quorate("clients", "close", id, ...asRoot)).toMatchObject({ exitCode: 0, error: "" });
  await Promise.all(closed);
  // The client of gRPC resumes its watches on a new connection.
  const remaining = async () => (await listed([...asRoot, `--name=${user}`])).clients;
  await expect.poll(remaining).toMatchObject([{ watches: 2, id: expect.not.stringMatching(clients[0]!.id) }]);
});

test("the busiest connection comes first, also through the JSON API", async () => {
  await using server = await startServer();
  await server.client().kv.get("a");
  const { kv } = server.client();
  await kv.get("a");
  let isOver = false;
  const flood = (async () => {
    while (!isOver) await kv.get("a");
  })();
  const [{ clients }, { body }] = await Promise.all([
    listed([`--endpoints=${server.endpoint}`, "--limit=1"]),
    postJson(`${server.endpoint}/v3/clients/list`, {}),
  ]);
  isOver = true;
  await flood;
  expect(clients).toHaveLength(1);
  expect(clients[0]!.callsPerSecond).toBeGreaterThan(0);
  const [idle, busy] = (body as { clients: object[] }).clients;
  expect(busy).toMatchObject({ id: clients[0]!.id, calls_per_second: expect.any(Number) });
  expect(idle).not.toHaveProperty("calls_per_second");
  expect((await postJson(`${server.endpoint}/v3/clients/close`, { id: clients[0]!.id })).status).toBe(200);
});

test("why names the call of a flood, also one without keys, and its advice finds the connection", async () => {
  await using server = await startServer();
  const { leases } = server.client();
  const reader = new ClusterReader([server.endpoint], () => server.client(), 20_000);
  const { signal } = new AbortController();
  await reader.read(signal);
  let isOver = false;
  const flood = (async () => {
    while (!isOver) await leases.timeToLive(7n);
  })();
  const findings = async () => {
    const view = await reader.read(signal);
    // A real saturation would take the CPU from the other tests.
    const members = view.members.map((member) => ({
      ...member,
      pace: member.pace && { ...member.pace, cpuShare: 1 },
    }));
    return problemsOf({ ...view, members })
      .map(({ text, advice }) => `${text}\n${advice}\n`)
      .join("");
  };
  const { text, command } = await advised(findings, "Find the busiest connections");
  const [, busiest] = (await type(command, server.endpoint)).split("\n");
  isOver = true;
  await flood;
  expect(text).toMatch(
    /The address 127.0.0.1 makes .* The most frequent call is Lease\/LeaseTimeToLive \(\d+ %\)/,
  );
  expect(busiest).toMatch(/ grpc .* [1-9]\d* +0 +0 +-$/);
});

test("members that are down are named as missing, and an ID from before a restart closes nothing", async () => {
  await using cluster = await startCluster();
  const [first, second, third] = cluster.members;
  const flags = [`--endpoints=${first!.endpoint}`];
  await second!.client().watch("a").ready;
  const before = await listed([...flags, `--member=${second!.name}`, "--sort=watches"]);
  expect(before.clients[0]).toMatchObject({ member: second!.name, watches: 1 });

  await Promise.all([second!.kill(), third!.kill()]);
  const { clients, missing, error, exitCode } = await listed([...flags, "--command-timeout=2s"]);
  expect(new Set(clients.map(({ member }) => member))).toEqual(new Set([first!.name]));
  expect(missing.map(({ member }) => member).sort()).toEqual([second!.name, third!.name]);
  expect([exitCode, error]).toEqual([
    1,
    expect.stringContaining(`The clients of ${third!.name} are missing`),
  ]);

  await second!.start();
  await second!.client().kv.get("a");
  const late = await quorate("clients", "close", before.clients[0]!.id, ...flags);
  expect(late).toMatchObject({ exitCode: 1, error: expect.stringContaining("no such connection") });
});

test.each([
  [["--sort=size"], "--sort is one of"],
  [["--limit=-1"], "must not be negative"],
  [["close", "m1"], "is not an ID"],
  [["m1"], "accepts no argument"],
])("clients %j is refused before it asks anybody", async (words, error) => {
  expect(await quorate("clients", ...words, "--endpoints=")).toMatchObject({
    error: expect.stringContaining(error),
  });
});

test("a lease counts for the stream that keeps it alive, also after another connection has renewed it once", async () => {
  await using server = await startServer();
  const [keeper, visitor] = [server.client(), server.client()];
  let renewals = 0;
  await using lease = await keeper.leases.keep(2, { onRenewed: () => renewals++ });
  await expect.poll(() => renewals).toBeGreaterThan(0);
  await visitor.leases.keepAliveOnce(lease.id);
  const leases = async () => (await keeper.clients.list()).clients.map((client) => client.leases);
  await expect.poll(leases).toEqual([1, 0]);
});
