/** Runs an image under runc, the runtime of Docker and containerd. */
import { randomUUID } from "node:crypto";
import { chownSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { type ProcessExit, runToEnd, TestProcess } from "../support/child-process.js";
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
  expect(manifest.mediaType, "podman takes the health check from no other manifest").toContain("vnd.docker");
  for (const layer of manifest.layers) await succeed(root, "tar", "-xzf", blob(layer));
  return { root, config: json(blob(manifest.config)).config };
}

interface Limits {
  readonly memoryMib: number;
  readonly tasks: number;
}

export interface Mount {
  readonly source: string;
  readonly destination: string;
  readonly readOnly: boolean;
}

export interface ContainerSettings extends Limits {
  readonly command: readonly string[];
  /** "NAME=value", beside those of the image. */
  readonly env: readonly string[];
  readonly mounts: readonly Mount[];
  /** The path of a network namespace. Default: one of its own, with only loopback. */
  readonly network?: string;
}

export interface Container {
  /** runc, with the output of the command. */
  readonly process: TestProcess;
  /** Runs a command inside, and returns its output. Rejects if it fails. */
  exec(...command: readonly string[]): Promise<string>;
  stop(): Promise<ProcessExit>;
  kill(): Promise<ProcessExit>;
}

/** `bundle` is a folder for the files of runc. */
export function runContainer(image: Image, bundle: string, settings: ContainerSettings): Container {
  writeFileSync(join(bundle, "config.json"), JSON.stringify(runtimeSpec(image, settings)));
  writeFileSync(join(bundle, "hosts"), "127.0.0.1 localhost\n");
  const id = `quorate-test-${randomUUID()}`;
  const state = `--root=${join(bundle, "state")}`;
  const process = new TestProcess("runc", [state, "run", `--bundle=${bundle}`, id]);
  const end = async (signal: string): Promise<ProcessExit> => {
    // runc refuses a signal while it still creates the container.
    while (process.running) if ((await runToEnd("runc", [state, "kill", id, signal])).code === 0) break;
    return process.exited;
  };
  return {
    process,
    exec: (...command) => succeed(bundle, "runc", state, "exec", id, ...command),
    stop: () => end("TERM"),
    kill: () => end("KILL"),
  };
}

/** Starts the image's command, with `volume` at its working directory. Both are deleted at the end of the test. */
export async function startContainer(
  image: Image,
  limits: Limits,
): Promise<Container & { readonly volume: string }> {
  const bundle = await makeTempDir("container");
  const volume = join(bundle.path, "volume");
  const { uid, gid } = userOf(image);
  mkdirSync(volume);
  chownSync(volume, uid, gid);
  const mounts = [{ source: volume, destination: image.config.WorkingDir, readOnly: false }];
  const container = runContainer(image, bundle.path, {
    ...limits,
    command: image.config.Cmd,
    env: [],
    mounts,
  });
  onTestFinished(async () => {
    await container.kill();
    await bundle.remove();
  });
  return { ...container, volume };
}

function userOf({ config }: Image): { readonly uid: number; readonly gid: number } {
  const [uid, gid] = config.User.split(":").map(Number) as [number, number];
  return { uid, gid };
}

/** The OCI configuration of a container with a read-only root, and no capabilities. */
function runtimeSpec(image: Image, { command, env, mounts, network, memoryMib, tasks }: ContainerSettings) {
  const { root, config } = image;
  return {
    ociVersion: "1.0.2",
    root: { path: root, readonly: true },
    process: {
      user: userOf(image),
      args: command,
      env: [...config.Env, ...env],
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
      ...mounts.map(({ readOnly, ...paths }) => ({
        ...paths,
        type: "bind",
        options: ["bind", readOnly ? "ro" : "rw"],
      })),
    ],
    linux: {
      namespaces: [
        { type: "network", path: network },
        ...["pid", "ipc", "uts", "mount", "cgroup"].map((type) => ({ type })),
      ],
      resources: { memory: { limit: memoryMib * 2 ** 20 }, pids: { limit: tasks } },
    },
  };
}
