/** CPU time and memory of processes, and facts of the machine, from the kernel. */
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { open, statfs, unlink } from "node:fs/promises";
import { cpus, loadavg, release, totalmem } from "node:os";
import { join } from "node:path";
import { percentileOf } from "../statistics.js";

/**
 * User and kernel time: fields 14 and 15 of /proc/<pid>/stat. They are counted from the last bracket, because the process
 * name before it may have spaces and brackets.
 */
export function parseCpuTicks(stat: string): number {
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const user = Number(fields[11]);
  const kernel = Number(fields[12]);
  if (!Number.isInteger(user) || !Number.isInteger(kernel))
    throw new Error(`not a stat of a process: ${stat}`);
  return user + kernel;
}

/** VmRSS of /proc/<pid>/status, in bytes. */
export function parseResidentBytes(status: string): number {
  const kibibytes = /^VmRSS:\s+(\d+) kB$/m.exec(status)?.[1];
  if (kibibytes === undefined) throw new Error("no VmRSS in the status of a process");
  return Number(kibibytes) * 1024;
}

/**
 * wchar of /proc/<pid>/io: the bytes that a process has passed to `write`, to sockets too. `write_bytes`, which counts what goes to
 * the disk, counts whole large pages on recent kernels, and says up to five times as much.
 */
export function parseWrittenBytes(io: string): number {
  const bytes = /^wchar: (\d+)$/m.exec(io)?.[1];
  if (bytes === undefined) throw new Error("no wchar in the figures of a process");
  return Number(bytes);
}

let ticksPerSecond: number | undefined;

export function cpuSeconds(pid: number): number {
  ticksPerSecond ??= Number(execFileSync("getconf", ["CLK_TCK"], { encoding: "utf8" }));
  return parseCpuTicks(readFileSync(`/proc/${pid}/stat`, "latin1")) / ticksPerSecond;
}

/** The same in nanoseconds' precision, of the threads that still run. For idle processes, which use few ticks. */
export function threadsCpuSeconds(pid: number): number {
  const threads = readdirSync(`/proc/${pid}/task`);
  const nanos = threads.map((thread) => {
    // The first field is the time on a core. With any encoding but this one, Node.js allocates 64 KiB for each file. For the hundreds of
    // threads of a cluster, this process would then collect its whole heap on all cores, just when that cluster is measured.
    const [used] = readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "utf8").split(" ");
    return Number(used);
  });
  return nanos.reduce((sum, one) => sum + one, 0) / 1e9;
}

export function residentBytes(pid: number): number {
  return parseResidentBytes(readFileSync(`/proc/${pid}/status`, "latin1"));
}

export function residentMib(pid: number): number {
  return Math.round(residentBytes(pid) / 2 ** 20);
}

export function writtenBytes(pid: number): number {
  return parseWrittenBytes(readFileSync(`/proc/${pid}/io`, "latin1"));
}

/** An upper bound of what a process has written to files. */
export function diskBytesMax(pid: number): number {
  return Number(/^write_bytes: (\d+)$/m.exec(readFileSync(`/proc/${pid}/io`, "latin1"))?.[1]);
}

/** File systems on which a sync costs nothing. The numbers are from linux/magic.h. */
const memoryFileSystems: Readonly<Record<number, string>> = { 16914836: "tmpfs", 2240043254: "ramfs" };
const syncSamples = 300;
const syncBytes = 4096;

interface SyncFigures {
  readonly p50Micros: number;
  readonly p99Micros: number;
}

/** Time of a write and fdatasync of 4 KiB in a preallocated file. Every commit waits at least this long. */
async function measureSync(directory: string): Promise<SyncFigures> {
  const { type } = await statfs(directory);
  const memory = memoryFileSystems[type];
  if (memory !== undefined) throw new Error(`${directory} is on ${memory}: choose a disk by --dir`);
  const path = join(directory, "sync-probe");
  const file = await open(path, "w");
  try {
    await file.write(Buffer.alloc(syncSamples * syncBytes));
    await file.sync();
    const micros: number[] = [];
    for (let at = 0; at < syncSamples; at++) {
      const started = performance.now();
      await file.write(Buffer.alloc(syncBytes, at), 0, syncBytes, at * syncBytes);
      await file.datasync();
      micros.push((performance.now() - started) * 1000);
    }
    return { p50Micros: percentileOf(micros, 0.5), p99Micros: percentileOf(micros, 0.99) };
  } finally {
    await file.close();
    await unlink(path);
  }
}

export interface MachineFacts {
  readonly cpu: string;
  readonly cores: number;
  readonly memoryGb: number;
  readonly kernel: string;
  readonly node: string;
  readonly go: string;
  readonly sync: SyncFigures;
  /** One-minute load averages. The first should be near zero, because other work on the machine changes the figures. */
  readonly loadBefore: number;
  loadAfter: number;
}

export async function machineFacts(directory: string): Promise<MachineFacts> {
  return {
    cpu: cpus()[0]?.model ?? "unknown",
    cores: cpus().length,
    memoryGb: Math.round(totalmem() / 1e9),
    kernel: release(),
    node: process.version,
    go: execFileSync("go", ["env", "GOVERSION"], { encoding: "utf8" }).trim(),
    sync: await measureSync(directory),
    loadBefore: loadavg()[0]!,
    loadAfter: loadavg()[0]!,
  };
}
