/** The comparison in turns. If it were unfair, the gate would pass a slower server, or refuse an equal one. */
import { describe, expect, test } from "vitest";
import { floorLaunch } from "../../bench/floor/launch.js";
import { buildGenerator, startTurns } from "../../bench/harness/generator.js";
import { loadOf } from "../../bench/harness/measure.js";
import { plainLaunch, startBenchCluster } from "../../bench/harness/servers.js";
import { mountSlowDisk } from "../../bench/harness/slow-disk.js";
import { type Contender, settle, takeTurns } from "../../bench/harness/turns.js";
import { parseOptions } from "../../bench/options.js";
import { rows } from "../../bench/suites/rows.js";
import { hasFloor } from "../../bench/suites/steady-suite.js";
import { sustainedRows } from "../../bench/suites/sustained-rows.js";
import { followMinutes, turnsPerMinute } from "../../bench/suites/sustained-suite.js";
import { requireOurBinary } from "../support/processes/server-binary.js";
import { countOf } from "../support/statistics.js";
import { makeTempDir } from "../support/temp-dir.js";
import { longTest } from "../support/vitest/long-test.js";

/** Servers on one host. `slowness` is the host's, by the number of the turn. A server also uses CPU time during the turns of others. */
function host(costs: readonly number[], slowness: (turn: number) => number = () => 1) {
  const order: number[] = [];
  const used = costs.map(() => 0);
  let isBusy = false;
  const contenders = costs.map(
    (cost, at): Contender => ({
      cpuSeconds: () => used[at]!,
      async turn() {
        expect(isBusy).toBe(false);
        isBusy = true;
        const took = cost * slowness(order.push(at) - 1);
        await Promise.resolve();
        for (const other of used.keys()) used[other]! += other === at ? took / 8 : 1;
        isBusy = false;
        return {
          seconds: 0.5,
          latencies: [
            [3 * took, 1],
            [took, 2],
          ],
        };
      },
    }),
  );
  return { contenders, order };
}

describe("turns", () => {
  test("a server's figures are those of its own turns, but a call's CPU time includes the rests", async () => {
    expect(await takeTurns(host([1, 2]).contenders, 4)).toEqual([
      { cpu: 25, p50: 1, p99: 3, calls: 12, throughput: 6, serverCpu: 4.5e6 / 12 },
      { cpu: 50, p50: 2, p99: 6, calls: 12, throughput: 6, serverCpu: 5e6 / 12 },
    ]);
  });

  test("each server has one turn in each round, in an order that changes", async () => {
    const { contenders, order } = host([1, 1, 1]);
    await takeTurns(contenders, 300);
    const rounds = Array.from({ length: 300 }, (_, round) => order.slice(3 * round, 3 * round + 3).join(""));
    expect([...new Set(rounds)].sort()).toEqual(["012", "021", "102", "120", "201", "210"]);
  });

  test.for([
    [0, true, 1],
    [3, true, 4],
    [100, false, 20],
  ] as const)(
    "they begin when the last server rests, which is busy for %i turns",
    async ([busyTurns, ...expected]) => {
      let turns = 0;
      const resting = { cpuSeconds: () => 0.03 * turns };
      const compiling = { cpuSeconds: () => 0.5 * Math.min(turns, busyTurns) };
      const hasSettled = await settle([resting, compiling], async () => void turns++);
      expect([hasSettled, turns]).toEqual(expected);
    },
  );

  test("equal servers agree within 3 % on a host that becomes three times slower", async () => {
    const [one, other] = await takeTurns(host([1, 1], (turn) => 1 + turn / 60).contenders, 60);
    for (const metric of ["cpu", "p50"] as const)
      expect(Math.abs(one![metric] / other![metric] - 1)).toBeLessThan(0.03);
  });
});

