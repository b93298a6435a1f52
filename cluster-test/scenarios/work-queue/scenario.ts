/** Worker processes share a work queue while they and the members are killed and frozen. No job may be lost, or completed twice. */
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { connect, type QuorateClient } from "../../../src/client/index.js";
import { WorkQueue } from "../../../src/client/recipes/index.js";
import { enableRoot } from "../../../test/support/clients/enable-auth.js";
import { Dice } from "../../../test/support/dice.js";
import { patienceMs } from "../../../test/support/patience.js";
import { poll, retried } from "../../../test/support/polling.js";
import { TestProcess } from "../../../test/support/processes/child-process.js";
import { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { within } from "../../../test/support/within.js";
import { Clients, type Outcome, outcomeOf } from "../../workloads/workload.js";
import type { Scenario } from "../scenario.js";

const workerCount = 3;
const addEveryMs = 25;
/** Longer than the TTL of a worker, and than an election. */
const faultMs = 3_500;
const patience = { timeoutMs: patienceMs, pauseMs: 100 };
const login = { user: "app", password: "secret" };
const workerFaults = ["SIGSTOP", "SIGKILL", "SIGTERM"] as const;

export interface WorkQueueOptions {
  readonly rounds: number;
  readonly seed: number;
  readonly log: (line: string) => void;
}

export interface WorkQueueReport {
  readonly completed: number;
  /** Attempts beyond the first one of each job. */
  readonly repeated: number;
  /** Calls of `add` whose outcome was unknown. */
  readonly unknownAdditions: number;
}

export const workQueue: Scenario = {
  name: "work-queue",
  about: "workers and members are killed and frozen: no job is lost, and none is completed twice",
  run: ({ binary, rounds = 20, seed = 1, log }) => runWorkQueue(binary, { rounds, seed, log }),
};

export async function runWorkQueue(
  binary: ServerBinary,
  options: WorkQueueOptions,
): Promise<WorkQueueReport> {
  await using cluster = await ProcessCluster.start(binary, { count: 3, tls: "server" });
  await addUser(cluster);
  await using workers = new Workers(cluster);
  const open = (): QuorateClient => connect({ ...cluster.access, auth: login });
  const additions: Outcome<string>["kind"][] = [];
  const producers = new Clients({ count: 1, restMs: addEveryMs, open }, async (client) => {
    const queue = new WorkQueue(client, "app/queue", { codec: Number });
    additions.push((await outcomeOf(queue.add(additions.length))).kind);
  });
  const dice = Dice.of(options.seed, "work queue");
  try {
    for (let round = 0; round < options.rounds; round++) {
      const signal = workerFaults[round % workerFaults.length]!;
      const member = dice.chance(0.5) ? await cluster.leader() : dice.below(cluster.count);
      const isKill = dice.chance(0.5);
      options.log(`${signal} for a worker, and ${isKill ? "SIGKILL" : "SIGSTOP"} for member ${member}`);
      const recover = await workers.disturb(dice.below(workerCount), signal);
      cluster.signal(member, isKill ? "SIGKILL" : "SIGSTOP");
      await delay(faultMs);
      if (!isKill) cluster.signal(member, "SIGCONT");
      await Promise.all([cluster.restartAll(), recover()]);
    }
  } finally {
    await producers.stop();
  }
  await using client = open();
  const app = client.namespace("app/");
  const count = async (prefix: string) =>
    (await retried(() => app.kv.get(prefix, { prefix: true, countOnly: true }), patience)).count;
  await poll(
    async () => (await count("queue/jobs/")) === 0n,
    patience,
    () => "jobs still wait",
  );
  await workers.stop();
  await poll(
    async () => (await count("queue/")) === 0n,
    patience,
    () => "the empty queue still has keys",
  );
  const completed = await checkJobs(app, additions, workers.logged("completed"));
  return {
    completed,
    repeated: workers.logged("started").length - completed,
    unknownAdditions: additions.filter((kind) => kind === "unknown").length,
  };
}

async function addUser(cluster: ProcessCluster): Promise<void> {
  await using client = cluster.connect();
  const { auth } = client;
  await auth.roleAdd(login.user);
  await auth.roleGrantPermission(login.user, "readwrite", "app/", { prefix: true });
  await auth.userAdd(login.user, { password: login.password });
  await auth.userGrantRole(login.user, login.user);
  await enableRoot(auth, login.password);
}

/** Returns the number of completed jobs. `reported`: the jobs whose `complete` has resolved. */
async function checkJobs(
  app: QuorateClient,
  additions: readonly string[],
  reported: readonly number[],
): Promise<number> {
  const done = new Set<number>();
  for (const { key, version } of (await app.kv.get("done/", { prefix: true })).kvs) {
    if (version > 1n) throw new Error(`${key} was written ${version} times`);
    done.add(Number(String(key).slice("done/".length)));
  }
  for (const [job, addition] of additions.entries()) {
    if (addition === "done" && !done.has(job)) throw new Error(`job ${job} is lost`);
    if (addition === "failed" && done.has(job)) throw new Error(`job ${job} was refused, and completed`);
  }
  const unreported = new Set(done);
  for (const job of reported)
    if (!unreported.delete(job)) throw new Error(`a worker has wrongly reported job ${job} as completed`);
  const even = [...done].filter((job) => job % 2 === 0).length;
  const counted = await app.get("even", { codec: Number });
  if (counted !== even) throw new Error(`${even} completions have counted to ${counted}`);
  return done.size;
}

class Workers implements AsyncDisposable {
  private readonly lines: string[] = [];
  private readonly processes: TestProcess[];

  constructor(private readonly cluster: ProcessCluster) {
    this.processes = Array.from({ length: workerCount }, () => this.start());
  }

  /** The jobs of all lines with this word, from all processes so far. */
  logged(word: "started" | "completed"): readonly number[] {
    return this.lines.filter((line) => line.startsWith(word)).map((line) => Number(line.slice(word.length)));
  }

  /** Sends the signal when the worker has started a job. The returned function ends the fault. */
  async disturb(at: number, signal: (typeof workerFaults)[number]): Promise<() => Promise<void>> {
    const worker = this.processes[at]!;
    worker.stdout.lines.length = 0;
    const started = worker.stdout.waitFor("a job", (line) => line.startsWith("started"));
    await within(patienceMs, "a job for a worker", started).catch((error: Error) => {
      throw new Error(`${error.message}\n${worker.stderr.tail(20)}`);
    });
    worker.signal(signal);
    return async () => {
      if (signal === "SIGSTOP") return worker.signal("SIGCONT");
      if (signal === "SIGTERM") await expectCleanExit(worker);
      this.processes[at] = this.start();
    };
  }

  async stop(): Promise<void> {
    for (const worker of this.processes) worker.signal("SIGTERM");
    await Promise.all(this.processes.map(expectCleanExit));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.processes.map((worker) => worker.kill()));
  }

  private start(): TestProcess {
    const env = {
      ETCDCTL_ENDPOINTS: this.cluster.urls.join(),
      ETCDCTL_CACERT: this.cluster.tls!.ca,
      ETCDCTL_USER: `${login.user}:${login.password}`,
    };
    const worker = new TestProcess(process.execPath, [join(import.meta.dirname, "worker-main.ts")], { env });
    worker.stdout.onLine((line) => this.lines.push(line));
    return worker;
  }
}

async function expectCleanExit(worker: TestProcess): Promise<void> {
  const { code, signal } = await within(patienceMs, "the exit of a worker", worker.exited);
  // A worker that has only just started has no handler for the signal yet.
  if (code !== 0 && signal !== "SIGTERM")
    throw new Error(`a worker has exited with ${code}:\n${worker.stderr.tail(20)}`);
}
