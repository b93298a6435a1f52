/** What `why` says of members that answer it, and not each other. */
import { expect, test } from "vitest";
import type { JoiningMember, MemberView } from "../../src/diagnosis/cluster-view.js";
import { problemsOf } from "../../src/diagnosis/problems.js";

interface Given {
  readonly name?: string;
  readonly isLeader?: boolean;
  readonly hasLeader?: boolean;
  readonly isLearner?: boolean;
  readonly joining?: JoiningMember;
  readonly appliedIndex?: number;
  readonly isSilent?: boolean;
  readonly isWaiting?: boolean;
  readonly isRefusal?: boolean;
  readonly isTlsFailure?: boolean;
  readonly relay?: bigint;
  /** Undefined: a member that does not report its links. */
  readonly brokenLinks?: Readonly<Record<string, string>>;
}

/** Members m1, m2 and so on. */
function problems(...given: readonly Given[]): readonly string[] {
  const members = given.map(
    (
      {
        name,
        isLeader = false,
        hasLeader = true,
        isLearner = false,
        isSilent = false,
        isRefusal = false,
        isTlsFailure = false,
        relay,
        joining,
        appliedIndex = 9_000,
        brokenLinks,
      },
      at,
    ): MemberView => ({
      id: `${at + 1}`,
      name: name ?? `m${at + 1}`,
      urls: [],
      peerUrls: [`http://host${at + 1}:2380`],
      joining,
      isLearner,
      status: isSilent
        ? undefined
        : {
            ...{ version: "", isLeader, hasLeader, raftIndex: 1, appliedIndex, storeBytes: 1 },
            ...{ usedBytes: 1, quotaBytes: 0, errors: [], troubles: [] },
          },
      brokenLinks:
        brokenLinks &&
        new Map(
          Object.entries(brokenLinks).map(([id, reason]) => [id, { reason, isRefusal, isTlsFailure, relay }]),
        ),
    }),
  );
  const view = { members, alarms: [], revision: "1", newestIndex: 9_000 };
  return problemsOf(
    view,
    members
      .filter((_, at) => given[at]!.isWaiting)
      .map(({ name }) => ({ code: "member_waiting", members: [name], text: "", advice: "" })),
  ).map(({ text, advice }) => `${text}. ${advice}`);
}

const leader = { isLeader: true, brokenLinks: {} };
const none = "No further member may fail. If one more stops, writes stop too";

test("a member that the leader refuses because of its old release is named, although it cannot say why itself", () => {
  const reason = 'its release does not know "all"; update it';
  expect(problems({ ...leader, brokenLinks: { 3: reason } }, {}, { hasLeader: false })).toEqual([
    "m3 does not reach the leader: its writes wait. From m1 to m3: its release does not know 'all'; update it",
    none,
  ]);
});

test("a learner that is cut off is named, and costs no vote", () => {
  const broken = problems(leader, {}, { isLearner: true, hasLeader: false });
  expect(broken).toEqual([expect.stringContaining("m3 does not reach the leader")]);
});

test("two followers that do not reach each other are named before they need to", () => {
  expect(problems(leader, { brokenLinks: { 3: "x" } }, { brokenLinks: { 2: "y" } })).toEqual([
    "m2 and m3 do not reach each other. A new leader may need this connection. From m2 to m3: x. From m3 to m2: y",
  ]);
});

test("where all answer and none leads, nobody is asked to start a member", () => {
  const [first, second] = problems(
    { hasLeader: false, brokenLinks: { 2: "x" } },
    { hasLeader: false, brokenLinks: { 1: "y" } },
  );
  expect(first).toMatch(/^No leader answers: writes wait\. A majority must reach each other/);
  expect(second).toContain("m1 and m2 do not reach each other");
});

test("a member that never had an address here is known as a stranger from the others, and not taken for a dead one", () => {
  const refused = { ...leader, isRefusal: true, brokenLinks: { 3: "cluster ID mismatch" } };
  expect(problems(refused, {}, { isSilent: true })).toEqual([
    "m3 runs, but does not belong to this cluster. Look at its --data-dir. If it was restored alone, rebuild it: quorate member repair m3. From m1 to m3: cluster ID mismatch",
    none,
  ]);
  expect(problems(leader, {}, { isSilent: true })[0]).toContain("m3 does not answer");
});

test.each([
  ["it's m3", "'it'\\''s m3'"],
  ["--m3", "3"],
])("the member %j is one argument in a printed command", (name, argument) => {
  const refused = { ...leader, isRefusal: true, brokenLinks: { 3: "cluster ID mismatch" } };
  expect(problems(refused, {}, { name, isSilent: true })[0]).toContain(`quorate member repair ${argument}. `);
});

test("through one forwarded port, members that the cluster reaches are not called down", () => {
  const reached = (name: string) =>
    `${name} does not answer here, but the cluster reaches it. It is connected to m1. Check the network path from here to its client port`;
  for (const asked of [leader, { brokenLinks: {} }])
    expect(problems(asked, { isSilent: true }, { isSilent: true })).toEqual([reached("m2"), reached("m3")]);
  expect(
    problems({ brokenLinks: { 3: "connection refused" } }, { isSilent: true }, { isSilent: true }),
  ).toEqual([
    reached("m2"),
    "m3 does not answer, neither here nor to other members. It is down, cut off or overloaded. Look at its process and its log. From m1 to m3: connection refused",
    none,
  ]);
});

