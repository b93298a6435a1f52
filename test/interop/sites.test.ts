/**
 * etcd's own clients with a cluster and its standby among their endpoints. They go on at the one that accepts writes, although they know
 * nothing of standbys.
 */
import { describe, expect, test } from "vitest";
import { GoClientLoad } from "../../cluster-test/workloads/steady-load.js";
import { startSites, type TwoSites } from "../extensions/standby/sites.js";
import { runToEnd, TestProcess } from "../support/processes/child-process.js";
import { findProgram } from "../support/processes/server-binary.js";
import { goTool } from "../support/tools/go-tools.js";
import { leaveOut } from "../support/vitest/leave-out.js";
import { cases, isLongRun } from "../support/vitest/runs.js";

type Order = readonly [title: string, endpointsOf: (sites: TwoSites) => readonly string[]];
const oldFirst: Order = ["the old site first", ({ first, standby }) => [first.endpoint, standby.endpoint]];
const newFirst: Order = ["the new site first", ({ first, standby }) => [standby.endpoint, first.endpoint]];

/** A lock of the Go program is lost sooner if nobody renews it. */
const afterChangeMs = 6_000;

function clientv3Tests(): void {
  test.for(cases([oldFirst], [newFirst]))(
    "works on through a switchover, with %s",
    async ([, endpointsOf]) => {
      const sites = await startSites();
      const load = await GoClientLoad.start(endpointsOf(sites), { putsPerSecond: 50 });
      const { kv, standby } = sites.standby.client();
      const keys = async (): Promise<number> => {
        const { count } = await kv.get("go/", { prefix: true, serializable: true, countOnly: true });
        return Number(count);
      };
      await expect.poll(keys).toBeGreaterThan(50);
      await standby.promote({ afterLastWrite: true });
      await new Promise((resolve) => setTimeout(resolve, afterChangeMs));
      const { puts, errors, longestMs } = await load.end();
      expect(errors).toEqual([]);
      expect(longestMs).toBeLessThan(afterChangeMs);
      const { kvs } = await kv.get("go/0", { prefix: true });
      expect(kvs.length).toBe(puts);
      expect(kvs.filter(({ version }) => version !== 1n)).toEqual([]);
    },
  );
}

function etcdctlTests(orders: readonly Order[], pathOf: () => string | Promise<string>): void {
  test.for(orders)("puts, reads and watches after a switchover, with %s", async ([, endpointsOf]) => {
    const sites = await startSites();
    const path = await pathOf();
    const flags = [`--endpoints=${endpointsOf(sites).join()}`];
    const env = { ETCDCTL_API: "3" };
    const ok = async (...args: readonly string[]): Promise<string> => {
      const { code, stdout, stderr } = await runToEnd(path, [...flags, ...args], { env });
      expect(code, stderr).toBe(0);
      return stdout;
    };
    // Without the newest state, the members of the standby are well.
    expect(await ok("endpoint", "health")).not.toContain("unhealthy");
    await using watch = new TestProcess(path, [...flags, "watch", "k"], { env });
    await using lock = new TestProcess(path, [...flags, "lock", "--ttl=3", "l"], { env });
    const holder = await lock.stdout.waitFor("the key of the lock", (line) => line.startsWith("l/"));
    for (const value of ["1", "2", "3"]) await ok("put", "k", value);
    await watch.stdout.waitFor("the event", (line) => line === "3");
    await sites.standby.client().standby.promote({ afterLastWrite: true });
    for (const value of ["4", "5", "6"]) {
      await ok("put", "k", value);
      expect(await ok("get", "k")).toBe(`k\n${value}`);
    }
    await watch.stdout.waitFor("the last event", (line) => line === "6");
    expect(watch.stdout.text.split("\n").filter((line) => /^\d$/.test(line))).toEqual([..."123456"]);
    await new Promise((resolve) => setTimeout(resolve, afterChangeMs));
    expect(await ok("get", holder, "--keys-only")).toContain(holder);
  });
}

describe("Go clientv3 with two sites", () => {
  if (findProgram("go") === undefined) leaveOut(["works on through a switchover"], "go is not in PATH");
  else clientv3Tests();
});

describe("etcdctl with two sites", () => {
  const path = findProgram("etcdctl");
  if (path === undefined) leaveOut(["works on through a switchover"], "etcdctl is not in PATH");
  else etcdctlTests(cases([newFirst], [oldFirst]), () => path);
});

// It has the library of the Go program above.
if (isLongRun)
  describe("etcdctl of the newest etcd with two sites", () => {
    if (findProgram("go") === undefined) leaveOut(["works on through a switchover"], "go is not in PATH");
    else etcdctlTests([oldFirst, newFirst], () => goTool("etcdctl"));
  });
