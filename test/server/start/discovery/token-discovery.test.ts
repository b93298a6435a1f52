/** Members that find each other in another etcd cluster. If these fail, members form other clusters than the operator wants. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { silentLogger } from "../../../../src/base/logger.js";
import type {
  DiscoveryService,
  StoredPair,
} from "../../../../src/server/start/discovery/discovery-service.js";
import { joinDiscovery } from "../../../../src/server/start/discovery/token-discovery.js";

const sizeKey = "/_etcd/registry/t/_config/size";

/** The service as one member sees it. */
class Registry implements DiscoveryService {
  readonly pairs = new Map<string, StoredPair>();
  /** This many calls fail first. */
  failures = 0;

  constructor(size: string | undefined) {
    if (size !== undefined) void this.put(sizeKey, size);
  }

  async list(prefix: string) {
    this.failOrGoOn();
    const pairs = [...this.pairs.values()].filter(({ key }) => key.startsWith(prefix));
    return pairs.sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  async put(key: string, value: string) {
    this.failOrGoOn();
    const createRevision = this.pairs.get(key)?.createRevision ?? BigInt(this.pairs.size);
    this.pairs.set(key, { key, value, createRevision });
  }

  close(): void {}

  private failOrGoOn(): void {
    if (this.failures-- > 0) throw new Error("no answer");
  }
}

function join(registry: Registry, id: number, pauses: number[] = []): Promise<string> {
  const own = { token: "t", memberId: BigInt(id), urls: `m${id}=http://h${id}:1` };
  return joinDiscovery(own, registry, silentLogger, async (ms) => {
    pauses.push(ms);
    await nextTurn();
  });
}

test("the first members form the cluster, in the order in which they registered", async () => {
  const registry = new Registry("3");
  const early = [join(registry, 0xff), join(registry, 2)];
  await registry.put("/_etcd/registry/t/members/bad", "no URL");
  const cluster = "m255=http://h255:1,m2=http://h2:1,m3=http://h3:1";
  expect(await join(registry, 3)).toBe(cluster);
  expect(await Promise.all(early)).toEqual([cluster, cluster]);
  await expect(join(registry, 4)).rejects.toThrow("discovery: cluster is full");
  // One that crashed before it had a log asks again.
  expect(await join(registry, 2)).toBe(cluster);
  expect(registry.pairs.has("/_etcd/registry/t/members/ff")).toBe(true);
});

test.each([
  [undefined, "discovery: size key not found"],
  ["0", "discovery: size key is bad"],
  ["three", "discovery: size key is bad"],
])("without a valid number of members (%s) there is no cluster", async (size, reason) => {
  await expect(join(new Registry(size), 1)).rejects.toThrow(reason);
});

test("a service that does not answer is asked again, with growing pauses", async () => {
  const registry = new Registry("1");
  registry.failures = 3;
  const pauses: number[] = [];
  expect(await join(registry, 1, pauses)).toBe("m1=http://h1:1");
  expect(pauses).toEqual([2_000, 4_000, 8_000]);
});
