/** The voters of a cluster and their states, as a client sees them. */
import { lagsOnFullDisk } from "../../../base/quorum.js";
import type { Voter } from "../../../fleet/rules/quorum.js";
import { airlockKey } from "../../../fleet/rules/semaphore.js";
import { GrpcCode, isClientError, unsentError } from "../../errors.js";
import type { CallOptions, QuorateClient } from "../../index.js";

/** A member that has not answered within this time is down. */
export const upTimeoutMs = 2_000;

/** Returns a client for the URL of one member, and that member's time to answer. */
export type ClientAt = (url: string) => { readonly client: QuorateClient; readonly timeoutMs: number };

interface Survey {
  /** False if the states of these voters decide nothing. They are then not asked. */
  readonly matter: (voters: readonly Voter[]) => boolean;
  /** Without it, only the client's own endpoints are asked, so that its password goes nowhere else. */
  readonly clientAt?: ClientAt | undefined;
  readonly call?: CallOptions;
}

/** Asks each member whether it is up and whom it does not reach. One that cannot be asked counts as down. Errors: `QuorateClientError`. */
export async function votersOf(
  client: QuorateClient,
  { matter, clientAt, call = {} }: Survey,
): Promise<readonly Voter[]> {
  const members = (await membersOf(client, call)).filter(({ isLearner }) => !isLearner);
  const listed = members.map(({ ID, name }) => ({ id: ID.toString(16), name, isUp: false, brokenLinks: [] }));
  if (!matter(listed)) return listed;
  const asked = clientAt
    ? members.map(({ clientURLs }) => Promise.any(clientURLs.map((url) => ask(clientAt(url), url, call))))
    : client.knownEndpoints.map((endpoint) => ask({ client, timeoutMs: upTimeoutMs }, endpoint, call));
  const answers = await Promise.all(asked.map((answer) => answer.catch(() => undefined)));
  return listed.map((voter) => ({ ...voter, ...answers.find((answer) => answer?.id === voter.id) }));
}

/** The answer says which member has given it. */
async function ask(
  { client, timeoutMs }: ReturnType<ClientAt>,
  endpoint: string,
  call: CallOptions,
): Promise<Omit<Voter, "name">> {
  const options = { ...call, endpoint, timeoutMs };
  // etcd shows its status only to root, and reports no links.
  const status = await client.maintenance.status(options).catch(ignoring(GrpcCode.PermissionDenied));
  const load = await client.load.member(options).catch(ignoring(GrpcCode.Unimplemented));
  const { header } = status ?? (await client.kv.get(airlockKey(""), options));
  const brokenLinks = load?.brokenLinks.map(({ member }) => member.toString(16)) ?? [];
  return { id: header.memberId.toString(16), isUp: !lagsOnFullDisk(status), brokenLinks };
}

async function membersOf(client: QuorateClient, call: CallOptions) {
  const { members } = await client.cluster.memberList(call);
  // A gRPC proxy lists the proxies, which have no ids.
  if (members.every(({ ID }) => ID !== 0n)) return members;
  const load = await client.load.member(call).catch(ignoring(GrpcCode.Unimplemented));
  if (load !== undefined) return load.members;
  const text =
    "etcdclient: this proxy hides the members, so their quorum is unknown; name members as endpoints";
  throw unsentError(GrpcCode.FailedPrecondition, text);
}

function ignoring(code: GrpcCode): (error: unknown) => undefined {
  return (error) => {
    if (!isClientError(error, code)) throw error;
  };
}
