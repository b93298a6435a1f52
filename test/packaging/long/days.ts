/** The days of a cluster's life, each with the blocks of the manual for it. A day needs a healthy cluster of three, and leaves one. */
import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { Application } from "./application.js";
import { deliverPackage } from "./deliveries.js";
import type { Host } from "./hosts.js";
import {
  bucket,
  expectBackupsOpenWith,
  expectNoSecrets,
  impatient,
  invocation,
  leaderOf,
  onEach,
  stealDirectory,
} from "./inspection.js";
import { checkCluster } from "./pages.js";
import type { Heading } from "./sections.js";
import type { Site } from "./site.js";

export interface Stage {
  readonly site: Site;
  readonly application: Application;
  /** The blocks of the day's section. */
  readonly blocks: readonly string[];
  /** Types a block on the admin host, and counts its lines. 10.0.0.1 to 10.0.0.3 stand for the members, and the next addresses for `others`. */
  type(block: string | undefined, ...others: readonly string[]): Promise<string>;
}

export interface Day {
  readonly title: string;
  readonly section: Heading;
  readonly linesMax: number;
  /** What the day may cost an application. By default, nothing. */
  readonly cost?: "downtime" | "downtime and the newest writes";
  run(stage: Stage): Promise<void>;
}

const addressesOf = (hosts: readonly Host[]) => hosts.map(({ address }) => address);

/** Moves the leader to the second position, because the manual's examples take 10.0.0.2 away. */
async function pickLeader(site: Site): Promise<Host> {
  const leader = await leaderOf(site);
  site.members = site.members.filter((host) => host !== leader).toSpliced(1, 0, leader);
  return leader;
}

async function expectRestarts(site: Site, work: () => Promise<unknown>): Promise<void> {
  const before = await onEach(site.members, invocation);
  await work();
  expect((await onEach(site.members, invocation)).filter((id) => before.includes(id))).toEqual([]);
}

/** A former host runs no member, also after a reboot, and has its data. */
async function expectRetired(hosts: readonly Host[]): Promise<void> {
  const state =
    "systemctl show --value --property=ActiveState,UnitFileState quorate; ls /var/lib/quorate | grep -c .";
  for (const output of await onEach(hosts, state)) expect(output).toMatch(/^inactive\ndisabled\n[1-9]/);
}

function packageDay(title: string, suffix: string): Day {
  return {
    title,
    section: "Upgrade, or change a setting",
    linesMax: 2,
    async run({ site, blocks, type }) {
      const version = await deliverPackage(site, suffix);
      await expectRestarts(site, () => type(blocks[0]));
      expect(await onEach(site.members, "dpkg-query --show quorate")).toEqual(
        site.members.map(() => `quorate\t${version}`),
      );
    },
  };
}

const renew: Day = {
  title: "renew the certificates",
  section: "Renew the certificates",
  linesMax: 2,
  async run({ site, application, blocks, type }) {
    const presented = () =>
      Promise.all(
        site.members.map(async (host) => {
          const { stdout } = await host.runAtAddress(
            "openssl",
            "s_client",
            "-connect",
            `${host.address}:2379`,
          );
          return /-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----\n/s.exec(stdout)![0];
        }),
      );
    const [old, processes] = [await presented(), await onEach(site.members, invocation)];
    await type(blocks[0]!.replace("setup renew", "$& --force"));
    const issued = site.members.map(({ address }) =>
      readFileSync(join(site.directory, "hosts", address, "server.crt"), "utf8"),
    );
    expect(issued.filter((certificate) => old.includes(certificate))).toEqual([]);
    await expect.poll(presented, { timeout: 60_000 }).toEqual(issued);
    expect(await onEach(site.members, invocation)).toEqual(processes);
    await application.takeFiles();
  },
};

const changeSetting: Day = {
  title: "change a setting",
  section: "Upgrade, or change a setting",
  linesMax: 2,
  async run({ site, blocks, type }) {
    await type(blocks[1]);
    for (const host of site.members) {
      const { stdout } = await host.runAtAddress(
        "curl",
        "--noproxy",
        "*",
        `http://${host.address}:2381/metrics`,
      );
      expect(Number(/^etcd_server_quota_backend_bytes (.*)/m.exec(stdout)?.[1])).toBe(2 ** 32);
    }
  },
};

const replaceHost: Day = {
  title: "replace a host",
  section: "Change the hosts",
  linesMax: 2,
  async run({ site, application, blocks, type }) {
    const [old, [added]] = [await pickLeader(site), await site.addHosts(1)];
    const staying = site.members.filter((host) => host !== old);
    const processes = await onEach(staying, invocation);
    await type(blocks[0], added!.address);
    expect(await onEach(staying, invocation)).toEqual(processes);
    site.members = site.members.with(1, added!);
    await expectRetired([old]);
    await application.takeFiles();
  },
};

const moveHost: Day = {
  title: "move a host to another address",
  section: "Change the hosts",
  linesMax: 2,
  async run({ site, application, blocks, type }) {
    const ids = "quorate member list | cut -d, -f1,3 | sort";
    const [host, before] = [await pickLeader(site), await site.asRoot(ids)];
    const old = host.address;
    await host.rebootAt(site.newAddress());
    site.introduce(host, "deploy");
    await type(blocks[1]!.replace("10.0.0.2", "10.0.0.5"), host.address, old);
    expect(await site.asRoot(ids)).toBe(before);
    await application.takeFiles();
  },
};

