/** If these fail, a revision gets a wrong time, and `compact --keep` may remove young history. */
import { expect, test } from "vitest";
import { branch, newTimeline, type Timeline } from "../../../src/core/timelines/timelines.js";
import {
  type RecordedMember,
  type SavedTimes,
  TimeRecorder,
} from "../../../src/extensions/times/recorder.js";

const hourMs = 3_600_000;

const leader = {
  revision: 1,
  term: 2,
  appliedTerm: 2,
  leader: 1n,
  isStandby: false,
  isResyncing: false,
  timelines: [newTimeline("a")] as readonly Timeline[],
  originMs: 1_000 * hourMs,
};
type State = typeof leader;

/** A member whose monotonic clock starts at 0, and that looks once a second. */
function start(first: Partial<State> = {}, saved?: SavedTimes) {
  const state = { ...leader, ...first };
  let elapsedMs = 0;
  const member = {
    memberId: 1n,
    header: () => ({ revision: state.revision, raftTerm: state.term }),
    cluster: state,
    log: { appliedTermAt: () => state.appliedTerm },
    timelines: { history: state },
    get access() {
      const { isStandby, isResyncing } = state;
      return { standby: { isReadOnly: isStandby, follows: isStandby, isResyncing } };
    },
  } as unknown as RecordedMember;
  const clock = { nowMs: () => state.originMs + elapsedMs, monotonicMs: () => elapsedMs };
  const recorder = new TimeRecorder(saved, member, clock);
  return {
    recorder,
    wait(ms: number): void {
      elapsedMs += ms;
    },
    /** A second passes with each change. */
    pass(...changes: readonly Partial<State>[]): void {
      for (const change of changes) {
        Object.assign(state, change);
        elapsedMs += 1_000;
        recorder.look();
      }
    },
    marks: () => recorder.current().map((mark) => [mark.revision, mark.earliestMs, mark.latestMs]),
  };
}

test("an idle member notes and saves nothing, and still knows the second of the next write", () => {
  const { recorder, pass, marks } = start();
  recorder.toSave();
  pass({}, {}, {});
  expect(recorder.toSave()).toBeUndefined();
  pass({ revision: 4 });
  expect(marks()).toEqual([
    [1, undefined, 0],
    [4, 3_000, 4_000],
  ]);
});

test("a leader that has not looked during a silence still knows when it ended", () => {
  const { recorder, pass, marks, wait } = start();
  wait(hourMs);
  recorder.endSilence();
  pass({ revision: 4 });
  expect(marks().at(-1)).toEqual([4, hourMs, hourMs + 1_000]);
});

test.each<[string, Partial<State>, Partial<State>]>([
  ["a follower", { leader: 2n }, {}],
  ["a standby", { isStandby: true }, {}],
  ["a leader that replays its log", { appliedTerm: 1 }, { appliedTerm: 2 }],
  ["a leader that was deposed", {}, { leader: 2n, term: 3, appliedTerm: 3 }],
  ["a leader that was elected again", {}, { term: 4, appliedTerm: 4 }],
])("%s does not claim that a write is new", (_, before, after) => {
  const { pass, marks } = start(before);
  pass({ ...after, revision: 2 });
  expect(marks().at(-1)).toEqual([2, undefined, 1_000]);
});

test("a step of the wall clock makes no revision certainly older", () => {
  const { pass, marks } = start();
  pass({ revision: 2 }, { originMs: leader.originMs - hourMs });
  expect(marks().at(-1)).toEqual([2, 0, 1_000]);
  // The host may have been suspended.
  pass({ originMs: leader.originMs, revision: 3 });
  expect(marks().slice(1)).toEqual([
    [2, -hourMs, 1_000],
    [3, undefined, 3_000],
  ]);
});

test("a restart keeps the marks, but none from the future, and none of revisions that the store has lost", () => {
  const before = start();
  before.pass({ revision: 5 });
  const saved = before.recorder.toSave();
  const later = leader.originMs + hourMs;
  expect(start({ revision: 5, originMs: later }, saved).marks().at(-1)).toEqual([5, -hourMs, 1_000 - hourMs]);
  expect(start({ revision: 5, originMs: leader.originMs - hourMs }, saved).marks()).toEqual([
    [5, undefined, 0],
  ]);

  const short = start({ revision: 3, originMs: later }, saved);
  short.pass({ revision: 5 });
  expect(short.marks().at(-1)).toEqual([5, 0, 1_000]);
});

test("a standby forgets the revisions that its restored primary uses again", () => {
  const { pass, marks } = start({ isStandby: true });
  pass({ revision: 5 }, { revision: 9 });
  const timelines = branch({ timelines: leader.timelines, revision: 6 }, newTimeline("b"), 0);
  pass({ timelines, isResyncing: true }, { revision: 12, isResyncing: false });
  expect(marks().slice(-2)).toEqual([
    [6, undefined, 2_000],
    [12, undefined, 4_000],
  ]);
  pass({ timelines: [newTimeline("unrelated")] });
  expect(marks()).toEqual([[12, undefined, 5_000]]);
});

test("the marks stay when the timeline gets its id, unless that is another cluster's", () => {
  for (const isStandby of [false, true]) {
    const { pass, marks } = start({ timelines: [] });
    pass({ revision: 2 }, { timelines: leader.timelines, isStandby });
    expect(marks().at(-1)).toEqual(isStandby ? [2, undefined, 2_000] : [2, 0, 1_000]);
  }
});
