/** Services on a real etcd: the keys that others read, changes as they happen, and entries that survive trouble. */
import { afterAll, beforeEach, describe, expect, test } from "vitest";
import { connect, GrpcCode, type QuorateClient } from "../../../src/client/index.js";
import {
  type RegisterOptions,
  type ServiceInstance,
  Services,
  type ServicesOptions,
} from "../../../src/client/recipes/index.js";
import { servicesPrefix } from "../../../src/fleet/rules/instances.js";
import { forAllTests } from "../../support/vitest/fixtures.js";
import { startProxy } from "../breaking-proxy.js";
import { etcdVersion, startEtcd } from "../real-etcd.js";

const reason = etcdVersion === undefined ? " (skipped: no etcd here)" : "";
const address = "10.0.0.7:8080";

describe("names and addresses are checked before anything is written", () => {
  // Nothing listens there, so a call would fail in another way.
  const client = connect({ endpoints: ["127.0.0.1:1"] });
  const services = new Services(client);
  afterAll(() => client.close());

  test.each([
    ["10.0.0.7", "the port is missing, write host:port"],
    ["shop:", "the port must be a number from 1 to 65535"],
    ["shop:http", "the port must be a number from 1 to 65535"],
    ["shop:0", "the port must be a number from 1 to 65535"],
    ["shop:65536", "the port must be a number from 1 to 65535"],
    [":8080", "the host is missing: name one that clients can reach"],
    ["0.0.0.0:80", "this is no host that clients can reach, but every address of a machine"],
    ["[::]:80", "this is no host that clients can reach, but every address of a machine"],
    ["fe80::1", "write an IPv6 address with brackets and a port, as in [fe80::1]:8080"],
    ["fe80::1:80", "write an IPv6 address with brackets and a port, as in [fe80::1:80]:8080"],
    ["[10.0.0.7]:80", "the host is neither an IP address nor a host name"],
    ["10.0.0.256:80", "the host is neither an IP address nor a host name"],
    ["my shop:80", "the host is neither an IP address nor a host name"],
    ["http://shop:80", "write host:port, with an IPv6 address in brackets"],
  ])("address %j: %s", async (text, why) => {
    const refused = { name: "RecipeError", reason: "bad-address", message: `address "${text}": ${why}` };
    await expect(services.register("shop", text)).rejects.toMatchObject(refused);
  });

  test.each(["", "my shop", "-shop", "shop.", "a/b", "x".repeat(64)])("name %j", async (name) => {
    const refused = { name: "RecipeError", reason: "bad-name" };
    await expect(services.register(name, address)).rejects.toMatchObject(refused);
    await expect(services.resolve(name)).rejects.toMatchObject(refused);
  });

  test("formats and the domain", () => {
    expect(() => new Services(client, { formats: [] })).toThrow(
      "at least one format of grpc, dns, registrator",
    );
    expect(() => new Services(client, { formats: ["toString" as "dns"] })).toThrow('no format "toString"');
    expect(() => new Services(client, { domain: ".local" })).toThrow('".local" is not a DNS name');
  });
});