test.for([
  [/./, { first: [1, 2], steady: [4, 5, 6], lists: [7, 8] }],
  [/steady/, { steady: [4, 5, 6] }],
] as const)(
  "with --warm --only %s, a row counts the minutes that the manual names",
  async ([only, expected]) => {
    const minutes: number[] = [];
    const work: Contender = {
      cpuSeconds: () => 0,
      async turn() {
        minutes.push(1 + Math.floor(minutes.length / turnsPerMinute));
        return { seconds: 1, latencies: [[1, 1]] };
      },
    };
    const counted: Record<string, number[]> = {};
    const chosen = sustainedRows.filter(({ id }) => only.test(id));
    await followMinutes(work, chosen, async ({ id }, measure) => {
      const { calls } = await measure();
      counted[id.split("-").at(-1)!] = [...new Set(minutes.slice(-calls))];
    });
    expect(counted).toEqual(expected);
  },
);

describe("the floor", () => {
  test("stands in the rows of replicated puts", () => {
    const ids = rows.filter((row) => row.kind === "steady" && hasFloor(row)).map(({ id }) => id);
    expect(ids).toEqual(expect.arrayContaining(["commit-tls-3m", "commit-tls-3m-first", "commit-cloud"]));
    for (const id of ["commit-kubernetes", "commit-2ms-event", "get-ordinary-3m-burst", "rest-3m"])
      expect(ids).not.toContain(id);
  });

  test("answers a put at each member, but only when a majority has it", async () => {
    await using directory = await makeTempDir("floor");
    const settings = { members: 3, security: "mutual-tls", under: directory.path } as const;
    await using cluster = await startBenchCluster("floor", floorLaunch, settings);
    const { processes } = cluster;
    for (const at of processes.plans.keys()) {
      await using client = processes.connectTo(at);
      expect((await client.kv.put("key", "value")).header?.revision).toBe(1n);
    }
    await using client = processes.connectTo(0);
    await processes.kill(2);
    await client.kv.put("key", "with two members");
    await processes.kill(1);
    await expect(client.kv.put("key", "alone", { timeoutMs: 200 })).rejects.toThrow();
  });
});

test("a host without a slow disk gives the reason", async () => {
  await using directory = await makeTempDir("disk");
  expect(await mountSlowDisk("false", directory.path, 1)).toEqual({
    missing: expect.stringContaining("FUSE"),
  });
});

longTest("the generator sends each turn's share of the rate, and counts none of the warm-up", async () => {
  await using directory = await makeTempDir("turns");
  const settings = { members: 3, under: directory.path };
  await using cluster = await startBenchCluster("floor", floorLaunch, settings);
  const load = loadOf(parseOptions([], directory.path), { connections: 3, rate: 50 });
  await using turns = await startTurns(await buildGenerator(), cluster.endpoints, load, {
    turnMs: 200,
    warmUpMs: 1_000,
  });
  for (let done = 0; done < 2; done++) expect((await turns.turn()).latencies).toHaveLength(10);
  await cluster.processes.killAll();
  await expect(turns.turn()).rejects.toThrow("the load generator failed");
});

longTest("each turn of a flood counts only its own calls", async () => {
  await using directory = await makeTempDir("turns");
  const settings = { members: 1, under: directory.path };
  await using cluster = await startBenchCluster("ours", plainLaunch(requireOurBinary()), settings);
  await using client = cluster.processes.connect();
  const revision = async () => Number((await client.kv.put("clock", "")).header!.revision);
  for (const [workload, callsOfPut] of Object.entries({ put: 1, watch: 6 })) {
    const load = loadOf(parseOptions([], directory.path), { workload, clients: 4, streams: 2, watches: 3 });
    await using flood = await startTurns(await buildGenerator(), cluster.endpoints, load, { turnMs: 200 });
    for (let done = 0; done < 2; done++) {
      const before = await revision();
      const { latencies, seconds } = await flood.turn();
      expect(countOf(latencies), workload).toBe(callsOfPut * ((await revision()) - before - 1));
      expect(seconds).toBeGreaterThanOrEqual(0.2);
    }
  }
});
