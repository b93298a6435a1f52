/** A flood in virtual time. If the collapse does not show, the model of the CPU is too kind to judge a remedy. */
import { expect, onTestFinished, test } from "vitest";
import { AdmissionQueue } from "../../../src/core/admission/queue.js";
import type { RaftNode } from "../../../src/core/raft/node.js";
import type { Proposal } from "../../../src/member/requests/proposal.js";
import { WritesInFlight } from "../../../src/member/requests/writes-in-flight.js";
import { type Methods, replaceMethod } from "../../support/planted/replace-method.js";
import { missesOf, simulateOverload } from "./simulate-overload.js";

test("a cluster meets all targets at half its capacity", async () => {
  const result = await simulateOverload({ times: 0.5, floodSeconds: 3, afterSeconds: 1 });
  expect(missesOf(result)).toEqual([]);
  expect(result.wasted).toBe(0);
});

test("a flood takes down a cluster that admits every write, for longer than it lasts", async () => {
  const result = await simulateOverload({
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

const flood = { floodSeconds: 10, afterSeconds: 3 };
/** The bystander's p99 misses its target, and at a distance the goodput is near its own. */
const outages = (misses: readonly string[]) =>
  misses.filter((name) => name !== "bystanderP99Ms" && name !== "goodputPercent");

test.for([
  ["at all members", {}],
  ["from a thousand connections", { connections: 1_000 }],
  ["between distant members", { linkDelayMs: 100, patientWriters: 1_000 }],
] as const)("a flood %s only slows the cluster down", async ([, options]) => {
  const result = await simulateOverload({ ...flood, ...options });
  expect(outages(missesOf(result))).toEqual([]);
  expect(result.goodputPercent).toBeGreaterThan(65);
  expect(result.refused).toBeGreaterThan(0);
});

test("a burst that takes longer than the member's timeout is served within its own deadline", async () => {
  const result = await simulateOverload({ times: 6, floodSeconds: 2, afterSeconds: 12, deadlineMs: 90_000 });
  expect([result.failed, result.bystanderFailed]).toEqual([0, 0]);
});

test.for([
  ["all members", "all"],
  ["the followers", "follower"],
] as const)("a busy cluster fails no write when the disks of %s turn slow", async ([, at]) => {
  const slowDisks = { at, syncMs: 200 };
  const result = await simulateOverload({ times: 0.6, floodSeconds: 6, afterSeconds: 1, slowDisks });
  expect(result.failed).toBe(0);
});

test.for([
  ["slow disks", { syncMs: 100 }],
  ["distant members", { linkDelayMs: 100 }],
] as const)("a cluster with %s keeps its throughput", async ([, options]) => {
  const capacity = async (admissionControl: boolean) =>
    (
      await simulateOverload({
        ...options,
        times: 0.1,
        floodSeconds: 1,
        afterSeconds: 1,
        cluster: { admissionControl },
      })
    ).capacity;
  expect(await capacity(true)).toBeGreaterThan(0.85 * (await capacity(false)));
});

test.for([
  ["a window without a bound", WritesInFlight, "room", (): unknown => "any", "bystanderFailed"],
  [
    "a queue that starts calls at their last moment",
    AdmissionQueue,
    "refuses",
    (): unknown => false,
    "goodputPercent",
  ],
  ["a queue that refuses all who wait", AdmissionQueue, "refuses", (): unknown => true, "patientFailed"],
] as const)("clients notice %s", async ([, owner, method, planted, miss]) => {
  onTestFinished(replaceMethod(owner.prototype, method, () => planted));
  expect(missesOf(await simulateOverload(flood))).toContain(miss);
});

test("clients notice a refused write that takes effect", async () => {
  const plant = (usual: Methods[string]) =>
    function (this: { capacity: { deps: { core: { raft: RaftNode } } } }, ...call: never[]) {
      const isRefused = usual.apply(this, call);
      if (isRefused) this.capacity.deps.core.raft.propose([(call[0]! as Proposal).data!.slice()]);
      return isRefused;
    };
  onTestFinished(replaceMethod(AdmissionQueue.prototype, "refuses", plant));
  await expect(simulateOverload({ floodSeconds: 5, afterSeconds: 2 })).rejects.toThrow(
    "was refused, but exists",
  );
});
