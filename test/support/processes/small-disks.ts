import { appendFile, mkdir, statfs } from "node:fs/promises";
import { runToEnd, TestProcess } from "./child-process.js";
import { type MemberPlan, memberArgs } from "./cluster.js";
import type { ServerBinary } from "./server-binary.js";

const mib = 1024 * 1024;
/** `fillDisk` stops there, in case that its file is not on a small disk. */
const filledMibMax = 256;
const pieceBytesMin = 4096;

/** The reason why this system can not mount a small disk for a test; undefined if it can. */
export async function mountRefusal(): Promise<string | undefined> {
  const script = "mount -t tmpfs -o size=1m none /tmp";
  const mounted = await runToEnd("unshare", ["-m", "sh", "-c", script]).catch((error: Error) => ({
    code: 1,
    stderr: error.message,
  }));
  return mounted.code === 0 ? undefined : mounted.stderr.trim();
}

/** Another program takes all that is left, for `file`. Members free some of their space meanwhile, so the pieces grow again. */
export async function fillDisk(file: string): Promise<void> {
  let written = 0;
  for (let bytes = mib; bytes >= pieceBytesMin;) {
    try {
      await appendFile(file, Buffer.alloc(bytes, 1));
      written += bytes;
      bytes = Math.min(mib, 4 * bytes);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
      bytes /= 4;
    }
    if (written > filledMibMax * mib) throw new Error(`the disk of ${file} is not a small one`);
  }
}

/**
 * A disk in memory for each data directory. The disks are mounted in a mount namespace of their own, so nothing else on the machine
 * sees them, and they vanish with the process that holds it.
 */
export class SmallDisks {
  private constructor(private readonly holder: TestProcess) {}

  static async mount(members: readonly MemberPlan[], sizeMib: number): Promise<SmallDisks> {
    const directories = members.map((member) => member.dataDir);
    await Promise.all(directories.map((directory) => mkdir(directory)));
    const script = `for one; do mount -t tmpfs -o size=${sizeMib}m none "$one" || exit 1; done; echo mounted; exec sleep 86400`;
    const holder = new TestProcess("unshare", ["-m", "sh", "-c", script, "sh", ...directories]);
    await holder.stdout.waitFor("the mounted disks", (line) => line === "mounted");
    return new SmallDisks(holder);
  }

  /** The command that runs another one where the disks are mounted. */
  get prefix(): readonly string[] {
    return ["nsenter", "-t", String(this.holder.pid), "-m"];
  }

  /** The data directory, seen from outside of the namespace. */
  directory(member: MemberPlan): string {
    return `/proc/${this.holder.pid}/root${member.dataDir}`;
  }

  /** Leaves the disk of `member` so many free inodes. */
  async leaveInodes(member: MemberPlan, count: number): Promise<void> {
    const { files, ffree } = await statfs(this.directory(member));
    const options = `remount,nr_inodes=${files - ffree + count}`;
    const [command, ...args] = [...this.prefix, "mount", "-o", options, member.dataDir];
    const { code, stderr } = await runToEnd(command!, args);
    if (code !== 0) throw new Error(stderr);
  }

  /** Starts a lone member. */
  start(binary: ServerBinary, member: MemberPlan, env: Readonly<Record<string, string>> = {}): TestProcess {
    const [command, ...inside] = [...this.prefix, binary.path, ...memberArgs(binary, member, [member])];
    return new TestProcess(command!, inside, { env });
  }

  async unmount(): Promise<void> {
    await this.holder.kill();
  }
}
