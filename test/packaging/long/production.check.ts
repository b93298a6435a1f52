/**
 * Types docs/operate/systemd.md, docs/operate/compose.md and docs/recover/recovery.md, with the packages, a real systemd, and a real Docker. If this fails, an operator
 * who follows them gets no cluster, or does not get it back after the loss of a disk. days.check.ts types the sections that this file leaves out.
 *
 * The bucket is MinIO without TLS, timeouts are longer, and the upgrade of Compose installs the same release again.
 */
import { cpSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { condaTool } from "../../support/tools/conda.js";
import { leaveOut } from "../../support/vitest/leave-out.js";
import { rootRefusal } from "../debian-root.js";
import type { Host } from "./hosts.js";
import { expectNoSecrets } from "./inspection.js";
import { typeBlocks } from "./pages.js";
import { composeBlocks, systemdBlocks } from "./production-blocks.js";
import { scriptsOf } from "./sections.js";
import { Site, useParts } from "./site.js";

async function startDocker({ admin }: Site): Promise<void> {
  const plugin = join(admin.root, "usr/lib/docker/cli-plugins/docker-compose");
  cpSync(await condaTool("docker-compose"), plugin, { dereference: true });
  const engine =
    "systemd-run --service-type=notify -p Delegate=yes dockerd --exec-opt native.cgroupdriver=cgroupfs";
  await admin.run(`${engine} || { journalctl -n 50; false; }`);
}

async function changeComposeKeys({ admin }: Site): Promise<void> {
  const [revoke, ...rotate] = scriptsOf("Revoke or rotate keys");
  // With the present CA, so that only the members can refuse.
  const isAdmitted = async (pair: string): Promise<boolean> => {
    const get = `quorate get app/greeting --endpoints=https://m1:2379 --cacert ca.crt --cert ${pair}.crt --key ${pair}.key`;
    const script = `${get} --command-timeout=10s --dial-timeout=10s`;
    return (
      await admin.type(`docker compose run --rm -T --entrypoint sh setup -c '${script}'`)
    ).stdout.includes("hello");
  };
  const admitted = async (...pairs: readonly string[]) => {
    const found: string[] = [];
    for (const pair of pairs) if (await isAdmitted(pair)) found.push(pair);
    return found;
  };
  await admin.run(`cp -r apps/app leaked; ${revoke}`);
  expect(await admitted("leaked/client", "apps/app/client")).toEqual(["apps/app/client"]);
  await admin.run("cp -r apps/app old-app; cp -r admin old-admin");
  for (const script of rotate) await admin.run(script);
  const current = ["apps/app/client", "admin/root"];
  expect(await admitted("old-app/client", "old-admin/root", ...current)).toEqual(current);
  await typeBlocks([{ script: "quorate why", shown: "All members answer. Nothing is wrong." }], () => [
    admin,
  ]);
}

const titles = {
  systemd: "three hosts with systemd form a cluster, which returns after the loss of one, two and all disks",
  compose: "Compose starts a cluster, which returns after the loss of one, two and all volumes",
};

const refusal = await rootRefusal();
if (refusal !== undefined) leaveOut(Object.values(titles), refusal);
else {
  const parts = useParts("docker.io");

  test(titles.systemd, async () => {
    const site = await Site.startForTest(parts, 3);
    const hostsOf = (line: string): readonly Host[] => {
      if (line.startsWith("# Compose")) return [];
      if (!line.startsWith("# systemd, on ")) return [site.admin];
      const named = site.members.filter(
        ({ address }) => line.endsWith("each member's host") || line.includes(address),
      );
      expect(named, line).not.toEqual([]);
      return named;
    };
    await typeBlocks(systemdBlocks(), hostsOf);
    await site.expectHealthy();
    await expectNoSecrets(site);
    // With a timeout, systemd would restart a member in the middle of a long restore, again and again.
    expect(await site.admin.run("systemctl show --value --property=TimeoutStartUSec quorate")).toBe(
      "infinity",
    );
  });

  test(titles.compose, async () => {
    const site = await Site.startForTest(parts, 0);
    await startDocker(site);
    await typeBlocks(composeBlocks(), (line) => (line.startsWith("# systemd") ? [] : [site.admin]));
    await changeComposeKeys(site);
  });
}
