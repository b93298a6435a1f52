/** Live copies of a real etcd. Before 3.4.25 and 3.5.8, its progress notifications can overtake events. */
import { describe, expect, onTestFinished, test } from "vitest";
import { connect } from "../../src/client/index.js";
import { freePorts } from "../support/network/ports.js";
import { forAllTests } from "../support/vitest/fixtures.js";
import { startProxy } from "./breaking-proxy.js";
import { etcdVersion, startEtcd } from "./real-etcd.js";

describe.skipIf(etcdVersion === undefined)("live copies of etcd", () => {
  const etcd = forAllTests(startEtcd, "stop");
  const client = forAllTests(() => connect({ endpoints: [etcd.endpoint] }), "close");

  test("`fresh` means that each earlier write is there, though others write too", async () => {
    await using writer = connect({ endpoints: [etcd.endpoint] });
    await using copy = await client.live("f/", { decode: Number });
    let isOver = false;
    const noise = (async () => {
      while (!isOver) await Promise.all(Array.from({ length: 20 }, () => writer.kv.put("noise", "")));
    })();
    for (let count = 0; count < 200; count++) {
      if (count % 2 === 0) await writer.kv.put("f/a", String(count));
      await copy.fresh();
      expect(copy.get("a")).toBe(count - (count % 2));
    }
    isOver = true;
    await noise;
  });

  test("a copy goes on after a broken connection and a compaction", async () => {
    using proxy = await startProxy(etcd.endpoint);
    await using cut = connect({ endpoints: [proxy.endpoint] });
    await client.kv.put("c/a", "1");
    await client.kv.put("c/b", "1");
    await using copy = await cut.live("c/");
    proxy.cut();
    await client.kv.put("c/a", "2");
    await expect.poll(() => copy.get("a")).toBe("2");
    proxy.pause();
    await client.kv.put("c/a", "3");
    const { header } = await client.kv.delete("c/b");
    await client.kv.compact(header!.revision);
    proxy.resume();
    await expect.poll(() => [...copy]).toEqual([["a", "3"]]);
  });

  test("a copy notices a store in which the same changes were made again, except for one value", async () => {
    // The id of a cluster comes from its peer URLs, and another id would be noticed by itself.
    const url = `http://127.0.0.1:${(await freePorts(1))[0]}`;
    const peerFlags = [
      `--listen-peer-urls=${url}`,
      `--initial-advertise-peer-urls=${url}`,
      `--initial-cluster=default=${url}`,
    ];
    const startWith = async (value: string) => {
      const server = await startEtcd(peerFlags);
      onTestFinished(() => server.stop());
      await using writer = connect({ endpoints: [server.endpoint] });
      await writer.kv.put("r/changed", value);
      return { server, header: (await writer.kv.put("r/last", "same")).header! };
    };
    const first = await startWith("old");
    const proxy = await startProxy(first.server.endpoint);
    onTestFinished(() => proxy.stop());
    await using cut = connect({ endpoints: [proxy.endpoint] });
    await using copy = await cut.live("r/");
    proxy.pause();
    await first.server.stop();

    const second = await startWith("new");
    expect(second.header).toEqual(first.header);
    proxy.leadTo(second.server.endpoint);
    proxy.resume();
    await expect.poll(() => copy.fresh().then(() => true)).toBe(true);
    expect(Object.fromEntries(copy)).toEqual({ changed: "new", last: "same" });
  });
});
