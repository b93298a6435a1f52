/** If this fails, a member refuses writes far below the limit of its container, or is killed at that limit. */
import { expect, test } from "vitest";
import { type ReadFile, readCgroup } from "../../src/memory/cgroup.js";
import { oldGenerationBytes } from "../../src/memory/heap-limit.js";
import { ProcessReadings } from "../../src/memory/readings.js";

const none = Number.POSITIVE_INFINITY;
const mib = 2 ** 20;

type Files = Record<string, number | string>;

function filesOf(groups: string, files: Files): ReadFile {
  return (path) => {
    const text = path === "/proc/self/cgroup" ? groups : files[path.replace("/sys/fs/cgroup/", "")];
    return text === undefined ? "" : `${text}\n`;
  };
}

test.for<[string, string, Files, number]>([
  ["no control groups", "", {}, none],
  ["version 2 without a limit", "0::/", { "memory.max": "max", "memory.high": "max" }, none],
  ["version 2 in a container", "0::/", { "memory.max": 500, "memory.high": "max" }, 500],
  ["memory.high", "0::/a.service", { "a.service/memory.max": 500, "a.service/memory.high": 400 }, 400],
  ["a limit of a parent", "0::/a/b:c", { "a/b:c/memory.max": "max", "a/memory.max": 300 }, 300],
  ["version 1 in a container", "4:memory:/docker/1\n0::/", { "memory/memory.limit_in_bytes": 500 }, 500],
  [
    "version 1 with a soft limit",
    "5:cpu,cpuacct:/b\n4:memory:/a",
    { "memory/a/memory.limit_in_bytes": 500, "memory/a/memory.soft_limit_in_bytes": 100 },
    500,
  ],
  [
    "version 1 with a hidden parent",
    "4:memory:/task/container",
    { "memory/memory.limit_in_bytes": 2 ** 63, "memory/memory.stat": "hierarchical_memory_limit 500" },
    500,
  ],
])("the limit of the container: %s", ([, groups, files, bytes]) => {
  expect(readCgroup(filesOf(groups, files)).limitBytes).toBe(bytes);
});

/** A process of 40 MiB on a host of 16 GiB. */
function readingsOf(owner: "member" | "program", heapMib: number, files: Files): ProcessReadings {
  files["/proc/self/status"] = `RssAnon: ${40 * 1024} kB`;
  return new ProcessReadings(owner, {
    heapLimitBytes: heapMib * mib,
    hostBytes: () => 16_384 * mib,
    read: filesOf("0::/", files),
  });
}

test("a lowered limit, socket buffers and other processes are noticed", () => {
  const files: Files = { "memory.max": 1_000 * mib };
  const readings = readingsOf("member", 600, files);
  const figures = () =>
    [readings.containerBytes, readings.availableBytes, readings.residentBytes()].map((bytes) => bytes / mib);
  expect(figures()).toEqual([1_000, 1_000, 40]);
  files["memory.max"] = 500 * mib;
  files["memory.stat"] = `anon ${60 * mib}\nfile ${200 * mib}\nsock ${100 * mib}\nshmem ${10 * mib}`;
  readings.refresh();
  expect(figures()).toEqual([500, 470, 140]);
  // As without a free file descriptor.
  for (const name in files) delete files[name];
  readings.refresh();
  expect(readings.containerBytes).toBe(500 * mib);
});

test.for([
  ["member", 600, 1_000, 1_000],
  ["member", 60, 256, 100],
  ["program", 600, 16_384, 1_000],
] as const)(
  "without a limit, a %s with a heap of %i MiB has %i MiB and plans for %i",
  ([owner, heapMib, ...sizes]) => {
    const readings = readingsOf(owner, heapMib, {
      "memory.max": "max",
      "memory.stat": `anon ${16_300 * mib}\nsock ${mib}`,
    });
    expect([readings.availableBytes / mib, readings.plannedBytes / mib]).toEqual(sizes);
    expect(readings.residentBytes()).toBe(40 * mib);
  },
);

test.for<[string, number, string, number, number?]>([
  ["bin/etcd", 177, "--max-old-space-size=999 --max-old-space-size=153 --max-semi-space-size=8", 153],
  ["bin/etcd, overridden in an unknown way", 224, "--max-old-space-size=153 --max-semi-space-size=8", 200],
  ["Node.js 24 with a small heap", 256, "--max_old_space_size=64", 64],
  ["Node.js 24 without flags", 4_288, "", 4_096],
  ["a percentage", 442, "--max-old-space-size-percentage 25 --max-old-space-size=300", 250],
  ["the size of both generations", 200, "--max-heap-size=200", 180],
  ["a large young generation", 1_384, "--max-semi-space-size=100", 1_000],
  ["an option for child processes", 4_288, "--max-old-space-size=64", 4_096],
  ["a worker thread", 112, "", 64, 64],
  ["a worker thread whose limit a flag overrides", 8_240, "--max-old-space-size=8192", 8_192, 4_096],
])("the limit of the old generation: %s", ([, reportedMib, flags, oldMib, workerMib]) => {
  const worker = { maxOldGenerationSizeMb: workerMib };
  expect(
    oldGenerationBytes({ reportedBytes: reportedMib * mib, flags, systemBytes: 1_000 * mib, worker }),
  ).toBe(oldMib * mib);
});
