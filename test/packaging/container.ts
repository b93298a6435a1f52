/** Runs an image under runc, the runtime of Docker and containerd. */
import { randomUUID } from "node:crypto";
import { chownSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { type ProcessExit, runToEnd, TestProcess } from "../support/processes/child-process.js";
import { makeTempDir } from "../support/temp-dir.js";
import { succeed } from "./project.js";

interface ImageSettings {
  readonly User: string;
  readonly WorkingDir: string;
  readonly Env: readonly string[];
  readonly Cmd: readonly string[];
  readonly Healthcheck: { readonly Test: readonly string[] };
}

export interface Image {
  readonly root: string;
  readonly config: ImageSettings;
}

/** Unpacks the layer of an image, as a container engine does. */
export async function unpackImage(file: string, target: string): Promise<Image> {
  const root = join(target, "root");
  mkdirSync(root, { recursive: true });
  await succeed(target, "tar", "-xf", file);
  const blob = ({ digest }: { readonly digest: string }): string =>
    join(target, "blobs", digest.replace(":", "/"));
  const json = (path: string) => JSON.parse(readFileSync(path, "utf8"));
  const manifest = json(blob(json(join(target, "index.json")).manifests[0]));
  for (const layer of manifest.layers) await succeed(root, "tar", "-xzf", blob(layer));
  return { root, config: json(blob(manifest.config)).config };
}

interface Limits {
  readonly memoryMib: number;
  readonly tasks: number;
}

export interface Container {
  /** runc, with the output of the image's command. */
  readonly process: TestProcess;
  /** The folder that is mounted at the working directory. */
  readonly volume: string;
  /** Runs a command inside, and returns its output. Rejects if it fails. */
  exec(...command: readonly string[]): Promise<string>;
  stop(): Promise<ProcessExit>;
}

/** Starts the image's command. The container is deleted at the end of the test. */
export async function startContainer(image: Image, limits: Limits): Promise<Container> {
  const bundle = await makeTempDir("container");
  const volume = join(bundle.path, "volume");
  const spec = runtimeSpec(image, limits, volume);
  mkdirSync(volume);
  chownSync(volume, spec.process.user.uid, spec.process.user.gid);
  writeFileSync(join(bundle.path, "config.json"), JSON.stringify(spec));
  writeFileSync(join(bundle.path, "hosts"), "127.0.0.1 localhost\n");
  const id = `quorate-test-${randomUUID()}`;
  const state = `--root=${join(bundle.path, "state")}`;
  const process = new TestProcess("runc", [state, "run", `--bundle=${bundle.path}`, id]);
  onTestFinished(async () => {
    await runToEnd("runc", [state, "delete", "--force", id]);
    await process.exited;
    await bundle.remove();
  });
  return {
    process,
    volume,
    exec: (...command) => succeed(bundle.path, "runc", state, "exec", id, ...command),
    stop: async () => {
      await succeed(bundle.path, "runc", state, "kill", id, "TERM");
      return process.exited;
    },
  };
}

/** The OCI configuration of a container with a read-only root, no capabilities, and no network but its own loopback. */
function runtimeSpec({ root, config }: Image, { memoryMib, tasks }: Limits, volume: string) {
  const [uid, gid] = config.User.split(":").map(Number) as [number, number];
  return {
    ociVersion: "1.0.2",
    root: { path: root, readonly: true },
    process: {
      user: { uid, gid },
      args: config.Cmd,
      env: config.Env,
      cwd: config.WorkingDir,
      capabilities: {},
      noNewPrivileges: true,
    },
    mounts: [
      { destination: "/proc", type: "proc", source: "proc" },
      { destination: "/dev", type: "tmpfs", source: "tmpfs", options: ["mode=755"] },
      { destination: "/sys", type: "sysfs", source: "sysfs", options: ["ro"] },
      { destination: "/sys/fs/cgroup", type: "cgroup", source: "cgroup", options: ["ro"] },
      { destination: "/etc/hosts", type: "bind", source: "hosts", options: ["bind", "ro"] },
      { destination: config.WorkingDir, type: "bind", source: volume, options: ["bind"] },
    ],
    linux: {
      namespaces: ["pid", "network", "ipc", "uts", "mount", "cgroup"].map((type) => ({ type })),
      resources: { memory: { limit: memoryMib * 2 ** 20 }, pids: { limit: tasks } },
    },
  };
}
