/** Leases on real members with real clocks. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { httpGet } from "../../support/clients/http-get.js";
import { inParallel, RawClient, until } from "../../support/clients/raw-client.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { ourBinary } from "../../support/processes/server-binary.js";
import { forAllTests } from "../../support/vitest/fixtures.js";

const binary = ourBinary();
const missing = "missing" in binary ? binary.missing : undefined;
const title = (text: string): string => (missing === undefined ? text : `${text} (skipped: ${missing})`);

/** Between two puts of a load, so that it leaves time to the member and to other tests. */
const rest = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 10));

function start(count: number): Promise<ProcessCluster> {
  if ("missing" in binary) throw new Error(binary.missing);
  return ProcessCluster.start(binary, { count });
}

describe.skipIf(missing !== undefined)(title("one member"), () => {
  const cluster = forAllTests(() => start(1), "destroy");
  const client = forAllTests(() => RawClient.connect(cluster.endpoints[0]!), "close");

  test("a short time to live is raised to the minimum, and the server chooses a positive id", async () => {
    const granted = await client.grant(0n, 1);
    expect(granted.TTL).toBe(2n);
    expect(granted.ID).toBeGreaterThan(0n);
    expect((await client.grant(0n, -7)).TTL).toBe(2n);
    expect((await client.grant(0n, -(2n ** 63n))).TTL).toBe(2n);
    for (const ttl of [9_000_000_001n, 2n ** 53n, 2n ** 63n - 1n]) {
      await expect(client.grant(0n, ttl)).rejects.toMatchObject({
        code: 11,
        message: "etcdserver: too large lease TTL",
      });
    }
    await expect(client.grant(granted.ID, 5)).rejects.toMatchObject({
      code: 9,
      message: "etcdserver: lease already exists",
    });
  });

  test("TimeToLive lists the keys; for an unknown lease it returns −1, and a keep-alive returns 0", async () => {
    await client.grant(-77n, 600);
    await client.put("ttl/b", -77n);
    await client.put("ttl/a", -77n);
    const times = await client.timeToLive(-77n);
    expect(times.grantedTTL).toBe(600n);
    expect(times.TTL).toBeGreaterThan(590n);
    expect(times.keys.map(String)).toEqual(["ttl/a", "ttl/b"]);
    expect(await client.leases()).toContain(-77n);
    expect(await client.keepAlive([-77n, 404n, -77n])).toEqual([600n, 0n, 600n]);
    await client.revoke(-77n);
    expect(await client.count("ttl/")).toBe(0);
    expect((await client.timeToLive(-77n)).TTL).toBe(-1n);
    await expect(client.revoke(-77n)).rejects.toMatchObject({
      code: 5,
      message: "etcdserver: requested lease not found",
    });
  });

  test("TimeToLive lists more keys than one step encodes, in order", async () => {
    await client.grant(78n, 600);
    const keys = Array.from({ length: 40 }, (_, at) => `long/${100 + at}`.padEnd(20_000, "x"));
    await Promise.all(keys.toReversed().map((key) => client.put(key, 78n)));
    const times = await client.timeToLive(78n);
    expect([times.grantedTTL, times.keys.map(String)]).toEqual([600n, keys]);
    await client.revoke(78n);
  });

  test("a lease ends, and not too early, while others are kept alive and puts go on", async () => {
    await client.grant(501n, 3);
    const grantMs = performance.now();
    await client.grant(502n, 2);
    await client.put("kept", 501n);
    await client.put("let go", 502n);
    let over = false;
    const load = inParallel(20, 20, async (at) => {
      while (!over) {
        await client.put(`load/${at}`);
        await rest();
      }
    });
    const renewals = inParallel(1, 1, async () => {
      while (!over) {
        expect(await client.keepAlive([501n])).toEqual([3n]);
        await new Promise((resolve) => setTimeout(resolve, 500));
      }
    });
    await until(async () => (await client.count("let go")) === 0);
    expect(performance.now() - grantMs).toBeGreaterThanOrEqual(2_000);
    await new Promise((resolve) => setTimeout(resolve, 2_000));
    expect(await client.count("kept")).toBe(1);
    over = true;
    await Promise.all([load, renewals]);
  });

  test("5,000 leases that end in the same second are gone within seconds, and puts go on", async () => {
    // The scenario `lease-mass` of cluster-test/ has a hundred thousand.
    const count = 5_000;
    // All of them must live until the last one is granted. A sample shows how fast the machine is now.
    const sample = 200;
    const sampledMs = performance.now();
    await inParallel(sample, 256, (at) => client.grant(BigInt(2_000_000 + at), 6_000));
    const startedMs = performance.now();
    const lifeSeconds = Math.ceil(5 + (2 * (startedMs - sampledMs) * (count / sample)) / 1_000);
    await inParallel(count, 256, async (at) => {
      const elapsedSeconds = Math.round((performance.now() - startedMs) / 1_000);
      const id = BigInt(1_000_000 + at);
      await client.grant(id, Math.max(2, lifeSeconds - elapsedSeconds));
      if (at % 20 === 0) await client.put(`many/${at}`, id);
    });
    const granted = (await client.leases()).length;
    const endMs = Math.max(0, startedMs + lifeSeconds * 1_000 - performance.now());
    let puts = 0;
    let over = false;
    const load = inParallel(4, 4, async (at) => {
      while (!over) {
        await client.put(`load/${at}`);
        puts++;
        await rest();
      }
    });
    await new Promise((resolve) => setTimeout(resolve, endMs));
    const before = puts;
    await until(async () => (await client.leases()).length < granted - count * 0.999);
    const after = puts;
    over = true;
    await load;
    await until(async () => (await client.count("many/")) === 0);
    expect(after).toBeGreaterThan(before);
    const metrics = (await httpGet(cluster.members[0]!.url("/metrics"))).body;
    const expired = Number(/^etcd_debugging_server_lease_expired_total (\d+)$/m.exec(metrics)?.[1]);
    expect(expired).toBeGreaterThanOrEqual(count);
  });
});

