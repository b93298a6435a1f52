/** The rules by which `never-worse` compares quorate with its controls. */
import { describe, expect, test } from "vitest";
import type { Report } from "../../cluster-test/never-worse/client.js";
import {
  differencesIn,
  judge,
  type Outcome,
  type Run,
  type Subject,
} from "../../cluster-test/never-worse/judge.js";
import { StreamRecord } from "../../cluster-test/never-worse/stream-record.js";

function outcome(failed: number, lost: readonly Subject[] = [], isBalanced = false): Outcome {
  const losses = new Map(lost.map((subject) => [subject, "ended"]));
  return { calls: 100, failures: Array.from({ length: failed }, () => "unavailable"), losses, isBalanced };
}

function runOf(ours: Outcome, off: Outcome, etcd = off): Run {
  const of = (one: Outcome) => new Map([["go", one]]);
  return {
    ours: of(ours),
    controls: new Map([
      ["off", of(off)],
      ["etcd", of(etcd)],
    ]),
  };
}

const found = (run: Run) => differencesIn(run).map(({ subject, control }) => `${subject}, ${control}`);
const [fine, lostLease] = [outcome(0), outcome(0, ["lease"])];

describe("one run", () => {
  test.each([
    [2, 0, false],
    [3, 0, true],
    [50, 40, false],
    [51, 40, true],
    [0, 40, false],
  ])("%i failed calls against %i are clearly more: %s", (ours, theirs, isWorse) => {
    expect(found(runOf(outcome(ours), outcome(theirs)))).toEqual(
      isWorse ? ["calls, off", "calls, etcd"] : [],
    );
  });

  test("a loss is a difference from each control that does not have it", () => {
    expect(found(runOf(lostLease, lostLease, fine))).toEqual(["lease, etcd"]);
    expect(found(runOf(fine, lostLease))).toEqual([]);
  });

  test("neither fewer failed calls nor another loss in the control make up for a loss", () => {
    expect(found(runOf(lostLease, outcome(90, ["lock"])))).toEqual(["lease, off", "lease, etcd"]);
  });
});

describe("repetition", () => {
  const worse = runOf(lostLease, lostLease, fine);
  const balanced = runOf(outcome(0, ["lease"], true), lostLease, fine);
  const equal = runOf(fine, fine);

  test.each<[string, Run[], number]>([
    ["a run without a difference is not repeated", [equal], 0],
    ["a difference in two runs of three does not count", [worse, worse, equal], 0],
    ["a difference in three runs counts", [worse, worse, worse], 1],
    ["another loss does not confirm it", [worse, runOf(outcome(0, ["lock"]), fine)], 0],
    ["another control does not confirm it", [worse, runOf(lostLease, fine, lostLease)], 0],
    ["a balanced stream may be unlucky six times", [...Array(6).fill(balanced), equal], 0],
    ["but not seven times", Array(7).fill(balanced), 1],
  ])("%s", async (_, runs, counted) => {
    const left = [...runs];
    const { differences } = await judge(async () => left.shift()!);
    expect({ counted: differences.length, left }).toEqual({ counted, left: [] });
  });
});

describe("the events of a watch", () => {
  async function recordOf(...versions: number[]): Promise<StreamRecord> {
    async function* reports(): AsyncGenerator<Report> {
      yield { events: versions.map((version) => ({ pair: { version } })) };
      yield { error: "compacted" };
    }
    const record = new StreamRecord(reports());
    await record.until(() => false, new AbortController().signal);
    return record;
  }

  test.each([
    ["in order", [2, 3], { version: 3, staleEvent: undefined, loss: "compacted" }],
    ["from before its start", [1, 2], { staleEvent: "version 1 after 1" }],
    ["twice", [2, 3, 3], { staleEvent: "version 3 after 3" }],
    ["with a gap", [2, 4], { loss: "events are missing: version 4 after 2" }],
  ])("%s", async (_, versions, expected) => {
    expect(await recordOf(...versions)).toMatchObject(expected);
  });
});
