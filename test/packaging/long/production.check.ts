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
import { days } from "./days.js";
import type { Host } from "./hosts.js";
import { expectNoSecrets } from "./inspection.js";
import { type Block, scriptsOf, sectionsOf, typeBlocks } from "./pages.js";
import { Site, useParts } from "./site.js";

const [systemdPage, composePage, recoveryPage] = [
  "operate/systemd.md",
  "operate/compose.md",
  "recover/recovery.md",
];
const withoutSsh = "Without SSH";
const composeKeys = "Revoke or rotate keys";
const daySections = days.map(({ section: [, heading] }) => heading);

/** Each drill of the page on recovery, with the section that recovers from it. */
const drills = [
  ["Delete a key", "Return to an earlier state"],
  ["Erase one member", "One member loses its disk"],
  ["Erase two members", "Two members lose their disks"],
  ["Erase all members", "All members lose their disks"],
] as const;

/** The blocks of a page, without those of these sections. */
function otherBlocks(page: string, ...leftOut: readonly string[]): readonly Block[] {
  return [...sectionsOf(page)]
    .filter(([heading]) => !leftOut.includes(heading))
    .flatMap(([, blocks]) => blocks);
}

/** The check of the backups, and then each drill and its recovery. The blocks of a section in `own` come before those for systemd. */
function drillBlocks(own: ReadonlyMap<string, readonly Block[]> = new Map()): readonly Block[] {
  expect(otherBlocks(recoveryPage, ...drills.flat(), ...daySections), "blocks that nothing types").toEqual(
    [],
  );
  const sections = sectionsOf(recoveryPage);
  const recoveries = drills.flatMap(([drill, recovery]) => [
    ...sections.get(drill)!,
    ...(own.get(recovery) ?? []),
    ...sections.get(recovery)!,
  ]);
  return [...sectionsOf("recover/backup.md").get("Check the backups")!, ...recoveries];
}

function systemdBlocks(): readonly Block[] {
  return [...otherBlocks(systemdPage, withoutSsh, ...daySections), ...drillBlocks()];
}

function composeBlocks(): readonly Block[] {
  const named = (text: string): string => text.replaceAll("10.0.0.", "m");
  return [
    ...otherBlocks(composePage, composeKeys, ...drills.flat()),
    ...drillBlocks(sectionsOf(composePage)).map(({ script, shown }) => ({
      script: named(script),
      shown: shown && named(shown),
    })),
  ];
}

async function startDocker({ admin }: Site): Promise<void> {
  const plugin = join(admin.root, "usr/lib/docker/cli-plugins/docker-compose");
  cpSync(await condaTool("docker-compose"), plugin, { dereference: true });
  const engine =
    "systemd-run --service-type=notify -p Delegate=yes dockerd --exec-opt native.cgroupdriver=cgroupfs";
  await admin.run(`${engine} || { journalctl -n 50; false; }`);
}

async function changeComposeKeys({ admin }: Site): Promise<void> {
  const [revoke, ...rotate] = scriptsOf(composePage, composeKeys);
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
