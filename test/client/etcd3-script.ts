/**
 * A program that makes each call of `quorate/etcd3`, in each way, and writes down what it gets. It runs with npm's `etcd3` too, and
 * both must write the same.
 */
import { once } from "node:events";
import * as original from "etcd3";
import * as ours from "../../src/client/etcd3/index.js";
import { connect } from "../../src/client/index.js";
import { deferred } from "../support/cleanup.js";

export const packages: Readonly<Record<"original" | "ours", typeof ours>> = {
  original: original as unknown as typeof ours,
  ours,
};

type Step = (tools: {
  readonly client: ours.Etcd3;
  readonly module: typeof ours;
  /** Of another program. */
  readonly other: ReturnType<typeof connect>;
}) => unknown;

const errorKinds = Object.keys(ours).filter((name) => name.endsWith("Error")) as (keyof typeof ours)[];

const steps: Readonly<Record<string, Step>> = {
  "put a text": ({ client }) => client.put("a/1").value("one"),
  "put a number": ({ client }) => client.put("a/2").value(2),
  "put bytes": ({ client }) =>
    client
      .put(Buffer.from("a/3"))
      .value(Buffer.from([0xff, 0]))
      .exec(),
  "put nothing": ({ client }) => client.put("a/4"),
  "put JSON": ({ client }) => client.put("b").value('{"x":[1]}'),
  "put without a key": ({ client }) => client.put("").value("x"),
  "put with an unknown lease": ({ client }) => client.put("a/5").value("x").lease("12345"),
  "a lease that is a number": ({ client }) => client.put("a/5").value("x").lease(0),
  get: ({ client }) => client.get("a/1"),
  "get nothing": ({ client }) => client.get("none"),
  string: ({ client }) => client.get("a/1").string(),
  "string in hex": ({ client }) => client.get("a/1").string("hex"),
  "string of nothing": ({ client }) => client.get("none").string(),
  buffer: ({ client }) => client.get("a/3").buffer(),
  "buffer of nothing": ({ client }) => client.get("none").buffer(),
  json: ({ client }) => client.get("b").json(),
  "json of a text": ({ client }) => client.get("a/1").json(),
  "json of nothing": ({ client }) => client.get("none").json(),
  number: ({ client }) => client.get("a/2").number(),
  "number of a text": ({ client }) => client.get("a/1").number(),
  "number of nothing": ({ client }) => client.get("none").number(),
  exists: ({ client }) => client.get("a/4").exists(),
  "does not exist": ({ client }) => client.get("none").exists(),
  "exec of one": ({ client }) => client.get("a/1").exec(),
  "exec of nothing": ({ client }) => client.get("none").exec(),
  "get without a key": ({ client }) => client.get(""),
  "catch of a call": ({ client }) => client.get("").catch(() => "caught"),
  "all values": ({ client }) => client.getAll(),
  strings: ({ client }) => client.getAll().prefix("a/").strings(),
  "strings in hex": ({ client }) => client.getAll().prefix("a/").strings("hex"),
  numbers: ({ client }) => client.getAll().prefix("a/").numbers(),
  buffers: ({ client }) => client.getAll().prefix("a/").buffers(),
  "json of many": ({ client }) => client.getAll().prefix("b").json(),
  "json of texts": ({ client }) => client.getAll().prefix("a/").json(),
  keys: ({ client }) => client.getAll().prefix("a/").keys(),
  "keys as bytes": ({ client }) => client.getAll().prefix("a/").keyBuffers(),
  count: ({ client }) => client.getAll().prefix("a/").limit(1).count(),
  "exec of many": ({ client }) => client.getAll().prefix("a/").limit(2).exec(),
  "no limit": ({ client }) => client.getAll().limit(Infinity).keys(),
  "sort by key": ({ client }) => client.getAll().sort("Key", "Descend").keys(),
  "sort by value": ({ client }) => client.getAll().sort("Value", "Ascend").keys(),
  "sort by version": ({ client }) => client.getAll().sort("Version", "None").keys(),
  "sort by creation": ({ client }) => client.getAll().sort("Create", "Descend").limit(1).keys(),
  "sort by change": ({ client }) => client.getAll().sort("Mod", "Descend").limit(1).keys(),
  "sort by nonsense": ({ client }) => client.getAll().sort("Size" as "Key", "Descend"),
  "sort in no order": ({ client }) => client.getAll().sort("Key", "Up" as "Descend"),
  "get at a revision": async ({ client }) => {
    const { header } = await client.put("r").value("1");
    await client.put("r").value("2");
    const { revision } = header;
    return [
      await client.get("r").revision(revision),
      await client.getAll().prefix("r").revision(Number(revision)),
      await client.getAll().prefix("r").minModRevision(revision).maxModRevision(revision).keys(),
      await client.getAll().maxCreateRevision(revision).serializable(true).keys(),
      await client.delete().key("r").getPrevious(),
    ];
  },
  "get a future revision": ({ client }) => client.get("a/1").revision(1_000_000),
  "ranges of keys": async ({ client, module: { Range } }) => {
    const space = client.namespace("range/");
    for (const key of ["a", "b", "c", "d", "e", "f"]) await space.put(key).value("");
    await client.put("rangf").value("behind it");
    return [
      await space.getAll().inRange({ start: "b", end: "d" }).keys(),
      await space.getAll().inRange({ prefix: "c" }).keys(),
      await space.delete().range(new Range("a", "c")),
      await client.delete().inRange("range/c"),
      await space.delete().range(new Range("e", "\0")),
      await space.delete().range(Range.prefix("")).getPrevious(),
      await client.delete().key("rangf"),
    ];
  },
  "delete a key": ({ client }) => client.delete().key("a/4"),
  "delete a missing key": ({ client }) => client.delete().key("a/4").exec(),
  "delete a prefix": ({ client }) => client.delete().prefix("a/"),
  "delete all": ({ client }) => client.delete().all(),

  "a namespace": async ({ client }) => {
    const space = client.namespace("app/").namespace("x/");
    await space.put("k").value("v");
    await client.put("app/y").value("hidden");
    return [
      await space.get("k"),
      await space.get("k").exec(),
      await space.getAll(),
      await space.getAll().exec(),
      await client.getAll().keys(),
      await space.delete().all(),
      await client.getAll().keys(),
    ];
  },

  "a lease and its keys": async ({ client }) => {
    const lease = client.lease(100);
    const id = await lease.grant();
    const put = await lease.put("leased").value("v");
    const { kvs } = await client.get("leased").exec();
    const isSame = kvs[0]!.lease === id;
    const before = lease.revoked();
    const end = await lease.revoke();
    return [
      typeof id,
      put,
      isSame,
      before,
      end,
      lease.revoked(),
      await client.get("leased"),
      await lease.revoke(),
    ];
  },
  "a renewal": async ({ client }) => {
    const lease = client.lease(3);
    const [{ ID, TTL, header }] = (await once(lease, "keepaliveSucceeded")) as [
      { ID: string; TTL: string; header: object },
    ];
    const isOwn = ID === (await lease.grant());
    await lease.revoke();
    return [isOwn, TTL, header];
  },
  "a lease of no time": ({ client }) => client.lease(0),
  "a lease without a time": ({ client }) => client.lease(Number.NaN),
  "a lease of a broken second": async ({ client }) => {
    const lease = client.lease(100.5, { autoKeepAlive: false });
    return typeof (await lease.grant());
  },
  "a lease that is not renewed": async ({ client, other }) => {
    const lease = client.lease(1, { autoKeepAlive: false });
    await lease.put("short").value("v");
    for await (const { events } of other.watch("short", { without: "put" })) return events.length;
    return undefined;
  },
  "a released lease": async ({ client, other }) => {
    const lease = client.lease(1);
    await lease.put("released").value("v");
    lease.release();
    for await (const { events } of other.watch("released", { without: "put" }))
      return [events.length, lease.revoked()];
    return undefined;
  },
  "a lease that cannot be granted": async ({ client }) => {
    const lease = client.lease(10_000_000_000);
    const lost = once(lease, "lost");
    const failure = lease
      .put("never")
      .value("v")
      .catch((error: unknown) => error);
    const [reason] = await lost;
    return [
      reason,
      await failure,
      await lease.grant().catch((error: unknown) => error),
      await lease.revoke(),
    ];
  },
  "a lease that somebody revoked": async ({ client, other }) => {
    const lease = client.lease(100, { autoKeepAlive: false });
    const id = await lease.grant();
    await other.leases.revoke(BigInt(id));
    const lost = once(lease, "lost");
    const failure = await lease
      .put("never")
      .value("v")
      .catch((error: unknown) => error);
    return [failure, await lost, lease.revoked(), await lease.revoke()];
  },

  "a lock": async ({ client }) => {
    const lock = client.lock("lock").ttl(10);
    const before = await lock.leaseId();
    const isSame = (await lock.acquire()) === lock;
    const value = await client.get("lock");
    const taken = await client
      .lock("lock")
      .acquire()
      .catch((error: unknown) => error);
    return [
      before,
      isSame,
      value,
      taken,
      typeof (await lock.leaseId()),
      await lock.release(),
      await client.get("lock"),
    ];
  },
  "a lock that is not there": ({ client }) => client.lock("lock").release(),
  "a release after a refusal": async ({ client }) => {
    const held = await client.lock("lock").acquire();
    const lock = client.lock("lock");
    await lock.acquire().catch(() => {});
    const end = await lock.release();
    await held.release();
    return [end];
  },
  "a late time for a lock": async ({ client }) => {
    const lock = await client.lock("lock").acquire();
    await using _lock = deferred(() => lock.release());
    return lock.ttl(5);
  },
  "work with a lock": ({ client }) => client.lock("lock").do(() => "done"),
  "work that fails": async ({ client }) => {
    const failure = await client
      .lock("lock")
      .do(() => Promise.reject(new RangeError("own")))
      .catch((error: unknown) => error);
    return [failure, await client.get("lock")];
  },
  "work without the lock": ({ client }) =>
    client.lock("lock").do(() => client.lock("lock").do(() => "never")),

  "a watch": async ({ client }) => {
    const watcher = await client.watch().key("w").create();
    const seen: unknown[] = [];
    watcher.on("put", (kv, previous) => seen.push("put", kv, previous));
    const gone = once(watcher, "delete");
    await client.put("w").value("1");
    await client.delete().key("w");
    seen.push("delete", await gone);
    return [seen, await watcher.cancel()];
  },
  "a watch with the previous value, in a namespace": async ({ client }) => {
    const space = client.namespace("n/");
    await space.put("w1").value("1");
    const watcher = await space.watch().prefix("w").withPreviousKV().only("put").create();
    watcher.on("delete", () => watcher.emit("error", new Error("not asked for")));
    await space.delete().key("w1");
    const first = once(watcher, "put");
    await space.put("w1").value("2");
    const seen = [await first];
    const second = once(watcher, "put");
    await space.put("w1").value("3");
    seen.push(await second);
    await watcher.cancel();
    return seen;
  },
  "a watch from an old revision": async ({ client }) => {
    const { header } = await client.put("old").value("1");
    await client.put("old").value("2");
    const watcher = await client.watch().key("old").startRevision(header.revision).create();
    const first = await once(watcher, "put");
    await watcher.cancel();
    return first;
  },
  "a watch of compacted history": async ({ client, other }) => {
    const { header } = await client.put("old").value("1");
    await client.put("old").value("2");
    await other.kv.compact(BigInt(header.revision) + 1n);
    const watcher = await client.watch().key("old").startRevision("1").create();
    return await once(watcher, "error").then(
      () => "an error without a listener",
      (error: unknown) => error instanceof Error,
    );
  },
  "a call after the end": async ({ client }) => {
    client.close();
    return client.get("k").then(
      () => "an answer",
      () => "an error",
    );
  },
};

