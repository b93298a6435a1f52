import { expect, test } from "vitest";
import type { MemberView } from "../../src/diagnosis/cluster-view.js";
import { membershipProblems } from "../../src/diagnosis/membership.js";
import { problemsOf } from "../../src/diagnosis/problems.js";

test("`why` advises no force for a member that is only cut off from a leader or a quorum", () => {
  const problems = [{ text: "m1 reaches no quorum", advice: "quorate member force" }];
  const cutOff = {
    status: { hasLeader: false, troubles: [] as unknown, membership: { problems } },
  } as MemberView;
  expect(membershipProblems([cutOff])).toMatchObject(problems);
  expect(membershipProblems([cutOff, { status: { hasLeader: true } } as MemberView])).toEqual([]);
  expect(membershipProblems([cutOff, { ...cutOff }, {} as MemberView])).toEqual([]);
});

test("`why` at a member that was restored alone says that it is apart, and how to force it", () => {
  const problems = [{ text: "m1 reaches no quorum", advice: "quorate member force" }];
  const troubles = [{ kind: { $case: "apart", value: "no peer answers" } }];
  const restored = {
    id: "1",
    name: "m1",
    status: { hasLeader: false, errors: [], troubles, membership: { problems } },
  };
  expect(problemsOf({ members: [restored], alarms: [] } as never)).toMatchObject([
    { code: "member_apart" },
    ...problems,
  ]);
});
