/** What an operator has before the first day: a bucket, hosts that admit the admin's SSH key, and an admin host with the packages. */
import { appendFileSync, cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished } from "vitest";
import { makeTempDir, type TempDir } from "../../support/temp-dir.js";
import { condaTool } from "../../support/tools/conda.js";
import { tempDirForAllTests } from "../../support/vitest/fixtures.js";
import { allPackages, run, succeed } from "../project.js";
import { bridgeAddress, type Host, makeHostTemplate, Network } from "./hosts.js";

export const bucketAddress = `${bridgeAddress}:9000`;

/** What the sites of one test file share. */
export interface Parts {
  directory: string;
  template: string;
  packages: string;
}

/** Makes the parts before the tests of a file. `morePackages` are Debian's, for the hosts. */
export function useParts(...morePackages: readonly string[]): Readonly<Parts> {
  const parts: Parts = { directory: "", template: "", packages: "" };
  const directory = tempDirForAllTests("hosts");
  beforeAll(async () => {
    parts.directory = join(directory.path, "memory");
    parts.template = join(parts.directory, "template");
    // On one disk, a package that one host installs would delay the syncs of the members on all others.
    await succeed("/", "mount", "--mkdir", "--types=tmpfs", "hosts", parts.directory);
    [parts.packages] = await Promise.all([
      allPackages(directory.path),
      makeHostTemplate(parts.template, morePackages),
    ]);
  });
  afterAll(() => run("/", "umount", "--lazy", parts.directory));
  return parts;
}

export class Site {
  /** The hosts of the members, as the test expects them to be. */
  members: readonly Host[] = [];
  #lastAddress = 0;

  private constructor(
    readonly parts: Parts,
    readonly network: Network,
    readonly admin: Host,
    private readonly folder: TempDir,
  ) {}

  /** The caller must end it. */
  static async start(parts: Parts, memberCount: number): Promise<Site> {
    const folder = await makeTempDir("site", parts.directory);
    const network = await Network.make(folder.path);
    try {
      await startBucket(network);
      const admin = await network.startHost(parts.template, "10.0.0.100");
      await admin.run(`ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519
        # The defaults are too short for an overloaded machine.
        export ETCDCTL_COMMAND_TIMEOUT=60s ETCDCTL_DIAL_TIMEOUT=60s`);
      for (const name of readdirSync(parts.packages).filter((file) => /\.deb$|-image\.tar$/.test(file)))
        cpSync(join(parts.packages, name), join(admin.root, "root", name));
      const site = new Site(parts, network, admin, folder);
      site.members = await site.addHosts(memberCount);
      return site;
    } catch (error) {
      await network.end();
      throw error;
    }
  }

  static async startForTest(parts: Parts, memberCount: number): Promise<Site> {
    const site = await Site.start(parts, memberCount);
    onTestFinished(() => site.end());
    return site;
  }

  /** The admin's directory, as this machine sees it. */
  get directory(): string {
    return join(this.admin.root, "root/cluster");
  }

  newAddress(): string {
    return `10.0.0.${++this.#lastAddress}`;
  }

  addHosts(count: number): Promise<Host[]> {
    return Promise.all(Array.from({ length: count }, () => this.addHost(this.newAddress())));
  }

  /** An empty host. One with an even address does not admit root, so each cluster also has a host that needs sudo. */
  async addHost(address: string): Promise<Host> {
    const host = await this.network.startHost(this.parts.template, address);
    const user = /[02468]$/.test(address) ? "deploy" : "root";
    const key = readFileSync(join(this.admin.root, "root/.ssh/id_ed25519.pub"), "utf8").trim();
    for (const name of new Set([user, "deploy", "guest"]))
      await host.run(
        `install -d -m 700 -o ${name} ~${name}/.ssh; echo '${key}' >~${name}/.ssh/authorized_keys`,
      );
    this.introduce(host, user);
    return host;
  }

  /** Gives the admin's ssh the key of the host, and the user for it. */
  introduce(host: Host, user: string): void {
    const [known, config] = ["known_hosts", "config"].map((name) => join(this.admin.root, "root/.ssh", name));
    const key = readFileSync(join(host.root, "etc/ssh/ssh_host_ed25519_key.pub"), "utf8");
    appendFileSync(config!, `Host ${host.address}\n  User ${user}\n`);
    appendFileSync(known!, "");
    const others = readFileSync(known!, "utf8").replace(new RegExp(`^${host.address} .*\n`, "m"), "");
    writeFileSync(known!, `${others}${host.address} ${key}`);
  }

  /** Runs a script in the admin's directory as the cluster's root, and leaves the admin's shell as it is. */
  asRoot(script: string): Promise<string> {
    return this.admin.run(`(cd ~/cluster; source admin.env; ${script})`);
  }

  /** Exactly the expected hosts vote, and `why` finds nothing. */
  async expectHealthy(): Promise<void> {
    const voters = (await this.asRoot("quorate member list")).replace(/^.*https:\/\/(.*):2379, /gm, "$1 ");
    expect(voters.split("\n").sort()).toEqual(this.members.map(({ address }) => `${address} false`).sort());
    await this.asRoot("quorate endpoint health");
    await expect
      .poll(() => this.asRoot("quorate why || true"), { interval: 2_000, timeout: 120_000 })
      .toMatch(/^All members answer. Nothing is wrong./);
  }

  async end(): Promise<void> {
    await this.network.end();
    await this.folder.remove();
  }
}

/** MinIO without TLS, with the bucket and the credentials of the manual. */
async function startBucket(network: Network): Promise<void> {
  const data = join(network.folder, "s3");
  mkdirSync(join(data, "backups"), { recursive: true });
  network.start([await condaTool("minio"), "server", `--address=${bucketAddress}`, data], {
    HOME: network.folder,
    MINIO_ROOT_USER: "your-access-key",
    MINIO_ROOT_PASSWORD: "your-secret-key",
    MINIO_UPDATE: "off",
    MINIO_BROWSER: "off",
  });
}