describe.skipIf(etcdVersion === undefined)(`services${reason}`, () => {
  let name: string;
  let count = 0;

  const etcd = forAllTests(startEtcd, "stop");
  const client = forAllTests(() => connect({ endpoints: [etcd.endpoint] }), "close");
  beforeEach(() => {
    name = `shop${count++}`;
  });

  /** The keys that readers get. */
  const stored = async (): Promise<Record<string, string>> => {
    const { kvs } = await client.kv.get("\0", { rangeEnd: "\0" });
    const pairs = kvs.map(({ key, value }) => [Buffer.from(key).toString(), Buffer.from(value).toString()]);
    return Object.fromEntries(
      pairs.filter(([key]) => key!.includes(name) && !key!.startsWith(servicesPrefix)),
    );
  };
  const addresses = (instances: readonly ServiceInstance[]): string[] =>
    instances.map((each) => each.address);

  /** Registers, and collects the reports. `reported(n)` resolves with the n-th one. */
  async function registerWatched(from: QuorateClient, options: RegisterOptions = {}) {
    const reports: (string | undefined)[] = [];
    const waiting = new Map<number, () => void>();
    const onChange = (problem: Error | undefined): void => {
      reports.push(problem?.message);
      waiting.get(reports.length)?.();
    };
    const entry = await new Services(from).register(name, address, { ...options, onChange });
    const reported = async (position: number): Promise<string | undefined> => {
      if (reports.length < position) await new Promise<void>((resolve) => waiting.set(position, resolve));
      return reports[position - 1];
    };
    return { entry, reported };
  }

  test("an entry has the keys and values of each chosen format, and is gone after close", async () => {
    const services = new Services(client, {
      formats: ["grpc", "dns", "registrator"],
      domain: "example.org",
      dnsPrefix: "/names",
    });
    const entry = await services.register(name, address, { metadata: { zone: "a" }, weight: 20 });
    expect(await stored()).toEqual({
      [`${name}/${address}`]: '{"Op":0,"Addr":"10.0.0.7:8080","Metadata":{"zone":"a"}}',
      [`/names/org/example/${name}/10-0-0-7-8080`]: '{"host":"10.0.0.7","port":8080,"weight":20,"ttl":10}',
      [`/services/${name}/${address}`]: address,
    });
    const found = { host: "10.0.0.7", port: 8080, address, weight: 20, metadata: { zone: "a" } };
    expect(await services.resolve(name)).toEqual([found]);
    await entry.close();
    expect(await stored()).toEqual({});
    expect(await services.resolve(name)).toEqual([]);
  });

  test.each([["[fe80::1]:80"], ["web-1.example.org:443"]])(
    "%s is found again in every format",
    async (text) => {
      for (const format of ["grpc", "dns", "registrator"] as const) {
        const services = new Services(client, { formats: [format] });
        await using _ = await services.register(name, text);
        expect(addresses(await services.resolve(name))).toEqual([text]);
      }
    },
  );

  test("entries that others wrote are found, and those that cannot be read are reported and left out", async () => {
    const unreadable: string[] = [];
    const options: ServicesOptions = {
      formats: ["grpc", "dns", "registrator"],
      onUnreadable: (key) => unreadable.push(key),
    };
    const services = new Services(client, options);
    const path = `/skydns/local/skydns/${name}`;
    await client.kv.put(`${name}/x`, '{"Op":0,"Addr":"10.0.0.1:1","Metadata":null}');
    await client.kv.put(path, '{"host":"10.0.0.2","ttl":60}');
    await client.kv.put(`${path}/text`, '{"text":"only a text record"}');
    await client.kv.put(`/services/${name}/host:c1:80`, "10.0.0.3:3");
    await client.kv.put(`${name}/bad`, "no JSON");
    await client.kv.put(`${path}/bad`, '{"host":"10.0.0.9","port":"80"}');
    await client.kv.put(`/services/${name}/bad`, "10.0.0.9");
    expect(addresses(await services.resolve(name))).toEqual(["10.0.0.1:1", "10.0.0.2", "10.0.0.3:3"]);
    expect(unreadable.sort()).toEqual([`/services/${name}/bad`, `${path}/bad`, `${name}/bad`].sort());
  });

  test("the list has every service with its addresses", async () => {
    const services = new Services(client, { formats: ["grpc", "dns"], domain: `${name}.example` });
    await using _a = await services.register(`b.${name}`, address);
    await using _b = await services.register(`b.${name}`, "10.0.0.8:8080");
    await using _c = await services.register(`a.${name}`, address);
    const shown = (await services.list()).map((each) => [each.name, addresses(each.instances)]);
    expect(shown).toEqual([
      [`a.${name}`, [address]],
      [`b.${name}`, [address, "10.0.0.8:8080"]],
    ]);
    const goOnly = new Services(client, { formats: ["grpc"] });
    expect(await goOnly.list()).toEqual([]);
    expect((await goOnly.list(`b.${name}`)).map((each) => each.name)).toEqual([`b.${name}`]);
  });

  test("a watch shows the addresses at its start and after each change, until it is aborted", async () => {
    const services = new Services(client);
    const first = await services.register(name, address);
    const stop = new AbortController();
    const changes = services.watch(name, { signal: stop.signal });
    const next = async (): Promise<string[]> => addresses((await changes.next()).value!);
    expect(await next()).toEqual([address]);
    await using _ = await services.register(name, "10.0.0.8:8080");
    expect(await next()).toEqual([address, "10.0.0.8:8080"]);
    await first.close();
    expect(await next()).toEqual(["10.0.0.8:8080"]);
    const last = expect(changes.next()).rejects.toMatchObject({ code: GrpcCode.Canceled });
    stop.abort();
    await last;
  });

  test("a watch goes on if the history was compacted while its connection was broken", async () => {
    using proxy = await startProxy(etcd.endpoint);
    await using cut = connect({ endpoints: [proxy.endpoint] });
    const changes = new Services(cut).watch(name);
    expect((await changes.next()).value).toEqual([]);
    const next = changes.next();
    proxy.pause();
    await using _ = await new Services(client).register(name, address);
    const { header } = await client.kv.put("other", "");
    await client.kv.compact(header!.revision);
    proxy.resume();
    expect(addresses((await next).value!)).toEqual([address]);
    await changes.return();
  });

  test("an entry is written again after its lease was lost", async () => {
    const { entry, reported } = await registerWatched(client, { ttlSeconds: 2 });
    expect(await reported(1)).toBeUndefined();
    const { leases } = await client.leases.list();
    for (const { ID } of leases) await client.leases.revoke(ID);
    expect(await stored()).toEqual({});
    expect(await reported(2)).toContain("expired or was revoked");
    expect(await reported(3)).toBeUndefined();
    expect(Object.keys(await stored())).toHaveLength(2);
    await entry.close();
  });

  test("an entry disappears with the connection and returns with it", async () => {
    using proxy = await startProxy(etcd.endpoint);
    await using cut = connect({ endpoints: [proxy.endpoint] });
    const { entry, reported } = await registerWatched(cut, { ttlSeconds: 2 });
    const changes = new Services(client).watch(name);
    expect(addresses((await changes.next()).value!)).toEqual([address]);
    proxy.pause();
    expect((await changes.next()).value).toEqual([]);
    expect(await reported(2)).toContain("was not renewed within its TTL");
    proxy.resume();
    expect(addresses((await changes.next()).value!)).toEqual([address]);
    await changes.return();
    await entry.close();
    expect(await stored()).toEqual({});
  });

  test("an entry exists only while its check passes", async () => {
    let health: () => Promise<void> = () => Promise.reject(new Error("not yet"));
    const options = { check: () => health(), checkIntervalMs: 10, checkTimeoutMs: 50 };
    const { entry, reported } = await registerWatched(client, options);
    expect([await reported(1), entry.isAnnounced, await stored()]).toEqual(["not yet", false, {}]);
    health = () => Promise.resolve();
    expect([await reported(2), entry.isAnnounced]).toEqual([undefined, true]);
    expect(Object.keys(await stored())).toHaveLength(2);
    health = () => new Promise(() => {});
    expect(await reported(3)).toBe("the check took longer than 50 ms");
    expect(await stored()).toEqual({});
    await entry.close();
  });

  test.each<[string, (key: string) => Promise<unknown>]>([
    ["deleted", (key) => client.kv.delete(key)],
    ["overwritten", (key) => client.kv.put(key, "something else")],
    ["overwritten, with its lease", (key) => client.kv.put(key, "something else", { ignoreLease: true })],
    [
      "moved to another lease",
      async (key) => {
        const { id } = await client.leases.grant(60);
        await client.kv.put(key, "", { lease: id });
      },
    ],
  ])("an entry that somebody has %s is written again, and the program hears of it", async (_how, disturb) => {
    const { entry, reported } = await registerWatched(client);
    const before = await client.kv.get(`${name}/`, { prefix: true });
    await disturb(`${name}/${address}`);
    expect(await reported(2)).toContain(`${name}/${address}`);
    expect(await reported(3)).toBeUndefined();
    const { kvs } = await client.kv.get(`${name}/`, { prefix: true });
    expect([kvs[0]?.value, kvs[0]?.lease]).toEqual([before.kvs[0]!.value, before.kvs[0]!.lease]);
    await entry.close();
    expect(await stored()).toEqual({});
  });

  test("two programs with the same address do not overwrite each other for ever, and one is enough", async () => {
    const services = new Services(client, { formats: ["grpc"] });
    const both = [await services.register(name, address), await services.register(name, address)];
    // The first takes its entry back, then the second one; after that, both know of each other.
    await using watcher = client.watch(`${name}/`, { prefix: true });
    const versions: bigint[] = [];
    for await (const { events } of watcher) {
      versions.push(...events.map(({ kv }) => kv.version));
      if (versions.length === 2) break;
    }
    for (const entry of both) {
      await entry.close();
      await expect.poll(() => services.resolve(name)).toHaveLength(entry === both[0] ? 1 : 0);
    }
    expect(versions).toEqual([3n, 4n]);
  });

  test("a later entry of the same address survives the end of the earlier one", async () => {
    const services = new Services(client);
    const earlier = await services.register(name, address);
    await using _ = await services.register(name, address);
    await earlier.close();
    expect(addresses(await services.resolve(name))).toEqual([address]);
  });
});
