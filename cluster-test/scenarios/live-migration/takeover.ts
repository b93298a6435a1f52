/**
 * An operator moves an etcd cluster with the command `takeover`, and starts each member when the command says so. Then the same
 * command leads back. Meanwhile a client writes, watches and keeps a lease.
 */
import { randomBytes } from "node:crypto";
import { rm } from "node:fs/promises";
import type { QuorateClient } from "../../../src/client/index.js";
import type { Access } from "../../../test/support/clients/access.js";
import { accessTo } from "../../../test/support/clients/access.js";
import { run } from "../../../test/support/fakes/fake-host.js";
import { advertisedPeerUrl, clientUrl, type MemberPlan } from "../../../test/support/processes/cluster.js";
import { eventually, startMixed } from "../../../test/support/processes/mixed-cluster.js";
import { addUsers, app, root, signedTokens } from "../../../test/support/processes/mixed-users.js";
import type { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { makeTempDir } from "../../../test/support/temp-dir.js";
import { verifySameState } from "../../checkers/same-state.js";
import { type LoadReport, OwnClientLoad } from "../../workloads/steady-load.js";

export interface TakeoverOptions {
  readonly etcd: ServerBinary;
  readonly keys: number;
  /** Default: 200. */
  readonly valueBytes?: number;
  readonly leases: number;
  readonly putsPerSecond: number;
  /** With client certificates between members and for clients, and with users who get these tokens. */
  readonly guards?: "simple" | "jwt";
  /** What replaces the first members, which run etcd, and then those. Default: quorate, and then etcd again. */
  readonly route?: readonly Program[];
  /** The command is ended after each new thing that it says, and started again. */
  readonly isInterrupted?: boolean;
  readonly log: (line: string) => void;
}

type Program = "quorate" | "etcd";

export interface TakeoverReport {
  /** From the beginning of the command to its end. */
  readonly seconds: number;
  readonly puts: number;
  /** Puts without a result, because their member handed over the lead or had to leave: how many got each error. */
  readonly failed: Readonly<Record<string, number>>;
  readonly longestMs: number;
}

const size = 3;
/** More than etcd's default of 2 GB. */
const quotaFlag = `--quota-backend-bytes=${32 * 1024 ** 3}`;
const loadPrefix = "own/";
const writersAtOnce = 100;
/** On a busy machine, 100 values of 150 KB take seconds. */
const fillPutMsMax = 60_000;
/** An etcd member that is 5,000 entries behind answers "too many requests", or needs all data again. So all members catch up after these. */
const pieceKeys = 2_500;
const catchUpMsMax = 300_000;
/** The log-in of a user alone can take seconds there. */
const commandTimeoutFlag = "--command-timeout=60s";
/** Puts fail for a moment where a member learns late that it was removed. An etcd member then drops all that it has not answered. */
const failedSecondsMax = 1;
/** While an etcd member compares its data, it answers no put: some seconds for each gigabyte. */
const failedSecondsPerGigabyte = 1;
/** Of errors with which a member answers while it hands over or ends. An etcd does so too when it is restarted. */
const endings = [
  "request timed out",
  "raft proposal dropped",
  "raft: stopped",
  "server stopped",
  "the connection was lost",
];

export async function runTakeover(
  ours: ServerBinary,
  options: TakeoverOptions,
): Promise<readonly TakeoverReport[]> {
  const { etcd, guards, log, route = ["quorate", "etcd"] } = options;
  await using directory = await makeTempDir("tokens");
  const tokens = guards === "jwt" ? await signedTokens(directory.path) : "--auth-token=simple";
  const flags = [quotaFlag, ...(guards === undefined ? [] : ["--peer-cert-allowed-cn=server", tokens])];
  const withTls = guards !== undefined;
  await using cluster = await startMixed(etcd, size, (1 + route.length) * size, flags, {
    tls: withTls ? "mutual" : undefined,
  });
  const [admin, user] = withTls ? [root, app] : [];
  const group = (number: number) => cluster.plans.slice(number * size, (number + 1) * size);
  const targets: Readonly<Record<Program, Target>> = {
    quorate: { program: "quorate server", binary: ours, flags: [] },
    etcd: { program: "etcd", binary: etcd, flags: ["--back"] },
  };
  const move = (
    old: readonly MemberPlan[],
    comers: readonly MemberPlan[],
    startRevision: number,
    to: Target,
  ) =>
    underLoad({ ...accessTo([...old, ...comers]), auth: user }, { ...options, startRevision }, () =>
      take(cluster, [old, comers], { ...to, memberFlags: flags }, options),
    );
  const initialMembers = group(0).map((member) => cluster.clientOf(member));
  await fill(initialMembers, options);
  if (withTls) await addUsers(initialMembers[0]!, loadPrefix);
  log(`${options.keys} keys are written`);
  const reports: TakeoverReport[] = [];
  for (const [at, program] of route.entries()) {
    const old = group(at);
    const comers = group(at + 1);
    // A removed member ends. The disk may have no room for the data of all groups.
    for (const member of old)
      void cluster.running
        .get(member)!
        .process.exited.then(() => rm(member.dataDir, { recursive: true, force: true }));
    const { kv } = cluster.clientOf(old[0]!, admin);
    const { header } = await kv.delete(loadPrefix, { prefix: true });
    reports.push(await move(old, comers, Number(header!.revision) + 1, targets[program]));
    await verifySameState(comers, admin);
  }
  return reports;
}

async function fill(clients: readonly QuorateClient[], options: TakeoverOptions): Promise<void> {
  const { kv, leases } = clients[0]!;
  let written = 0;
  const value = randomBytes(options.valueBytes ?? 200);
  while (written < options.keys) {
    const end = Math.min(written + pieceKeys, options.keys);
    const write = async (): Promise<void> => {
      while (written < end) await kv.put(`seeded/${written++}`, value, { timeoutMs: fillPutMsMax });
    };
    await Promise.all(Array.from({ length: writersAtOnce }, write));
    for (const client of clients) {
      const read = () => client.kv.get("seeded/0", { countOnly: true });
      await eventually("member that has caught up", read, catchUpMsMax);
    }
  }
  for (let id = 1; id <= options.leases; id++) await leases.grant(3_600, { id });
}

async function underLoad(
  access: Access,
  options: TakeoverOptions & { readonly startRevision: number },
  work: () => Promise<void>,
): Promise<TakeoverReport> {
  const { keys, valueBytes = 0, putsPerSecond } = options;
  const load = new OwnClientLoad(access, options);
  const startedMs = performance.now();
  let seconds = 0;
  const report = await work().then(
    () => {
      seconds = Math.round((performance.now() - startedMs) / 1_000);
      return load.end();
    },
    async (error: unknown) => {
      await load.end().catch(() => {});
      throw error;
    },
  );
  const errors = failedPuts(report);
  const failed: Record<string, number> = {};
  for (const error of errors) {
    const text = error.replace(/^put \S+: /, "");
    failed[text] = (failed[text] ?? 0) + 1;
  }
  const gigabytes = Math.floor((keys * valueBytes) / 1e9);
  if (errors.length > putsPerSecond * Math.max(failedSecondsMax, gigabytes * failedSecondsPerGigabyte))
    throw new Error(`${errors.length} puts of ${report.puts} failed: ${JSON.stringify(failed)}`);
  return { seconds, puts: report.puts, failed, longestMs: report.longestMs };
}

/**
 * The same with new members at the URLs of the old ones, whose machines stay. Nobody writes, and the newest revision is compacted: old
 * members then have hashes of the compaction that new ones lack.
 */
export async function runStayingTakeover(
  ours: ServerBinary,
  { etcd, log }: Pick<TakeoverOptions, "etcd" | "log">,
): Promise<void> {
  await using cluster = await startMixed(etcd, size, size);
  const client = cluster.clientOf(cluster.plans[0]!);
  for (let round = 0; round < 2; round++) {
    for (let key = 0; key < 100; key++) await client.kv.put(`key/${key}`, `${round}`);
    const { header } = await client.kv.delete("key/0");
    await client.kv.compact(header!.revision, { physical: true });
  }
  const comers = cluster.plans.map((member, at) => ({
    ...member,
    name: `q${at + 1}`,
    dataDir: `${member.dataDir}-new`,
  }));
  const to = { program: "quorate server", binary: ours, flags: [], memberFlags: [] };
  const lines: string[] = [];
  const noted = (line: string): void => {
    lines.push(line);
    log(line);
  };
  await take(cluster, [cluster.plans, comers], to, { log: noted });
  for (const { name } of cluster.plans)
    if (!lines.some((line) => line.startsWith(`Comparing the data of ${name} and `)))
      throw new Error(`${name} left before its data was compared`);
  const { kv } = cluster.clientOf(comers[0]!);
  // Members that compacted the newest revision themselves give another hash of it.
  await kv.put("key/0", "after the move");
  await verifySameState(comers);
  const { count } = await kv.get("key/", { prefix: true });
  if (count !== 100n) throw new Error(`${count} keys of 100 are there`);
}

/** Throws if anything else went wrong. */
function failedPuts({ puts, errors }: LoadReport): readonly string[] {
  const failed = errors.filter(
    (error) => error.startsWith("put ") && endings.some((end) => error.endsWith(end)),
  );
  const bad = errors.filter((error) => {
    // Whether such a put was applied is unknown.
    const [, events] = /^watch: (\d+) events for/.exec(error) ?? [];
    const isExplained =
      events !== undefined && Number(events) >= puts - failed.length && Number(events) <= puts;
    return !failed.includes(error) && !isExplained;
  });
  if (bad.length > 0) throw new Error(`${bad.length} errors: ${bad.slice(0, 5).join("; ")}`);
  return failed;
}

interface Target {
  /** What the command says to start. */
  readonly program: string;
  readonly binary: ServerBinary;
  readonly flags: readonly string[];
}

async function take(
  cluster: ProcessCluster,
  [old, comers]: readonly [readonly MemberPlan[], readonly MemberPlan[]],
  { program, binary, flags, memberFlags }: Target & { readonly memberFlags: readonly string[] },
  { log, isInterrupted = false }: Pick<TakeoverOptions, "log" | "isInterrupted">,
): Promise<void> {
  const startAsTold = (text: string): void => {
    const name = new RegExp(`  ${program} --name (\\S+) `).exec(text)?.[1];
    const comer = comers.find((member) => member.name === name);
    if (comer === undefined) return;
    const listed = /--initial-cluster (\S+)/
      .exec(text)![1]!
      .split(",")
      .map((word) => word.split("=")[0]);
    const members = [...old, ...comers].filter((member) => listed.includes(member.name));
    const start = (): void => {
      const args = ["--initial-cluster-state", "existing", ...memberFlags];
      const { process } = cluster.startMember(binary, comer, members, args);
      // As a service manager does: on a busy machine, the others can answer too late for its start.
      void process.exited.then(({ code }) => {
        if (code === 0 || code === null) return;
        log(`${comer.name} ended with ${code} and starts again: ${process.stderr.tail(1)}`);
        start();
      });
    };
    if (cluster.running.has(comer)) return;
    // Its machine may have another member, which was just removed.
    const before = old.find(({ clientPort }) => clientPort === comer.clientPort);
    if (before === undefined) start();
    else void cluster.running.get(before)!.process.exited.then(start);
  };
  const heard = new Set<string>();
  const onOut = (text: string): void => {
    const [line] = text.split("\n", 1) as [string];
    log(line);
    startAsTold(text);
    // The progress of a transfer says another number each time.
    const words = line.replaceAll(/\d+/g, "");
    if (!isInterrupted || heard.has(words)) return;
    heard.add(words);
    throw new Interruption();
  };
  const members = `--members=${comers.map((member) => `${member.name}=${advertisedPeerUrl(member)}`)}`;
  for (;;) {
    const running = [...old, ...comers].filter((member) => cluster.running.get(member)?.process.running);
    const reach = [`--endpoints=${running.map(clientUrl)}`, commandTimeoutFlag, ...credentialsFor(old[0]!)];
    try {
      const { exitCode, error } = await run(["takeover", members, ...reach, ...flags], {
        program: "quorate",
        onOut,
      });
      if (exitCode === 0) return;
      throw new Error(`the command ended with ${exitCode}: ${error}`);
    } catch (error) {
      if (!(error instanceof Interruption)) throw error;
    }
  }
}

class Interruption extends Error {}

/** What an operator adds to each command for a cluster with TLS and users. */
function credentialsFor({ tls }: MemberPlan): readonly string[] {
  if (tls === undefined) return [];
  const files = [`--cacert=${tls.ca}`, `--cert=${tls.client.cert}`, `--key=${tls.client.key}`];
  return [...files, `--user=${root.user}:${root.password}`];
}
