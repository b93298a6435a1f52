/** The ordinary mistakes of an admin, and what `setup apply` makes of them. Each needs a healthy cluster of three, and leaves one. */
import { join } from "node:path";
import { expect } from "vitest";
import { succeed } from "../project.js";
import type { Day } from "./days.js";
import { deliverPackage, makeBrokenPackage } from "./deliveries.js";
import { expectNoChange, expectOneUndo, invocation, onEach } from "./inspection.js";
import type { Site } from "./site.js";

export interface Mistake extends Pick<Day, "title" | "cost"> {
  run(site: Site): Promise<void>;
}

const apply = "quorate setup apply";
const setAside = ({ members }: Site) => `--set-aside ${members.map(({ address }) => address).join()}`;
const lockout = "echo ETCD_CLIENT_CERT_ALLOWED_HOSTNAME=app.example.test >>members.env";
const unlock = "sed -i /ALLOWED_HOSTNAME/d members.env";

/** Makes the mistake in a copy of the directory, which needs no correction. Returns the command that applies the copy. */
async function inCopy(site: Site, mistake: string): Promise<string> {
  await site.admin.run(`rm -rf /copy; cp -a ~/cluster /copy; (cd /copy; ${mistake})`);
  return `${apply} --dir /copy`;
}

async function expectRefusal(site: Site, mistake: string, text: RegExp, flags = ""): Promise<void> {
  const command = `${await inCopy(site, mistake)} ${flags}`;
  for (const dryRun of ["--dry-run", ""]) await expectNoChange(site, `${command} ${dryRun}`, 1, text);
}

const refused: Mistake = {
  title: "a typo, a wrong clock, a host's own setting and swapped SSH names change nothing",
  async run(site) {
    for (const [mistake, text] of [
      ["echo ETCD_SNAPSHOT_CONT=5000 >>members.env", /ETCD_SNAPSHOT_CONT.*ETCD_SNAPSHOT_COUNT/],
      ["echo 'ETCD_SNAPSHOT_COUNT=5000 # fewer' >>members.env", /members.env: line \d+ has a comment/],
      ["echo 'AWS_REGION=$(hostname)' >>bucket.env", /bucket.env: line \d+ means something else/],
      ["echo 'AWS_REGION=us east' >>bucket.env", /bucket.env: line \d+ means something else/],
      ["faketime -f +2h quorate setup renew --force", /would not work on .*server.crt.*clock/s],
    ] as const)
      await expectRefusal(site, mistake, text);

    const [one, other] = site.members.map(({ address }) => address);
    const swapped = `--ssh-name ${one}=${other} --ssh-name ${other}=${one} ${setAside(site)}`;
    await expectRefusal(site, "true", /SSH reaches the host of/, swapped);

    const host = site.members[2]!;
    await host.run("cd /etc/default; mv quorate kept; echo ETCD_BACKUP_DIR=/mnt/backups >quorate");
    await expectRefusal(site, "quorate setup restore", /saves backups to \/mnt\/backups/, setAside(site));
    await host.run("mv kept quorate; cd");
  },
};

const noEmptyCluster: Mistake = {
  title: "a new data directory, or an early copy of the directory, starts no empty cluster",
  cost: "downtime",
  async run(site) {
    await onEach(site.members, "systemctl stop quorate");
    const elsewhere = "echo ETCD_DATA_DIR=/var/lib/quorate/new >>members.env";
    await expectRefusal(site, elsewhere, /would start without the data/);
    await onEach(site.members, "mkdir /wiped; mv /var/lib/quorate/* /wiped");
    // As before the first apply.
    await expectRefusal(site, `sed -i '1a "new": true,' setup.json`, /has had a cluster/);
    await onEach(site.members, "mv /wiped/* /var/lib/quorate; rmdir /wiped");
    await site.admin.run(apply);
  },
};

const harmless: Mistake = {
  title: "export and Windows line ends just work",
  async run(site) {
    const clone = await inCopy(site, String.raw`grep -rlI . | xargs sed -i 's/$/\r/'`);
    await expectNoChange(site, clone, 0, /Nothing has changed/);
    await site.admin.run(String.raw`printf 'export ETCD_SNAPSHOT_COUNT=7000\r\n' >>members.env; ${apply}`);
    // Only the member's own user may read its environment here.
    const pid = "$(systemctl show --value --property=MainPID quorate)";
    const asMember = "setpriv --reuid quorate --regid quorate --clear-groups";
    await onEach(site.members, `${asMember} grep -zx ETCD_SNAPSHOT_COUNT=7000 /proc/${pid}/environ`);
  },
};

const refusesClients: Mistake = {
  title: "a TLS setting that refuses clients is undone",
  async run(site) {
    await expectOneUndo(site, `${lockout}; ${apply}`, /does not serve a new client/);
    await site.admin.run(`${unlock}; ${apply}`);
  },
};

