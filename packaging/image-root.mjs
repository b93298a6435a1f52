/**
 * The file system of the container image: the program, and from this machine only what it needs: the C and C++ libraries, a shell
 * and `readlink` for the scripts.
 */
import { execFileSync, spawnSync } from "node:child_process";
import {
  chmodSync,
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  realpathSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { setModes } from "./tar.mjs";

/** glibc loads these by name to resolve host names. Since 2.34 it contains them. */
const nameServices = ["libnss_files.so.2", "libnss_dns.so.2", "libresolv.so.2"];

/** The numbers are those of the user "nonroot" in other small images. */
const textFiles = {
  "etc/passwd": "root:x:0:0:root:/:/bin/sh\netcd:x:65532:65532:etcd:/var/lib/etcd:/bin/sh\n",
  "etc/group": "root:x:0:\netcd:x:65532:\n",
  "etc/nsswitch.conf": "hosts: files dns\n",
};

/** `program` is the folder with the program. `target` must not exist. */
export function buildImageRoot(program, target) {
  for (const directory of ["etc", "tmp", "usr/bin", "usr/local/bin", "usr/local/lib", "var/lib/etcd"])
    mkdirSync(join(target, directory), { recursive: true });
  symlinkSync("usr/bin", join(target, "bin"));
  cpSync(program, join(target, "usr/local/lib/quorate"), { recursive: true });
  // The same paths as in etcd's image.
  for (const name of ["etcd", "etcdctl", "etcdutl", "quorate"])
    symlinkSync(`../lib/quorate/bin/${name}`, join(target, "usr/local/bin", name));
  for (const [file, text] of Object.entries(textFiles)) writeFileSync(join(target, file), text);
  copySystemFiles(binariesIn(program), target);
  setModes(target);
  // Any user that a container is given can write here.
  for (const directory of ["tmp", "var/lib/etcd"]) chmodSync(join(target, directory), 0o1777);
}

/** Node.js and the native modules, which may need libraries that Node.js does not. */
function binariesIn(program) {
  const modules = readdirSync(program, { recursive: true }).filter((file) => file.endsWith(".node"));
  return ["lib/node", ...modules].map((file) => join(program, file));
}

function copySystemFiles(binaries, target) {
  const programs = {
    "usr/bin/sh": realpathSync("/bin/sh"),
    "usr/bin/readlink": realpathSync("/usr/bin/readlink"),
  };
  const libraries = [...binaries, ...Object.values(programs)].flatMap(librariesOf);
  const folder = dirname(libraries.find((path) => basename(path) === "libc.so.6"));
  libraries.push(...nameServices.map((name) => join(folder, name)).filter((path) => existsSync(path)));
  const copies = [
    ...Object.entries(programs),
    ...[...new Set(libraries)].map((path) => [path.slice(1), realpathSync(path)]),
  ];
  for (const [file, from] of copies) {
    mkdirSync(dirname(join(target, file)), { recursive: true });
    copyFileSync(from, join(target, file));
  }
  nameOrigins(
    copies.map(([, from]) => from),
    target,
  );
}

/** Full paths, also that of the loader. */
function librariesOf(program) {
  const lines = execFileSync("ldd", [program], { encoding: "utf8" });
  const [, missing] = /(\S+) => not found/.exec(lines) ?? [];
  if (missing !== undefined) throw new Error(`${program} needs ${missing}, which this machine lacks`);
  return [...lines.matchAll(/(?:^\s+|=> )(\/\S+)/gm)].map(([, path]) => path);
}

/** On Debian: the licences of these files, and the versions of their packages, where scanners look for them. */
function nameOrigins(files, target) {
  const packages = new Set();
  for (const file of files) {
    // dpkg may know a file in /usr/lib by its old place in /lib.
    const { stdout } = spawnSync("dpkg-query", ["--search", file, file.replace(/^\/usr/, "")], {
      encoding: "utf8",
    });
    const [, name] = /^([^:,]+)/.exec(stdout ?? "") ?? [];
    if (name !== undefined) packages.add(name);
  }
  for (const name of packages) {
    const documents = join("usr/share/doc", name);
    mkdirSync(join(target, documents), { recursive: true });
    copyFileSync(join("/", documents, "copyright"), join(target, documents, "copyright"));
    mkdirSync(join(target, "var/lib/dpkg/status.d"), { recursive: true });
    writeFileSync(
      join(target, "var/lib/dpkg/status.d", name),
      execFileSync("dpkg-query", ["--status", name], { encoding: "utf8" }),
    );
  }
}
