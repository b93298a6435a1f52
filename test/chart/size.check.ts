/** If one of these fails, the manual's way to change the number of members stops writes. */
import { expect, test } from "vitest";
import { asRoot, Release } from "./rig/release.js";
import { expectNoGap } from "./rig/times.js";

async function resize(release: Release, size: number, helmFlags = ""): Promise<void> {
  await release.typeFromManual("member scale", (commands) =>
    commands
      .replace("scale 3", `scale ${size} ${asRoot}`)
      .replace("replicas=3", `replicas=${size} ${helmFlags}`),
  );
  await release.settled(size);
}

test("replicas go to five and back with each leader, and no other pod restarts", async () => {
  const release = await Release.prepare();
  await release.install();
  await release.settled(3);
  const uids = async () => (await release.namespace.pods()).map(({ metadata }) => metadata.uid);
  const initial = await uids();
  // From the second time on, the new pods find the volumes of removed members.
  for (const leader of [4, 3, 2, 1, 0]) {
    await release.makeLeader(leader % 3);
    await expectNoGap(release, `three to five with the leader ${leader % 3}`, () => resize(release, 5));
    await release.makeLeader(leader);
    await expectNoGap(release, `five to three with the leader ${leader}`, () => resize(release, 3));
  }
  expect(await uids()).toEqual(initial);
});

test("five replicas go to three in an upgrade that also replaces the pods", async () => {
  const release = await Release.prepare();
  await release.install({ replicas: 5 });
  await release.settled(5);
  await expectNoGap(release, "five to three with a rollout", () =>
    resize(release, 3, "--set podAnnotations.next=yes"),
  );
});

test("replicas alone change the size too", async () => {
  const release = await Release.prepare();
  const writer = await release.installAndWrite();
  for (const size of [5, 3]) {
    await release.upgrade(`replicas=${size}`);
    await release.expectWhole(writer, size);
  }
});
