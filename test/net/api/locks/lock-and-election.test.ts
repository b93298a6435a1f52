/** The Lock and Election services on real members. If etcd is installed, it must pass the same tests. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import * as elections from "../../../../src/gen/election.js";
import * as locks from "../../../../src/gen/lock.js";
import { RawClient, until } from "../../../support/clients/raw-client.js";
import { ProcessCluster } from "../../../support/processes/process-cluster.js";
import { ourBinary, type ServerBinary } from "../../../support/processes/server-binary.js";
import { pinnedEtcdBinary } from "../../../support/tools/go-tools.js";
import { forAllTests } from "../../../support/vitest/fixtures.js";

const unknown = 2;

class Recipes {
  constructor(readonly client: RawClient) {}

  lock(name: string, lease: bigint, timeoutMs = 20_000): Promise<locks.LockResponse> {
    const request = { name: Buffer.from(name), lease };
    const path = "/v3lockpb.Lock/Lock";
    return this.client.call(path, locks.LockRequest, locks.LockResponse, request, timeoutMs);
  }

  unlock(key: Uint8Array): Promise<locks.UnlockResponse> {
    const path = "/v3lockpb.Lock/Unlock";
    return this.client.call(path, locks.UnlockRequest, locks.UnlockResponse, { key });
  }

  campaign(name: string, lease: bigint, value: string): Promise<elections.CampaignResponse> {
    const request = { name: Buffer.from(name), lease, value: Buffer.from(value) };
    return this.election("Campaign", elections.CampaignRequest, elections.CampaignResponse, request);
  }

  proclaim(leader: elections.LeaderKey | undefined, value: string): Promise<elections.ProclaimResponse> {
    const request = { leader, value: Buffer.from(value) };
    return this.election("Proclaim", elections.ProclaimRequest, elections.ProclaimResponse, request);
  }

  resign(leader: elections.LeaderKey | undefined): Promise<elections.ResignResponse> {
    return this.election("Resign", elections.ResignRequest, elections.ResignResponse, { leader });
  }

  leader(name: string): Promise<elections.LeaderResponse> {
    const request = { name: Buffer.from(name) };
    return this.election("Leader", elections.LeaderRequest, elections.LeaderResponse, request);
  }

  /** Observes an election. `seen` holds the values that have arrived so far. */
  observe(name: string): { readonly seen: string[]; stop(): void } {
    const seen: string[] = [];
    const stream = this.client.openStream(
      "/v3electionpb.Election/Observe",
      {},
      {
        onMessage: (bytes) => {
          const { header, kv } = elections.LeaderResponse.decode(bytes);
          expect(header?.revision).toBeGreaterThanOrEqual(kv!.modRevision);
          seen.push(String(kv?.value));
        },
        onDrain: () => {},
        onEnd: () => {},
      },
    );
    stream.write(elections.LeaderRequest.encode({ name: Buffer.from(name) }).finish());
    stream.end();
    return { seen, stop: () => stream.cancel() };
  }

  private election<Request, Response>(
    method: "Campaign" | "Proclaim" | "Leader" | "Resign",
    request: Parameters<typeof RawClient.prototype.call<Request, Response>>[1],
    response: Parameters<typeof RawClient.prototype.call<Request, Response>>[2],
    message: Request,
  ): Promise<Response> {
    return this.client.call(`/v3electionpb.Election/${method}`, request, response, message);
  }
}

const ours = ourBinary();
const etcd = await pinnedEtcdBinary();
const targets: readonly (readonly [name: string, binary: ServerBinary | undefined, members: number])[] = [
  ["three members", "missing" in ours ? undefined : ours, 3],
  ["etcd", "missing" in etcd ? undefined : etcd, 1],
];

