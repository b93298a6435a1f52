/**
 * Types docs/operate/systemd.md, docs/operate/compose.md and docs/recover/drills.md, with the packages, a real systemd, and a real Docker. If this fails, an operator
 * who follows them gets no cluster, or does not get it back after the loss of a disk.
 *
 * The bucket is MinIO without TLS, `scp` and `ssh` are stand-ins, timeouts are longer, and the upgrade installs the same release again.
 */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { repositoryRoot } from "../../support/processes/server-binary.js";
import { makeTempDir, type TempDir } from "../../support/temp-dir.js";
import { condaTool } from "../../support/tools/conda.js";
import { leaveOut } from "../../support/vitest/leave-out.js";
import { rootRefusal } from "../debian-root.js";
import { succeed } from "../project.js";
import { bridgeAddress, type Host, makeHostTemplate, makeNetwork, startForTest, startHost } from "./hosts.js";

const bucketAddress = `${bridgeAddress}:9000`;
/** Both pages pass the settings of the bucket to each command and member. The defaults are too short for an overloaded machine. */
const patience = "ETCDCTL_COMMAND_TIMEOUT=60s\nETCDCTL_DIAL_TIMEOUT=60s\nETCD_ELECTION_TIMEOUT=5000";
const scp = `#!/bin/bash
target=\${!#}
address=\${target%:*}
address=\${address//[][]/}
path=\${target#*:}
[[ $path == /* ]] || path=~/$path
exec cp "\${@:1:$#-1}" "/hosts/\${address#root@}/files$path"
`;
const ssh = `#!/bin/bash
echo "\${@:2}" >>"/hosts/\${1#root@}/files/ssh"
`;

let directory: TempDir;

/** Starts a bucket, the admin's host with the packages in its home directory, and a host at each of the addresses. */
async function startSite(name: string, addresses: readonly string[]) {
  const folder = join(directory.path, name);
  const network = await makeNetwork();
  mkdirSync(join(folder, "s3/backups"), { recursive: true });
  const minio = [await condaTool("minio"), "server", `--address=${bucketAddress}`, join(folder, "s3")];
  startForTest("nsenter", [`--net=${network}`, ...minio], {
    env: {
      HOME: folder,
      MINIO_ROOT_USER: "your-access-key",
      MINIO_ROOT_PASSWORD: "your-secret-key",
      MINIO_UPDATE: "off",
      MINIO_BROWSER: "off",
    },
  });
  const start = (address: string) => startHost(join(directory.path, "template"), folder, network, address);
  const admin = await start("10.0.0.100");
  cpSync(join(directory.path, "packages"), join(admin.root, "root"), { recursive: true });
  const members = new Map<string, Host>();
  for (const address of addresses) members.set(address, await start(address));
  return { admin, members };
}

/** Leaves out what differs between two runs: IDs, times, the last verified hash, the order of the members, and log and progress lines. */
function comparable(output: string): readonly string[] {
  return output
    .replaceAll(/\b[0-9a-f]{12,}\b/g, "ID")
    .replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z|[\d.]+ ?[mµ]?s\b/g, "TIME")
    .replaceAll(/^(TIME +\d+) +\d+ +\d+$/gm, "$1 HASH")
    .split("\n")
    .filter((line) => !/^$|^ Container |^\{"level"/.test(line))
    .map((line) => line.replaceAll(/ +/g, " "))
    .sort();
}

const pageOf = (name: string): string => readFileSync(join(repositoryRoot, "docs", name), "utf8");

