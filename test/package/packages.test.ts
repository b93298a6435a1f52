/** What `npm run package` makes, as an operator uses it on a machine without Node.js. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { quorateRelease } from "../../src/base/etcd/release.js";
import { type ProcessExit, runToEnd, TestProcess } from "../support/child-process.js";
import { httpGet } from "../support/http-get.js";
import { leaveOut } from "../support/leave-out.js";
import { freePorts } from "../support/ports.js";
import { repositoryRoot } from "../support/server-binary.js";
import { makeTempDir, type TempDir } from "../support/temp-dir.js";
import { type Inside, inRoot, makeDebianRoot, rootRefusal } from "./debian-root.js";
import { succeed } from "./project.js";

let directory: TempDir;
let packages: string;

/** Builds all packages, or those in `kinds`. */
async function buildPackages(name: string, umask: string, ...kinds: readonly string[]): Promise<string> {
  const output = join(directory.path, name);
  const program = join(repositoryRoot, "packaging/main.mjs");
  const command = 'umask "$1"; shift; exec "$@"';
  const build = [process.execPath, program, "--large", `--output=${output}`, ...kinds];
  await succeed(directory.path, "sh", "-c", command, "sh", umask, ...build);
  return output;
}

/** The only file whose name ends like this. */
const packageFile = (end: string): string =>
  join(packages, readdirSync(packages).find((name) => name.endsWith(end))!);

/** Runs a command in another root to its end, and returns its output. */
async function runIn(root: string, command: readonly string[], env = {}): Promise<string> {
  const { code, stdout, stderr } = await runToEnd("unshare", inRoot(root, command), { env });
  if (code !== 0) throw new Error(`${command.join(" ")} failed:\n${stdout}\n${stderr}`);
  return stdout;
}

interface Started {
  readonly url: string;
  readonly pid: number;
  stop(): Promise<ProcessExit>;
}

/** Starts a member in another root. Resolves when it serves clients. */
async function startIn(
  root: string,
  command: readonly string[],
  env: Readonly<Record<string, string>>,
  inside: Inside,
): Promise<Started> {
  const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const urls = {
    ETCD_LISTEN_CLIENT_URLS: client!,
    ETCD_ADVERTISE_CLIENT_URLS: client!,
    ETCD_LISTEN_PEER_URLS: peer!,
  };
  const first = {
    ETCD_NAME: "m1",
    ETCD_INITIAL_ADVERTISE_PEER_URLS: peer!,
    ETCD_INITIAL_CLUSTER: `m1=${peer}`,
  };
  const member = new TestProcess("unshare", inRoot(root, command, inside), {
    env: { ...env, ...urls, ...first },
  });
  await member.stderr.waitFor("a line that it is ready", (line) =>
    line.includes("ready to serve client requests"),
  );
  // In a container, `unshare` is the parent of the member. Otherwise it has become the member.
  const child = readFileSync(`/proc/${member.pid}/task/${member.pid}/children`, "utf8").trim();
  const pid = child === "" ? member.pid : Number(child);
  const stop = (): Promise<ProcessExit> => {
    process.kill(pid, "SIGTERM");
    return member.exited;
  };
  return { url: client!, pid, stop };
}

beforeAll(async () => {
  directory = await makeTempDir("packages");
  packages = await buildPackages("packages", "022");
});
afterAll(() => directory.remove());

test("a second build gives the same bytes, so that anybody can check a release; none is there before it is whole", async () => {
  const second = join(directory.path, "again");
  const firstBytes = new Map<string, number | undefined>();
  const sizes = () =>
    existsSync(second)
      ? readdirSync(second).map(
          (name) => [name, statSync(join(second, name), { throwIfNoEntry: false })?.size] as const,
        )
      : [];
  const look = setInterval(() => {
    for (const [name, bytes] of sizes()) if (!firstBytes.has(name)) firstBytes.set(name, bytes);
  }, 5);
  await buildPackages("again", "077", "image");
  clearInterval(look);
  for (const [name, bytes] of sizes()) expect([name, firstBytes.get(name) ?? bytes]).toEqual([name, bytes]);
  const checksum = readFileSync(join(second, "SHA256SUMS"), "utf8");
  expect(checksum).toMatch(/^[0-9a-f]{64} {2}quorate-.*-image\.tar\n$/);
  expect(readFileSync(join(packages, "SHA256SUMS"), "utf8")).toContain(checksum);
});

