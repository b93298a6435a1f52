import { describe, expect } from "vitest";
import { type FinishedProcess, runToEnd, TestProcess } from "../../support/processes/child-process.js";
import { findProgram } from "../../support/processes/server-binary.js";
import { leaveOut } from "../../support/vitest/leave-out.js";
import { type Cases, describeCases, type TargetCluster } from "../targets.js";

/** Debian's etcdctl, connected to all members of a cluster. */
export class Etcdctl {
  constructor(
    readonly path: string,
    readonly cluster: TargetCluster,
  ) {}

  /** The flags with the endpoints and certificates. */
  get connection(): readonly string[] {
    const { endpoints, cluster } = this.cluster;
    // The defaults of a few seconds are too short for a log-in on a loaded machine.
    const patience = ["--dial-timeout=5m", "--command-timeout=5m"];
    const where = ["--endpoints", endpoints.join(","), ...patience];
    if (cluster.tls === undefined) return where;
    const { ca, client } = cluster.tls;
    return [...where, "--cacert", ca, "--cert", client.cert, "--key", client.key];
  }

  run(args: readonly string[], input?: string): Promise<FinishedProcess> {
    return runToEnd(this.path, [...this.connection, ...args], {
      env: { ETCDCTL_API: "3" },
      input,
    });
  }

  /** Starts a command that runs until it is stopped. */
  start(args: readonly string[]): TestProcess {
    return new TestProcess(this.path, [...this.connection, ...args], {
      env: { ETCDCTL_API: "3" },
    });
  }

  /** Returns the output of a command that must succeed. */
  async ok(args: readonly string[], input?: string): Promise<string> {
    const finished = await this.run(args, input);
    expect(finished.code, `etcdctl ${args.join(" ")}: ${finished.stderr}`).toBe(0);
    return finished.stdout;
  }

  /** Returns the output of a command in JSON. 64-bit ids lose their last digits, but revisions do not. */
  async json(args: readonly string[], input?: string): Promise<JsonAnswer> {
    return JSON.parse(await this.ok(["--write-out", "json", ...args], input)) as JsonAnswer;
  }

  /** Returns the exit code and the error line on stderr of a command that must fail. */
  async fails(args: readonly string[], input?: string): Promise<string> {
    const finished = await this.run(args, input);
    const lines = finished.stderr.split("\n").filter((line) => line.startsWith("Error"));
    return `${finished.code} ${lines[0] ?? finished.stderr}`;
  }

  async revision(): Promise<number> {
    return (await this.json(["get", "no such key"])).header.revision;
  }
}

/** Registers the tests for every target. They are skipped if etcdctl is not in PATH. */
export function describeEtcdctl(title: string, cases: Cases<Etcdctl>): void {
  describe(title, () => {
    const path = findProgram("etcdctl");
    if (path === undefined) leaveOut(Object.keys(cases), "etcdctl is not in PATH");
    else
      describeCases(
        cases,
        async (cluster) => new Etcdctl(path, cluster),
        async () => undefined,
        "quorate-3-tls",
      );
  });
}

export interface JsonHeader {
  readonly cluster_id: number;
  readonly member_id: number;
  readonly revision: number;
  readonly raft_term: number;
}

export interface JsonPair {
  readonly key: string;
  readonly create_revision: number;
  readonly mod_revision: number;
  readonly version: number;
  readonly value?: string;
}

export interface JsonAnswer {
  readonly header: JsonHeader;
  readonly kvs?: readonly JsonPair[];
  readonly count?: number;
  readonly more?: boolean;
  readonly deleted?: number;
  readonly prev_kvs?: readonly JsonPair[];
  readonly succeeded?: boolean;
  readonly responses?: readonly unknown[];
}

export function base64(text: string): string {
  return Buffer.from(text, "latin1").toString("base64");
}