/** Each `sh` block must succeed. One that a `text` block follows is a check, and is repeated until it prints that text. */
async function typePage(
  page: string,
  hostsOf: (firstLine: string) => readonly Host[],
  afterBlock = async () => {},
): Promise<void> {
  const force = /quorate member force \w+/;
  let printed = "";
  for (const [, block, shown] of page.matchAll(/^```sh\n(.*?)^```\n(?:\n```text\n(.*?)^```)?/gms)) {
    const script = block!
      .replace("https://s3.example.com", `http://${bucketAddress}`)
      .replace(/quorate setup cluster .*/, `$&\necho '${patience}' | tee -a $(find cluster -name bucket.env)`)
      .replace(/(quorate export .*)--to-time \S+/, "$1--to-revision 2")
      .replace("setup renew", "$& --force")
      .replace(force, force.exec(printed)?.[0] ?? "$&");
    // The commands of `ssh` run after their part of the block.
    for (const part of script.split(/^(?=quorate setup app)/m)) {
      for (const host of hostsOf(script.split("\n")[0]!)) {
        const type = async () => {
          const { code, stdout } = await host.type(part);
          printed = stdout;
          return { code, lines: comparable(stdout) };
        };
        // The bucket gets the first write some seconds later.
        if (part.includes("quorate export"))
          await expect.poll(type, { message: part, interval: 2_000 }).toMatchObject({ code: 0 });
        else if (shown === undefined) expect((await type()).code, `${part}${printed}`).toBe(0);
        else
          await expect
            .poll(type, { message: part, interval: 2_000 })
            .toEqual({ code: 0, lines: comparable(shown) });
      }
      await afterBlock();
    }
  }
}

/** Runs what the stand-in for `ssh` has noted. */
async function runSsh(members: ReadonlyMap<string, Host>): Promise<void> {
  for (const host of members.values()) {
    const { code, stdout } = await host.type("cd; [ ! -e /ssh ] || { bash -e /ssh; rm /ssh; }");
    expect(code, stdout).toBe(0);
  }
}

const titles = {
  systemd: "three hosts with systemd form a cluster, which returns after the loss of one, two and all disks",
  compose: "Compose starts a cluster, which returns after the loss of one, two and all volumes",
};

const refusal = await rootRefusal();
if (refusal !== undefined) leaveOut(Object.values(titles), refusal);
else {
  beforeAll(async () => {
    directory = await makeTempDir("production");
    const build = [
      join(repositoryRoot, "packaging/main.mjs"),
      "--large",
      "--output=packages",
      "deb",
      "image",
    ];
    await succeed(directory.path, process.execPath, ...build);
    await makeHostTemplate(join(directory.path, "template"));
  });
  afterAll(() => directory.remove());

  test(titles.systemd, async () => {
    const addresses = ["10.0.0.1", "10.0.0.2", "10.0.0.3"];
    const { admin, members } = await startSite("systemd", [...addresses, "10.0.0.4"]);
    for (const [name, script] of Object.entries({ scp, ssh }))
      writeFileSync(join(admin.root, "usr/bin", name), script, { mode: 0o755 });
    const hostsOf = (line: string): readonly Host[] => {
      if (line.startsWith("# Compose")) return [];
      if (!/^# systemd, on (?!the admin host)/.test(line)) return [admin];
      const named = addresses.filter(
        (address) => line.endsWith("each member's host") || line.includes(address),
      );
      expect(named, line).not.toEqual([]);
      return named.map((address) => members.get(address)!);
    };
    // The drills have the first three addresses.
    const [first, replacement] = pageOf("operate/systemd.md").split("## Add or replace a host");
    const check =
      "```sh\nquorate why | head -n 1\n```\n\n```text\nAll members answer. Nothing is wrong.\n```\n";
    await typePage([first, pageOf("recover/drills.md"), replacement, check].join("\n"), hostsOf, () =>
      runSsh(members),
    );
    // With a timeout, systemd would restart a member in the middle of a long restore, again and again.
    const { stdout } = await admin.type("systemctl show --value --property=TimeoutStartUSec quorate");
    expect(stdout.trim()).toBe("infinity");
  });

  test(titles.compose, async () => {
    const { admin } = await startSite("compose", []);
    const plugin = join(admin.root, "usr/lib/docker/cli-plugins/docker-compose");
    cpSync(await condaTool("docker-compose"), plugin, { dereference: true });
    const engine =
      "systemd-run --service-type=notify -p Delegate=yes dockerd --exec-opt native.cgroupdriver=cgroupfs";
    const { code, stdout } = await admin.type(`${engine} || { journalctl -n 50; false; }`);
    expect(code, stdout).toBe(0);
    const drills = pageOf("recover/drills.md").replaceAll("10.0.0.", "m");
    await typePage(pageOf("operate/compose.md") + drills, (line) =>
      line.startsWith("# systemd") ? [] : [admin],
    );
  });
}
