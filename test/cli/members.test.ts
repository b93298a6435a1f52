/** Commands for the members of a cluster, as operators type them. */

import { expect, test, vi } from "vitest";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import type { CommandContext } from "../../src/cli/command.js";
import { memberCommand } from "../../src/cli/commands/cluster/member.js";
import { findMember } from "../../src/cli/commands/cluster/member-id.js";
import type { QuorateClient } from "../../src/client/index.js";
import { nameProblem } from "../../src/client/services/member-steps.js";
import { Member } from "../../src/gen/etcdserver.js";
import { run } from "../support/fakes/fake-host.js";
import { ProcessCluster } from "../support/processes/process-cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";
import { forAllTests } from "../support/vitest/fixtures.js";

const cluster = forAllTests(
  () =>
    ProcessCluster.start(requireOurBinary(), {
      count: 3,
      extraArgs: ["--strict-reconfig-check=false"],
    }),
  "destroy",
);

async function ctl(line: string): Promise<string> {
  const { out, error } = await run([...line.split(" "), `--endpoints=${cluster.endpoints}`]);
  return error + out.toString();
}

test("members are named by their names", async () => {
  expect(await ctl("move-leader m2")).toMatch(/^Leadership transferred from \w+ to \w+\n$/);
  const peer = `http://127.0.0.1:${cluster.members[2]!.plan.peerPort}`;
  expect(await ctl(`member update m3 --peer-urls ${peer}`)).toMatch(/^Member +\w+ updated in cluster/);
  expect(await ctl("member promote m3")).toContain("can only promote a learner member");
  expect(await ctl("member remove m9")).toMatch(
    /^Error: bad member ID arg \(no member has the name "m9"\), expecting ID in Hex: \w+ \(m\d\), /,
  );
});

test("a new member cannot have the name of another, and the refusal's command replaces that one", async () => {
  await using client = cluster.connect();
  const learners = async () =>
    (await client.cluster.memberList()).members.filter(({ isLearner }) => isLearner);
  const refusal = await ctl("member add m2 --learner --peer-urls http://127.0.0.1:1");
  expect(refusal).toContain('A member with the name "m2" exists');
  expect(await ctl("member replace m2 --name m3 --peer-urls http://127.0.0.1:1")).toContain('"m3" exists');
  expect(await learners()).toEqual([]);
  // A script that repeats its command gets etcd's words.
  const own = `http://127.0.0.1:${cluster.plan(1).peerPort}`;
  expect(await ctl(`member add m2 --learner --peer-urls ${own}`)).toContain("Peer URLs already exists");

  expect(await ctl(/"quorate (.*)"/.exec(refusal)![1]!)).toContain('ETCD_NAME="m2-2"');
  await client.cluster.memberRemove((await learners())[0]!.ID);
});

test("a name is free once its member is removed, also at a member that lags, and an unstarted member has none", async () => {
  const members = ["m1", ""].map((name) => newMessage(Member, { name, peerURLs: ["http://old:1"] }));
  const lagging = async (linearizable: boolean) => ({ members: members.slice(linearizable ? 1 : 0) });
  expect(await nameProblem("m1", ["http://new:1"], lagging)).toBeUndefined();
  expect(await nameProblem("a,b=c", ["http://new:1"], lagging)).toContain("cannot contain");
  expect(await nameProblem("", ["http://new:1"], lagging)).toBeUndefined();
  expect(await nameProblem("m1", ["http://new:1"], async () => ({ members }))).toContain("member replace m1");
});

function sessionOf(client: QuorateClient, givenMs?: number) {
  return { client: () => client, answerMs: (usualMs = 0) => givenMs ?? usualMs };
}

test("a distant cluster has all of --command-timeout to say which member has a name", async () => {
  const memberList = vi.fn(async () => ({ members: [newMessage(Member, { ID: 1n, name: "m1" })] }));
  const client = { cluster: { memberList } } as unknown as QuorateClient;
  await findMember(sessionOf(client, 20_000), "m1", { timeoutMs: 19_000 });
  expect(memberList).toHaveBeenCalledWith(expect.objectContaining({ timeoutMs: 19_000 }));
});

