/**
 * Many programs of the TypeScript client, each with a live copy and a lease, while all members are restarted one by one. They must not
 * turn that into a storm: no lease is lost, no copy falls behind, and the members send little besides the changes.
 */
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import {
  connect,
  type KeptLease,
  type LiveCopy,
  put,
  type QuorateClient,
} from "../../../src/client/index.js";
import { deferred } from "../../../test/support/cleanup.js";
import { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import { restartCleanly } from "../../cluster/clean-restart.js";
import type { Scenario } from "../scenario.js";

const programCount = 200;
/** If each program read these keys once more, that would be 50 MB. */
const transactions = 20;
const keysPerTransaction = 100;
const ttlSeconds = 10;
const changeEveryMs = 250;
/** A change of the counter on the wire: a watch response with its header, in an HTTP/2 frame. */
const changeBytes = 90;
const ageMsMax = 2_000;
const extraBytesMax = 1_000_000;
const patient = { timeoutMs: 60_000 };

interface Program {
  readonly client: QuorateClient;
  readonly copy: LiveCopy<string>;
  readonly lease: KeptLease;
}

export const clientCrowd: Scenario = {
  name: "client-crowd",
  about:
    "200 TypeScript clients in a rolling restart: no lease is lost, no live copy is 2 s old, and they get under 1 MB besides the changes",
  async run({ binary, log }) {
    await using cluster = await ProcessCluster.start(binary, { count: 3 });
    const programs: Program[] = [];
    await using _programs = deferred(() => Promise.all(programs.map(({ client }) => client.close())));
    using sockets = new SocketBytes();
    await using writer = cluster.connect();
    await fill(writer);
    while (programs.length < programCount) programs.push(await startProgram(cluster.endpoints));
    // Before the bytes are counted, because it reads the members' metrics.
    const leader = await cluster.leader();
    const [startedMs, startBytes] = [performance.now(), sockets.received];
    const changes = new Changes(writer, programs);
    try {
      for (const at of [leader, ...cluster.others(leader)])
        await restartCleanly(cluster, at, { exitMsMax: patient.timeoutMs, log });
    } finally {
      await changes.end();
    }
    const extraBytes = sockets.received - startBytes - changes.count * programCount * changeBytes;
    const lostLeases = programs.filter(({ lease }) => lease.lost.aborted).length;
    const seconds = Math.round((performance.now() - startedMs) / 1_000);
    const report = {
      seconds,
      changes: changes.count,
      ageMs: Math.round(changes.ageMs),
      extraBytes,
      lostLeases,
    };
    if (lostLeases > 0 || report.ageMs > ageMsMax || extraBytes > extraBytesMax)
      throw new Error(`a target was missed: ${JSON.stringify(report)}`);
    return report;
  },
};

async function fill(writer: QuorateClient): Promise<void> {
  for (let at = 0; at < transactions; at++) {
    const puts = Array.from({ length: keysPerTransaction }, (_, key) =>
      put(`config/${at}/${key}`, "v".repeat(100)),
    );
    await writer
      .txn()
      .then(...puts)
      .commit(patient);
  }
}

async function startProgram(endpoints: readonly string[]): Promise<Program> {
  const client = connect({ endpoints });
  return { client, copy: await client.live("config/", patient), lease: await client.leases.keep(ttlSeconds) };
}

/** Counts up in one key, and measures how long the copies lack each number. */
class Changes {
  /** The longest time from the acknowledgment of a write until a copy had it. */
  ageMs = 0;
  private readonly acknowledgedMs: number[] = [];
  private isOver = false;
  private readonly writing: Promise<void>;

  constructor(
    private readonly writer: QuorateClient,
    private readonly programs: readonly Program[],
  ) {
    this.writing = this.write();
    // A loop throws when its client is closed.
    for (const { copy } of programs) this.follow(copy).catch(() => {});
  }

  get count(): number {
    return this.acknowledgedMs.length;
  }

  /** Resolves when all copies have the last number. */
  async end(): Promise<void> {
    this.isOver = true;
    await this.writing;
    await Promise.all(this.programs.map(({ copy }) => copy.fresh(patient)));
    if (this.programs.some(({ copy }) => copy.get("counter") !== String(this.count - 1)))
      throw new Error("a copy lacks the last change");
  }

  private async write(): Promise<void> {
    while (!this.isOver) {
      await this.writer.kv.put("config/counter", String(this.count), patient);
      this.acknowledgedMs.push(performance.now());
      await delay(changeEveryMs);
    }
  }

  private async follow(copy: LiveCopy<string>): Promise<void> {
    for await (const { oldValue = "-1" } of copy) {
      const missingSinceMs = this.acknowledgedMs[Number(oldValue) + 1] ?? performance.now();
      this.ageMs = Math.max(this.ageMs, performance.now() - missingSinceMs);
    }
  }
}

/** Counts the bytes that all TCP connections of this process receive. */
class SocketBytes implements Disposable {
  private readonly sockets: Socket[] = [];
  private readonly add = (message: unknown): void =>
    void this.sockets.push((message as { socket: Socket }).socket);

  constructor() {
    subscribe("net.client.socket", this.add);
  }

  get received(): number {
    if (this.sockets.length < programCount) throw new Error("Node.js has not reported the sockets");
    return this.sockets.reduce((sum, { bytesRead }) => sum + bytesRead, 0);
  }

  [Symbol.dispose](): void {
    unsubscribe("net.client.socket", this.add);
  }
}
