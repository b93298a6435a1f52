import { expect, test } from "vitest";
import type { MemberView } from "../../src/diagnosis/cluster-view.js";
import { membershipProblems } from "../../src/diagnosis/membership.js";

test("`why` advises no force for a member that is only cut off from a leader or a quorum", () => {
  const problems = [{ text: "m1 reaches no quorum", advice: "quorate member force" }];
  const cutOff = {
    status: { hasLeader: false, troubles: [] as unknown, membership: { problems } },
  } as MemberView;
  expect(membershipProblems([cutOff])).toMatchObject(problems);
  expect(membershipProblems([cutOff, { status: { hasLeader: true } } as MemberView])).toEqual([]);
  expect(membershipProblems([cutOff, { ...cutOff }, {} as MemberView])).toEqual([]);
});
