/** Upgrades that meet what a release has stored. If one of these fails, new values take a cluster down, or cannot be applied. */
import { expect, test } from "vitest";
import { plain, Release, wipe } from "./rig/release.js";
import { expectNoGap } from "./rig/times.js";

test("the manual's steps add peer TLS without a gap, and a member is then rebuilt despite a password", async () => {
  const release = await Release.prepare();
  // On a busy host, a command in a pod can take longer than its default timeouts.
  const extraEnv = ["DIAL", "COMMAND"].map((kind) => ({ name: `ETCDCTL_${kind}_TIMEOUT`, value: "60s" }));
  await release.install({ ...plain, extraEnv });
  await release.settled(3, plain);
  const steps = async () => void (await release.typeFromManual("add peer TLS"));
  await expectNoGap(release, "adding peer TLS", steps, plain);
  const { members } = await release.connect(plain).cluster.memberList();
  expect(members.flatMap(({ peerURLs }) => peerURLs).sort()).toEqual(
    [0, 1, 2].map((ordinal) => `https://quorate-${ordinal}.quorate-members:2380`),
  );

  await release.exec(0, "etcdctl", "user", "add", "root:secret");
  await release.exec(0, "etcdctl", "auth", "enable");
  await release.crash([1], wipe);
  await release.settled(3, { ...plain, auth: { user: "root", password: "secret" } });
});

test("a global storage class changes nothing, and peer TLS in one step stops at the first pod", async () => {
  const release = await Release.prepare();
  const { namespace } = release;
  await release.install(plain);
  await release.upgrade("global.storageClass=other");
  await release.settled(3, plain);
  await release.exec(0, "etcdctl", "snapshot", "save", "/tmp/backup.db");

  const writer = release.startWriter(plain);
  await release.upgrade("tls.peerSecret=peer");
  await expect.poll(() => release.why(2)).toContain("quorate-2 cannot be reached at its stored peer URL");
  // Longer than a member waits for DNS.
  await expect(
    namespace.run("kubectl", "wait", "--for=condition=Ready", "--timeout=75s", "pod/quorate-2"),
  ).rejects.toThrow("timed out");
  expect(await release.podStates()).toEqual([
    "quorate-0 outdated",
    "quorate-1 outdated",
    "quorate-2 not ready",
  ]);
  await writer.progress();
  await namespace.run("helm", "rollback", "quorate");
  await namespace.run("kubectl", "delete", "pod", "--wait=false", "quorate-2");
  await release.settled(3, plain);
  expect(await writer.lost()).toEqual([]);
});
