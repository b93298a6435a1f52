/** A cluster of etcd members that our server joins, for tests. */
import { setTimeout as pause } from "node:timers/promises";
import {
  type AuthOptions,
  type ConnectOptions,
  connect,
  type QuorateClient,
} from "../../../src/client/index.js";
import { AuthenticateRequest, AuthenticateResponse } from "../../../src/gen/etcdserver.js";
import { exchange } from "../../../src/net/etcd-peer/exchange.js";
import { readClient } from "../clients/http-get.js";
import { noDeadline, openChannel } from "../clients/open-channel.js";
import { openRequest, openRequestWith } from "../clients/open-request.js";
import { patienceMs } from "../patience.js";
import {
  advertisedPeerUrl,
  type ClusterPlan,
  clientEndpoint,
  type MemberPlan,
  planCluster,
  type RunningMember,
  startMember,
} from "./cluster.js";
import type { ServerBinary } from "./server-binary.js";

const pollMs = 20;
/** Raft gives up a change of the leader after an election timeout, but etcd then waits for as long as its client does. */
const moveMsMax = 3_000;

export interface MixedOptions {
  readonly withTls?: boolean;
  /** Opens the relays at the advertised peer ports of the members. Absent: members reach each other directly. */
  readonly relays?: (cluster: MixedCluster) => Promise<{ close(): void }>;
}

export class MixedCluster {
  readonly running = new Map<MemberPlan, RunningMember>();
  private readonly clients: QuorateClient[] = [];
  private relays: { close(): void } | undefined;

  private constructor(private readonly plan: ClusterPlan) {}

  /** Plans `count` members and starts the first `initialCount` of them with `binary`. */
  static async found(
    binary: ServerBinary,
    initialCount: number,
    count: number,
    extraArgs: readonly string[] = [],
    { withTls = false, relays }: MixedOptions = {},
  ): Promise<MixedCluster> {
    const cluster = await MixedCluster.plan(count, { withTls, behindRelays: relays !== undefined });
    const members = cluster.members.slice(0, initialCount);
    try {
      cluster.relays = await relays?.(cluster);
      const started = members.map((member) => cluster.start(binary, member, members, extraArgs));
      await Promise.all(started.map((member) => member.healthy()));
    } catch (error) {
      await cluster.destroy();
      throw error;
    }
    return cluster;
  }

  /** A cluster whose members the test starts itself. */
  static async plan(count: number, options?: Parameters<typeof planCluster>[1]): Promise<MixedCluster> {
    return new MixedCluster(await planCluster(count, options));
  }

  get members(): readonly MemberPlan[] {
    return this.plan.members;
  }

  start(
    binary: ServerBinary,
    member: MemberPlan,
    members: readonly MemberPlan[],
    extraArgs: readonly string[],
  ): RunningMember {
    // Otherwise members can only be added when all links have stood for 5 s.
    const args = ["--strict-reconfig-check=false", ...extraArgs];
    const started = startMember(binary, member, { members, extraArgs: args });
    this.running.set(member, started);
    return started;
  }

  /** Adds `member` as a learner through a client of `at`, and starts it as etcd's documentation says. */
  async join(
    binary: ServerBinary,
    member: MemberPlan,
    at: MemberPlan,
    extraArgs: readonly string[] = [],
    auth?: AuthOptions,
  ): Promise<RunningMember> {
    await this.clientOf(at, auth).cluster.memberAdd([advertisedPeerUrl(member)], { learner: true });
    const members = [...this.running.keys(), member];
    return this.start(binary, member, members, ["--initial-cluster-state", "existing", ...extraArgs]);
  }

  clientOf(member: MemberPlan, auth?: AuthOptions): QuorateClient {
    const client = connect({ ...accessTo([member]), auth });
    this.clients.push(client);
    return client;
  }

  /** Gives the learner that has joined a vote, as soon as it has caught up. `client` is one of another member. */
  async promoteLearner({ cluster }: QuorateClient): Promise<void> {
    await eventually("vote for the learner", async () => {
      const { members } = await cluster.memberList();
      await cluster.memberPromote(members.find(({ isLearner }) => isLearner)!.ID);
    });
  }

  /** Throws the last log lines of a member that ended by itself: an entry can stop all etcd members. */
  expectAllRun(): void {
    for (const { plan, process } of this.running.values())
      if (!process.running) throw new Error(`${plan.name} has ended:\n${process.stderr.tail(40)}`);
  }

  async destroy(): Promise<void> {
    for (const client of this.clients) await client.close();
    await Promise.all([...this.running.values()].map((member) => member.process.kill()));
    this.relays?.close();
    await this.plan.directory.remove();
  }
}

/** How clients reach these members of one cluster. */
export function accessTo(members: readonly MemberPlan[]): Pick<ConnectOptions, "endpoints" | "tls"> {
  const [{ tls } = {}] = members;
  const files = tls && readClient(tls);
  return {
    endpoints: members.map(clientEndpoint),
    tls: files && { caPem: files.ca, certPem: files.cert, keyPem: files.key },
  };
}

/** The list has the names only after the members have published them. */
export async function idOf(member: MemberPlan, { cluster }: QuorateClient): Promise<bigint> {
  const { members } = await cluster.memberList();
  return members.find(({ peerURLs }) => peerURLs.includes(advertisedPeerUrl(member)))!.ID;
}

/** Hands the lead to `member`. There is a client of each member. */
export async function lead(member: MemberPlan, clients: readonly QuorateClient[]): Promise<void> {
  const wanted = await idOf(member, clients[0]!);
  await eventually(`lead of ${member.name}`, async () => {
    for (const { maintenance } of clients) {
      const { leader, header } = await maintenance.status();
      if (leader === wanted) return;
      if (leader === header!.memberId) await maintenance.moveLeader(wanted, { timeoutMs: moveMsMax });
    }
    throw new Error("another member leads");
  });
}

/** The token that `member` gives to a user. */
export async function tokenFrom(
  member: MemberPlan,
  user: { readonly user: string; readonly password: string },
): Promise<string> {
  const channel = await openChannel(clientEndpoint(member), { tls: member.tls && readClient(member.tls) });
  try {
    const request = AuthenticateRequest.encode({ name: user.user, password: user.password }).finish();
    const answer = await channel.unary("/etcdserverpb.Auth/Authenticate", request, noDeadline);
    return AuthenticateResponse.decode(answer).token;
  } finally {
    channel.close();
  }
}

/** What etcd's corruption checks read of a member: its hash at a revision. Waits until the member has that revision. */
export async function peerHash(member: MemberPlan, revision: number): Promise<unknown> {
  const body = Buffer.from(JSON.stringify({ revision }));
  const question = { method: "GET", path: "/members/hashkv", headers: {}, body, timeoutMs: 5_000 } as const;
  const open = member.tls === undefined ? openRequest : openRequestWith(member.tls);
  return eventually(`the hash of ${member.name} at revision ${revision}`, async () => {
    const answer = await exchange(open, advertisedPeerUrl(member), question);
    const text = answer.body.toString();
    if (answer.status !== 200) throw new Error(text);
    // Not `hash_revision`, which etcd 3.5 does not have.
    const { hash, compact_revision } = JSON.parse(text);
    return { hash, compact_revision };
  });
}

/** Repeats `attempt` until it does not throw. */
export async function eventually<Result>(
  what: string,
  attempt: () => Promise<Result>,
  waitMsMax = patienceMs,
): Promise<Result> {
  const untilMs = Date.now() + waitMsMax;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (Date.now() > untilMs) throw new Error(`no ${what} after ${waitMsMax} ms`, { cause: error });
      await pause(pollMs);
    }
  }
}
