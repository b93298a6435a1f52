/** If this fails, the maintenance of nodes stops writes. */
import { test } from "vitest";
import { Release } from "./rig/release.js";
import { expectNoGap, rounds } from "./rig/times.js";

test("drains do not stop writes", async () => {
  const release = await Release.prepare();
  const { namespace } = release;
  // The pods of other tests stay on the node.
  await release.install({ podLabels: { drained: namespace.name } });
  await release.settled(3);
  for (let round = 0; round < rounds; round++) {
    await release.makeLeader(round % 3);
    await expectNoGap(release, `three drains with the leader ${round % 3}`, async () => {
      // Only the disruption budget paces them.
      for (const { spec } of [...(await namespace.pods())].reverse()) {
        await namespace.run("kubectl", "drain", spec.nodeName!, `--pod-selector=drained=${namespace.name}`);
        await namespace.run("kubectl", "uncordon", spec.nodeName!);
      }
      await release.settled(3);
    });
  }
});
