/**
 * Runs the DNS server in a thread, so that its queries never delay the store. It has a copy of the records, which a
 * `RecordFeed` keeps up to date. Without --dns-listen there is no such thread.
 */
import { once } from "node:events";
import { dirname, join } from "node:path";
import { Worker } from "node:worker_threads";
import type { LeaseId } from "../../base/brand.js";
import { counter } from "../../base/etcd/metric-catalogue.js";
import type { MetricRegistry } from "../../base/etcd/metrics.js";
import { ownServer } from "../../core/auth/caller.js";
import type { MemberExtensionContext } from "../../server/extension.js";
import type { DnsWorkerData, FromDnsWorker, ToDnsWorker } from "./dns-worker.js";
import { dnsLimits } from "./limits.js";
import { RecordFeed } from "./record-feed.js";
import { changeBytes, type FeedMessage } from "./records.js";
import type { DnsSettings } from "./settings.js";

export const dnsMetrics = { quorate_dns_answers_total: counter("Responses to DNS queries", ["code"]) };

const caller = "dns";
/** The names of the response codes, as `dig` prints them. */
const codeNames = ["NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"];
/** Pause before a thread that ended is replaced. */
const restartMs = 5_000;

export class DnsThread {
  private worker: Worker | undefined;
  private feed: RecordFeed | undefined;
  private stopped = false;
  /** The size of the changes that the thread has not applied yet. */
  private waitingBytes = 0;
  /** The size of the thread's copy of the records. */
  private recordBytes = 0;
  private hasRoom: () => void = () => {};

  private readonly metrics: MetricRegistry<typeof dnsMetrics>;

  constructor(
    private readonly config: DnsSettings,
    private readonly deps: MemberExtensionContext,
  ) {
    this.metrics = deps.registry.with(dnsMetrics);
    deps.member.identity.onChange(() => this.postServing());
    deps.member.gate.onChange(() => this.postServing());
  }

  /** Resolves when the ports are open. Rejects with the socket's error if one cannot be opened. */
  async start(): Promise<void> {
    const worker = new Worker(join(dirname(import.meta.filename), "dns-worker.js"), {
      workerData: {
        ...this.config,
        containerBytes: this.deps.memory.limits.containerBytes,
      } satisfies DnsWorkerData,
      resourceLimits: {
        maxOldGenerationSizeMb: dnsLimits.heapMibMax,
        maxYoungGenerationSizeMb: dnsLimits.youngMibMax,
      },
    });
    // The thread alone does not keep the process alive.
    worker.unref();
    this.worker = worker;
    const [first] = (await once(worker, "message")) as [FromDnsWorker];
    if (first.kind === "refused") {
      await worker.terminate();
      throw Object.assign(new Error(), first.error);
    }
    worker.on("message", (message: FromDnsWorker) => this.receive(message));
    worker.once("error", (error) => this.restart(error));
    this.waitingBytes = 0;
    this.postServing();
    this.feed = new RecordFeed(this.config.prefix, { ...this.deps, send: (message) => this.send(message) });
    this.feed.run().catch(this.deps.fail);
    const { listen, zones } = this.config;
    const addresses = listen.map(({ host, port }) => `${host}:${port}`);
    this.deps.logger.info(caller, "serving DNS", { addresses, zones });
  }

  async close(): Promise<void> {
    this.stopped = true;
    this.feed?.stop();
    this.hasRoom();
    await this.worker?.terminate();
    this.deps.memory.copiedBytes -= this.recordBytes;
    this.recordBytes = 0;
  }

  private restart(error: unknown): void {
    this.feed?.stop();
    this.hasRoom();
    if (this.stopped) return;
    this.deps.logger.error(caller, "the DNS server failed; starting it again", { error });
    this.deps.clock.after(restartMs, () => {
      if (!this.stopped) this.start().catch((reason: unknown) => this.restart(reason));
    });
  }

  private receive(message: FromDnsWorker): void {
    switch (message.kind) {
      case "applied":
        this.deps.memory.copiedBytes += message.recordBytes - this.recordBytes;
        this.recordBytes = message.recordBytes;
        this.waitingBytes -= message.bytes;
        if (this.waitingBytes <= dnsLimits.waitingBytesMax) this.hasRoom();
        return;
      case "answered":
        for (const [code, count] of message.counts)
          this.metrics.counter("quorate_dns_answers_total", codeNames[code]!).add(count);
        return;
      case "problem": {
        const { text, key } = message.problem;
        this.deps.logger.warn(caller, text, key === undefined ? {} : { key });
        return;
      }
      case "askLeases":
        for (const lease of message.leases) void this.askLease(lease);
        return;
    }
  }

  private send(message: FeedMessage): Promise<void> {
    this.post(message);
    const bytes = message.kind === "changes" ? changeBytes(message.changes) : 0;
    this.waitingBytes += bytes;
    // Reading the records leaves dead buffers, and at a start no client causes a measurement.
    this.deps.memory.noteGarbage(bytes);
    if (this.waitingBytes <= dnsLimits.waitingBytesMax || this.stopped) return Promise.resolve();
    return new Promise((resolve) => {
      this.hasRoom = resolve;
    });
  }

  /** Sends the thread a lease's remaining time. Without a leader there is no answer, and the thread asks again later. */
  private async askLease(lease: LeaseId): Promise<void> {
    const { leases } = this.deps.member;
    const times = await leases.times(lease, ownServer).catch(() => "gone" as const);
    if (times !== "gone") this.post({ kind: "lease", lease, leftSeconds: times.remainingSeconds });
  }

  private postServing(): void {
    const { identity, gate } = this.deps.member;
    this.post({ kind: "serving", isServing: identity.stopReason === undefined && gate.admits("stored") });
  }

  private post(message: ToDnsWorker): void {
    this.worker?.postMessage(message);
  }
}
