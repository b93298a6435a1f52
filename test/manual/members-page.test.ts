/** Types the commands with which an operator adds a member. If this fails, the page leaves a cluster with a member that cannot join. */
import { setTimeout as delay } from "node:timers/promises";
import { expect, test } from "vitest";
import { connect } from "../../src/client/index.js";
import { deferred } from "../support/cleanup.js";
import { commandsOf, onPlan, startsMember } from "../support/manual/page-commands.js";
import { patienceMs } from "../support/patience.js";
import { runToEnd, TestProcess } from "../support/processes/child-process.js";
import { clientEndpoint, clientUrl, planCluster, startMember } from "../support/processes/cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";

const repeatPauseMs = 500;

test("the page adds a fourth member, and removes the first one", async () => {
  await using plan = await planCluster(4);
  const members = plan.members.slice(0, 3);
  const running = members.map((member) =>
    startMember(requireOurBinary(), member, { members, extraArgs: [] }),
  );
  const processes = running.map(({ process }) => process);
  // The first one leaves.
  await using client = connect({ endpoints: plan.members.slice(1).map(clientEndpoint) });
  await using _processes = deferred(() => Promise.all(processes.map((process) => process.kill())));
  await Promise.all(running.map((member) => member.healthy()));
  await client.kv.put("a", "1");
  const env = { ...process.env, ETCDCTL_ENDPOINTS: clientUrl(plan.members[1]!) };
  for (const command of commandsOf("reference/membership.md", "Add and remove members by hand")) {
    const text = onPlan(command, plan);
    if (startsMember(command)) {
      processes.push(new TestProcess("bash", ["-c", `exec ${text}`]));
      continue;
    }
    // The page says that these may be refused at first.
    const untilMs = performance.now() + patienceMs;
    for (;;) {
      const { code, stderr } = await runToEnd("bash", ["-c", text], { env });
      if (code === 0) break;
      if (performance.now() > untilMs) throw new Error(`${command.text}\n${stderr}`);
      await delay(repeatPauseMs);
    }
  }
  const { members: after } = await client.cluster.memberList();
  expect(after.map(({ name, isLearner }) => [name, isLearner]).sort()).toEqual([
    ["m2", false],
    ["m3", false],
    ["m4", false],
  ]);
  await using added = connect({ endpoints: [clientEndpoint(plan.members[3]!)] });
  expect(String((await added.kv.get("a")).kvs[0]?.value)).toBe("1");
});
