/** Debian hosts with a real systemd, as containers of runc. Their network, 10.0.0.0/24, has no route out. All ends with the test. */
import { randomUUID } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { type FinishedProcess, runToEnd, TestProcess } from "../../support/processes/child-process.js";
import { makeDebianRoot } from "../debian-root.js";
import { succeed } from "../project.js";

/** Unpacks packages and their dependencies into a root. Nothing is installed on this machine. */
const unpack = `root=$1; shift
mkdir -p debs/partial
apt-get -o Dir::State::status=/dev/null -o Dir::Cache="$PWD" -o Dir::Cache::archives=debs -o Debug::NoLocking=1 \\
  install --yes --download-only --no-install-recommends "$@"
for file in debs/*.deb; do
  grep -qx "Package: $(dpkg-deb --field "$file" Package)" "$root/var/lib/dpkg/status" ||
    dpkg-deb --fsys-tarfile "$file" | tar --extract --keep-directory-symlink --directory="$root"
done
ln -s iptables-legacy "$root/usr/sbin/iptables"
rm -rf "$root/var/run"
ln -s /run "$root/var/run"
# The units of a real boot would configure the kernel, which belongs to this machine.
rm -r "$root"/usr/lib/systemd/system/*.wants "$root"/usr/lib/systemd/system-generators
printf '[Unit]\\nWants=basic.target systemd-journald.service\\n' >"$root/etc/systemd/system/default.target"
echo 127.0.0.1 localhost >"$root/etc/hosts"
touch "$root/etc/machine-id" "$root/etc/resolv.conf"`;

/** Makes the file system of which each host gets a copy. It has Docker, which does not start by itself. */
export async function makeHostTemplate(root: string): Promise<void> {
  await makeDebianRoot(root, ["libstdc++6", "passwd"]);
  await succeed(dirname(root), "sh", "-ec", unpack, "sh", root, "systemd", "docker.io");
}

/** Starts a program that is killed at the end of the test. */
export function startForTest(...start: ConstructorParameters<typeof TestProcess>): TestProcess {
  const started = new TestProcess(...start);
  onTestFinished(async () => void (await started.kill()));
  return started;
}

/** Returns the path of a new network namespace. */
async function makeNamespace(): Promise<string> {
  const holder = startForTest("unshare", [
    "--net",
    "sh",
    "-ec",
    "ip link set lo up; echo up; exec sleep infinity",
  ]);
  await holder.stdout.waitFor("its namespace", (line) => line === "up");
  return `/proc/${holder.pid}/ns/net`;
}

async function ip(namespace: string, ...commands: readonly string[]): Promise<void> {
  for (const command of commands)
    await succeed("/", "nsenter", `--net=${namespace}`, "ip", ...command.split(" "));
}

export const bridgeAddress = "10.0.0.254";

/** Returns the path of the namespace with the bridge. */
export async function makeNetwork(): Promise<string> {
  const network = await makeNamespace();
  await ip(
    network,
    "link add name hosts address 02:00:00:00:00:01 up type bridge",
    `address add ${bridgeAddress}/24 dev hosts`,
  );
  return network;
}

export interface Host {
  readonly root: string;
  /** Runs a script as root, until a command fails. As in a terminal, the directory, functions and exported variables stay for the next one. */
  type(script: string): Promise<FinishedProcess>;
}

/** The files of all hosts are in `folder`, which each of them sees as /hosts. */
export async function startHost(
  template: string,
  folder: string,
  network: string,
  address: string,
): Promise<Host> {
  const bundle = join(folder, address);
  const root = join(bundle, "files");
  mkdirSync(bundle, { recursive: true });
  // Nothing changes a file of /usr in place, so the hosts share those.
  await succeed(
    bundle,
    "sh",
    "-ec",
    'cp -al "$0" files; cd files; rm -r etc var; cp -a "$0/etc" "$0/var" .',
    template,
  );
  const namespace = await makeNamespace();
  await ip(network, `link add name to${address} master hosts up type veth peer name eth0 netns ${namespace}`);
  await ip(namespace, `address add ${address}/24 dev eth0`, "link set eth0 up");
  writeFileSync(join(bundle, "config.json"), JSON.stringify(runtimeSpec(root, folder, namespace)));
  writeFileSync(join(root, "terminal"), "cd\n");
  const [state, id] = [`--root=${join(bundle, "state")}`, `quorate-test-${randomUUID()}`];
  const runc = new TestProcess("runc", [state, "run", `--bundle=${bundle}`, id]);
  onTestFinished(async () => {
    await runToEnd("runc", [state, "kill", id, "KILL"]);
    await runc.exited;
  });
  const type = (script: string): Promise<FinishedProcess> => {
    const remember = `trap '{ export -p; declare -f; echo "cd $PWD"; } >/terminal' EXIT`;
    return runToEnd("runc", [
      state,
      "exec",
      id,
      "bash",
      "-ec",
      `exec 2>&1; source /terminal; ${remember}\n${script}`,
    ]);
  };
  await expect
    .poll(async () => !runc.running || (await type("systemctl is-active basic.target")).code === 0, {
      interval: 500,
    })
    .toBe(true);
  expect(runc.running, runc.stderr.text).toBe(true);
  return { root, type };
}

/** Those of a container of Docker, and what systemd and Docker themselves need. */
const capabilities =
  `AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE NET_RAW SETFCAP SETGID SETPCAP SETUID
  SYS_CHROOT NET_ADMIN SYS_ADMIN SYS_PTRACE`
    .split(/\s+/)
    .map((name) => `CAP_${name}`);

function runtimeSpec(root: string, folder: string, network: string) {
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
      { destination: "/hosts", type: "bind", source: folder, options: ["bind"] },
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