describe.each(targets)("on %s", (name, binary, count) => {
  describe.skipIf(binary === undefined)(binary === undefined ? "skipped: it is not there" : name, () => {
    let recipes: Recipes[];
    let nextLease = 100n;

    const cluster = forAllTests(() => ProcessCluster.start(binary!, { count }), "destroy");
    beforeAll(async () => {
      const clients = await Promise.all(cluster.endpoints.map((endpoint) => RawClient.connect(endpoint)));
      recipes = clients.map((client) => new Recipes(client));
    });
    afterAll(() => {
      for (const { client } of recipes ?? []) client.close();
    });

    /** Any member can serve any call, and each test calls all members. */
    function at(index: number): Recipes {
      return recipes[index % recipes.length]!;
    }

    async function lease(): Promise<bigint> {
      const id = nextLease++;
      await at(Number(id)).client.grant(id, 300);
      return id;
    }

    /** Resolves when the queue has this length. */
    async function queued(prefix: string, length: number): Promise<void> {
      await until(async () => (await at(0).client.count(prefix)) === length);
    }

    test("one client at a time holds a lock, in the order of arrival, and its key names the lease", async () => {
      const leases = [await lease(), await lease(), await lease()];
      const held: bigint[] = [];
      const first = await at(0).lock("row", leases[0]!);
      expect(String(first.key)).toBe(`row/${leases[0]!.toString(16)}`);
      const waiting: Promise<void>[] = [];
      for (const [place, id] of leases.slice(1).entries()) {
        waiting.push(
          at(place + 1)
            .lock("row", id)
            .then(async ({ key }) => {
              held.push(id);
              await at(place).unlock(key);
            }),
        );
        await queued("row/", place + 2);
      }
      expect(held).toEqual([]);
      await at(2).unlock(first.key);
      await Promise.all(waiting);
      expect(held).toEqual(leases.slice(1));
    });

    test("the holder of a lock can lock it again at once, and keeps its place", async () => {
      const id = await lease();
      const first = await at(0).lock("again", id);
      const second = await at(1).lock("again", id);
      expect(second.key).toEqual(first.key);
      expect(await at(0).client.count("again/")).toBe(1);
    });

    test("a waiting call whose lease ends gets an error and not the lock", async () => {
      const [holder, loser] = [await lease(), await lease()];
      const held = await at(0).lock("lost", holder);
      const waiting = at(1)
        .lock("lost", loser)
        .catch((error: unknown) => error);
      await queued("lost/", 2);
      await at(2).client.revoke(loser);
      await at(0).unlock(held.key);
      expect(await waiting).toMatchObject({ code: unknown, message: "mutex: session is expired" });
      expect(await at(0).client.count("lost/")).toBe(0);
    });

    test("when the lease of the holder ends, the next client in the queue gets the lock", async () => {
      const [holder, next] = [await lease(), await lease()];
      await at(0).lock("inherit", holder);
      const waiting = at(1).lock("inherit", next);
      await queued("inherit/", 2);
      await at(0).client.revoke(holder);
      expect(String((await waiting).key)).toBe(`inherit/${next.toString(16)}`);
    });

    test("a client that stops waiting loses its place in the queue", async () => {
      const [holder, impatient, next] = [await lease(), await lease(), await lease()];
      const held = await at(0).lock("patience", holder);
      const gaveUp = at(1)
        .lock("patience", impatient, 1_000)
        .catch((error: { code: number }) => error.code);
      await queued("patience/", 2);
      const waiting = at(2).lock("patience", next);
      await queued("patience/", 3);
      // DeadlineExceeded. etcd sometimes returns Canceled, if its internal call is cancelled first.
      expect(name === "etcd" ? [1, 4] : [4]).toContain(await gaveUp);
      await queued("patience/", 2);
      await at(0).unlock(held.key);
      expect(String((await waiting).key)).toBe(`patience/${next.toString(16)}`);
    });

    test("a lock without a lease gets one; an unknown lease and an empty key are refused", async () => {
      const { key } = await at(0).lock("none", 0n);
      expect(String(key)).toMatch(/^none\/[0-9a-f]+$/);
      const made = BigInt(`0x${String(key).slice("none/".length)}`);
      expect((await at(1).client.timeToLive(made)).grantedTTL).toBe(60n);
      await expect(at(0).lock("none", 9_999n)).rejects.toMatchObject({
        code: unknown,
        message: "etcdserver: requested lease not found",
      });
      await expect(at(0).unlock(new Uint8Array())).rejects.toMatchObject({
        message: "etcdserver: key is not provided",
      });
    });

    test("the first candidate leads until it resigns, then the next one; observers see every value", async () => {
      await expect(at(0).leader("e")).rejects.toMatchObject({
        code: unknown,
        message: "election: no leader",
      });
      const observer = at(0).observe("e");
      const [one, two] = [await lease(), await lease()];
      const first = await at(0).campaign("e", one, "first");
      expect(first.leader).toMatchObject({ lease: one, rev: first.header?.revision });
      const waiting = at(1).campaign("e", two, "second");
      await queued("e/", 2);
      expect(String((await at(2).leader("e")).kv?.value)).toBe("first");
      await until(async () => observer.seen.length === 1);
      await at(1).proclaim(first.leader, "first again");
      expect(String((await at(2).leader("e")).kv?.value)).toBe("first again");
      await until(async () => observer.seen.length === 2);
      await at(2).resign(first.leader);
      const second = await waiting;
      expect(second.leader?.rev).toBe(first.leader!.rev + 1n);
      await until(async () => observer.seen.length === 3);
      expect(observer.seen).toEqual(["first", "first again", "second"]);
      await expect(at(0).proclaim(first.leader, "no more")).rejects.toMatchObject({
        code: unknown,
        message: "election: not leader",
      });
      expect((await at(0).resign(first.leader)).header).toBeDefined();
      expect(String((await at(0).leader("e")).kv?.value)).toBe("second");
      observer.stop();
    });

    test("a leader that campaigns again with another value proclaims that value", async () => {
      const id = await lease();
      const first = await at(0).campaign("twice", id, "one");
      const second = await at(1).campaign("twice", id, "two");
      expect(second.leader).toEqual(first.leader);
      expect(String((await at(2).leader("twice")).kv?.value)).toBe("two");
    });

    test("a leader whose lease ends is no longer the leader", async () => {
      const [one, two] = [await lease(), await lease()];
      const first = await at(0).campaign("end", one, "first");
      const waiting = at(1).campaign("end", two, "second");
      await queued("end/", 2);
      await at(2).client.revoke(one);
      expect((await waiting).leader?.lease).toBe(two);
      await expect(at(0).proclaim(first.leader, "x")).rejects.toMatchObject({
        message: "election: not leader",
      });
    });

    test("a request without the field leader is refused", async () => {
      const refusal = { code: unknown, message: '"leader" field must be provided' };
      await expect(at(0).proclaim(undefined, "x")).rejects.toMatchObject(refusal);
      await expect(at(0).resign(undefined)).rejects.toMatchObject(refusal);
    });

    // In etcd such a candidate goes on waiting, and is later reported as the leader.
    test.skipIf(name === "etcd")("a candidate whose lease ends gets an error at once", async () => {
      const [one, two] = [await lease(), await lease()];
      await at(0).campaign("out", one, "first");
      const waiting = at(1)
        .campaign("out", two, "second")
        .catch((error: unknown) => error);
      await queued("out/", 2);
      await at(2).client.revoke(two);
      expect(await waiting).toMatchObject({ code: unknown, message: "election: not leader" });
    });
  });
});
