/** Three members find each other in a running cluster, which knows only how many they are (`--discovery-token`). */
import { expect, test } from "vitest";
import { connect } from "../../src/client/index.js";
import { deferred } from "../support/cleanup.js";
import { clientEndpoint, planCluster, startMember } from "../support/processes/cluster.js";
import { ProcessCluster } from "../support/processes/process-cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";

test("members form a cluster through a discovery service, and one too many is refused", async () => {
  const binary = requireOurBinary();
  await using service = await ProcessCluster.start(binary, { count: 1 });
  await using plan = await planCluster(4);
  const extraArgs = [
    // An empty value counts as not given.
    ...["--initial-cluster", ""],
    ...["--discovery-token", "blue"],
    ...["--discovery-endpoints", service.endpoints.join(",")],
  ];
  const start = (at: number) => startMember(binary, plan.members[at]!, { members: plan.members, extraArgs });
  const members = [start(0), start(1), start(2)];
  await using _members = deferred(() => Promise.all(members.map(({ process }) => process.kill())));
  for (const { process } of members)
    await process.stderr.waitFor("a refusal", (line) => line.includes("size key not found"));
  await using operator = connect({ endpoints: service.endpoints });
  await operator.kv.put("/_etcd/registry/blue/_config/size", "3");
  for (const [at, { process }] of members.entries()) {
    expect(await process.exited).toMatchObject({ code: 1 });
    members[at] = start(at);
  }
  await Promise.all(members.map((member) => member.healthy()));
  await using client = connect({ endpoints: [clientEndpoint(plan.members[0]!)] });
  expect((await client.cluster.memberList()).members).toHaveLength(3);
  members.push(start(3));
  const late = members[3]!.process;
  expect(await late.exited).toMatchObject({ code: 1 });
  expect(late.stderr.tail(1)).toContain("discovery: cluster is full");
});
