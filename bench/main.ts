/** `npm run bench`. options.ts has the command line, docs/reference/performance.md the results. */
import { loadavg, tmpdir } from "node:os";
import { join } from "node:path";
import { quorateVersion } from "../src/base/etcd/version.js";
import { machineFacts } from "../test/support/processes/proc.js";
import { etcdBinary, requireOurBinary, type ServerBinary } from "../test/support/processes/server-binary.js";
import { exitWith } from "../test/support/verdict.js";
import { runGate } from "./gate/gate.js";
import { buildGenerator } from "./harness/generator.js";
import type { Bench } from "./harness/measure.js";
import { runMicro } from "./harness/micro.js";
import { otherBuild } from "./harness/other-build.js";
import { type Launches, plainLaunch } from "./harness/servers.js";
import { type BenchOptions, parseOptions, usage } from "./options.js";
import { measurePauses, pausesText } from "./profile/pauses.js";
import { measureProfiles } from "./profile/profile.js";
import { measureSteps } from "./profile/steps.js";
import { publishedResult, writeDocs } from "./report/docs.js";
import {
  type RowResult,
  resultsDirectory,
  type Side,
  type TableResult,
  type WideResult,
  writeResult,
} from "./report/results.js";
import { machineLine, missed, plainTable, plotTable, tables } from "./report/table.js";
import { progressLine, wideText } from "./report/wide-table.js";
import { measureBackups } from "./suites/backups.js";
import { measureGrowth } from "./suites/growth.js";
import { rows } from "./suites/rows.js";
import { measureRows } from "./suites/suites.js";
import { measureWide, wideRowList } from "./wide/wide.js";

function findServers(
  options: BenchOptions,
  old: ServerBinary | undefined,
): Partial<Record<Side, ServerBinary>> {
  const ours = requireOurBinary();
  const etcd = old ?? etcdBinary();
  const servers: Partial<Record<Side, ServerBinary>> = {
    ours: options.server === undefined ? ours : { ...ours, path: options.server },
  };
  if ("missing" in etcd) console.error(`${etcd.missing}: no ratios`);
  else servers.etcd = etcd;
  return servers;
}

/** For quorate its own version, not the etcd version that its `--version` prints. */
function versionsOf(servers: Partial<Record<Side, ServerBinary>>): Partial<Record<Side, string>> {
  const versions: Partial<Record<Side, string>> = { ours: quorateVersion };
  if (servers.etcd !== undefined) versions.etcd = servers.etcd.version;
  return versions;
}

function launchesOf(servers: Partial<Record<Side, ServerBinary>>): Launches {
  return Object.fromEntries(Object.entries(servers).map(([side, binary]) => [side, plainLaunch(binary)]));
}

function resultPath(options: BenchOptions, kind: string): string {
  return options.out ?? join(resultsDirectory, `${kind}.tmp.json`);
}

async function runTable(bench: Bench, servers: Partial<Record<Side, ServerBinary>>): Promise<void> {
  const { options, say } = bench;
  const chosen = rows.filter(
    (row) =>
      options.only.test(row.id) &&
      (options.warm ? row.kind === "sustained" : row.kind !== "sustained") &&
      (!options.moderate || row.kind === "steady" || row.kind === "sustained") &&
      // A large store takes minutes to write.
      ((row.kind !== "large" && row.kind !== "phase") || options.only.source !== /(?:)/.source) &&
      !(options.quick && row.kind !== "heavy" && "keys" in row && row.keys > 200_000),
  );
  if (chosen.length === 0) throw new Error(`no row matches ${options.only.source}`);
  const machine = await machineFacts(options.directory);
  const { cores } = machine;
  if (options.against !== undefined) say(`columns called etcd are ${options.against}`);
  const result: TableResult = {
    ...{ kind: "table", startedAt: new Date().toISOString(), client: options.client, runs: options.runs },
    ...{ quick: options.quick, versions: versionsOf(servers), machine, rows: [] },
  };
  const table = options.against !== undefined ? "against" : options.warm ? "warm" : "table";
  const path = resultPath(options, options.client === "lean" ? `${table}-lean` : table);
  const finished = (row: RowResult): void => {
    result.rows.push(row);
    say(plainTable(tables([row], cores)[0]!.slice(1)));
  };
  try {
    await measureRows(bench, launchesOf(servers), chosen, finished);
  } finally {
    machine.loadAfter = loadavg()[0]!;
    await writeResult(path, result);
  }
  console.log(
    `\n${machineLine(result)} Load generator: ${options.client}. Runs of each row: ${options.runs}.\n`,
  );
  for (const cells of tables(result.rows, cores)) console.log(`${plainTable(cells)}\n`);
  if (options.against === undefined)
    for (const line of missed(result.rows, cores)) console.log(`missed: ${line}`);
  console.log(`written to ${path}`);
}

