/**
 * A member with data starts with any flags about its cluster: they are read only while there is no data. If these fail, members
 * stay down after a restore, a move or a restart from a template.
 */

import { describe, expect } from "vitest";
import { connect } from "../../../src/client/index.js";
import { deferred } from "../../support/cleanup.js";
import { freePorts } from "../../support/network/ports.js";
import {
  advertisedPeerUrl,
  clientEndpoint,
  type MemberPlan,
  planCluster,
  type RunningMember,
  startMember,
} from "../../support/processes/cluster.js";
import type { ServerBinary } from "../../support/processes/server-binary.js";
import { describeBinaries, type ProcessCase } from "./binaries.js";

const key = "written before the restart";

/** Members whose flags can differ from one start to the next. */
class Restarts {
  private readonly running = new Map<string, RunningMember>();

  constructor(private readonly binary: ServerBinary) {}

  /** Starts `member` with a list of `members`, after it has ended if it runs. */
  async start(
    member: MemberPlan,
    members: readonly MemberPlan[],
    ...flags: readonly string[]
  ): Promise<void> {
    await this.running.get(member.dataDir)?.stop();
    this.running.set(member.dataDir, startMember(this.binary, member, { members, extraArgs: flags }));
  }

  async healthy(): Promise<void> {
    await Promise.all([...this.running.values()].map((member) => member.healthy()));
  }

  async kill(): Promise<void> {
    await Promise.all([...this.running.values()].map((member) => member.process.kill()));
  }
}

/** Runs `use` with the plan of `count` members that are not started yet. */
function withRestarts(
  count: number,
  use: (restarts: Restarts, members: readonly MemberPlan[]) => Promise<void>,
): ProcessCase["run"] {
  return async (binary) => {
    await using plan = await planCluster(count);
    const restarts = new Restarts(binary);
    await using _restarts = deferred(() => restarts.kill());
    await use(restarts, plan.members);
  };
}

async function write(member: MemberPlan): Promise<void> {
  await using client = connect({ endpoints: [clientEndpoint(member)] });
  await client.kv.put(key, "x");
}

async function expectData(member: MemberPlan): Promise<void> {
  await using client = connect({ endpoints: [clientEndpoint(member)] });
  expect((await client.kv.get(key)).kvs).toHaveLength(1);
}

async function atNewAddress(member: MemberPlan): Promise<MemberPlan> {
  const [port] = (await freePorts(1)) as [number];
  return { ...member, peerPort: port, advertisedPeerPort: port };
}

/** Tells the cluster the peer address in the plan, as `etcdctl member update`. */
async function register(member: MemberPlan): Promise<void> {
  await using client = connect({ endpoints: [clientEndpoint(member)] });
  const { members } = await client.cluster.memberList();
  const { ID } = members.find(({ name }) => name === member.name)!;
  await client.cluster.memberUpdate(ID, [advertisedPeerUrl(member)]);
}

const cases: readonly ProcessCase[] = [
  {
    title: "a cluster that began with a token starts with the usual flags, which have none",
    run: withRestarts(1, async (restarts, [member]) => {
      await restarts.start(member!, [member!], "--initial-cluster-token=restored");
      await restarts.healthy();
      await write(member!);
      for (let start = 2; start <= 3; start++) {
        await restarts.start(member!, [member!]);
        await restarts.healthy();
        await expectData(member!);
      }
    }),
  },
  {
    title: "members get new addresses one after the other, and start again with them in all flags",
    run: withRestarts(3, async (restarts, initialMembers) => {
      for (const member of initialMembers) await restarts.start(member, initialMembers);
      await restarts.healthy();
      await write(initialMembers[0]!);
      let members = initialMembers;
      for (const member of initialMembers) {
        const moved = await atNewAddress(member);
        // For the last one, only the flags change.
        if (member !== initialMembers.at(-1)) await register(moved);
        members = members.map((each) => (each === member ? moved : each));
        await restarts.start(moved, members);
        await restarts.healthy();
      }
      await Promise.all(members.map((member) => restarts.start(member, members)));
      await restarts.healthy();
      await Promise.all(members.map(expectData));
    }),
  },
  {
    title: 'a member that was added later starts again with the flags of a template, which say "new"',
    run: withRestarts(2, async (restarts, members) => {
      const [first, added] = members as [MemberPlan, MemberPlan];
      await restarts.start(first, [first]);
      await restarts.healthy();
      await write(first);
      {
        await using client = connect({ endpoints: [clientEndpoint(first)] });
        await client.cluster.memberAdd([advertisedPeerUrl(added)]);
      }
      await restarts.start(added, members, "--initial-cluster-state=existing");
      await restarts.healthy();
      for (let start = 2; start <= 3; start++) {
        await restarts.start(added, members);
        await restarts.healthy();
        await expectData(added);
      }
    }),
  },
  {
    title: "a member starts again with another name, another address or an outdated list in its flags",
    run: withRestarts(1, async (restarts, [member]) => {
      await restarts.start(member!, [member!]);
      await restarts.healthy();
      await write(member!);
      const renamed = { ...member!, name: "other" };
      for (const [plan, ...flags] of [
        [{ ...renamed, advertisedPeerPort: 1 }],
        [member!, "--initial-cluster", "m9=http://127.0.0.1:1,m1=http://127.0.0.1:2"],
        [member!, "--initial-cluster", "{{ members }}"],
      ] as const) {
        await restarts.start(plan, [plan], ...flags);
        await restarts.healthy();
        await expectData(plan);
      }
    }),
  },
  {
    title: "a member starts again when the service that told it the first members is gone",
    since: [3, 6],
    run: withRestarts(1, async (restarts, [member]) => {
      await restarts.start(member!, [member!]);
      await restarts.healthy();
      const [unused] = (await freePorts(1)) as [number];
      for (const flags of [
        ["--discovery-srv=members.invalid"],
        ["--discovery-token=a", `--discovery-endpoints=127.0.0.1:${unused}`],
      ]) {
        await restarts.start(member!, [member!], "--initial-cluster", "", ...flags);
        await restarts.healthy();
      }
    }),
  },
];

describe("a member with data", () => describeBinaries(cases));
