/** Debian hosts with a real systemd and sshd, as containers of runc. Their network, 10.0.0.0/24, has no route out. */
import { randomUUID } from "node:crypto";
import { chmodSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect } from "vitest";
import { type FinishedProcess, runToEnd, TestProcess } from "../../support/processes/child-process.js";
import { inRoot, makeDebianRoot } from "../debian-root.js";
import { succeed } from "../project.js";

/** Unpacks packages and their dependencies into a root. Nothing is installed on this machine. */
const unpack = `root=$1; shift
mkdir -p debs/partial
download() {
  apt-get -o Dir::State::status=/dev/null -o Dir::Cache="$PWD" -o Dir::Cache::archives=debs -o Debug::NoLocking=1 \\
    install --yes --download-only --no-install-recommends "$@"
}
download "$@" || { apt-get -qq update; download "$@"; }
for file in debs/*.deb; do
  grep -qx "Package: $(dpkg-deb --field "$file" Package)" "$root/var/lib/dpkg/status" ||
    dpkg-deb --fsys-tarfile "$file" | tar --extract --keep-directory-symlink --directory="$root"
done
rm -r debs
cd "$root"
ln -s iptables-legacy usr/sbin/iptables
ln -s mawk usr/bin/awk
rm -rf var/run
ln -s /run var/run
# The units of a real boot would configure the kernel, which belongs to this machine.
rm -r usr/lib/systemd/system/*.wants usr/lib/systemd/system-generators
printf '[Unit]\\nWants=multi-user.target systemd-journald.service ssh.service\\n' >etc/systemd/system/default.target
echo 127.0.0.1 localhost >etc/hosts
touch etc/machine-id etc/resolv.conf
# Without these lists, dpkg prints a warning for each package.
echo 1 >var/lib/dpkg/info/format
dpkg-query --admindir=var/lib/dpkg --show --showformat='var/lib/dpkg/info/\${binary:Package}.list\\n' | xargs touch

# What the installation scripts of those packages would do. A session of PAM would configure the kernel too.
{ echo UsePAM no; cat usr/share/openssh/sshd_config; } >etc/ssh/sshd_config
for part in auth account password session session-noninteractive; do echo "\${part%-*} required pam_unix.so" >etc/pam.d/common-$part; done
echo 'sshd:*:100:65534::/run/sshd:/usr/sbin/nologin' >>etc/passwd

for user in deploy:1000 guest:1001; do
  echo "\${user%:*}:*:\${user#*:}:100::/home/\${user%:*}:/bin/bash" >>etc/passwd
  install -d -m 700 -o \${user#*:} home/\${user%:*}
done
echo 'deploy ALL=(ALL) NOPASSWD: ALL' >etc/sudoers.d/deploy
chmod 440 etc/sudoers.d/deploy`;

/** Makes the file system of which each host gets a copy. Beside root, it has the user `deploy`, who may use sudo, and `guest`, who may not. */
export async function makeHostTemplate(root: string, morePackages: readonly string[]): Promise<void> {
  await makeDebianRoot(root, ["libatomic1", "libstdc++6", "passwd", "mawk"]);
  const packages = ["systemd", "openssh-server", "sudo", ...morePackages];
  await succeed(dirname(root), "sh", "-ec", unpack, "sh", root, ...packages);
}

async function ip(namespace: string, ...commands: readonly string[]): Promise<void> {
  for (const command of commands)
    await succeed("/", "nsenter", `--net=${namespace}`, "ip", ...command.split(" "));
}

const makeHostKey = "ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key";

export const bridgeAddress = "10.0.0.254";

/** A bridge, and all that runs at it. */
export class Network {
  readonly #processes: TestProcess[] = [];
  readonly #hosts: Host[] = [];
  #bridge = "";

  /** `folder` gets the files of the hosts. */
  private constructor(readonly folder: string) {}

