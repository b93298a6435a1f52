/** Faults of `mix` that change the files of one member at the same time. If this fails, a run of hours ends by a fault of its own. */
import { mkdir, readdir, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { FaultEnvironment } from "../../../cluster-test/cluster/fault-environment.js";
import { Dice } from "../../support/dice.js";
import { runToEnd } from "../../support/processes/child-process.js";
import { type ClusterPlan, type MemberPlan, planCluster } from "../../support/processes/cluster.js";
import { mountRefusal } from "../../support/processes/small-disks.js";
import { isLeftOut } from "../../support/vitest/leave-out.js";

const refusal = await mountRefusal();

let plan: ClusterPlan;
let environment: FaultEnvironment;
let member: MemberPlan;
/** The data directory, seen from here. */
let directory: string;

describe.skipIf(isLeftOut(refusal))(`two faults at a time (${refusal ?? "on a small disk"})`, () => {
  beforeEach(async () => {
    plan = await planCluster(1, { withTls: false, behindRelays: true });
    environment = await FaultEnvironment.build(plan, { clockRates: [1], pidOf: undefined });
    member = plan.members[0]!;
    directory = environment.disks!.directory(member);
  });
  afterEach(async () => {
    await environment.remove();
    await plan.directory.remove();
  });

  test("a member loses its data while its disk fills up", async () => {
    const filled = environment.fillDisk(member);
    while (!(await hasStarted(join(directory, "other")))) await delay(1);
    await environment.loseData(member);
    const empty = await filled;
    expect(await readdir(directory)).toEqual([]);
    await empty!();
  });

  test("a full disk gets its space back during a power failure", async ({ skip }) => {
    if (environment.faultyDisks === undefined) skip(isLeftOut("needs cc"));
    const [command, ...args] = environment.command(member, process.execPath, ["-e", ""]);
    await runToEnd(command!, args);
    await mkdir(join(directory, "member"));
    // It takes a while to look at all of them.
    const names = Array.from({ length: 500 }, (_, at) => `member/${at}`);
    await Promise.all(names.map((name) => writeFile(join(directory, name), "")));
    const empty = await environment.fillDisk(member);
    const lost = environment.losePower(member, new Dice(1));
    await delay(10);
    await Promise.all([lost, empty!()]);
    expect(await readdir(directory)).toEqual(["member"]);
  });
});

async function hasStarted(file: string): Promise<boolean> {
  const found = await stat(file).catch(() => undefined);
  return found !== undefined && found.size > 0;
}
