/**
 * Go's clients that outlive a recovery, also behind a proxy that shares their watches. If this fails, a cache keeps a lost key, or an
 * election has two leaders.
 */
import { describe, expect, onTestFinished, test } from "vitest";
import { GoClients } from "../../../cluster-test/clients/go-client.js";
import { etcdctlProgram, startEtcdProxy } from "../../client/real-etcd.js";
import { startProxy } from "../../extensions/proxy/start-proxy.js";
import { TestProcess } from "../../support/processes/child-process.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { findProgram, requireOurBinary } from "../../support/processes/server-binary.js";
import { leaveOut } from "../../support/vitest/leave-out.js";
import { cases } from "../../support/vitest/runs.js";
import { forcedStart, restore } from "./lost-writes.js";

/** Each returns the endpoints for clients. What it starts ends with the test. */
const routes = {
  "no proxy": async (endpoints: string) => endpoints,
  "etcd's proxy": async (endpoints: string) => {
    const proxy = await startEtcdProxy(endpoints);
    onTestFinished(proxy.stop);
    return proxy.endpoint;
  },
  "our proxy": async (endpoints: string) => {
    const proxy = await startProxy([`--endpoints=${endpoints}`]);
    onTestFinished(async () => void (await proxy.process.kill()));
    return proxy.endpoint;
  },
};
type Route = keyof typeof routes;

async function startCluster(count: number): Promise<ProcessCluster> {
  const cluster = await ProcessCluster.start(requireOurBinary(), { count });
  onTestFinished(() => cluster.destroy());
  return cluster;
}

async function watchCount(cluster: ProcessCluster): Promise<number> {
  const { body } = await cluster.members[0]!.get("/metrics");
  return Number(/^etcd_debugging_mvcc_watcher_total (\d+)$/m.exec(body)![1]);
}

function electionTests(): void {
  test.for(cases<Route>(["no proxy"], ["etcd's proxy", "our proxy"]))(
    "a candidate whose key is the only lost write does not lead, with %s",
    async (route) => {
      const cluster = await startCluster(1);
      const endpoints = await routes[route](cluster.endpoint(0));
      const { kv } = cluster.clientOf(cluster.plan(0));
      // It prints a line when Campaign has returned, even if its key is gone.
      const campaign = async (name: string): Promise<TestProcess> => {
        const flags = [`--endpoints=${endpoints}`, "--dial-timeout=10m", "--write-out=json"];
        const candidate = new TestProcess(etcdctlProgram, [...flags, "elect", "chief", name]);
        onTestFinished(async () => void (await candidate.kill()));
        const names = async () =>
          (await kv.get("chief/", { prefix: true })).kvs.map(({ value }) => `${value}`);
        await expect.poll(names).toContain(name);
        return candidate;
      };
      const leads = ({ stdout }: TestProcess) => stdout.waitFor("the lead", () => true);
      const first = await campaign("first");
      await leads(first);
      let lost!: TestProcess;
      await restore.lose(cluster, async () => {
        const watches = await watchCount(cluster);
        lost = await campaign("lost");
        await expect.poll(() => watchCount(cluster)).toBeGreaterThan(watches);
      });
      // The leader resigns.
      first.signal("SIGINT");
      await lost.exited;
      expect(lost.stdout.text).toBe("");
      expect(lost.stderr.text).toContain("compacted");
      await leads(await campaign("next"));
    },
  );
}

/**
 * The keys below "k/", as a cache has them: it reads them, watches from that revision on, and begins again after an error. Its first watch
 * waits for `mayWatch`.
 */
function followKeys(
  go: GoClients,
  endpoints: string,
  rangeEnd: () => string,
  mayWatch?: Promise<void>,
): ReadonlySet<string> {
  const access = { endpoints: endpoints.split(",") };
  const keys = new Set<string>();
  const stop = new AbortController();
  const follow = async (): Promise<void> => {
    const read = await go.open(access).ask({ kind: "range", key: "k/", prefix: true, serializable: false });
    if (read.kind !== "done") return;
    keys.clear();
    for (const { key } of read.answer.pairs) keys.add(key);
    await mayWatch;
    const request = { key: "k/", rangeEnd: rangeEnd(), startRevision: read.answer.revision };
    for await (const { events } of go.watch(access, request, stop.signal))
      for (const { pair } of events) keys.add(pair.key);
  };
  const followUntilStop = async (): Promise<void> => {
    while (!stop.signal.aborted) await follow();
  };
  followUntilStop().catch((error: unknown) => {
    if (!stop.signal.aborted) throw error;
  });
  onTestFinished(() => stop.abort());
  return keys;
}

function cacheTests(): void {
  const all = [restore, forcedStart].flatMap((recovery) =>
    (Object.keys(routes) as Route[]).flatMap((route) =>
      [1, 20].map((writes) => ({ recovery, route, writes })),
    ),
  );
  const isShort = ({ recovery, route, writes }: (typeof all)[number]) =>
    recovery === restore && route !== "no proxy" && writes === 1;
  test.for(
    cases(
      all.filter(isShort),
      all.filter((each) => !isShort(each)),
    ),
  )(
    "caches drop the $writes keys that $recovery.name loses, with $route",
    async ({ recovery, route, writes }) => {
      const cluster = await startCluster(recovery.members);
      const go = (await GoClients.start())!;
      onTestFinished(() => go.stop());
      const endpoints = await routes[route](cluster.endpoints.join());
      await using client = cluster.connect();
      // etcd's proxy can add a new watch to a shared one that has just ended as compacted, where it gets no event. So there they share none.
      let watches = 0;
      const rangeEnd = () => (route === "etcd's proxy" ? `k0${watches++}` : "k0");
      const caches = [followKeys(go, endpoints, rangeEnd)];
      const put = async (key: string): Promise<void> => {
        await client.kv.put(key, "");
        await expect.poll(() => caches.every((keys) => keys.has(key))).toBe(true);
      };
      await put("k/kept");
      const recovered = Promise.withResolvers<void>();
      await recovery.lose(cluster, async () => {
        for (let at = 0; at < writes; at++) await put(`k/lost-${at}`);
        // After one lost write, this cache watches from the gap's first revision on.
        caches.push(followKeys(go, endpoints, rangeEnd, recovered.promise));
        await expect.poll(() => caches[1]).toContain("k/kept");
      });
      recovered.resolve();
      await put("k/later");
      for (const keys of caches) expect(keys).toEqual(new Set(["k/kept", "k/later"]));
    },
  );
}

describe("Go's client", () => {
  if (findProgram("go") === undefined) leaveOut(["outlives a recovery"], "go is not in PATH");
  else {
    electionTests();
    cacheTests();
  }
});
