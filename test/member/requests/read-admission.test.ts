/** If these fail, a flood of reads blocks the event loop, or ends with no list answered in time. */

import { expect, test } from "vitest";
import { storeError, tooManyRequests } from "../../../src/base/etcd/errors.js";
import { admissionFigures } from "../../../src/core/admission/figures.js";
import { OverloadReport } from "../../../src/member/requests/overload-report.js";
import { RunningLists } from "../../../src/member/requests/running-lists.js";
import { WaitingReads } from "../../../src/member/requests/waiting-reads.js";
import { clientAt } from "../../support/fakes/callers.js";
import { testLoop } from "../../support/fakes/test-loop.js";
import { fakeDriver, type Parts } from "../fakes.js";

const options = { admissionControl: true, requestTimeoutMs: 7_000 };

function member() {
  const time = { nowMs: 0 };
  const parts = {
    core: {},
    driver: fakeDriver(),
    leaders: { timeoutError: () => storeError("Timeout") },
    clock: { monotonicMs: () => time.nowMs },
  } as unknown as Parts;
  return { time, deps: { ...parts, loop: testLoop(), overload: new OverloadReport() } };
}

test("confirmed reads are answered for a part of each turn, a light client's at once, and the late ones are refused", () => {
  const { time, deps } = member();
  const reads = new WaitingReads(options, deps);
  const outcomes: unknown[] = [];
  const tickets = [...Array<string>(100).fill("heavy:1"), "light:1"].map((peer) => {
    const read = reads.add(0, 50, clientAt(peer));
    const resolve = (): void => {
      time.nowMs++;
      outcomes.push(peer);
    };
    read.settle({ resolve, reject: (error) => outcomes.push(error) });
    return read.ticket;
  });
  reads.answer(tickets);
  expect(outcomes).toContain("light:1");
  expect(time.nowMs).toBe(admissionFigures.readAnswersMs + 2);
  while (reads.queue.size > 0) reads.answer([]);
  expect(outcomes.filter((outcome) => outcome === tooManyRequests)).toHaveLength(101 - time.nowMs);
  expect(time.nowMs).toBe(52);

  deps.overload.tick(100, reads.queue, reads.queue);
  expect(deps.overload.current).toMatchObject({ address: "heavy:1", isRefusing: true });
  deps.overload.tick(20_000, reads.queue, reads.queue);
  expect(deps.overload.current).toBeUndefined();
});

test("patient reads wait for as long as reads are confirmed, and those of a client that has gone cost no answer", () => {
  const { time, deps } = member();
  const reads = new WaitingReads(options, deps);
  const outcomes: unknown[] = [];
  const gone = { ...clientAt("gone:1"), call: { cancelled: true } };
  const [first, second] = [gone, clientAt("a:1"), clientAt("a:1")].map((caller) => {
    const read = reads.add(0, 90_000, caller);
    read.settle({ resolve: () => outcomes.push("answer"), reject: (error) => outcomes.push(error) });
    return read.ticket;
  });
  time.nowMs = 6_000;
  reads.answer([first!]);
  reads.expire(12_999);
  time.nowMs = 12_999;
  reads.answer([second!]);
  reads.expire(19_998);
  expect(outcomes).toEqual([storeError("Canceled"), "answer"]);
  reads.expire(19_999);
  expect(outcomes[2]).toEqual(storeError("Timeout"));
});

test("a client runs a few lists at a time, beside those of others", async () => {
  const { time, deps } = member();
  const lists = new RunningLists({ admissionControl: true }, deps);
  const heavy = clientAt("heavy:1");
  const many = (): boolean => true;
  const ends: (() => void)[] = [];
  for (let at = 0; at < admissionFigures.listsOfClientMax; at++)
    void lists.admit(heavy, () => new Promise<void>((end) => ends.push(end)), many);
  const late = lists.admit({ ...heavy, untilMs: 100 }, () => "late", many);
  const patient = lists.admit(heavy, () => "patient", many);
  expect(lists.admit(clientAt("light:1"), () => "light", many)).toBe("light");
  expect(
    lists.admit(
      heavy,
      () => "short",
      () => false,
    ),
  ).toBe("short");
  time.nowMs = 100;
  ends[0]!();
  await expect(late).rejects.toBe(tooManyRequests);
  await expect(patient).resolves.toBe("patient");
});

test("a list is refused in a call of several steps too, and short reads that wait take no place", async () => {
  const { time, deps } = member();
  const lists = new RunningLists({ admissionControl: true }, deps);
  const caller = { ...clientAt("heavy:1"), oneStepCall: undefined, untilMs: 100 };
  const ends: (() => void)[] = [];
  const start = (keys: number) =>
    lists.admit(
      caller,
      () => new Promise<void>((end) => ends.unshift(end)),
      () => keys > 1,
    );
  for (const keys of [1, 1_000])
    for (let at = 0; at < admissionFigures.listsOfClientMax; at++) void start(keys);
  const late = start(1_000);
  expect(ends).toHaveLength(2 * admissionFigures.listsOfClientMax);
  time.nowMs = 100;
  ends[0]!();
  await expect(late).rejects.toBe(tooManyRequests);
});
