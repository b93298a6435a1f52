/** `setup apply` on days when something is wrong. If this fails, a mistake or a second admin can stop a cluster, or cost its data or keys. */
import { cpSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { leaveOut } from "../../support/vitest/leave-out.js";
import { rootRefusal } from "../debian-root.js";
import { lastReleasePackages } from "../project.js";
import { Application } from "./application.js";
import { makeBrokenPackage } from "./deliveries.js";
import {
  expectBackupsOpenWith,
  expectNoChange,
  expectNoSecrets,
  expectOneUndo,
  impatient,
  invocation,
  onEach,
  stealDirectory,
} from "./inspection.js";
import { checkCluster, setUpCluster } from "./pages.js";
import { scriptsOf } from "./sections.js";
import { type Parts, Site, useParts } from "./site.js";

const firstDay = scriptsOf("Set it up")[0]!.trim().split("\n");
const directoryState = "find ~/cluster -type f | sort | xargs sha256sum";

async function expectDryRun(site: Site, flags: string): Promise<void> {
  const before = await site.admin.run(directoryState);
  await expectNoChange(site, `quorate setup apply --dry-run ${flags}`, 0, /10\.0\.0\.3/);
  expect(await site.admin.run(directoryState)).toBe(before);
}

async function startWriter(site: Site): Promise<Application> {
  await site.admin.run("quorate setup app writer");
  return Application.start(site);
}

async function refusals(parts: Parts): Promise<void> {
  const site = await Site.startForTest(parts, 3);
  const { admin, members } = site;
  await admin.run(
    `${firstDay[0]}; quorate setup cluster 10.0.0.1 10.0.0.2 10.0.0.3 --backup-dir /mnt/backups`,
  );
  const apply = "quorate setup apply --package quorate_*.deb";
  await expectDryRun(site, "--package quorate_*.deb");
  await expectNoChange(site, `${apply} --ssh-user guest`, 1, /sudo/);
  await admin.run("sed -i.all '/^10.0.0.3 /d' .ssh/known_hosts");
  await expectNoChange(site, apply, 1, /Host key verification failed/);
  await admin.run(`mv .ssh/known_hosts.all .ssh/known_hosts
    printf 'Host third\\n  HostName 10.0.0.3\\nHost 10.0.0.3\\n  Port 1\\n' >>.ssh/config
    ${apply} --ssh-user deploy --ssh-name 10.0.0.3=third; sed -i '/Port 1/d' .ssh/config; quorate setup app app`);
  await checkCluster(site);
  await expectBackupsOpenWith(site, "backup-key.txt", "/mnt/backups");
  await expectNoSecrets(site);
  for (const journal of await onEach(members, "journalctl -t quorate-setup -o cat"))
    expect(journal).toMatch(/^root@/m);

  await members[0]!.run("echo ETCD_LOG_LEVEL=warn >>/etc/default/quorate");
  await admin.run("cp -a ~/cluster ~/copy; echo ETCD_SNAPSHOT_COUNT=5000 >>members.env");
  await expectDryRun(site, "");
  // The first admin is stopped in the middle of the run, and later loses the terminal.
  const before = await onEach(members, invocation);
  await admin.run("systemd-run --unit=first --same-dir quorate setup apply");
  await expect.poll(() => onEach(members, invocation), { interval: 200 }).not.toEqual(before);
  await admin.run("systemctl kill --kill-whom=main --signal=STOP first");
  const second = await admin.type("quorate setup apply");
  expect(second, second.stdout).toMatchObject({ code: 1, stdout: expect.stringMatching(/lock: root@/) });
  await admin.run("systemctl kill --signal=KILL first; quorate setup apply");
  expect((await onEach(members, invocation)).filter((id) => before.includes(id))).toEqual([]);
  expect(await members[0]!.run("tail -n 1 /etc/default/quorate")).toBe("ETCD_LOG_LEVEL=warn");
  await expectNoChange(site, "quorate setup apply --dir ~/copy", 1, /this copy of the directory lacks/);
  await site.expectHealthy();
}

async function failures(parts: Parts): Promise<void> {
  const site = await Site.startForTest(parts, 3);
  await setUpCluster(site);
  const application = await startWriter(site);
  const [first, second, third] = site.members;
  await second!.powerOff();
  await expectNoChange(site, "quorate setup apply", 1, /10\.0\.0\.2 is unreachable/, [first!, third!]);
  site.members = site.members.with(1, await site.addHost("10.0.0.2"));
  await site.admin.run("quorate setup apply");
  await site.expectHealthy();

  await site.members[1]!.powerOff();
  site.members = site.members.with(1, await site.addHost(site.newAddress()));
  await site.admin.run(scriptsOf("Change the hosts")[0]!);
  await site.expectHealthy();
  expect((await application.end()).lost).toEqual([]);
}

async function restores(parts: Parts): Promise<void> {
  const site = await Site.startForTest(parts, 3);
  const { admin, members: old } = site;
  await setUpCluster(site);
  await expectBackupsOpenWith(site, "backup-key.txt");
  await admin.run("cp -r apps/app /old-app");
  await Promise.all(old.map((host) => host.powerOff()));
  site.members = await site.addHosts(3);

  const failed = await admin.type(
    "quorate setup restore 10.0.0.4 10.0.0.5 10.0.0.6 --to-revision 99999; quorate setup apply",
  );
  expect(failed).toMatchObject({ code: 1, stdout: expect.stringContaining("99999") });
  await expectNoSecrets(site);
  await admin.run(scriptsOf("All hosts are lost")[0]!);
  await site.expectHealthy();
  await expectNoSecrets(site);
  await expectBackupsOpenWith(site, "backup-key.txt");

  await Promise.all(old.map((host) => host.powerOn()));
  const atOld = (command: string) => admin.type(`(source /old-app/client.env; ${impatient} ${command})`);
  await expect
    .poll(() => atOld("quorate put app/greeting old || quorate why"), { interval: 1_000, timeout: 120_000 })
    .toMatchObject({ stdout: expect.stringContaining("a restored one began to save backups") });
  expect(await atOld("quorate put app/greeting old")).toMatchObject({ code: 1 });
  await site.asRoot("quorate put app/greeting restored");
  await expectBackupsOpenWith(site, "backup-key.txt");
  await onEach(old, "systemctl disable --now quorate");

  await onEach(site.members, "systemctl stop quorate; rm -rf /var/lib/quorate/*");
  await expectNoChange(site, "quorate setup apply", 1, /setup restore.*--bootstrap/);
  await admin.run("quorate setup restore; quorate setup apply");
  expect(await site.asRoot("quorate get app/greeting --print-value-only")).toBe("restored");

  // Back onto the first hosts, while the present ones run.
  const refused = "quorate setup restore 10.0.0.1 10.0.0.2 10.0.0.3; quorate setup apply";
  await expectNoChange(site, refused, 1, /--set-aside (?:10[\d.]+,){5}/, [...old, ...site.members]);
  await admin.run("quorate setup apply --set-aside $(seq -s , -f 10.0.0.%g 6)");
  expect(await onEach(site.members, "systemctl is-active quorate || true")).toEqual(
    Array(3).fill("inactive"),
  );
  for (const kept of await onEach(old, "ls /var/lib/quorate/set-aside-*/member"))
    expect(kept).toContain("wal");
  site.members = old;
  await site.expectHealthy();
}

/** Hosts whose admin also has the Debian package of the last release, in /old. */
async function siteWithLastRelease(parts: Parts): Promise<Site> {
  const old = await lastReleasePackages("deb");
  const site = await Site.startForTest(parts, 3);
  cpSync(old, join(site.admin.root, "old"), { recursive: true });
  return site;
}

async function rollback(parts: Parts): Promise<void> {
  const site = await siteWithLastRelease(parts);
  const deliver = (folder: string) => site.admin.run(`rm ~/quorate_*.deb; cp ${folder}/*.deb ~`);
  await site.admin.run("mkdir /new; cp quorate_*.deb /new");
  await deliver("/old");
  await setUpCluster(site);
  await site.admin.run("quorate setup app writer");
  for (const folder of ["/new", "/old", "/new"]) {
    const application = await Application.start(site);
    const before = await onEach(site.members, invocation);
    await deliver(folder);
    console.log(await site.admin.run(scriptsOf("Upgrade, or change a setting")[0]!));
    // Before a release, both packages have the same version, so only their files differ.
    const program = "usr/lib/quorate/dist/bundle/server/program.js";
    const wanted = await site.admin.run(
      `dpkg-deb --fsys-tarfile ${folder}/*.deb | tar -xO ./${program} | sha256sum`,
    );
    expect(await onEach(site.members, `sha256sum </${program}`)).toEqual(site.members.map(() => wanted));
    expect((await onEach(site.members, invocation)).filter((id) => before.includes(id))).toEqual([]);
    await site.expectHealthy();
    const { writes, lost, errors, waitMs } = await application.end();
    console.log(`${folder}: ${writes.length} writes, ${errors.length} repeated, longest wait ${waitMs} ms`);
    expect(lost).toEqual([]);
    await expectBackupsOpenWith(site, "backup-key.txt");
  }
}

async function takeover(parts: Parts): Promise<void> {
  const site = await siteWithLastRelease(parts);
  await site.admin.run(`dpkg -i /old/*.deb; ${firstDay[1]}; ${firstDay[2]}; quorate setup apply --package /old/*.deb
    ${firstDay.slice(-2).join("\n")}; cd cluster; source admin.env
    # As a release without apply has left it.
    scp -r hosts/10.0.0.1 10.0.0.1:`);
  await onEach(site.members, "echo ETCD_LOG_LEVEL=info >>/etc/default/quorate");
  const application = await startWriter(site);
  const broken = await makeBrokenPackage(site);
  await site.admin.run("dpkg -i ../quorate_*.deb");
  await expectOneUndo(site, `quorate setup apply --package ${broken}`, /a broken build/);
  const upgraded = await site.admin.run(scriptsOf("Upgrade, or change a setting")[0]!);
  expect(upgraded).toMatch(/can be deleted:\n.*10\.0\.0\.1 on 10\.0\.0\.1/s);
  await site.expectHealthy();
  await expectNoChange(site, "quorate setup apply", 0, /./);
  await onEach(site.members, "grep -x ETCD_LOG_LEVEL=info /etc/default/quorate; rm -rf ~/10.0.0.*");
  await expectNoSecrets(site);
  const expectUseless = await stealDirectory(site);
  await site.admin.run("quorate setup revoke app; quorate setup rotate; quorate setup apply");
  await application.takeFiles();
  await site.asRoot("quorate user list; quorate setup apply --drop-old-ca");
  await expectUseless();
  expect((await application.end()).lost).toEqual([]);
}

/** One round of "Without SSH". This machine brings the files. */
async function installByHand(site: Site): Promise<void> {
  const [install] = scriptsOf("Without SSH");
  const file = readdirSync(site.parts.packages).find((name) => name.endsWith(".deb"))!;
  for (const host of site.members) {
    cpSync(join(site.parts.packages, file), join(host.root, "root", file));
    cpSync(join(site.directory, "hosts", host.address), join(host.root, "root", host.address), {
      recursive: true,
    });
    const output = await host.run(`${install!.replaceAll("ADDRESS", host.address)}rm ${file}`);
    if (/systemctl restart quorate/.test(output)) await host.run("systemctl restart quorate");
  }
}

async function withoutSsh(parts: Parts): Promise<void> {
  const site = await Site.startForTest(parts, 3);
  await site.admin.run(`rm .ssh/id_ed25519; ${firstDay.slice(0, 3).join("\n")}`);
  await installByHand(site);
  await site.admin.run(firstDay.slice(-2).join("\n"));
  await checkCluster(site);
  const application = await startWriter(site);
  const expectUseless = await stealDirectory(site);
  await site.admin.run("quorate setup rotate");
  for (const round of [1, 2, 3]) {
    await installByHand(site);
    if (round === 1) await application.takeFiles();
    await site.admin.run("quorate setup rotate --continue");
  }
  await expectUseless();
  await site.expectHealthy();
  await expectNoSecrets(site);
  expect((await application.end()).lost).toEqual([]);
}

const checks = {
  "a dry run, missing rights, an unknown host key, a second admin and an old copy change nothing": refusals,
  "a lost host is rebuilt or replaced": failures,
  "a failed restore leaves no key, and old hosts that return stop serving": restores,
  "apply upgrades from the last release, rolls back and upgrades again, and loses no write": rollback,
  "apply takes over the hosts and the directory of the last release": takeover,
  "the folders set up a cluster and rotate its keys without SSH": withoutSsh,
};

const refusal = await rootRefusal();
if (refusal !== undefined) leaveOut(Object.keys(checks), refusal);
else {
  const parts = useParts();
  for (const [title, check] of Object.entries(checks)) test(title, () => check(parts));
}