test("a build on a slow machine writes the same code of V8 into the archive", () => {
  const program = join(repositoryRoot, "dist/bundle/cli/program.js");
  const again = join(directory.path, "again.code");
  const write = join(repositoryRoot, "build/bundle-used-code.mjs");
  execFileSync(process.execPath, ["--random-seed=1", write, program, again], {
    env: {},
    stdio: ["ignore", "ignore", "pipe"],
  });
  const built = program.replace(".js", `-${process.version}-${process.arch}.code`);
  expect(readFileSync(again).equals(readFileSync(built))).toBe(true);
});

const titles = {
  archive: "the archive runs on a system without Node.js",
  deb: "the Debian package is installed beside etcd, upgraded and removed without a loss of data, and purged",
  image:
    "the image runs with its own settings: no root, a read-only file system, and SIGTERM reaches the member",
};

const refusal = await rootRefusal();
if (refusal !== undefined) leaveOut(Object.values(titles), refusal);
else {
  describe("on a Debian without Node.js", () => {
    let root: string;
    beforeAll(async () => {
      root = join(directory.path, "debian");
      await makeDebianRoot(root, ["libstdc++6", "passwd"]);
    });

    test(titles.archive, async () => {
      expect(existsSync(join(root, "usr/bin/node"))).toBe(false);
      await succeed(root, "tar", "-xf", packageFile(".tar.gz"));
      const bin = `/${readdirSync(root).find((name) => name.startsWith("quorate-"))}/bin`;
      expect(await runIn(root, [`${bin}/etcd`, "--version"])).toContain("etcd Version: ");
      expect(await runIn(root, [`${bin}/quorate`, "version"])).toContain(quorateRelease());
      const member = await startIn(root, [`${bin}/etcd`, "--data-dir=/archive"], {}, {});
      const etcdctl = (...args: readonly string[]): Promise<string> =>
        runIn(root, [`${bin}/etcdctl`, `--endpoints=${member.url}`, ...args]);
      expect(await etcdctl("put", "a", "1")).toBe("OK");
      // Hashes of passwords come from the second native module.
      expect(await etcdctl("user", "add", "root:secret")).toBe("User root created");
      expect(await member.stop()).toEqual({ code: null, signal: "SIGTERM" });
      for (const file of ["quorate.service", "docs/operate/running.md", "examples/kubernetes/quorate.yaml"])
        expect(existsSync(join(root, dirname(bin), file)), file).toBe(true);
    });

    test(titles.deb, async () => {
      const dpkg = (...args: readonly string[]): Promise<string> =>
        runIn(root, ["dpkg", ...args], { DEBIAN_FRONTEND: "noninteractive" });
      const file = packageFile(".deb");
      await succeed(root, "cp", file, join(root, "quorate.deb"));
      mkdirSync(join(root, "var/lib/etcd"));
      writeFileSync(join(root, "var/lib/etcd/file"), "of etcd");
      await dpkg("--install", "/quorate.deb");
      for (const name of ["etcd", "etcdctl", "etcdutl"])
        expect(existsSync(join(root, "usr/bin", name))).toBe(false);

      const retention = (): string | undefined => serviceIn(root)[1].ETCD_AUTO_COMPACTION_RETENTION;
      expect(retention()).toBe("1h");
      // Without this file, the installation is one of 0.1.0: unedited settings, and no data yet.
      rmSync(join(root, "etc/default/quorate-compaction"));
      await dpkg("--install", "/quorate.deb");
      expect(retention(), "after an upgrade").toBeUndefined();

      const start = (): Promise<Started> => startIn(root, ...serviceIn(root));
      const first = await start();
      await runIn(root, ["quorate", `--endpoints=${first.url}`, "put", "a", "1"]);

      const settings = join(root, "etc/default/quorate");
      const calls = pretendSystemd(root);
      writeFileSync(settings, "ETCD_LOG_LEVEL=info\n");
      expect(await dpkg("--install", "--force-confold", "/quorate.deb")).toContain(
        "systemctl restart quorate",
      );
      expect(calls()).not.toContain("restart quorate");
      expect((await httpGet(`${first.url}/health`)).status).toBe(200);
      await first.stop();
      writeFileSync(settings, "ETCD_LOG_LEVEL=info\nRESTART_ON_UPGRADE=yes\n");
      await runIn(root, ["/var/lib/dpkg/info/quorate.postinst", "configure", "0.0.1"]);
      expect(calls()).toContain("restart quorate");

      expect(gunzipSync(readFileSync(join(root, "usr/share/man/man1/quorate.1.gz"))).toString()).toContain(
        "make\\-mirror Copies keys",
      );
      await dpkg("--remove", "quorate");
      expect(calls()).toContain("stop quorate");
      expect(existsSync(join(root, "usr/lib/quorate"))).toBe(false);
      await dpkg("--install", "/quorate.deb");
      expect(readFileSync(settings, "utf8")).toContain("ETCD_LOG_LEVEL=info\n");
      expect(retention(), "after a removal and a new installation").toBeUndefined();
      await runIn(root, ["/var/lib/dpkg/info/quorate.postinst", "configure"]);
      expect(retention(), "after a first installation that finds data").toBeUndefined();
      const second = await start();
      expect(await runIn(root, ["quorate", `--endpoints=${second.url}`, "get", "a"])).toBe("a\n1");
      await second.stop();

      await dpkg("--purge", "quorate");
      expect(readdirSync(join(root, "var/lib"))).not.toContain("quorate");
      expect(readFileSync(join(root, "etc/passwd"), "utf8")).not.toContain("quorate");
      expect(readFileSync(join(root, "var/lib/etcd/file"), "utf8")).toBe("of etcd");
    });
  });

  test(titles.image, async () => {
    const image = join(directory.path, "image");
    const { root, config } = await unpackImage(packageFile("-image.tar"), image);
    const data = join(directory.path, "volume");
    mkdirSync(data);
    await succeed(data, "chown", config.User, data);
    const inside = { user: config.User, data, directory: config.WorkingDir };
    const env = Object.fromEntries(config.Env.map((entry) => entry.split(/=(.*)/).slice(0, 2)));
    const member = await startIn(root, config.Cmd, env, inside);
    const [, ...healthCheck] = config.Healthcheck.Test;
    const check = await runToEnd("unshare", inRoot(root, healthCheck, inside), {
      env: { ...env, ETCDCTL_ENDPOINTS: member.url },
    });
    expect(check).toMatchObject({ code: 0 });
    expect(await member.stop()).toEqual({ code: 0, signal: null });
    expect(readdirSync(data)).toEqual(["m1.etcd"]);
  });
}

