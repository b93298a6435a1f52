/** Steps of a test whose cluster has members of etcd and of ours. */
import type { AuthOptions, QuorateClient } from "../../../src/client/index.js";
import { AuthenticateRequest, AuthenticateResponse } from "../../../src/gen/etcdserver.js";
import { exchange } from "../../../src/net/etcd-peer/exchange.js";
import { deferred } from "../cleanup.js";
import { readClient } from "../clients/http-get.js";
import { noDeadline, openChannel } from "../clients/open-channel.js";
import { openRequest, openRequestWith } from "../clients/open-request.js";
import { patienceMs } from "../patience.js";
import { retried } from "../polling.js";
import { advertisedPeerUrl, clientEndpoint, type MemberPlan, type RunningMember } from "./cluster.js";
import { type ClusterOptions, ProcessCluster } from "./process-cluster.js";
import type { ServerBinary } from "./server-binary.js";

const pollMs = 20;
/** Raft gives up a change of the leader after an election timeout, but etcd then waits for as long as its client does. */
const moveMsMax = 3_000;

type MixedOptions = Omit<ClusterOptions, "count" | "extraArgs">;

/** A cluster of `count` planned members, which the test starts itself. */
export function prepareMixed(count: number, options: MixedOptions = {}): Promise<ProcessCluster> {
  // Otherwise members can only be added when all links have stood for 5 s.
  return ProcessCluster.prepare({ ...options, count, extraArgs: ["--strict-reconfig-check=false"] });
}

/** Plans `count` members and starts the first `initialCount` of them with `binary` and `args`. */
export async function startMixed(
  binary: ServerBinary,
  initialCount: number,
  count: number,
  args: readonly string[] = [],
  options: MixedOptions = {},
): Promise<ProcessCluster> {
  const cluster = await prepareMixed(count, options);
  const members = cluster.plans.slice(0, initialCount);
  try {
    await Promise.all(members.map((member) => cluster.startMember(binary, member, members, args).healthy()));
  } catch (error) {
    await cluster.destroy();
    throw error;
  }
  return cluster;
}

/** Adds `member` as a learner through a client of `at`, and starts it as etcd's documentation says. */
export async function addLearner(
  cluster: ProcessCluster,
  binary: ServerBinary,
  member: MemberPlan,
  at: MemberPlan,
  args: readonly string[] = [],
  auth?: AuthOptions,
): Promise<RunningMember> {
  await cluster.clientOf(at, auth).cluster.memberAdd([advertisedPeerUrl(member)], { learner: true });
  const members = [...cluster.running.keys(), member];
  return cluster.startMember(binary, member, members, ["--initial-cluster-state", "existing", ...args]);
}

/** Promotes the learner as soon as it has caught up. The client is one of another member. */
export async function promoteLearner({ cluster }: QuorateClient): Promise<void> {
  await eventually("vote for the learner", async () => {
    const { members } = await cluster.memberList();
    await cluster.memberPromote(members.find(({ isLearner }) => isLearner)!.ID);
  });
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
  await using _channel = deferred(() => channel.close());
  const request = AuthenticateRequest.encode({ name: user.user, password: user.password }).finish();
  const answer = await channel.unary("/etcdserverpb.Auth/Authenticate", request, noDeadline);
  return AuthenticateResponse.decode(answer).token;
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
export function eventually<Result>(
  what: string,
  attempt: () => Promise<Result>,
  waitMsMax = patienceMs,
): Promise<Result> {
  return retried(attempt, { timeoutMs: waitMsMax, pauseMs: pollMs }).catch((cause: unknown) => {
    throw new Error(`no ${what} after ${waitMsMax} ms`, { cause });
  });
}