const wrongSecret: Mistake = {
  title: "a mistyped bucket secret is undone",
  async run(site) {
    await expectOneUndo(site, `sed -i s/-secret-/-secert-/ bucket.env; ${apply}`, /cannot save backups/);
    await site.admin.run(`sed -i s/-secert-/-secret-/ bucket.env; ${apply}`);
  },
};

const badCertificate: Mistake = {
  title: "a certificate that clients refuse is undone without a restart",
  async run(site) {
    const processes = await onEach(site.members, invocation);
    await site.admin.run("cp -a hosts /good-hosts");
    for (const { address } of site.members) {
      const selfSign = `req -x509 -key server.key -out server.crt -subj /CN=member -addext subjectAltName=IP:${address}`;
      await succeed(join(site.directory, "hosts", address), "openssl", ...selfSign.split(" "));
    }
    await expectOneUndo(site, apply, /does not serve a new client/);
    await site.admin.run(`cp -aT /good-hosts hosts; rm -r /good-hosts; ${apply}`);
    expect(await onEach(site.members, invocation)).toEqual(processes);
  },
};

const badPackage: Mistake = {
  title: "a package whose member exits is undone, and the next one waits for dpkg's lock",
  async run(site) {
    await onEach(site.members, "echo ETCD_LOG_LEVEL=info >>/etc/default/quorate");
    const broken = await makeBrokenPackage(site);
    await expectOneUndo(site, `${apply} --package ${broken}`, /exits. Its log ends with:.*a broken build/s);

    await deliverPackage(site, "+2");
    const processes = await onEach(site.members, invocation);
    await onEach(site.members, "systemd-run --unit=upgrades sh -c 'sleep infinity | dpkg --set-selections'");
    await site.admin.run(": >/log");
    const applied = site.admin.type(`${apply} --package ../quorate_*.deb >/log 2>&1`);
    await expect.poll(() => site.admin.run("cat /log"), { interval: 500 }).toMatch(/^waiting.*lock|^Error/m);
    expect(await onEach(site.members, invocation)).toEqual(processes);
    await onEach(site.members, "systemctl is-active quorate; systemctl stop upgrades");
    expect((await applied).code, await site.admin.run("cat /log")).toBe(0);
    for (const state of await onEach(
      site.members,
      "dpkg-query --show quorate; tail -n 1 /etc/default/quorate",
    ))
      expect(state).toMatch(/\+2\nETCD_LOG_LEVEL=info$/);
  },
};

const lockedOut: Mistake = {
  title: "a correction reaches members that refuse all clients",
  cost: "downtime",
  async run(site) {
    await site.admin.run(lockout);
    for (const host of site.members)
      await host.run(`(cd /etc/quorate; ${lockout}); systemctl restart quorate`);
    const refusal = expect.stringMatching(/^Error: .*does not accept the client certificate/m);
    expect(await site.admin.type(`${apply} --wait 20s`)).toMatchObject({ code: 1, stdout: refusal });
    await site.admin.run(`${unlock}; ${apply}`);
  },
};

const failedRestores: Mistake = {
  title: "a restore of a future time, or of an unreadable snapshot, fails while the cluster serves",
  async run(site) {
    const snapshot = "/mnt/backups/only-for-root.db";
    await site.asRoot(
      `quorate snapshot save ${snapshot} --endpoints=https://${site.members[0]!.address}:2379`,
    );
    const future = new Date(Date.now() + 7_200_000).toISOString();
    for (const [flags, text] of [
      [`--to-time ${future}`, new RegExp(`Error: .*${future}`, "s")],
      [`--from ${snapshot}`, /permission denied/i],
    ] as const) {
      const command = await inCopy(site, `quorate setup restore ${flags}`);
      await expectNoChange(site, `${command} ${setAside(site)}`, 1, text);
    }
  },
};

const cancelledRestore: Mistake = {
  title: "a restore says what it has restored, and --cancel leads back after Ctrl-C",
  cost: "downtime",
  async run(site) {
    // At the last moment: all members are set aside, and the first has the restored data.
    const output = await site.admin.run(`quorate setup restore
      exec 3< <(exec ${apply} ${setAside(site)})
      sed -u '/and the restored state$/q' <&3; kill -INT $! || true; cat <&3`);
    expect(output).toMatch(/The restored state has revision \d+, of 2.*moving its data.*interrupted/s);
    await onEach(site.members, "! systemctl is-active quorate");
    await site.admin.run(`quorate setup restore --cancel; ${apply}`);
  },
};

export const mistakes: readonly Mistake[] = [
  refused,
  noEmptyCluster,
  harmless,
  refusesClients,
  wrongSecret,
  badCertificate,
  badPackage,
  lockedOut,
  failedRestores,
  cancelledRestore,
];
