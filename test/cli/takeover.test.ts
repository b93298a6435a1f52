/** The command that leads operators from etcd to quorate. If it removes a member too early, they lose their cluster. */
import { describe, expect, test } from "vitest";
import { Transfer } from "../../src/cli/takeover/newcomer.js";
import {
  type JoiningMember,
  lateVoter,
  nextStep,
  type Plan,
  reasonsAgainst,
  versionToHold,
} from "../../src/cli/takeover/next-step.js";
import type { Survey, SurveyedMember } from "../../src/cli/takeover/survey.js";
import { run } from "../support/fakes/fake-host.js";
import { advertisedPeerUrl, clientEndpoint, type MemberPlan } from "../support/processes/cluster.js";
import { startMixed } from "../support/processes/mixed-cluster.js";
import type { ProcessCluster } from "../support/processes/process-cluster.js";
import { requireOurBinary, type ServerBinary } from "../support/processes/server-binary.js";
import { pinnedEtcdBinary } from "../support/tools/go-tools.js";
import { leaveOut } from "../support/vitest/leave-out.js";

const comers: readonly JoiningMember[] = ["q1", "q2", "q3"].map((name) => ({
  name,
  peerUrls: [`http://${name}:2380`],
}));

const ending = { waitsForComers: false };

/** New members on the machines of the old ones. */
const onTheSame: readonly JoiningMember[] = ["q1", "q2", "q3"].map((name, at) => ({
  name,
  peerUrls: [`http://m${at + 1}:2380`],
}));

/**
 * "m1* (q1)": m1 leads, and q1 is a learner. "(q1?)" has not started. Members named m run etcd. "q1@m1" is at the machine of m1.
 */
function surveyOf(text: string, version = "3.7.1"): Survey {
  const members = text.split(" ").map((word, at): SurveyedMember => {
    const [, name = "", machine = name] = /(\w+)\??(?:@(\w+))?/.exec(word)!;
    const program = name.startsWith("m") ? "etcd" : "quorate";
    const status = {
      program,
      version: program === "etcd" ? version : "3.7.1",
      dbSizeBytes: 1n,
      errors: [],
      limits: 0,
      clusterVersion: "3.7",
      committedIndex: 5_000,
      appliedIndex: 4_900,
    } as const;
    const isStarted = !word.includes("?");
    return {
      ID: BigInt(at + 1),
      name: isStarted ? name : "",
      peerURLs: [`http://${machine}:2380`],
      clientURLs: isStarted ? [`http://${machine}:2379`] : [],
      isLearner: word.startsWith("("),
      status: isStarted ? { ...status, leads: word.includes("*") } : undefined,
      problem: undefined,
    };
  });
  return { members, alarms: [], keys: 0n, withUsers: false, limits: 0, clusterVersion: "3.7" };
}

function stepAfter(text: string, named = comers): string {
  const step = nextStep(surveyOf(text), { comers: named, isBack: false });
  if (step.kind === "add" || step.kind === "start") return `${step.kind} ${step.comer.name}`;
  if (step.kind === "promote") return `promote ${step.learner.name}`;
  return step.kind === "remove" ? `remove ${step.leaver.name}` : step.kind;
}

test("wherever it was stopped, a takeover goes on with the right step", () => {
  const steps = {
    "m1* m2 m3": "add q1",
    "m1* m2 m3 (q1?)": "start q1",
    "m1* m2 m3 (q1)": "promote q1",
    "m1* m2 m3 q1": "remove m2",
    "m1* m3 q1": "add q2",
    "m1* m3 q1 q2": "remove m3",
    "m1* q1 q2 (q3)": "promote q3",
    "m1* q1 q2 q3": "remove m1",
    "q1 q2* q3": "done",
  };
  for (const [members, step] of Object.entries(steps))
    expect([members, stepAfter(members)]).toEqual([members, step]);
});

test("where the machines stay, each old member leaves before the new one comes, and never two at a time", () => {
  const steps = {
    "m1* m2 m3": "remove m2",
    "m1* m3": "add q2",
    "m1* m3 (q2?@m2)": "start q2",
    "m1* m3 (q2@m2)": "promote q2",
    "m1* m3 q2@m2": "remove m3",
    "m1* q2@m2": "add q3",
    "m1* q2@m2 q3@m3": "remove m1",
    "q2@m2 q3@m3*": "add q1",
    "q1@m1 q2@m2 q3@m3*": "done",
  };
  for (const [members, step] of Object.entries(steps)) {
    expect([members, stepAfter(members, onTheSame)]).toEqual([members, step]);
    const survey = surveyOf(members);
    expect(reasonsAgainst(survey, { comers: onTheSame, isBack: false }, ending)).toEqual([]);
  }
});

test("new members hold the version of the oldest release, so that its members can join again", () => {
  expect(versionToHold(surveyOf("m1* m2 q1", "3.5.33").members)).toBe("3.5");
  expect(versionToHold(surveyOf("m1* m2 q1", "3.7.1").members)).toBeUndefined();
  expect(versionToHold(surveyOf("q1* q2 q3").members)).toBeUndefined();
});

test("a command that is run again waits for a new member that got its vote a moment ago", () => {
  const found = (waitsForComers: boolean, silent: string): number => {
    const survey = surveyOf("m1* m2 m3 q1");
    const members = survey.members.map((one) => (one.name === silent ? { ...one, status: undefined } : one));
    return reasonsAgainst({ ...survey, members }, { comers, isBack: false }, { waitsForComers }).length;
  };
  expect([found(true, "q1"), found(false, "q1"), found(true, "m2")]).toEqual([0, 1, 1]);
});

