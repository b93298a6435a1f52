/** The mixture of faults of cluster-test/: its plans, its checkers and its report, and a short run. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { otherKinds, stoppingKinds } from "../../../cluster-test/faults/kinds/all.js";
import type { Fault } from "../../../cluster-test/faults/kinds/kind.js";
import { describeCluster, describeFault, drawPlan, type MixPlan } from "../../../cluster-test/faults/plan.js";
import { renderReport } from "../../../cluster-test/reports/report.js";
import { Timeline } from "../../../cluster-test/reports/timeline.js";
import { type MixReport, runMix } from "../../../cluster-test/scenarios/mix/mix.js";
import { type BankRead, checkBank } from "../../../cluster-test/workloads/bank.js";
import { checkHolds, type Hold } from "../../../cluster-test/workloads/locks.js";
import { checkStandbyReads, type StandbyRead } from "../../../cluster-test/workloads/standby-reads.js";
import { checkUnique, type TakenId } from "../../../cluster-test/workloads/unique-ids.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { makeTempDir } from "../../support/temp-dir.js";
import { longTest } from "../../support/vitest/long-test.js";

const time = { client: "c1", startedMs: 1_000, endedMs: 1_005 };

describe("a plan of mixed faults", () => {
  // With this seed, the cluster has TLS and users with signed tokens.
  const options = { seed: 6, members: 3, bouts: 200, boutMs: 10_000 };
  const plan = drawPlan(options);

  test("is the same for the same seed, also in a longer run", () => {
    expect(drawPlan(options)).toEqual(plan);
    expect(drawPlan({ ...options, bouts: 5 }).bouts).toEqual(plan.bouts.slice(0, 5));
    expect(drawPlan({ ...options, seed: 4 }).bouts).not.toEqual(plan.bouts);
  });

  test("has every kind of fault, and stops no member twice at a time", () => {
    const kinds = new Set<string>();
    const upgrading = drawPlan({ ...options, from: "an older commit" });
    const selfManaged = drawPlan({ ...options, selfManaged: true });
    for (const bout of [...plan.bouts, ...upgrading.bouts, ...selfManaged.bouts]) {
      const stopped = bout.flatMap(({ fault }) => membersStopped(fault));
      expect(new Set(stopped).size).toBe(stopped.length);
      // With two of three disks, data may be lost.
      expect(
        bout.filter(({ fault }) => ["replace", "wipe", "wipe-leader"].includes(fault.kind)).length,
      ).toBeLessThanOrEqual(1);
      expect(bout.filter(({ fault }) => fault.kind === "change-passwords").length).toBeLessThanOrEqual(1);
      for (const { fault, startMs, lastsMs } of bout) {
        kinds.add(fault.kind);
        expect(startMs + lastsMs).toBeLessThanOrEqual(options.boutMs);
      }
    }
    expect([...kinds].sort()).toEqual(
      [...new Set([...stoppingKinds, ...otherKinds].map(({ name }) => name))].sort(),
    );
  });

  test("wipes no volume unless the cluster is self-managed", () => {
    expect(plan.bouts.flat().filter(({ fault }) => fault.kind.startsWith("wipe"))).toEqual([]);
  });

  test("has only the chosen kinds of faults", () => {
    const faults = ["cut", "kill-all"];
    const { bouts } = drawPlan({ ...options, faults });
    expect(new Set(bouts.flat().map(({ fault }) => fault.kind))).toEqual(new Set(faults));
    expect(bouts.every((bout) => bout.length > 0)).toBe(true);
  });

  test("has only faults that members of etcd can have too, where some members run it", () => {
    const { bouts, setting } = drawPlan({ ...options, etcd: 1 });
    const kinds = new Set(bouts.flat().map(({ fault }) => fault.kind));
    for (const kind of ["replace", "failed-writes", "power-loss", "full-disk"])
      expect(kinds).not.toContain(kind);
    for (const kind of ["kill", "pause-leader", "cut", "one-more-member"]) expect(kinds).toContain(kind);
    expect(setting.tls).toBe(false);
  });

  test("has the same faults of the cluster with a standby, and more that hit the standby", () => {
    const withStandby = drawPlan({ ...options, standby: true });
    expect(withStandby.bouts.map((bout) => bout.filter(({ fault }) => !fault.atStandby))).toEqual(plan.bouts);
    const faults = withStandby.bouts.flat().map(({ fault }) => describeFault(fault));
    for (const kind of ["kill", "pause", "power-loss", "empty-disk"])
      expect(faults).toContain(`${kind} standby`);
    expect(describeCluster(withStandby)).toBe("3 members, TLS, users, standby");
  });

  test("can be saved as JSON and read again", () => {
    const read: typeof plan = JSON.parse(JSON.stringify(plan));
    expect(read).toEqual(plan);
    const describe = ({ bouts }: typeof plan): string[] =>
      bouts.flat().map(({ fault }) => describeFault(fault));
    expect(describe(read)).toEqual(describe(plan));
  });
});

function membersStopped(fault: Fault): readonly number[] {
  if (!stoppingKinds.some(({ name }) => name === fault.kind)) return [];
  return fault.member === undefined ? [0, 1, 2] : [fault.member];
}

describe("the checkers of mixed runs", () => {
  test("find money that appears, and a debt", () => {
    const read = (...balances: readonly number[]): BankRead => ({
      ...time,
      serializable: false,
      revision: 2,
      balances,
    });
    const breaches = checkBank([read(100, 100, 100, 100, 100, 100), read(600, 1), read(-1, 601), read()]);
    expect(breaches.map(({ what }) => what)).toEqual([
      "the accounts have 601 of 600: 600,1",
      "the accounts have 600 of 600: -1,601",
      "the accounts have 0 of 600: ",
    ]);
  });

  test("find an id that was given twice", () => {
    const taken = (source: TakenId["source"], id: bigint): TakenId => ({ ...time, source, id });
    const ids = [taken("revision", 5n), taken("lease", 5n), taken("revision", 6n)];
    expect(checkUnique(ids)).toEqual([]);
    expect(checkUnique([...ids, taken("revision", 5n)])).toEqual([
      { what: "revision 5 was given twice", operations: [ids[0], taken("revision", 5n)] },
    ]);
  });

  test("find a standby with other keys, and one that goes back although it has kept its disk", () => {
    const read = (revision: number, rest: Partial<StandbyRead> = {}): StandbyRead => ({
      ...{ ...time, prefix: "bank/", isAfterLoss: false },
      ...{ revision, ...rest },
    });
    const right = [read(5, { verdict: "equal" }), read(5), read(1, { isAfterLoss: true }), read(9)];
    expect(checkStandbyReads(right)).toEqual([]);
    const breaches = checkStandbyReads([...right, read(8), read(10, { verdict: { wrong: "missing: a" } })]);
    expect(breaches.map(({ what }) => what)).toEqual([
      "the revision of the standby went back from 9 to 8",
      "bank/ at revision 10 is not as in the primary: missing: a",
    ]);
  });

  test("find two holders of a lock", () => {
    const hold = (client: string, fence: bigint, startedMs: number, confirmedMs: number): Hold => ({
      client,
      fence,
      startedMs,
      confirmedMs,
      endedMs: confirmedMs + 1,
    });
    const [a, b, c] = [hold("a", 5n, 0, 10), hold("b", 6n, 11, 20), hold("c", 7n, 15, 16)] as const;
    expect(checkHolds([b, a])).toEqual([]);
    expect(checkHolds([a, c, b])).toEqual([{ what: "b and c held the lock at once", operations: [b, c] }]);
    const same = hold("d", 5n, 30, 30);
    expect(checkHolds([a, same])).toEqual([
      { what: "two locks have the fencing revision 5", operations: [a, same] },
    ]);
  });
});

test("the report shows what failed, with the faults and operations around it", () => {
  const operations = Array.from({ length: 30 }, (_, at) => ({
    client: "c1",
    startedMs: 1_000 * at,
    endedMs: 1_000 * at + 5,
    wrote: `<value ${at}>`,
  }));
  const page = renderReport({
    title: "seed 5",
    startedMs: 0,
    endedMs: 30_000,
    faults: [
      { what: "kill m1", startedMs: 14_000, endedMs: 16_000 },
      { what: "pause m2", startedMs: 20_000, endedMs: 21_000 },
    ],
    workloads: [
      {
        name: "bank",
        timeline: new Timeline(operations),
        operations,
        breaches: [{ what: "a & b", operations: [operations[15]!] }],
      },
    ],
    failure: undefined,
    plan: { boutMs: 1, setting: {}, clockRates: [1], bouts: [] },
  });
  expect(page).toContain('<li>15.000 s, <a href="#bank-1">bank: a &#38; b</a>');
  expect(page).toContain("Faults in the 10 s before: kill m1<");
  expect(page).toMatch(/class="bad"><td>T1<td>c1<td>15.000<td>15.005<td>.*&#60;value 15&#62;/);
  expect(page).toContain("value 8&#62;");
  expect(page).not.toContain("value 6&#62;");
});

test("no promise is broken while faults overlap", async () => {
  const { report, page } = await runPlan("a short plan", {
    setting: { tls: true, users: true },
    clockRates: [1.02, 1, 0.98],
    boutMs: 3_000,
    bouts: [
      [
        { fault: { kind: "clock-jump", member: 1, jumpMs: 100_000_000 }, startMs: 0, lastsMs: 2_500 },
        { fault: { kind: "cut", routes: [[0, 2]] }, startMs: 500, lastsMs: 2_000 },
        { fault: { kind: "power-loss-all", lost: 1 }, startMs: 1_500, lastsMs: 200 },
      ],
    ],
  });
  // A look at a seam needs a second or two without a fault, which this plan may not have.
  const { seams: _seams, ...operations } = report.operations;
  for (const [name, count] of Object.entries(operations)) expect(count, name).toBeGreaterThan(0);
  expect(page).toContain("No promise was broken.");
});

longTest("a standby that has lost its disk catches up, and takes the place of the cluster", async () => {
  const { report } = await runPlan("a standby", {
    setting: { tls: true, users: true },
    clockRates: [1],
    standby: { clockRate: 1, isPlanned: true },
    boutMs: 3_000,
    bouts: [[{ fault: { kind: "empty-disk", member: 0, atStandby: true }, startMs: 1_000, lastsMs: 0 }], []],
  });
  expect(report.faults).toBe(1);
  expect(report.comparedReads).toBeGreaterThan(0);
});

/** If this fails, two faults that end together start a member twice, and one of the processes is never ended. */
test("a member that runs is not started again", async () => {
  await using cluster = await ProcessCluster.start(requireOurBinary(), { count: 1 });
  const process = cluster.process(0);
  cluster.restart(0);
  expect(cluster.process(0)).toBe(process);
  await cluster.kill(0);
  cluster.restart(0);
  expect(cluster.process(0)).not.toBe(process);
});

