/**
 * Follows docs/reference/manual-recovery.md with a survivor that lags behind the standby. If this fails, an operator who follows that page
 * discards writes that `standby wait` has confirmed.
 */
import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../src/client/index.js";
import { commandsOf, onPlan } from "../support/manual/page-commands.js";
import { runToEnd } from "../support/processes/child-process.js";
import {
  clientEndpoint,
  clientUrl,
  type MemberPlan,
  planCluster,
  type RunningMember,
  startMember,
} from "../support/processes/cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";

test("the page keeps a confirmed write that only the standby has", async () => {
  const plan = await planCluster(4);
  const primary = plan.members.slice(0, 3);
  const [survivor, standby] = [plan.members[0]!, plan.members[3]!];
  const clientOf = (members: readonly MemberPlan[]) => connect({ endpoints: members.map(clientEndpoint) });
  const started: RunningMember[] = [];
  const start = (member: MemberPlan, ...extraArgs: string[]): RunningMember => {
    const members = member === standby ? [standby] : primary;
    started.push(startMember(requireOurBinary(), member, { members, extraArgs }));
    return started.at(-1)!;
  };
  onTestFinished(async () => {
    await Promise.all(started.map(({ process }) => process.kill()));
    await plan.directory.remove();
  });
  await using atSurvivor = clientOf([survivor]);
  await using atOthers = clientOf(primary.slice(1));
  await using atStandby = clientOf([standby]);
  const succeeds = (call: () => Promise<unknown>) => expect.poll(() => call().then(() => true)).toBe(true);

  const [first, ...others] = primary.map((member) => start(member));
  start(standby, "--standby-of", primary.map(clientUrl).join());
  await succeeds(() => atSurvivor.kv.put("a", "1"));
  // Only the member from which the standby reads can answer, and it may be any of them.
  await using atAny = clientOf(primary);
  await succeeds(() => atAny.standby.wait());
  await first!.process.kill();
  await succeeds(() => atOthers.kv.put("payment", "done"));
  await succeeds(() => atOthers.standby.wait());
  await Promise.all(others.map(({ process }) => process.kill()));

  const restarted = start(survivor);
  await succeeds(() => atSurvivor.maintenance.status());
  const steps = commandsOf("reference/manual-recovery.md", "Lost quorum in any other cluster");
  const compare = steps.find(({ text }) => text.includes(" standby "));
  const text = onPlan(compare!, plan).replace("10.1.0.1:2379", clientEndpoint(standby));
  const { stdout } = await runToEnd("bash", ["-c", `${text} -w json`]);
  const [own, theirs] = JSON.parse(stdout).status as { readonly revision: number }[];
  expect(theirs!.revision).toBeGreaterThan(own!.revision);

  await atStandby.standby.promote();
  await restarted.process.kill();
  start(survivor, "--force-new-cluster");
  await succeeds(() => atSurvivor.standby.begin([clientUrl(standby)]));
  for (const { kv } of [atStandby, atSurvivor])
    await expect.poll(async () => (await kv.get("payment", { serializable: true })).count).toBe(1n);
});