const growAndShrink: Day = {
  title: "grow from three to five, and back",
  section: "Change the hosts",
  linesMax: 2 + 2,
  async run({ site, application, blocks, type }) {
    const added = await site.addHosts(2);
    await type(blocks[2], ...addressesOf(added));
    site.members = [...site.members, ...added];
    await site.expectHealthy();
    await application.takeFiles();
    // The leader and the oldest other member leave.
    const leader = await leaderOf(site);
    const removed = [leader, site.members.find((host) => host !== leader)!];
    await type(blocks[3], ...addressesOf(removed));
    site.members = site.members.filter((host) => !removed.includes(host));
    await expectRetired(removed);
    await application.takeFiles();
  },
};

const revoke: Day = {
  title: "an application's key has leaked",
  section: "Revoke an application's key",
  linesMax: 2,
  async run({ site, blocks, type }) {
    cpSync(join(site.directory, "apps/app"), join(site.admin.root, "leaked"), { recursive: true });
    const asThief = (command: string) => site.admin.type(`(source /leaked/client.env; ${command})`);
    const hasSeen = (text: string) => site.admin.run(`grep -l ${text} /watch-* | wc -l`);
    // A watch at each member. The command would reconnect for ever, so only its events tell.
    for (const { address } of site.members)
      await site.admin.run(`systemd-run --unit=watch-${address} bash -c \\
        'source /leaked/client.env; quorate watch app/ --prefix --endpoints=https://${address}:2379 >/watch-${address} 2>&1'`);
    await expect
      .poll(() => site.asRoot("quorate put app/secret before").then(() => hasSeen("before")), {
        timeout: 120_000,
      })
      .toBe("3");
    await type(blocks[0]);
    await site.admin.run(
      "quorate setup app app; (source apps/app/client.env; quorate put app/secret afterwards)",
    );
    for (const { address } of site.members) {
      const read = await asThief(`${impatient} quorate get app/secret --endpoints=https://${address}:2379`);
      expect(read, read.stdout).toMatchObject({ code: 1, stdout: expect.stringMatching(/revoked/) });
    }
    expect(await hasSeen("afterwards")).toBe("0");
    await site.admin.run("systemctl stop 'watch-*'");
  },
};

const rotate: Day = {
  title: "rotate all keys",
  section: "Rotate all keys",
  linesMax: 3,
  async run({ site, application, blocks, type }) {
    // As the manual says after a change of hosts. Earlier days may have replaced all of them.
    await site.admin.run("source admin.env");
    const expectUseless = await stealDirectory(site);
    expect(await type(blocks[0])).toContain("writer");
    await site.admin.run("quorate user list");
    const refused = await site.admin.type(blocks[1]!);
    expect(refused, refused.stdout).toMatchObject({ code: 1, stdout: expect.stringContaining("writer") });
    await application.takeFiles();
    await type(blocks[1]);
    await expectUseless();
    await expectOldBackupsOpen(site);
  },
};

/** The first write of the first day. */
async function expectOldBackupsOpen(site: Site): Promise<void> {
  const first = `quorate export app/ --from ${bucket} --backup-identity-file backup-key.txt --to-revision 2`;
  expect(await site.asRoot(first)).toContain("hello");
}

const leak: Day = {
  title: "the directory has leaked",
  section: "Rotate all keys",
  linesMax: 3,
  cost: "downtime",
  async run({ site, application, blocks, type }) {
    const expectUseless = await stealDirectory(site);
    await type(blocks[2]);
    await application.takeFiles();
    await expectUseless();
    await expectOldBackupsOpen(site);
  },
};

const loseDirectory: Day = {
  title: "the directory is lost",
  section: "The directory is lost",
  linesMax: 3,
  async run({ site, application, blocks, type }) {
    const expectUseless = await stealDirectory(site);
    await site.admin.run(
      "cd; rm -r cluster; unset ETCDCTL_ENDPOINTS ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY $(compgen -e AWS_)",
    );
    await type(blocks[0]);
    await application.takeFiles();
    await type(blocks[1]);
    await checkCluster(site);
    await site.admin.run("(source apps/app/client.env; quorate get app/greeting | grep hello)");
    await expectUseless();
  },
};

const loseHosts: Day = {
  title: "all hosts are lost, and the new ones have other addresses",
  section: "All hosts are lost",
  linesMax: 3,
  cost: "downtime and the newest writes",
  async run({ site, application, blocks, type }) {
    const added = await site.addHosts(3);
    const oldFiles = "/app-before-the-loss";
    await site.admin.run(`cp -rT apps/app ${oldFiles}`);
    await expectBackupsOpenWith(site, "backup-key.txt");
    await Promise.all(site.members.map((host) => host.powerOff()));
    await type(blocks[0], ...addressesOf(added));
    site.members = added;
    await expectNoSecrets(site);
    await application.takeFiles();
    const read = `quorate get app/greeting --endpoints=https://${added[0]!.address}:2379`;
    expect(await site.admin.run(`(source ${oldFiles}/client.env; ${read})`)).toContain("hello");
    await expectBackupsOpenWith(site, "backup-key.txt");
  },
};

export const days: readonly Day[] = [
  renew,
  packageDay("upgrade", "+1"),
  packageDay("roll back", "~1"),
  changeSetting,
  replaceHost,
  moveHost,
  growAndShrink,
  revoke,
  rotate,
  leak,
  loseDirectory,
  loseHosts,
];
