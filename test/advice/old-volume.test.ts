/** If these fail, a reverted virtual machine loses acknowledged writes, or its operator is told nothing that helps. */
import { cp, rename } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { intactLineage } from "../../src/server/data-dir/lineage-file.js";
import { advised, ask, type } from "../support/manual/advice.js";
import { longTest } from "../support/vitest/long-test.js";
import { type Member, planMembers, stop } from "./members.js";

const synced = "--unsafe-no-fsync=false";

/** m1 returns to a copy of its volume, beside m2, which has seen it further. Only m0, which is down, has the last write. */
async function revertBesideLaggard(state: "new" | "auto") {
  const { all, bootstrap, path } = await planMembers(state);
  const [m0, m1, m2] = all;
  const lineageOf = ({ dataDir }: Member) => intactLineage(join(dataDir, "member"))!;
  await bootstrap(synced);
  const copiedIndex = Number(/"RaftIndex" : (\d+)/.exec(await m1.type("endpoint status -w fields"))![1]);
  await m1.stop();
  await cp(m1.dataDir, path("copy"), { recursive: true });
  await m1.start(synced);
  for (const value of ["1", "2", "lagging"]) await m1.put(value);
  await expect
    .poll(() => lineageOf(m2).watermarks?.[lineageOf(m1).dataId]?.index)
    .toBeGreaterThan(copiedIndex + 2);
  await m2.serves("lagging");
  await m2.stop();
  await m0.put("last");
  await stop(m0, m1);
  await m1.wipe();
  await rename(path("copy"), m1.dataDir);
  await Promise.all([m1.start(synced), m2.start(synced)]);
  await expect.poll(m1.logged).toContain("It does not vote, and waits for m0");
  return all;
}

test("a member on an old volume waits for the one with the last write, also after a restart, and is then repaired", async () => {
  const [m0, m1, m2] = await revertBesideLaggard("new");
  expect(await ask(["quorate", "get", "key", "--command-timeout=2s"], m2.url)).toContain("deadline exceeded");
  await m2.stop();
  await m1.start(synced);
  await advised(m1.logged, 'it has started on an old copy of its volume; see "quorate why"');
  await expect.poll(m1.logged).toContain("waits for m0 and m2");
  await Promise.all([m0.start(synced), m2.start(synced)]);
  await advised(m2.logged, 'the member has started on an old copy of its volume; see "quorate why"');
  await m1.serves("last");
});

longTest("the printed command accepts the loss, and a self-managed member then joins again", async () => {
  const [, m1, m2] = await revertBesideLaggard("auto");
  const { text, command } = await advised(m2.why, "quorate member force …");
  expect(text).toContain("Start m0, which may have the only copy of acknowledged writes");
  await type(command);
  for (const member of [m2, m1]) await member.serves("lagging");
});

longTest(
  "a member on an old volume that is not at its peer URL has nobody removed, and waits for the printed repair",
  async () => {
    const [m0, m1, m2, , { peerUrl }] = await revertBesideLaggard("new");
    await m1.start(synced, `--listen-peer-urls=${peerUrl}`);
    await m0.start(synced);
    const logged = await advised(m1.logged, 'If this lasts, run "quorate member repair …" at another member');
    const { command } = await advised(
      m2.why,
      "If this lasts, check its peer port, and run: quorate member repair",
    );
    expect(command).toEqual(logged.command);
    expect(await m0.type("member list")).not.toContain("unstarted");
    await m1.stop();
    await m1.repairBy(command, m0, synced);
    await m1.serves("last");
  },
);