test("a voter that is far behind is named, because writes could wait for it after the next vote", () => {
  const survey = surveyOf("m1* m2 m3 (q1)");
  expect(lateVoter(survey)).toBeUndefined();
  const members = survey.members.map((one) =>
    /m2|q1/.test(one.name) ? { ...one, status: { ...one.status!, appliedIndex: 1_187 } } : one,
  );
  expect(lateVoter({ ...survey, members })).toEqual({ name: "m2", entries: 3_813 });
});

test("it does not begin where it would take votes away, or with a release that nobody tried", () => {
  const reasons = (text: string, named = comers, version?: string, more?: Partial<Plan>) =>
    reasonsAgainst(surveyOf(text, version), { comers: named, isBack: false, ...more }, ending);
  expect(reasons("m1* m2 m3 m4 m5")).toEqual([expect.stringContaining("5 members")]);
  expect(reasons("m1* m2 m3 m4")).toEqual([expect.stringContaining("4 members")]);
  expect(reasons("m1* m2 m3 (m4)", [])).toEqual([expect.stringContaining("m4 is a learner")]);
  expect(reasons("m1*", [], "3.8.0")).toEqual([expect.stringContaining("etcd 3.8.0")]);
  expect(reasons("m1* m2 m3 (q1?)")).toEqual([]);
  // The learner is no fourth member to be replaced.
  expect(reasons("m1* m2 m3 (m4)")).toEqual([expect.stringContaining("m4 is a learner")]);
  expect(reasons("m1*", onTheSame.slice(0, 1))).toEqual([expect.stringContaining("another port")]);
  const back = { isBack: true, etcdRelease: "3.5" };
  expect(reasons("q1*", [], "3.7.1", back)).toEqual([expect.stringContaining("etcd 3.5 can not join")]);
  expect(reasons("q1*", [], "3.7.1", { ...back, etcdRelease: "3.7" })).toEqual([]);
});

const etcd = await pinnedEtcdBinary();

describe("a running etcd", () => {
  const title = "is replaced, and comes back, while the operator only starts the new members";
  if ("missing" in etcd) {
    leaveOut([title], etcd.missing);
    return;
  }

  /** Runs the command and starts the member when it says so. Returns what it prints. */
  async function replace(
    cluster: ProcessCluster,
    [old, comer]: readonly MemberPlan[],
    [command, binary]: readonly [string, ServerBinary],
    ...flags: readonly string[]
  ): Promise<string> {
    const words = [
      "takeover",
      `--endpoints=${clientEndpoint(old!)}`,
      `--members=${comer!.name}=${advertisedPeerUrl(comer!)}`,
    ];
    const onOut = (text: string): void => {
      if (text.includes(`  ${command} --name ${comer!.name} `))
        cluster.startMember(binary, comer!, [old!, comer!], ["--initial-cluster-state", "existing"]);
    };
    const { out, error, exitCode } = await run([...words, ...flags], { program: "quorate", onOut });
    expect([error, exitCode]).toEqual(["", 0]);
    const client = cluster.clientOf(comer!);
    expect((await client.cluster.memberList()).members.map(({ name }) => name)).toEqual([comer!.name]);
    expect((await client.kv.get("key")).kvs[0]!.value.toString()).toBe("value");
    return out.toString();
  }

  test(title, async () => {
    await using cluster = await startMixed(etcd, 1, 3);
    const [first, second, third] = cluster.plans as [MemberPlan, MemberPlan, MemberPlan];
    await cluster.clientOf(first).kv.put("key", "value");
    const check = ["takeover", `--endpoints=${clientEndpoint(first)}`, "--check"];
    const found = await run(check, { program: "quorate" });
    expect(found.out.toString()).toMatch(
      /m1: etcd 3\.7\.\d+, .*, leader\n1 key, without users, no alarm\nNothing blocks a migration.\nWarning: .*etcdbrctl/,
    );
    const there = await replace(cluster, [first, second], ["quorate server", requireOurBinary()]);
    expect(there).toMatch(
      /m2 has a vote\..*m1.*\nm2 leads\.\nComparing.* m1 and m2 .*\nm1 is removed\..*\nAll members are new\./,
    );
    const { limits } = cluster.clientOf(second);
    await limits.set({ prefix: "a" }, { keys: 5 });
    const back = ["takeover", `--endpoints=${clientEndpoint(second)}`, "--back", "--check"];
    expect((await run(back, { program: "quorate" })).error).toContain("etcd has no usage limits");
    await limits.remove({ prefix: "a" });
    await replace(cluster, [second, third], ["etcd", etcd], "--back");
  });
});

test("an operator sees how much of the data a new member has, and how long the rest takes", () => {
  const transfer = new Transfer("q1");
  const lineAt = (seconds: number, megabytes: number) =>
    transfer.line({ bytes: megabytes * 1e6 }, 300e6, seconds * 1_000);
  expect(lineAt(0, 0)).toBe("q1 receives the data: 0 B of 300 MB.");
  expect(lineAt(1, 20)).toBeUndefined();
  expect(lineAt(5, 100)).toBe("q1 receives the data: 100 MB of 300 MB, 20 MB/s, 10 s left.");
  expect(lineAt(15, 300)).toBe("q1 has received the data, and stores it.");
  expect(lineAt(20, 250)).toBe("q1 has the data, and catches up with the others.");
});