/** Numbers of the store depend on what happened before, and ids on chance. */
function plain(value: unknown, module: typeof ours, base: bigint, name = ""): unknown {
  if (Buffer.isBuffer(value)) return `bytes ${value.toString("latin1")}`;
  if (value instanceof Error) {
    const isKnown = (kind: keyof typeof ours): boolean =>
      module[kind] !== undefined && value instanceof (module[kind] as ErrorConstructor);
    const kinds = errorKinds.filter(isKnown);
    // The texts of servers come with and without a code before them.
    const isOfServer = kinds.length > 0 && kinds[0] !== "EtcdLockFailedError";
    // Enumerations of `etcd3` have their numbers as names too.
    return { kinds, text: isOfServer ? "" : value.message.replaceAll(/"\d" /g, "") };
  }
  if (Array.isArray(value)) return value.map((item) => plain(item, module, base));
  if (typeof value === "object" && value !== null) {
    return Object.fromEntries(
      Object.entries(value).map(([key, item]) => [key, plain(item, module, base, key)]),
    );
  }
  if (/^lease$|_id$|_term$/.test(name)) return value === "0" ? "0" : typeof value;
  return name.endsWith("revision") && value !== "0" ? String(BigInt(value as string) - base) : value;
}

export const stepNames = Object.keys(steps);

/** Runs the steps, and returns by their names what they gave. */
export async function run(
  endpoint: string,
  module: typeof ours,
  names = stepNames,
): Promise<Record<string, unknown>> {
  const client = new module.Etcd3({ hosts: endpoint });
  await using other = connect({ endpoints: [endpoint] });
  await other.kv.delete("", { prefix: true });
  const { header } = await other.kv.put("base", "");
  await other.kv.delete("base");
  const results: Record<string, unknown> = {};
  for (const name of names) {
    const step = steps[name]!;
    let result: unknown;
    try {
      // An error can be thrown at once, or come with the answer.
      const answer = step({ client, module, other });
      result = { answer: await answer };
    } catch (error) {
      result = { error };
    }
    results[name] = plain(result, module, header!.revision);
  }
  return results;
}
