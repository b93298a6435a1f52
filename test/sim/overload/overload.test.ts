/** Overload in virtual time. If these fail, a flood takes a cluster down, or the rules against it harm clients that would do well without them. */

import { describe, expect, test } from "vitest";
import type { Verdict } from "../../support/admission/verdict.js";
import { cases, isLongRun } from "../../support/vitest/runs.js";
import { workerOfFile } from "../runner/in-tests.js";
import { type OverloadOptions, slowCpu } from "./options.js";
import type { OverloadBug } from "./planted.js";
import { missesOf, type OverloadResult } from "./targets.js";
import type { OverloadJob } from "./worker.js";

const runJob = workerOfFile<OverloadJob, unknown>("overload/worker.ts", { isBrief: false });
const run = <Result>(job: OverloadJob) => runJob(job) as Promise<Result>;

describe("a flood", () => {
  const flood = (options: Partial<OverloadOptions>, bug?: OverloadBug): Promise<OverloadResult> =>
    run({ flood: { floodSeconds: 8, afterSeconds: 2, ...options }, bug });

  test("of half the capacity misses no target", async () => {
    const result = await flood({ times: 0.5, floodSeconds: 3, afterSeconds: 1 });
    expect(missesOf(result)).toEqual([]);
    expect(result.wasted).toBe(0);
  });

  // If the collapse does not show, the model of the CPU is too kind to judge a remedy.
  test("takes down a cluster that admits every write, for longer than it lasts", async () => {
    const result = await flood({
      times: 4,
      floodSeconds: 6,
      afterSeconds: 8,
      cluster: { admissionControl: false },
    });
    expect(missesOf(result)).toEqual(expect.arrayContaining(["goodputPercent", "bystanderFailed"]));
    expect(result.outageMs).toBeGreaterThan(6_000);
    expect(result.wasted).toBeGreaterThan(6 * result.capacity);
    expect(result.patientFailed).toBe(0);
  });

  test.for(
    cases<[string, Partial<OverloadOptions>]>(
      [
        ["at all members", {}],
        [
          "over thin links",
          {
            linkBytesPerSecond: 800_000,
            valueBytes: 16_000,
            patientWriters: 10,
            times: 3,
            deadlineMs: 1_000,
            scale: 1,
            cluster: { cpu: { ...slowCpu, byteUs: 0 } },
          },
        ],
      ],
      [
        ["from a thousand connections", { connections: 1_000 }],
        ["between distant members", { linkDelayMs: 100, patientWriters: 200 }],
      ],
    ),
  )("%s only slows the cluster down", async ([, options]) => {
    const result = await flood(options);
    // Over thin or long links, the bystander's p99 misses its target, and the goodput is near its own.
    expect(missesOf(result).filter((name) => name !== "goodputPercent" && name !== "bystanderP99Ms")).toEqual(
      [],
    );
    expect(result.goodputPercent).toBeGreaterThan(65);
    expect(result.refused).toBeGreaterThan(0);
  });

  test.for(
    cases<[string, Partial<OverloadOptions>]>(
      [["distant members", { linkDelayMs: 100 }]],
      [["slow disks", { syncMs: 100 }]],
    ),
  )("finds a cluster with %s at its full throughput", async ([, options]) => {
    const capacity = async (admissionControl: boolean) =>
      (
        await flood({
          ...options,
          patientWriters: 100,
          times: 0.1,
          floodSeconds: 1,
          afterSeconds: 1,
          cluster: { admissionControl },
        })
      ).capacity;
    expect(await capacity(true)).toBeGreaterThan(0.85 * (await capacity(false)));
  });

  test.for([
    ["a window without a bound", "bystanderFailed"],
    ["a queue that starts calls at their last moment", "goodputPercent"],
    ["a queue that refuses all who wait", "patientFailed"],
  ] as const)("reveals %s", async ([bug, miss]) => {
    expect(missesOf(await flood({}, bug))).toContain(miss);
  });

  test("reveals a refused write that takes effect", async () => {
    const result = flood({ floodSeconds: 5, afterSeconds: 2 }, "a refused write that takes effect");
    await expect(result).rejects.toThrow("was refused, but exists");
  });
});

describe("the rules against overload", () => {
  const seedCount = isLongRun ? 2_000 : 200;
  /** So many seeds may show a harm. These numbers may only fall. */
  const harmedMax = isLongRun ? 31 : 6;
  /** A fault that strikes only in some timings shows in the number of cases that had to be repeated. */
  const repeatedPartMax = 0.05;

  const judge = (seed: number, bug?: OverloadBug): Promise<Verdict> => run({ seed, bug, isSuspect: true });

  test(`are hardly ever worse than none in ${seedCount} drawn cases`, {
    timeout: seedCount * 10_000,
  }, async () => {
    const reports: Record<Verdict["kind"], string[]> = { harmless: [], chance: [], harmed: [], lost: [] };
    for (let seed = 1; seed <= seedCount; seed++) {
      const { kind, text } = await run<Verdict>({ seed, isSuspect: false });
      reports[kind].push(`npm run sim -- --overload --case ${seed}\n${text}`);
    }
    const { harmless, chance, harmed, lost } = reports;
    const counts = Object.entries(reports).map(([kind, { length }]) => `${kind}: ${length}`);
    if (isLongRun) console.log(counts.join(", "));
    expect(lost).toEqual([]);
    expect(harmless.length, chance.join("\n\n")).toBeGreaterThanOrEqual((1 - repeatedPartMax) * seedCount);
    expect(harmed.length, harmed.join("\n\n")).toBeLessThanOrEqual(harmedMax);
  });

  // Each planted fault strikes in one of these cases. Without it, no timing harms a call or a lease.
  test.for([503, 583, 47, 1_453, 62, 91])("do no harm in case %i", async (seed) => {
    const { kind, harms, text } = await judge(seed);
    expect(
      harms.filter((harm) => harm.kind !== "share"),
      text,
    ).toEqual([]);
    expect(kind, text).not.toBe("harmed");
  });

  test.for([
    ["a timeout that cuts every deadline", "failures", 583],
    ["a slow disk that is taken for a queue", "failures", 1_453],
    ["handshakes that starve, and delay every expiry", "late expiry", 62],
  ] as const)("do harm in most timings with %s", async ([bug, kind, seed]) => {
    const verdict = await judge(seed, bug);
    expect(verdict.kind, verdict.text).toBe("harmed");
    expect(verdict.harms.filter((harm) => harm.kind === kind).length, verdict.text).toBeGreaterThanOrEqual(3);
  });
});
