/** Where the CPU time of one member goes while it serves puts, and while it serves gets. */
import { readdir, readFile } from "node:fs/promises";
import { loadavg } from "node:os";
import { join } from "node:path";
import { machineFacts } from "../../test/support/processes/proc.js";
import { repositoryRoot, type ServerBinary } from "../../test/support/processes/server-binary.js";
import { makeTempDir } from "../../test/support/temp-dir.js";
import { runLoad } from "../harness/generator.js";
import { type Bench, fill, loadOf } from "../harness/measure.js";
import { interpreterLaunch, type Launch, startBenchCluster } from "../harness/servers.js";
import type { ProfilePart, ProfileResult, WorkloadProfile } from "../report/results.js";
import { markdownTable } from "../report/table.js";
import { loadKeys } from "../suites/rows.js";
import { type CpuProfile, summariseProfile } from "./profile-summary.js";

const crowd = { clients: 100, connections: 10 } as const;
const warmMs = 1_500;
const measuredMs = 4_000;
const samplingMicros = 200;

export async function measureProfiles(bench: Bench, binary: ServerBinary): Promise<ProfileResult> {
  const machine = await machineFacts(bench.options.directory);
  const profiles: WorkloadProfile[] = [];
  for (const workload of ["put", "get", "serializable-get", "compare-and-put"]) {
    if (!bench.options.only.test(workload)) continue;
    const profile = await profileOf(bench, binary, workload);
    profiles.push(profile);
    bench.say(`${workload}: ${profile.requests} requests`);
    console.log(`${workload}\n${partsTable("room", profile.rooms)}\n`);
    console.log(`${partsTable("function", profile.functions)}\n`);
  }
  machine.loadAfter = loadavg()[0]!;
  const { client } = bench.options;
  return { kind: "profile", startedAt: new Date().toISOString(), client, machine, profiles };
}

function partsTable(what: string, parts: readonly ProfilePart[]): string {
  const lines = parts.map(({ place, microsPerRequest, share }) => [
    ...[place, microsPerRequest.toFixed(2), `${(share * 100).toFixed(1)} %`],
  ]);
  return markdownTable([[what, "µs a request", "share"], ...lines]);
}

/** Runs the single modules and not the bundle, so that the profile names their files. */
function profiledLaunch(binary: ServerBinary, profileDirectory: string): Launch {
  const flags = [
    "--cpu-prof",
    "--cpu-prof-dir",
    profileDirectory,
    "--cpu-prof-interval",
    String(samplingMicros),
  ];
  return interpreterLaunch(binary, "server/main.js", flags);
}

async function profileOf(bench: Bench, binary: ServerBinary, workload: string): Promise<WorkloadProfile> {
  await using directory = await makeTempDir("bench-profile", bench.options.directory);
  const launch = profiledLaunch(binary, directory.path);
  await using cluster = await startBenchCluster("ours", launch, {
    members: 1,
    under: bench.options.directory,
  });
  await fill(bench, cluster, { keys: loadKeys });
  const load = loadOf(bench.options, { workload, ...crowd, durationMs: measuredMs });
  await runLoad(bench.generator, cluster.endpoints, { ...load, durationMs: warmMs });
  const summary = await runLoad(bench.generator, cluster.endpoints, load);
  // The profile has another clock, so the time of the load is counted back from the end of the profile.
  const endedAtMs = performance.now();
  await cluster.processes.stop(0);
  const stoppedAtMs = performance.now();
  const profile = await readProfile(directory.path);
  const lengthMicros = profile.timeDeltas.reduce((sum, delta) => sum + delta, 0);
  const toMicros = lengthMicros - (stoppedAtMs - endedAtMs) * 1000;
  const span = { fromMicros: toMicros - summary.seconds * 1e6, toMicros };
  return summariseProfile(profile, span, { workload, requests: summary.requests });
}

async function readProfile(directory: string): Promise<CpuProfile> {
  const name = (await readdir(directory)).find((file) => file.endsWith(".cpuprofile"));
  if (name === undefined) throw new Error(`the server left no profile (under ${repositoryRoot})`);
  return JSON.parse(await readFile(join(directory, name), "utf8")) as CpuProfile;
}
