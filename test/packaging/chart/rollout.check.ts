/** If one of these fails, a `helm upgrade` stops writes. */
import { expect, test } from "vitest";
import { imageOf, Release } from "./rig/release.js";
import { expectNoGap, rounds } from "./rig/times.js";

test("rollouts do not stop writes [short]", async () => {
  const release = await Release.prepare();
  await release.install();
  await release.settled(3);
  for (let round = 0; round < rounds; round++) {
    // The first pod is the hardest case: it is replaced last, and the others need not reach each other while it leads.
    await release.makeLeader(round % 3);
    await expectNoGap(release, `a rollout with the leader ${round % 3}`, async () => {
      await release.upgrade(`podAnnotations.round=number-${round}`);
      await release.settled(3);
    });
  }
});

test.each([0, 1, 2])(
  "the upgrade from the last release does not stop writes, with the leader %i",
  async (leader) => {
    const release = await Release.prepare();
    await release.install({}, "previous");
    await release.settled(3);
    await release.makeLeader(leader);
    await expectNoGap(release, `an upgrade with the leader ${leader}`, async () => {
      await release.install();
      await release.settled(3);
    });
    // Each rollout takes two minutes, so only the hardest case is rolled back.
    if (leader !== 0) return;
    await release.makeLeader(leader);
    await expectNoGap(release, `a rollback with the leader ${leader}`, async () => {
      await release.namespace.run("helm", "rollback", "quorate");
      await release.settled(3);
    });
    const images = ["get", "pods", "--output=jsonpath={.items[*].spec.containers[*].image}"];
    const { repository, tag } = imageOf("previous");
    expect((await release.namespace.run("kubectl", ...images)).split(" ")).toEqual(
      Array(3).fill(`${repository}:${tag}`),
    );
  },
);
