/** --force-new-cluster in a self-managed cluster. If these fail, a survivor stays without a quorum, or two clusters accept writes. */
import { expect, test } from "vitest";
import { advertisedPeerUrl } from "../support/processes/cluster.js";
import { longTest } from "../support/vitest/long-test.js";
import { logged, planned, quorate } from "./self-managed.js";

const force = "--force-new-cluster";

test("the first member with the flag is forced; later ones keep their data, and join it", async () => {
  const cluster = await planned();
  for (const at of [0, 1, 2]) cluster.start(at);
  await cluster.ready();
  await Promise.all(cluster.running.map((member) => member.stop()));
  await cluster.start(0, force).ready();
  await cluster.clients[0]!.kv.put("key", "forced");
  for (const at of [1, 2]) cluster.start(at, force);
  await cluster.ready();
  for (const at of [1, 2]) {
    expect(await cluster.value(at)).toBe("forced");
    expect(await cluster.kept(at)).toHaveLength(1);
  }
});

longTest(
  "a member joins with the shared list and the state existing, and no flag forces a cluster beside it",
  async () => {
    const cluster = await planned(false, 4);
    const initial = [0, 1, 2].map((at) => cluster.start(at, "--strict-reconfig-check=false"));
    await cluster.ready();
    const urls = `--peer-urls=${advertisedPeerUrl(cluster.members[3]!)}`;
    expect(await quorate(initial[0]!, "member", "add", "m4", urls)).toMatchObject({ code: 0 });
    await cluster.start(3, "--initial-cluster-state=existing").ready();
    await Promise.all(initial.map((member) => member.stop()));
    // A round that times out on an overloaded host would count as silence.
    await logged(cluster.start(0, force, "--election-timeout=10000"), "force_ambiguous");
  },
);
