/** The memory of this process and its limits, as the system and V8 report them. */
import { existsSync, readFileSync } from "node:fs";
import { totalmem } from "node:os";
import v8 from "node:v8";
import { residentBytes } from "../base/resident-bytes.js";
import { type ReadFile, readCgroup } from "./cgroup.js";
import { heapOptions, oldGenerationBytes } from "./heap-limit.js";

/** The part of the container that bin/limit-heap gives to the heap. */
const heapPart = 0.6;
/** Node.js itself would fill a smaller one. */
const assumedContainerBytesMin = 256 * 2 ** 20;

/** "member": the process is a member and nothing else. "program": it embeds members, or is a tool. */
export type ProcessOwner = "member" | "program";

/** The fields are as of the last `refresh`. The methods measure now. */
export interface MemoryReadings {
  /** The limit of V8's old generation. */
  readonly heapLimitBytes: number;
  /** The limit of the control group, or the memory of the host. */
  readonly systemBytes: number;
  /** The same, or less: an operator who lowers a member's heap limit wants a small process too. */
  readonly containerBytes: number;
  /** What other processes in the control group leave of that. */
  readonly availableBytes: number;
  /** What data, queues and caches are sized for: the container, or a smaller one that fits the heap limit. */
  readonly plannedBytes: number;
  /** A limit can change while the process runs. */
  refresh(): void;
  heapBytes(): number;
  /** What the kernel cannot reclaim: anonymous memory, and socket buffers where they count against the limit. */
  residentBytes(): number;
}

interface System {
  readonly heapLimitBytes: number;
  readonly hostBytes: () => number;
  readonly read: ReadFile;
}

export class ProcessReadings implements MemoryReadings {
  readonly heapLimitBytes: number;
  systemBytes = 0;
  containerBytes = 0;
  availableBytes = 0;
  plannedBytes = 0;
  private socketBytes = 0;

  constructor(
    private readonly owner: ProcessOwner,
    private readonly system: System = {
      heapLimitBytes: oldGenerationBytes(heapOptions()),
      hostBytes: totalmem,
      read: readOrEmpty,
    },
  ) {
    this.heapLimitBytes = system.heapLimitBytes;
    this.readLimits();
  }

  refresh(): void {
    // A process without a free file descriptor can read nothing, and still has its limit.
    if (this.system.read("/proc/self/status") !== "") this.readLimits();
  }

  heapBytes(): number {
    let bytes = 0;
    for (const { space_name, space_used_size } of v8.getHeapSpaceStatistics())
      if (space_name !== "new_space") bytes += space_used_size;
    return bytes;
  }

  residentBytes(): number {
    return this.anonymousBytes() + this.socketBytes;
  }

  private readLimits(): void {
    const group = readCgroup(this.system.read);
    const systemBytes = Math.min(this.system.hostBytes(), group.limitBytes);
    this.systemBytes = systemBytes;
    this.plannedBytes = Math.min(systemBytes, Math.ceil(this.heapLimitBytes / heapPart));
    const assumedBytes = Math.max(this.plannedBytes, assumedContainerBytesMin);
    this.containerBytes = this.owner === "member" ? Math.min(systemBytes, assumedBytes) : systemBytes;
    const leftBytes = group.limitBytes - Math.max(0, group.heldBytes - this.anonymousBytes());
    this.availableBytes = Math.min(this.containerBytes, leftBytes);
    // In a group that is larger than this process assumes, the buffers may be those of others. They fill that difference first.
    this.socketBytes = Math.max(0, group.socketBytes - (leftBytes - this.availableBytes));
  }

  private anonymousBytes(): number {
    const kib = /^RssAnon:\s*(\d+)/m.exec(this.system.read("/proc/self/status"))?.[1];
    return kib === undefined ? residentBytes() : Number(kib) * 1024;
  }
}

function readOrEmpty(path: string): string {
  try {
    // Most files of a control group are absent, and an exception costs ten times as much.
    return existsSync(path) ? readFileSync(path, "utf8") : "";
  } catch {
    return "";
  }
}
