/** Programs written for npm's `etcd3` run with that package and with `quorate/etcd3`, and must do the same. */
import { once } from "node:events";
import * as original from "etcd3";
import { beforeEach, describe, expect, test } from "vitest";
import * as ours from "../../src/client/etcd3/index.js";
import { startServer } from "../../src/embedded/testing.js";
import { forAllTests } from "../support/vitest/fixtures.js";
import { packages, run } from "./etcd3-script.js";

const server = forAllTests(startServer, "stop");
beforeEach(() => server.reset());

const both = [
  {
    name: "etcd3",
    Etcd3: original.Etcd3 as unknown as typeof ours.Etcd3,
    LockFailed: original.EtcdLockFailedError,
  },
  { name: "quorate/etcd3", Etcd3: ours.Etcd3, LockFailed: ours.EtcdLockFailedError },
];

describe.each(both)("with $name", ({ Etcd3, LockFailed }) => {
  let client: ours.Etcd3;
  beforeEach(() => {
    client = new Etcd3({ hosts: server.endpoint });
    return () => client.close();
  });

  test("the quickstart of its page", async () => {
    await client.put("foo").value("bar");
    expect(await client.get("foo").string()).toBe("bar");
    expect(await client.getAll().prefix("f").keys()).toEqual(["foo"]);
    await client.delete().all();
    expect(await client.get("foo")).toBeNull();
  });

  test("values of each kind, one and many", async () => {
    await client.put("n/a").value(7);
    await client.put("n/b").value('{"x":1}');
    expect([await client.get("n/a").number(), await client.get("n/b").json()]).toEqual([7, { x: 1 }]);
    expect([await client.get("n/c").number(), await client.get("n/c").json()]).toEqual([null, null]);
    expect([await client.get("n/a").exists(), await client.get("n/c").exists()]).toEqual([true, false]);
    expect(await client.getAll().prefix("n/")).toEqual({ "n/a": "7", "n/b": '{"x":1}' });
    expect(await client.getAll().sort("Key", "Descend").limit(1).keys()).toEqual(["n/b"]);
    expect(await client.getAll().count()).toBe(2);
    const { kvs } = await client.get("n/a").exec();
    expect(kvs[0]).toMatchObject({
      key: Buffer.from("n/a"),
      value: Buffer.from("7"),
      version: "1",
      lease: "0",
    });
  });

  test("a lock runs one piece of work at a time", async () => {
    const result = await client.lock("my_resource").do(async () => {
      await expect(client.lock("my_resource").acquire()).rejects.toBeInstanceOf(LockFailed);
      return "done";
    });
    expect(result).toBe("done");
    await client.lock("my_resource").do(() => {});
  });

  test("a watcher tells of each change, in a namespace too", async () => {
    const space = client.namespace("app/");
    const watcher = await space.watch().key("foo").create();
    const put = once(watcher, "put");
    await client.put("app/foo").value("1");
    const [kv] = (await put) as [ours.KeyValue];
    expect([String(kv.key), String(kv.value), kv.version]).toEqual(["foo", "1", "1"]);
    const gone = once(watcher, "delete");
    await space.delete().all();
    await gone;
    // A watcher that is still there when the client closes is no error.
    await client.watch().prefix("app/").create();
    await watcher.cancel();
  });

  test("keys of a lease go with it, and its loss is told", async () => {
    const lease = client.lease(10);
    await lease.put("alive").value("yes");
    expect(await client.get("alive").string()).toBe("yes");
    await lease.revoke();
    expect(await client.get("alive").string()).toBeNull();
    const other = client.lease(1);
    const lost = once(other, "lost");
    await server.client().leases.revoke(BigInt(await other.grant()));
    await lost;
  });
});

test("a program can ask for each error class of `etcd3`", () => {
  const classes = Object.keys(original).filter((name) =>
    /^(?!is|cast|Recoverable).*(Error|Ended)$/.test(name),
  );
  expect(classes).toContain("GRPCAbortedError");
  expect(classes.filter((name) => !(name in ours))).toEqual([]);
});

test("each call gives the same with both packages", async () => {
  const expected = await run(server.endpoint, packages.original);
  await server.reset();
  expect(await run(server.endpoint, packages.ours)).toEqual(expected);
});

test("a lock of one package excludes that of the other", async () => {
  const old = new original.Etcd3({ hosts: server.endpoint });
  const client = new ours.Etcd3({ hosts: server.endpoint });
  const held = await old.lock("both").acquire();
  await expect(client.lock("both").acquire()).rejects.toBeInstanceOf(ours.EtcdLockFailedError);
  await held.release();
  const ownLock = await client.lock("both").acquire();
  await expect(old.lock("both").acquire()).rejects.toBeInstanceOf(original.EtcdLockFailedError);
  await ownLock.release();
  client.close();
  old.close();
});

test("the error classes are classes, which test runners accept and programs can make", async () => {
  const client = new ours.Etcd3({ hosts: server.endpoint });
  await expect(client.put("k").lease(7).exec()).rejects.toThrow(ours.EtcdLeaseInvalidError);
  client.close();
  const closed = await client.get("k").catch((error: unknown) => error);
  expect(closed).toBeInstanceOf(ours.ClientClosedError);
  class Own extends ours.ClientClosedError {}
  expect([closed instanceof Own, closed instanceof ours.GRPCGenericError]).toEqual([false, false]);
  const lookalike = new ours.GRPCCancelledError((closed as Error).message);
  expect(lookalike).not.toBeInstanceOf(ours.ClientClosedError);
  const made = new ours.GRPCUnavailableError("down");
  expect([made instanceof ours.GRPCUnavailableError, made instanceof ours.GRPCGenericError]).toEqual([
    true,
    true,
  ]);
});
