/**
 * One file of a stopped member is damaged. The member must then refuse to start, with an error that names the file
 * and a remedy, or start with all acknowledged data. The other members must keep working. After each round the
 * member gets its intact files back.
 */
import { cp, readdir, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { parseServerLogLine } from "../../../test/support/processes/server-log.js";
import { verifyAcknowledged, verifyCluster } from "../../checkers/verify.js";
import { type Acknowledged, Writers } from "../../workloads/writers.js";

export interface DamageOptions {
  /** Number of damages; the kinds take turns. */
  readonly rounds: number;
  readonly log: (line: string) => void;
}

export interface DamageReport {
  readonly refused: number;
  readonly recovered: number;
  readonly acknowledged: number;
}

type Kind = "flip" | "truncate" | "delete";
const kinds: readonly Kind[] = ["flip", "delete", "truncate"];

interface Damage {
  readonly kind: Kind;
  readonly file: string;
  readonly at: number;
}

const startTimeoutMs = 30_000;
const putsBetween = 60;
/** The error must tell an operator where the damage is and what to do. */
const advice = /member repair|give the --wal-dir|from a copy|from a backup|remove the cause/;

export async function runDamages(binary: ServerBinary, options: DamageOptions): Promise<DamageReport> {
  await using cluster = await ProcessCluster.start(binary, {
    count: 3,
    extraArgs: ["--snapshot-count", "200"],
  });
  await using writers = new Writers(cluster.access, { count: 4, valueBytes: 2_000 });
  let refused = 0;
  await writers.acknowledge(1_000);
  const at = cluster.others(await cluster.leader())[0]!;
  const directory = join(cluster.plan(at).dataDir, "member");
  const sound = `${cluster.plan(at).dataDir}-sound`;
  for (let round = 0; round < options.rounds; round++) {
    await writers.acknowledge(putsBetween);
    await cluster.kill(at);
    await cp(directory, sound, { recursive: true });
    const known = writers.acknowledged.slice();
    const damage = await damageOne(directory, round);
    const outcome = await startDamaged(cluster, { at, known }, damage);
    options.log(`${damage.kind} ${relative(directory, damage.file)} at ${damage.at}: ${outcome}`);
    if (outcome !== "recovered") {
      refused++;
      await writers.acknowledge(putsBetween);
      cluster.forgiveErrors(at);
      await rm(directory, { recursive: true });
      await cp(sound, directory, { recursive: true });
      cluster.restart(at);
      await cluster.healthy(at);
    }
    await rm(sound, { recursive: true });
    await verifyCluster(cluster, writers, 0);
  }
  await writers.stop();
  await verifyCluster(cluster, writers, 0);
  const recovered = options.rounds - refused;
  return { refused, recovered, acknowledged: writers.acknowledged.length };
}

/** Every kind of damage to every file in turn, at a random offset. */
async function damageOne(directory: string, round: number): Promise<Damage> {
  const files: string[] = [];
  for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
    // LevelDB's text log and preallocated space hold no data.
    if (entry.isFile() && !/^(LOG|LOG\.old|LOCK|.*\.tmp)$/.test(entry.name)) {
      files.push(join(entry.parentPath, entry.name));
    }
  }
  const kind = kinds[round % kinds.length]!;
  const file = files.sort()[Math.floor(round / kinds.length) % files.length]!;
  const used = await usedBytes(file);
  const at = Math.floor(Math.random() * Math.max(used, 1));
  if (kind === "delete") await rm(file);
  else if (kind === "truncate") await truncate(file, at);
  else await flipBit(file, at);
  return { kind, file, at };
}

/** Length up to the last byte that is not zero. The rest of a log segment is preallocated. */
async function usedBytes(file: string): Promise<number> {
  return (await readFile(file)).findLastIndex((byte) => byte !== 0) + 1;
}

async function flipBit(file: string, at: number): Promise<void> {
  const bytes = await readFile(file);
  if (at >= bytes.length) return;
  bytes[at] = bytes[at]! ^ (1 << Math.floor(Math.random() * 8));
  await writeFile(file, bytes);
}

/** Returns "recovered" or the error of the refused start. Throws if the member did neither properly. */
async function startDamaged(
  cluster: ProcessCluster,
  { at, known }: { readonly at: number; readonly known: readonly Acknowledged[] },
  damage: Damage,
): Promise<string> {
  cluster.restart(at);
  const outcome = await Promise.race([
    cluster.died(at, startTimeoutMs),
    cluster.healthy(at).then(
      () => "up" as const,
      () => cluster.died(at, startTimeoutMs),
    ),
  ]);
  if (outcome === "up") {
    // After a successful start, its own data must be right: a serializable read answers from its own disk.
    await using client = cluster.connectTo(at);
    await verifyAcknowledged(client, known);
    return "recovered";
  }
  const text = cluster
    .process(at)
    .stderr.lines.map(parseServerLogLine)
    .find((line) => line?.level === "fatal");
  const reason = String(text?.error);
  const what = `${damage.kind} ${damage.file}`;
  if (outcome.code !== 1) {
    throw new Error(`${what}: ended by ${JSON.stringify(outcome)}:\n${cluster.process(at).stderr.tail(10)}`);
  }
  if (!reason.includes("member/") || !advice.test(reason)) {
    throw new Error(`${what}: refused without saying where or what to do: ${reason}`);
  }
  return reason.slice(0, 160);
}
