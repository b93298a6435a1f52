/** Small file systems in which a test runs programs as on another machine. */
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "../support/made-once.js";
import { runToEnd } from "../support/processes/child-process.js";

/** Mounts what programs need, and runs the command in `root`. */
const enter = `set -e
root=$1 user=$2; shift 2
mount --bind "$root" "$root"
mount -t proc none "$root/proc"
mount --rbind /dev "$root/dev"
exec /usr/sbin/chroot --userspec="$user" "$root" "$@"`;

export interface Inside {
  /** User and group; by default root. */
  readonly user?: string;
}

/** The arguments with which the program `unshare` runs `command` in `root`. */
export function inRoot(root: string, command: readonly string[], inside: Inside = {}): readonly string[] {
  return ["--mount", "sh", "-c", enter, "sh", root, inside.user ?? "0:0", ...command];
}

/** The reason why this machine cannot do that; undefined if it can. */
export async function rootRefusal(): Promise<string | undefined> {
  if (process.getuid?.() !== 0) return "only root can make and enter a root file system";
  const probe = ["--mount", "sh", "-c", "mount -t proc none /proc && dpkg-query --status dpkg"];
  const { code, stderr } = await runToEnd("unshare", probe);
  return code === 0 ? undefined : `no mounts or no dpkg: ${stderr.trim()}`;
}

interface DebianPackage {
  readonly isEssential: boolean;
  readonly dependencies: readonly string[];
}

/** The packages of this machine. Of alternatives, only the first counts. */
function installedPackages(): ReadonlyMap<string, DebianPackage> {
  const fields = ["Package", "Essential", "Pre-Depends", "Depends"].map((name) => `\${${name}}`);
  const lines = execFileSync("dpkg-query", ["--show", `--showformat=${fields.join("\t")}\n`], {
    encoding: "utf8",
  });
  const entries = lines
    .trim()
    .split("\n")
    .map((line): [string, DebianPackage] => {
      const [name = "", essential, ...dependencies] = line.split("\t");
      const names = dependencies
        .join()
        .split(/, */)
        .map((text) => /^[\w.+-]*/.exec(text)![0]);
      return [name, { isEssential: essential === "yes", dependencies: names }];
    });
  return new Map(entries);
}

/**
 * Makes the smallest Debian that can install packages, from the files of this machine: its essential packages, `more`, and
 * what they depend on. It has no Node.js.
 */
export async function makeDebianRoot(root: string, more: readonly string[]): Promise<void> {
  const all = installedPackages();
  const essential = [...all].filter(([, { isEssential }]) => isEssential).map(([name]) => name);
  const chosen = new Set([...essential, ...more]);
  for (const name of chosen)
    for (const other of all.get(name)!.dependencies) if (all.has(other)) chosen.add(other);

  for (const directory of ["usr/bin", "usr/sbin", "usr/lib", "usr/lib64", "proc", "dev", "var/lib/dpkg/info"])
    mkdirSync(join(root, directory), { recursive: true });
  for (const name of ["bin", "sbin", "lib", "lib64"]) symlinkSync(`usr/${name}`, join(root, name));
  const files = execFileSync("dpkg-query", ["--listfiles", ...chosen], { encoding: "utf8" }).split("\n");
  const needed = files.filter(
    (file) => file.startsWith("/") && !/^\/\.$|\/share\/(doc|man|locale|info)\//.test(file),
  );
  const list = join(root, "files");
  writeFileSync(list, needed.join("\n"));
  const copy =
    'tar --create --no-recursion --ignore-failed-read --directory=/ --files-from="$1/files" 2>/dev/null | ' +
    'tar --extract --keep-directory-symlink --directory="$1"';
  await run("sh", ["-c", copy, "sh", root], root);
  // A library's link on this machine may lead to a newer file that belongs to no package.
  await run("/usr/sbin/ldconfig", ["-r", root], root);

  const status = readFileSync("/var/lib/dpkg/status", "utf8").split("\n\n");
  const isChosen = (entry: string): boolean => chosen.has(/^Package: (.*)$/m.exec(entry)?.[1] ?? "");
  writeFileSync(join(root, "var/lib/dpkg/status"), `${status.filter(isChosen).join("\n\n")}\n`);
  for (const file of ["passwd", "group"])
    writeFileSync(join(root, "etc", file), readFileSync(`/usr/share/base-passwd/${file}.master`));
}