test("a name that could mean something else is refused, with the IDs to choose from", async () => {
  const members = ["same", "same", "beef"].map((name, at) =>
    newMessage(Member, { ID: BigInt(0xa0 + at), name }),
  );
  const client = { cluster: { memberList: async () => ({ members }) } } as unknown as QuorateClient;
  await expect(findMember(sessionOf(client), "same")).rejects.toThrow(
    '2 members have the name "same"), expecting ID in Hex: a0, a1',
  );
  await expect(findMember(sessionOf(client), "beef")).rejects.toThrow(
    '"beef" is the name of a member, but could also be an ID), expecting ID in Hex: a2',
  );
  expect(await findMember(sessionOf(client), "a2")).toBe(0xa2n);
  expect(await findMember(sessionOf(client), "12")).toBe(0x12n);
});

test("a member that was just started is found by its name once it has joined", async () => {
  const names = ["", "", "m4"];
  const memberList = async () => ({ members: [newMessage(Member, { ID: 0xa4n, name: names.shift()! })] });
  const client = { cluster: { memberList } } as unknown as QuorateClient;
  expect(await findMember(sessionOf(client), "m4")).toBe(0xa4n);
});

test("a repair that waits names the disk, because a learner without space never publishes its name", async () => {
  let member = newMessage(Member, { ID: 0xa4n, isLearner: true });
  const client = {
    cluster: { memberList: async () => ({ members: [member] }), memberRepair: async () => ({ member }) },
    maintenance: { status: async () => ({}) },
  };
  const session = {
    client: () => client,
    answerMs: () => 0,
    startClock: vi.fn,
    endpoints: [],
    printer: { print() {} },
  };
  const error = vi.fn(() => {
    member = { ...member, isLearner: false };
  });
  const context = {
    flags: { bool: () => true },
    host: { error },
    positional: ["a3"],
    session: () => session,
  };
  const repair = await memberCommand.children!.find(({ name }) => name === "repair")!.load();
  await repair.run!(context as unknown as CommandContext);
  expect(error).toHaveBeenCalledWith(expect.stringContaining("space for the old and the new data"));
});

test("endpoint status as a table fits a terminal of 120 columns", async () => {
  const screen = { columns: 120, rows: 24, onResize: () => () => {} };
  const args = ["endpoint", "status", "--cluster", "-w", "table", `--endpoints=${cluster.endpoints}`];
  const table = (await run(args, { screen })).out.toString();
  expect(Math.max(...table.split("\n").map((line) => line.length))).toBeLessThanOrEqual(120);
  const lines = table.split("\n").map((line) => line.split("│").slice(1, -1));
  const titles = lines.slice(1, 4);
  expect(
    titles[0]!.map((_, column) =>
      titles
        .map((line) => line[column]?.trim())
        .join(" ")
        .trim(),
    ),
  ).toEqual([
    "ENDPOINT",
    "ID",
    "VERSION",
    "DB SIZE",
    "IS LEADER",
    "IS LEARNER",
    "RAFT TERM",
    "RAFT INDEX",
    "RAFT APPLIED INDEX",
    "ERRORS",
  ]);
  const titlesOf = (text: string): string => text.split("\n")[1]!;
  const wide = (await run(args, { screen: { ...screen, columns: 300 } })).out.toString();
  const piped = (await run(args)).out.toString();
  expect(titlesOf(piped)).toMatch(/ STORAGE VERSION .* QUOTA .* DOWNGRADE ENABLED /);
  expect(titlesOf(wide)).toBe(titlesOf(piped));
});

test("the leader is found among the endpoints although the first one is dead", async () => {
  const { out, error } = await run(["move-leader", "m1", `--endpoints=127.0.0.1:1,${cluster.endpoints}`]);
  expect(error + out.toString()).toMatch(/^Leadership transferred from|already the leader/);
});

test("a wrong ID is a wrong argument, also if no member answers", async () => {
  const { exitCode, error } = await run(["member", "remove", "zz", "--endpoints=127.0.0.1:1"]);
  expect(exitCode).toBe(128);
  expect(error).toContain("bad member ID arg");
});

// The last test, because two of the three members end.
test("a member that is asked for its own removal answers before it ends, as the leader too", async () => {
  await ctl("move-leader m2");
  for (const member of [cluster.members[2]!, cluster.members[1]!]) {
    const { out, error } = await run([
      "member",
      "remove",
      member.plan.name,
      `--endpoints=${member.endpoint}`,
    ]);
    expect(error + out.toString()).toMatch(/^Member +\w+ removed from cluster/);
    expect(await member.process.exited).toMatchObject({ code: 0 });
  }
});
