/** `--discovery-srv=etcd` in a pod. If these fail, a member does not find the others, although etcd does with the same flags. */
import { describe, expect, test } from "vitest";
import { parseResolvConf, searchSrv } from "../../../src/server/network/resolve-srv.js";

const record = { name: "m1.test", port: 2380, priority: 0, weight: 0 };

describe("a pod finds the records of a service by its short name", () => {
  const pod = parseResolvConf(
    "nameserver 10.96.0.10\nsearch blue.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5\n",
    "m1",
  );

  /** Returns the names that are asked for, until `known` answers, and how the search ends. */
  async function search(name: string, known: string | undefined, config = pod) {
    const asked: string[] = [];
    const found = searchSrv(name, config, async (candidate) => {
      asked.push(candidate);
      if (candidate !== known) throw new Error(`no ${candidate}`);
      return [record];
    });
    return { asked, outcome: await found.catch((error: Error) => error.message) };
  }

  test("in its own namespace first", async () => {
    const known = "_etcd-server._tcp.etcd.blue.svc.cluster.local";
    expect(await search("_etcd-server._tcp.etcd", known)).toEqual({ asked: [known], outcome: [record] });
  });

  test("and at last as it is written, which is the name in the error", async () => {
    const name = "_etcd-server._tcp.example.org";
    const domains = ["blue.svc.cluster.local", "svc.cluster.local", "cluster.local"];
    expect(await search(name, undefined)).toEqual({
      asked: [...domains.map((domain) => `${name}.${domain}`), name],
      outcome: `no ${name}`,
    });
  });

  test("except for a name with enough dots, or with one at its end", async () => {
    const name = "_etcd-server._tcp.etcd";
    const machine = parseResolvConf("search example.org", "m1");
    expect((await search(name, `${name}.example.org`, machine)).asked).toEqual([name, `${name}.example.org`]);
    expect((await search(`${name}.`, undefined)).asked).toEqual([`${name}.`]);
  });
});

test.each([
  ["", "m1.example.org", ["example.org"], 1],
  ["", "m1", [], 1],
  ["search .", "m1.example.org", ["example.org"], 1],
  ["domain a.test.\n# search b.test", "m1", ["a.test"], 1],
  ["domain a.test\n  search b.test  c.test\noptions edns0 ndots:99", "m1", ["b.test", "c.test"], 15],
])("resolv.conf %j on %s", (text, name, domains, ndots) => {
  expect(parseResolvConf(text, name)).toEqual({ domains, ndots });
});
