/**
 * Many leases whose keep-alives go through one stream, as in Go's clientv3: half a second after the other, the client sends one for each
 * lease that had none answered for a third of its time, also where the last one has no answer yet.
 */
import { setTimeout as delay } from "node:timers/promises";
import * as grpc from "@grpc/grpc-js";
import { connect } from "../../../src/client/index.js";
import { LeaseKeepAliveRequest, LeaseKeepAliveResponse } from "../../../src/gen/etcdserver.js";
import { clientEndpoint, type MemberPlan } from "../../../test/support/processes/cluster.js";
import {
  addLearner,
  lead,
  promoteLearner,
  startMixed,
} from "../../../test/support/processes/mixed-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { patienceMs, within } from "../../../test/support/within.js";

const lookMs = 500;

export interface CrowdOptions {
  readonly etcd: ServerBinary;
  readonly leases: number;
  readonly ttlSeconds: number;
  /** How long each program leads. */
  readonly seconds: number;
  readonly log: (line: string) => void;
}

/** The clients use an etcd member that follows: first an etcd leader, then one of ours. Throws if a lease ends. */
export async function runCrowdedStream(
  ours: ServerBinary,
  { etcd, leases, ttlSeconds, seconds, log }: CrowdOptions,
): Promise<Readonly<Record<string, CrowdReport>>> {
  await using cluster = await startMixed(etcd, 2, 3);
  const reports: Record<string, CrowdReport> = {};
  const [follower, other, joining] = cluster.plans as [MemberPlan, MemberPlan, MemberPlan];
  const clients = cluster.plans.map((member) => cluster.clientOf(member));
  const joined = await addLearner(cluster, ours, joining, follower);
  await promoteLearner(clients[0]!);
  await joined.healthy();
  for (const [program, leader] of [
    ["etcd", other],
    ["quorate", joining],
  ] as const) {
    await lead(leader, clients);
    const stream = await CrowdedStream.open(clientEndpoint(follower), leases, ttlSeconds);
    await delay(seconds * 1_000);
    const report = await stream.end();
    log(`${program} leads: ${JSON.stringify(report)}`);
    if (report.ended > 0) throw new Error(`${report.ended} leases ended while ${program} led`);
    reports[program] = report;
  }
  return reports;
}

export interface CrowdReport {
  readonly answers: number;
  /** Leases that ended, although their client went on to keep them alive. */
  readonly ended: number;
  /** The longest time without an answer for a lease. */
  readonly longestMs: number;
}

export class CrowdedStream {
  private readonly client: grpc.Client;
  private readonly stream: grpc.ClientDuplexStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse>;
  private readonly timer: NodeJS.Timeout;
  /** When each lease had its last answer. */
  private readonly answeredMs = new Map<bigint, number>();
  private readonly report = { answers: 0, ended: 0, longestMs: 0 };
  private failure: Error | undefined;

  private constructor(
    endpoint: string,
    ids: readonly bigint[],
    private readonly ttlSeconds: number,
  ) {
    this.client = new grpc.Client(endpoint, grpc.credentials.createInsecure());
    this.stream = this.client.makeBidiStreamRequest(
      "/etcdserverpb.Lease/LeaseKeepAlive",
      (request: LeaseKeepAliveRequest) => Buffer.from(LeaseKeepAliveRequest.encode(request).finish()),
      (bytes: Buffer) => LeaseKeepAliveResponse.decode(bytes),
    );
    for (const id of ids) this.answeredMs.set(id, performance.now());
    this.stream.on("data", (answer: LeaseKeepAliveResponse) => this.answered(answer));
    this.stream.on("error", (error: Error) => {
      this.failure ??= error;
    });
    this.timer = setInterval(() => this.sendDue(), lookMs);
  }

  /** Grants `count` leases of `ttlSeconds` at the member `endpoint`, and keeps them alive there. */
  static async open(endpoint: string, count: number, ttlSeconds: number): Promise<CrowdedStream> {
    await using client = connect({ endpoints: [endpoint] });
    const granted = await Promise.all(Array.from({ length: count }, () => client.leases.grant(ttlSeconds)));
    return new CrowdedStream(
      endpoint,
      granted.map(({ ID }) => ID),
      ttlSeconds,
    );
  }

  /** Errors: what ended the stream before. */
  async end(): Promise<CrowdReport> {
    clearInterval(this.timer);
    if (this.failure !== undefined) throw this.failure;
    const ended = new Promise((resolve) => this.stream.once("status", resolve));
    this.stream.cancel();
    await within(patienceMs(0), "the end of the stream", ended);
    this.client.close();
    for (const atMs of this.answeredMs.values()) this.noteSilence(atMs);
    return { ...this.report, longestMs: Math.round(this.report.longestMs) };
  }

  private sendDue(): void {
    const dueMs = performance.now() - (this.ttlSeconds * 1_000) / 3;
    for (const [ID, atMs] of this.answeredMs) if (atMs < dueMs) this.stream.write({ ID });
  }

  private answered({ ID, TTL }: LeaseKeepAliveResponse): void {
    const lastMs = this.answeredMs.get(ID);
    if (lastMs === undefined) return;
    this.noteSilence(lastMs);
    if (TTL > 0n) {
      this.report.answers++;
      this.answeredMs.set(ID, performance.now());
    } else {
      this.report.ended++;
      this.answeredMs.delete(ID);
    }
  }

  private noteSilence(sinceMs: number): void {
    this.report.longestMs = Math.max(this.report.longestMs, performance.now() - sinceMs);
  }
}