  static async make(folder: string): Promise<Network> {
    const network = new Network(folder);
    mkdirSync(network.sharedFolder, { recursive: true });
    chmodSync(network.sharedFolder, 0o777);
    network.#bridge = await network.#makeNamespace();
    await ip(
      network.#bridge,
      "link add name hosts address 02:00:00:00:00:01 up type bridge",
      `address add ${bridgeAddress}/24 dev hosts`,
    );
    return network;
  }

  /** Each host mounts it as /mnt/backups. */
  get sharedFolder(): string {
    return join(this.folder, "shared");
  }

  /** Starts a program of this machine at the address of the bridge. */
  start(command: readonly string[], env: Readonly<Record<string, string>> = {}): TestProcess {
    const started = new TestProcess("nsenter", [`--net=${this.#bridge}`, ...command], { env });
    this.#processes.push(started);
    return started;
  }

  async startHost(template: string, address: string): Promise<Host> {
    const [bundle, namespace] = [join(this.folder, randomUUID()), await this.#makeNamespace()];
    const host = new Host(bundle, namespace, address);
    const link = `host${this.#hosts.push(host)}`;
    mkdirSync(bundle);
    // Nothing changes a file of /usr in place, so the hosts share those.
    const copy = 'cp -al "$0" files; cd files; rm -r etc var; cp -a "$0/etc" "$0/var" .';
    await succeed(bundle, "sh", "-ec", copy, template);
    await succeed("/", "unshare", ...inRoot(host.root, ["sh", "-ec", makeHostKey]));
    await ip(
      this.#bridge,
      `link add name ${link} master hosts up type veth peer name eth0 netns ${namespace}`,
    );
    // A new machine at an old address is reachable at once, whatever the others have cached.
    const hardware = `02:00:00:00:01:${Number(address.split(".")[3]).toString(16)}`;
    await ip(namespace, `link set eth0 address ${hardware}`, `address add ${address}/24 dev eth0`);
    const spec = runtimeSpec(host.root, this.sharedFolder, namespace);
    writeFileSync(join(bundle, "config.json"), JSON.stringify(spec));
    writeFileSync(join(host.root, "terminal"), "cd\n");
    await host.powerOn();
    return host;
  }

  /** What the members and `setup` have logged on all hosts in a period, for the report of a failure. */
  async journals(startMs: number, endMs: number): Promise<string> {
    const period = `--since=@${Math.floor(startMs / 1_000)} --until=@${Math.ceil(endMs / 1_000)}`;
    const read = `journalctl ${period} --output=short-precise --no-hostname | grep -E 'etcd\\[|quorate' | grep -v server/flags | cut -c -330`;
    const texts = this.#hosts.map(async (host) => `${host.address}:\n${(await host.type(read)).stdout}`);
    return (await Promise.all(texts)).join("\n");
  }

  async end(): Promise<void> {
    await Promise.all(this.#hosts.map((host) => host.powerOff()));
    await Promise.all(this.#processes.map((started) => started.kill()));
  }

  /** Returns the path of a new network namespace. */
  async #makeNamespace(): Promise<string> {
    const holder = new TestProcess("unshare", [
      "--net",
      "sh",
      "-ec",
      "ip link set lo up; echo up; exec sleep infinity",
    ]);
    this.#processes.push(holder);
    await holder.stdout.waitFor("its namespace", (line) => line === "up");
    return `/proc/${holder.pid}/ns/net`;
  }
}

export class Host {
  readonly root: string;
  readonly #id = `quorate-test-${randomUUID()}`;
  readonly #state: string;
  #runc: TestProcess | undefined;

  constructor(
    private readonly bundle: string,
    private readonly namespace: string,
    public address: string,
  ) {
    this.root = join(bundle, "files");
    this.#state = `--root=${join(bundle, "state")}`;
  }

  /** Runs a script as root, until a command fails. As in a terminal, the directory, functions and exported variables stay for the next one. */
  type(script: string): Promise<FinishedProcess> {
    const remember = `trap '{ export -p; declare -f; echo "cd $PWD"; } >/terminal.$$; mv /terminal.$$ /terminal' EXIT`;
    const shell = ["bash", "-ec", `exec 2>&1; source /terminal; ${remember}\n${script}`];
    return runToEnd("runc", [this.#state, "exec", this.#id, ...shell]);
  }

  /** The same, for a script that must succeed. Returns its output. */
  async run(script: string): Promise<string> {
    const { code, stdout, stderr } = await this.type(script);
    expect(code, `on ${this.address}: ${script}\n${stdout}${stderr}`).toBe(0);
    return stdout;
  }

  /** Runs a program of this machine at the host's address. */
  runAtAddress(...command: readonly string[]): Promise<FinishedProcess> {
    return runToEnd("nsenter", [`--net=${this.namespace}`, ...command]);
  }

  async powerOn(): Promise<void> {
    await ip(this.namespace, "link set eth0 up");
    const runc = new TestProcess("runc", [this.#state, "run", `--bundle=${this.bundle}`, this.#id]);
    this.#runc = runc;
    const isUp = async () => (await this.type("systemctl is-active ssh")).code === 0;
    await expect.poll(async () => !runc.running || (await isUp()), { interval: 250 }).toBe(true);
    expect(runc.running, runc.stderr.text).toBe(true);
  }

  /** As a power failure: no connection is closed, and the address no longer answers. */
  async powerOff(): Promise<void> {
    if (this.#runc === undefined) return;
    await ip(this.namespace, "link set eth0 down");
    await runToEnd("runc", [this.#state, "kill", this.#id, "KILL"]);
    await this.#runc.exited;
    this.#runc = undefined;
  }

  /** Gives its interface another address first, from which Linux then connects by default. */
  async makeAddressSecondary(): Promise<void> {
    const first = this.address.replace(/\d+$/, (last) => String(Number(last) + 128));
    const additions = [first, this.address].map((address) => `address add ${address}/24 dev eth0`);
    await ip(this.namespace, "address flush dev eth0", ...additions);
  }

  /** Stops the member as a shutdown does, and boots with the other address. */
  async rebootAt(address: string): Promise<void> {
    await this.run("systemctl stop quorate");
    await this.powerOff();
    await ip(this.namespace, "address flush dev eth0", `address add ${address}/24 dev eth0`);
    this.address = address;
    await this.powerOn();
  }
}

/** Those of a container of Docker, and what systemd and Docker themselves need. */
const capabilities =
  `AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE NET_RAW SETFCAP SETGID SETPCAP SETUID
  SYS_CHROOT NET_ADMIN SYS_ADMIN SYS_PTRACE`
    .split(/\s+/)
    .map((name) => `CAP_${name}`);

function runtimeSpec(root: string, shared: string, network: string) {
  return {
    ociVersion: "1.0.2",
    root: { path: root },
    process: {
      user: { uid: 0, gid: 0 },
      args: ["/usr/lib/systemd/systemd"],
      env: ["PATH=/usr/sbin:/usr/bin", "container=runc"],
      cwd: "/",
      capabilities: { bounding: capabilities, effective: capabilities, permitted: capabilities },
    },
    mounts: [
      { destination: "/proc", type: "proc", source: "proc" },
      { destination: "/dev", type: "tmpfs", source: "tmpfs", options: ["mode=755"] },
      { destination: "/run", type: "tmpfs", source: "tmpfs", options: ["mode=755"] },
      { destination: "/sys", type: "sysfs", source: "sysfs", options: ["ro"] },
      { destination: "/sys/fs/cgroup", type: "cgroup", source: "cgroup" },
      { destination: "/mnt/backups", type: "bind", source: shared, options: ["bind"] },
    ],
    linux: {
      namespaces: [
        { type: "network", path: network },
        ...["pid", "ipc", "uts", "mount", "cgroup"].map((type) => ({ type })),
      ],
      // Docker puts /dev/console on the device list of each container, which must be within that of its host.
      resources: { devices: [{ allow: true, type: "c", major: 5, minor: 1, access: "rwm" }] },
      readonlyPaths: ["/proc/sys/fs", "/proc/sys/kernel", "/proc/sys/vm"],
    },
  };
}
