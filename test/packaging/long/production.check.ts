/**
 * Types docs/operate/systemd.md and docs/operate/compose.md, with the packages, a real systemd, and a real Docker. If this fails, an operator
 * who follows them gets no cluster, or does not get it back after the loss of a disk.
 *
 * The bucket is MinIO without TLS, `scp` is a local copy, timeouts are longer, and the upgrade installs the same release again.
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
exec cp "\${@:1:$#-1}" "/hosts/\${address#root@}/files\${target#*:}"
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

/** Each `sh` block must succeed. One that a `text` block follows is a check, and is repeated until it prints that text. */
async function typePage(name: string, hostsOf: (firstLine: string) => readonly Host[]): Promise<void> {
  const page = readFileSync(join(repositoryRoot, "docs/operate", name), "utf8");
  const force = /quorate member force \w+/;
  let printed = "";
  for (const [, block, shown] of page.matchAll(/^```sh\n(.*?)^```\n(?:\n```text\n(.*?)^```)?/gms)) {
    const script = block!
      .replace("https://s3.example.com", `http://${bucketAddress}\n${patience}`)
      .replace(force, force.exec(printed)?.[0] ?? "$&");
    const hosts = hostsOf(script.split("\n")[0]!);
    expect(hosts, script).not.toEqual([]);
    for (const host of hosts) {
      const type = async () => {
        const { code, stdout } = await host.type(script);
        printed = stdout;
        return { code, lines: comparable(stdout) };
      };
      if (shown === undefined) expect((await type()).code, `${script}${printed}`).toBe(0);
      else
        await expect
          .poll(type, { message: script, interval: 2_000 })
          .toEqual({ code: 0, lines: comparable(shown) });
    }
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
    const { admin, members } = await startSite("systemd", ["10.0.0.1", "10.0.0.2", "10.0.0.3"]);
    writeFileSync(join(admin.root, "usr/bin/scp"), scp, { mode: 0o755 });
    await typePage("systemd.md", (line) => {
      if (line === "# on the admin host") return [admin];
      const isEach = line === "# on each member's host";
      return [...members].flatMap(([address, host]) => (isEach || line.includes(address) ? host : []));
    });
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
    await typePage("compose.md", () => [admin]);
  });
}