/** If this fails, a run of hours ends by a fault of its own: one more member joins only while the others are healthy. */
longTest("a member joins although another one has found half a certificate at its start", async () => {
  const renewal = { fault: { kind: "renew-certificate", member: 2 }, startMs: 0, lastsMs: 0 };
  const { report } = await runPlan("a certificate in pieces", {
    setting: { tls: true },
    clockRates: [1, 1, 1],
    boutMs: 1_500,
    bouts: [
      [
        // One after the other, so that the certificate and the key rarely fit while the member starts.
        ...Array.from({ length: 6 }, () => renewal),
        { fault: { kind: "kill", member: 2 }, startMs: 0, lastsMs: 1_500 },
        { fault: { kind: "one-more-member" }, startMs: 0, lastsMs: 0 },
      ],
    ],
  });
  expect(report.faults).toBe(8);
});

longTest(
  "the watch of Go's client continues when its connection ends after the CA was replaced",
  async () => {
    const { report } = await runPlan("a new authority", {
      setting: { tls: true },
      // With one member, the watch shares its client with other workloads, and those renew it.
      clockRates: [1, 1, 1],
      boutMs: 1_500,
      bouts: [
        [{ fault: { kind: "replace-authority", stepMs: 0 }, startMs: 1_000, lastsMs: 0 }],
        [{ fault: { kind: "kill-all" }, startMs: 0, lastsMs: 0 }],
      ],
    });
    expect(report.faults).toBe(2);
  },
);

/** Rejects if a promise was broken. */
async function runPlan(title: string, plan: MixPlan): Promise<{ report: MixReport; page: string }> {
  await using directory = await makeTempDir("mix");
  const reportPath = join(directory.path, "report.html");
  const report = await runMix(requireOurBinary(), { plan, title, reportPath, log: () => {} });
  return { report, page: await readFile(reportPath, "utf8") };
}
