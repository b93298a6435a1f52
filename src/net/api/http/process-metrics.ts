/** Metrics of this process, refreshed at each scrape. Some come from /proc, and stay 0 where that does not exist. */

import { readdirSync } from "node:fs";
import type { MetricRegistry } from "../../../base/etcd/metrics.js";
import { readOptionalFile } from "../../../base/optional-file.js";
import { residentBytes } from "../../../base/resident-bytes.js";
import { WallTime } from "../../../base/wall-time.js";
import { openFileLimit } from "../../../http2/server/open-connections.js";
import { processLoop } from "../../../loop/process-loop.js";

/** Only a real correction of the clock may look like another start. */
const startTime = new WallTime(1_000);

export function refreshProcessMetrics(registry: MetricRegistry): void {
  registry.counter("process_cpu_seconds_total").value = processLoop.readings.cpuMs() / 1_000;
  registry.gauge("process_start_time_seconds").set(Math.round(startTime.originMs()) / 1_000);
  registry.gauge("process_resident_memory_bytes").set(residentBytes());
  registry.gauge("process_virtual_memory_bytes").set(virtualMemoryBytes());
  const openFiles = openFileCount();
  const openFilesMax = openFileLimit() ?? 0;
  registry.gauge("process_open_fds").set(openFiles);
  registry.gauge("process_max_fds").set(openFilesMax);
  registry.gauge("os_fd_used").set(openFiles);
  registry.gauge("os_fd_limit").set(openFilesMax);
}

function openFileCount(): number {
  try {
    // One descriptor is open only to read this directory.
    return readdirSync("/proc/self/fd").length - 1;
  } catch {
    return 0;
  }
}

function virtualMemoryBytes(): number {
  const status = readOptionalFile("/proc/self/status") ?? "";
  return 1_024 * Number(/^VmSize:\s+(\d+) kB/m.exec(status)?.[1] ?? 0);
}