async function runWide(bench: Bench, servers: Partial<Record<Side, ServerBinary>>): Promise<void> {
  const { options, say } = bench;
  const { seed, runs, quick } = options;
  if (servers.etcd === undefined) throw new Error("--wide needs an etcd, or --against");
  const machine = await machineFacts(options.directory);
  const result: WideResult = {
    ...{ kind: "wide", startedAt: new Date().toISOString(), seed, runs, quick },
    ...{ versions: versionsOf(servers), machine, rows: [] },
  };
  const path = options.writeDocs ? publishedResult : resultPath(options, "wide");
  say(`--seed ${seed}`);
  try {
    await measureWide(bench, launchesOf(servers), (row) => {
      result.rows.push(row);
      say(progressLine(row));
    });
  } finally {
    machine.loadAfter = loadavg()[0]!;
    await writeResult(path, result);
  }
  console.log(`\n${wideText(result)}\n\nwritten to ${path}`);
  if (result.rows.some((row) => row.failure !== undefined)) process.exitCode = 1;
}

async function main(): Promise<void> {
  const options = parseOptions(process.argv.slice(2), tmpdir());
  switch (options.mode) {
    case "help":
      return void console.log(usage);
    case "list":
      return void console.log(
        [...rows, ...wideRowList(options)].map((row) => `${row.id.padEnd(28)} ${row.title}`).join("\n"),
      );
    case "micro":
      return runMicro(options.only);
    case "docs":
      return writeDocs();
  }
  const startedMs = performance.now();
  const say = (line: string): void =>
    console.error(`[${((performance.now() - startedMs) / 1000).toFixed(0)} s] ${line}`);
  const bench: Bench = { generator: await buildGenerator(), options, say };
  const old = options.against === undefined ? undefined : await otherBuild(options.against);
  const servers = findServers(options, old);
  if (options.mode === "table") await runTable(bench, servers);
  if (options.mode === "wide") await runWide(bench, servers);
  if (options.mode === "gate") await exitWith(runGate(bench, launchesOf(servers)));
  if (options.mode === "growth") {
    const result = await measureGrowth(bench, launchesOf(servers), versionsOf(servers));
    await writeResult(resultPath(options, "growth"), result);
    for (const plot of result.plots)
      console.log(`\n${plot.title}, ${plot.yLabel}\n${plainTable(plotTable(plot))}`);
  }
  if (options.mode === "profile") {
    await writeResult(resultPath(options, "profile"), await measureProfiles(bench, servers.ours!));
  }
  if (options.mode === "pauses") {
    const result = await measurePauses(bench, servers.ours!);
    await writeResult(resultPath(options, "pauses"), result);
    console.log(pausesText(result));
  }
  if (options.mode === "steps") console.log(await measureSteps(bench, servers.ours!));
  if (options.mode === "backups") await measureBackups(bench, plainLaunch(servers.ours!));
  if (options.writeDocs) await writeDocs();
}

// The servers end when this process exits (test/support/processes/child-process.ts), but not when a signal kills it.
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(1));
await main();