describe.skipIf(missing !== undefined)(title("three members"), () => {
  let clients: RawClient[];

  const cluster = forAllTests(() => start(3), "destroy");
  beforeAll(async () => {
    clients = await Promise.all(cluster.endpoints.map((endpoint) => RawClient.connect(endpoint)));
  });
  afterAll(() => {
    for (const client of clients ?? []) client.close();
  });

  async function leaderAt(among: readonly RawClient[]): Promise<number> {
    for (const client of among) {
      const { header, leader } = await client.status();
      if (header?.memberId === leader) return clients.indexOf(client);
    }
    return -1;
  }

  test("every member can grant, renew, show and revoke leases", async () => {
    for (const [at, client] of clients.entries()) {
      const id = BigInt(10 + at);
      await client.grant(id, 600);
      await client.put(`by ${at}`, id);
      for (const other of clients) {
        expect(await other.keepAlive([id])).toEqual([600n]);
        const times = await other.timeToLive(id);
        expect(times.keys.map(String)).toEqual([`by ${at}`]);
        expect(times.TTL).toBeGreaterThan(300n);
        expect(times.TTL).toBeLessThan(600n);
        expect(times.header?.memberId).toBe((await other.status()).header?.memberId);
        expect(await other.keepAlive([404n])).toEqual([0n]);
        expect((await other.timeToLive(404n)).TTL).toBe(-1n);
      }
      await clients[(at + 1) % 3]!.revoke(id);
      expect(await client.count(`by ${at}`)).toBe(0);
    }
  });

  test("many keep-alives at a follower reach the leader, in order", async () => {
    const follower = clients[((await leaderAt(clients)) + 1) % 3]!;
    const ids = Array.from({ length: 300 }, (_, at) => BigInt(2_000 + at));
    await inParallel(ids.length, 50, (at) => follower.grant(ids[at]!, 100 + at));
    const answers = await follower.keepAlive(ids);
    expect(answers).toEqual(ids.map((_, at) => BigInt(100 + at)));
    await inParallel(ids.length, 50, (at) => follower.revoke(ids[at]!));
  });

  test("after the death of the leader, leases live on, and keep only the time that was left", async () => {
    const killed = await leaderAt(clients);
    const survivors = clients.filter((_, at) => at !== killed);
    await clients[killed]!.grant(90n, 20);
    await clients[killed]!.put("k", 90n);
    const startedMs = performance.now();
    // Past the first checkpoints.
    await new Promise((resolve) => setTimeout(resolve, 6_000));
    await cluster.members[killed]!.process.kill();
    await until(async () => (await leaderAt(survivors)) >= 0);
    const { TTL, keys } = await survivors[0]!.timeToLive(90n);
    const leftSeconds = 20 - (performance.now() - startedMs) / 1_000;
    expect(keys.map(String)).toEqual(["k"]);
    expect(Number(TTL)).toBeGreaterThanOrEqual(Math.floor(leftSeconds));
    // The first checkpoint was after 4 seconds. The new leader adds an election timeout to the time that was left then.
    expect(Number(TTL)).toBeLessThanOrEqual(18);
    expect(await survivors[1]!.keepAlive([90n])).toEqual([20n]);
    const { plan } = cluster.members[killed]!;
    cluster.restart(killed);
    await cluster.healthy(killed);
    clients[killed]!.close();
    clients[killed] = await RawClient.connect(`127.0.0.1:${plan.clientPort}`);
    expect((await clients[killed]!.timeToLive(90n)).keys.map(String)).toEqual(["k"]);
  });
});
