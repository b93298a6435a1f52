/** What an admin could find out about the hosts and the keys of a site. */
import { cpSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { Host } from "./hosts.js";
import type { Site } from "./site.js";

export const bucket = "s3://backups/quorate";

/** For a command that is expected to fail. */
export const impatient = "ETCDCTL_COMMAND_TIMEOUT=10s ETCDCTL_DIAL_TIMEOUT=10s";

/** The output of a script on each host. */
export function onEach(hosts: readonly Host[], script: string): Promise<string[]> {
  return Promise.all(hosts.map((host) => host.run(script)));
}

/** It differs after each start of the member. */
export const invocation = "systemctl show --value --property=InvocationID quorate";

/** It differs after any change of the member's files, package or process. */
export const hostState = `${invocation}; dpkg-query --show quorate || true
find /etc/quorate* /etc/default /etc/systemd/system /usr/lib/quorate/bin -type f -printf '%p %i %T@\\n' | sort`;

/** The command ends with this status and this text, and leaves the hosts as they are. */
export async function expectNoChange(
  site: Site,
  command: string,
  code: number,
  text: RegExp,
  hosts = site.members,
): Promise<void> {
  const before = await onEach(hosts, hostState);
  const ended = await site.admin.type(command);
  expect(ended, `${command}\n${ended.stdout}`).toMatchObject({ code, stdout: expect.stringMatching(text) });
  expect(await onEach(hosts, hostState), command).toEqual(before);
}

const hostContent = `systemctl is-active quorate; dpkg-query --show quorate
find /etc/quorate /etc/default $(dpkg-query --listfiles quorate | grep -E '^/usr/.*/quorate(.service)?$') \\
  -printf '%p %M %u %g\\n' -type f -exec sha256sum {} + | sort -u`;

/** The command fails with this text. It has changed one host, which is as before again. */
export async function expectOneUndo(site: Site, command: string, text: RegExp): Promise<void> {
  // These reach all hosts before the first restart.
  const look = (script: string) =>
    onEach(site.members, `{ ${script}; } | grep -vwE 'history|install|setup.conf|revoked.crl'`);
  const [before, content] = [await look(hostState), await look(hostContent)];
  const { code, stdout } = await site.admin.type(command);
  console.log(`${command}\n${stdout}`);
  expect({ code, stdout }).toEqual({ code: 1, stdout: expect.stringMatching(text) });
  expect(stdout).toMatch(/has its earlier files and package back$/m);
  expect((await look(hostState)).filter((mark, at) => mark !== before[at])).toHaveLength(1);
  expect(await look(hostContent)).toEqual(content);
}

export async function leaderOf(site: Site): Promise<Host> {
  const status = await site.asRoot("quorate endpoint status -w json");
  // An ID does not fit a number.
  const rows: readonly { Endpoint: string; Status: { leader: string; header: { member_id: string } } }[] =
    JSON.parse(status.replaceAll(/("(?:leader|member_id)":)(\d+)/g, '$1"$2"'));
  const { Endpoint } = rows.find(({ Status }) => Status.leader === Status.header.member_id)!;
  return site.members.find(({ address }) => Endpoint === `https://${address}:2379`)!;
}

/** No host has the root password, a backup key or a CA's key, and none has a file in a home directory. */
export async function expectNoSecrets(site: Site, hosts = site.members): Promise<void> {
  const secrets = ["root-password", "backup-key.txt", "ca.key", "peer-ca.key"].flatMap((name) => {
    const text = readFileSync(join(site.directory, name), "utf8");
    // The first line of a PEM key has a header that all keys share.
    return name.endsWith(".key") ? [text.split("\n")[2]!] : text.match(/^[^#\n].*/gm)!;
  });
  const patterns = secrets.map((secret) => `-e '${secret}'`).join(" ");
  const found = await onEach(
    hosts,
    `grep -rlsF ${patterns} /etc /home /root /run /tmp /var || true
    journalctl --all | grep -F ${patterns} || true
    find /root /home /tmp /var/tmp -type f ! -name authorized_keys`,
  );
  expect(found).toEqual(hosts.map(() => ""));
}

export async function expectBackupsOpenWith(site: Site, keyFile: string, location = bucket): Promise<void> {
  await site.asRoot("quorate put app/verified yes");
  const read = `quorate export app/verified --from ${location} --backup-identity-file ${keyFile} --to-revision ${await revisionOf(site)}`;
  await expect
    .poll(() => site.asRoot(`${read} || true`), { interval: 2_000, timeout: 120_000 })
    .toContain('"yes"');
  await site.asRoot(`quorate backup verify ${location} --backup-identity-file ${keyFile}`);
}

async function revisionOf(site: Site): Promise<string> {
  return /"ModRevision" : (\d+)/.exec(await site.asRoot("quorate get app/verified -w fields"))![1]!;
}

/** What a thief has who copies the directory now. Returns a check that none of it works any more. */
export async function stealDirectory(site: Site): Promise<() => Promise<void>> {
  const stolen = join(site.directory, "../stolen");
  rmSync(stolen, { recursive: true, force: true });
  cpSync(site.directory, stolen, { recursive: true });
  expect(await whatWorks(site, "../stolen")).toEqual(["root certificate", "password", "peer certificate"]);
  await expectBackupsOpenWith(site, "../stolen/backup-key.txt");
  return async () => {
    expect(await whatWorks(site, "../stolen")).toEqual([]);
    expect(await whatWorks(site, ".")).toHaveLength(3);
    await site.asRoot("grep -vxFf ../stolen/backup-key.txt backup-key.txt >/new-key.txt");
    await expectBackupsOpenWith(site, "/new-key.txt");
    const verify = `quorate backup verify ${bucket} --backup-identity-file ../stolen/backup-key.txt`;
    expect(await site.asRoot(`${verify} || true`)).toMatch(/^Error: /m);
  };
}

/** The credentials that some member accepts, of a directory whose path begins at the admin's. */
async function whatWorks(site: Site, directory: string): Promise<readonly string[]> {
  const works = new Set<string>();
  const logins = {
    "root certificate": `ETCDCTL_CERT=${directory}/admin/root.crt ETCDCTL_KEY=${directory}/admin/root.key`,
    password: `ETCDCTL_USER=root:$(cat ${directory}/root-password)`,
  };
  for (const [index, { address }] of site.members.entries()) {
    for (const [name, variables] of Object.entries(logins)) {
      const call = `${variables} ${impatient} quorate user list --endpoints=https://${address}:2379`;
      if (/^root$/m.test(await site.asRoot(`${call} || true`))) works.add(name);
    }
    // A member admits a peer only from the address in its certificate.
    const peer = site.members.at(index - 1)!;
    const pair = join(site.directory, directory, "hosts", peer.address, "peer");
    const { code } = await peer.runAtAddress(
      ...[
        "curl",
        "--noproxy",
        "*",
        "--interface",
        peer.address,
        "--cacert",
        join(site.directory, "peer-ca.crt"),
      ],
      ...["--cert", `${pair}.crt`, "--key", `${pair}.key`, `https://${address}:2380/version`],
    );
    if (code === 0) works.add("peer certificate");
  }
  return [...works];
}