test("the network is not blamed for a new member that has published no client URL yet", () => {
  expect(problems({ ...leader, brokenLinks: {} }, { name: "", isLearner: true, isSilent: true })).toEqual([
    "The new member host2:2380 runs, but has not caught up yet. If that lasts, look at its log and its free disk space",
  ]);
});

test("members that refuse each other's certificates are not called down, and the reason is given", () => {
  const reason = "x509: certificate signed by unknown authority";
  expect(
    problems({ hasLeader: false, isTlsFailure: true, brokenLinks: { 2: reason } }, { isSilent: true }),
  ).toEqual([
    expect.stringMatching(/^No leader answers: writes wait\. A majority must reach each other/),
    `m2 runs, but its TLS connections to other members fail. Look at the peer certificates and --peer-trusted-ca-file. From m1 to m2: ${reason}`,
  ]);
});

test("a learner's memory of a leader counts only while it reaches a majority", () => {
  const silent = { isSilent: true };
  const firstWith = (brokenLinks: Given["brokenLinks"], third: Given = silent) =>
    problems(silent, silent, third, { isLearner: true, ...(brokenLinks && { brokenLinks }) })[0];
  expect(firstWith({ 1: "x", 2: "x", 3: "x" })).toMatch(/^No leader answers/);
  expect(firstWith({ 1: "x", 2: "x" }, { hasLeader: false })).toMatch(/^No leader answers/);
  expect(firstWith(undefined)).toMatch(/^No leader answers/);
  expect(firstWith({})).toMatch(/^m1 does not answer here, but the cluster reaches it/);
});

test("a leader that answers the others, and not this program, is no reason for writes to wait", () => {
  const [first, ...others] = problems({ isSilent: true }, {}, {});
  expect(first).toContain("m1 does not answer");
  expect(others).toEqual([none]);
});

test("a relayed link is reported as broken, and its follower is not cut off", () => {
  const relayed = { ...leader, relay: 2n, brokenLinks: { 3: "no answer" } };
  expect(problems(relayed, { brokenLinks: {} }, { brokenLinks: {} })).toEqual([
    "m1 and m3 do not reach each other. m2 relays their messages, so they depend on it. From m1 to m3: no answer",
  ]);
});

test("a process that says what it waits for is not also called down", () => {
  const said = problems(
    { ...leader, brokenLinks: { 3: "refused" } },
    {},
    { isSilent: true, isWaiting: true },
  );
  expect(said.join()).not.toContain("m3 does not answer");
});

test("after two lost disks, the advice does not start members that are already waiting", () => {
  const waiting = { isSilent: true, isWaiting: true };
  const survivor = { hasLeader: false, brokenLinks: { 2: "x", 3: "x" } };
  expect(problems(survivor, waiting, waiting)[0]).toContain("A process that waits does not count");
  expect(problems(survivor, waiting, { isSilent: true })[0]).toContain("Start the members that are down");
});

const rebuilt = { name: "", isLearner: true, joining: { name: "m3", isRebuilt: true } };
const rebuilding = expect.stringMatching(/^m3 is being rebuilt, and has no vote yet\. /);

test.each<[string, Given]>([
  ["has no client URL", { isSilent: true }],
  ["waits for its snapshot", { hasLeader: false, appliedIndex: 0 }],
  ["has published its name", { name: "m3" }],
])("a member that is being rebuilt and %s is named, with the true fault tolerance", (_phase, phase) => {
  const member = { ...rebuilt, ...phase };
  expect(problems(leader, {}, member)).toEqual([rebuilding, none]);
  expect(problems(leader, {}, member, {}, {})).toEqual([
    rebuilding,
    "Only 1 further member may fail. If 2 more stop, writes stop too",
  ]);
  const oneDown = problems({ ...leader, brokenLinks: { 5: "" } }, {}, member, {}, { isSilent: true });
  expect(oneDown).toEqual([rebuilding, expect.stringMatching(/^m5 does not answer/), none]);
});

test("a member that stops during its rebuild is reported as down", () => {
  expect(problems({ ...leader, brokenLinks: { 3: "" } }, {}, { ...rebuilt, isSilent: true })).toEqual([
    rebuilding,
    expect.stringMatching(/^m3 does not answer, neither here nor to other members/),
    none,
  ]);
});

test("a learner that an admin has added costs no fault tolerance, and is known by its peer URL until it has a name", () => {
  const learner = { isLearner: true };
  expect(problems(leader, {}, learner)).toEqual([]);
  expect(problems(leader, {}, {}, { ...learner, joining: { name: "", isRebuilt: false } })).toEqual([]);
  expect(problems(leader, {}, {}, { ...learner, name: "", appliedIndex: 0 })).toEqual([
    expect.stringMatching(/^host4:2380 is 9000 entries behind/),
  ]);
  expect(problems({ ...leader, brokenLinks: { 2: "" } }, { ...learner, name: "", isSilent: true })).toEqual([
    expect.stringMatching(/^The unstarted member host2:2380 does not answer/),
  ]);
});