/** Puts a `systemctl` into the root that only notes its arguments. Returns a function that reads them. */
function pretendSystemd(root: string): () => readonly string[] {
  mkdirSync(join(root, "run/systemd/system"), { recursive: true });
  const program = join(root, "usr/bin/systemctl");
  writeFileSync(program, '#!/bin/sh\necho "$*" >>/systemctl-calls\n', { mode: 0o755 });
  return () => readFileSync(join(root, "systemctl-calls"), "utf8").split("\n");
}

/** The command, environment and user of the installed unit. */
function serviceIn(root: string): [readonly string[], Readonly<Record<string, string>>, Inside] {
  const unit = readFileSync(join(root, "usr/lib/systemd/system/quorate.service"), "utf8");
  const valuesOf = (name: string): readonly string[] =>
    [...unit.matchAll(new RegExp(`^${name}=(.*)$`, "gm"))].map(([, value]) => value!);
  const user = valuesOf("User")[0]!;
  const [program] = valuesOf("ExecStart")[0]!.split(" ");
  const fromFiles = valuesOf("EnvironmentFile")
    .map((path) => join(root, path.replace(/^-/, "")))
    .filter((file) => existsSync(file))
    .flatMap((file) => readFileSync(file, "utf8").match(/^\w+=.*$/gm) ?? []);
  const environment = [...valuesOf("Environment"), ...fromFiles].map((entry) => entry.split("="));
  return [[program!], Object.fromEntries(environment), { user: `${user}:${user}` }];
}

interface ImageSettings {
  readonly User: string;
  readonly WorkingDir: string;
  readonly Env: readonly string[];
  readonly Cmd: readonly string[];
  readonly Healthcheck: { readonly Test: readonly string[] };
}

/** Unpacks the layer of an image, as a container engine does. */
async function unpackImage(
  file: string,
  target: string,
): Promise<{ readonly root: string; readonly config: ImageSettings }> {
  const root = join(target, "root");
  mkdirSync(root, { recursive: true });
  await succeed(target, "tar", "-xf", file);
  const blob = ({ digest }: { readonly digest: string }): string =>
    join(target, "blobs", digest.replace(":", "/"));
  const json = (path: string) => JSON.parse(readFileSync(path, "utf8"));
  const manifest = json(blob(json(join(target, "index.json")).manifests[0]));
  expect(manifest.mediaType, "podman takes the health check from no other manifest").toContain("vnd.docker");
  for (const layer of manifest.layers) await succeed(root, "tar", "-xzf", blob(layer));
  for (const name of ["proc", "dev"]) mkdirSync(join(root, name));
  return { root, config: json(blob(manifest.config)).config };
}
