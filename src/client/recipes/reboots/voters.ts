/** The voters of a cluster and their states, as a client sees them. */
import { lagsOnFullDisk } from "../../../base/quorum.js";
import type { Voter } from "../../../fleet/rules/quorum.js";
import { airlockKey } from "../../../fleet/rules/semaphore.js";
import { GrpcCode, isClientError, unsentError } from "../../errors.js";
import type { QuorateClient } from "../../index.js";

/** A member that has not answered within this time is down. */
export const upTimeoutMs = 2_000;

/** Returns a client for the URL of one member, and that member's time to answer. */
export type ClientAt = (url: string) => { readonly client: QuorateClient; readonly timeoutMs: number };

/**
 * Asks each member whether it is up and whom it does not reach, but only if `matter` says so. One that cannot be asked counts as down. Without
 * `clientAt`, only the client's own endpoints are asked, so that its password goes nowhere else. Errors: `QuorateClientError`.
 */
export async function votersOf(
  client: QuorateClient,
  matter: (voters: readonly Voter[]) => boolean,
  clientAt: ClientAt | undefined,
): Promise<readonly Voter[]> {
  const members = (await membersOf(client)).filter(({ isLearner }) => !isLearner);
  const listed = members.map(({ ID, name }) => ({ id: ID.toString(16), name, isUp: false, brokenLinks: [] }));
  if (!matter(listed)) return listed;
  const asked = clientAt
    ? members.map(({ clientURLs }) => Promise.any(clientURLs.map((url) => ask(clientAt(url), url))))
    : client.knownEndpoints.map((endpoint) => ask({ client, timeoutMs: upTimeoutMs }, endpoint));
  const answers = await Promise.all(asked.map((answer) => answer.catch(() => undefined)));
  return listed.map((voter) => ({ ...voter, ...answers.find((answer) => answer?.id === voter.id) }));
}

/** The answer says which member has given it. */
async function ask(
  { client, timeoutMs }: ReturnType<ClientAt>,
  endpoint: string,
): Promise<Omit<Voter, "name">> {
  const options = { endpoint, timeoutMs };
  // etcd shows its status only to root, and reports no links.
  const status = await client.maintenance.status(options).catch(ignoring(GrpcCode.PermissionDenied));
  const load = await client.load.member(options).catch(ignoring(GrpcCode.Unimplemented));
  const { header } = status ?? (await client.kv.get(airlockKey(""), options));
  const brokenLinks = load?.brokenLinks.map(({ member }) => member.toString(16)) ?? [];
  return { id: header.memberId.toString(16), isUp: !lagsOnFullDisk(status), brokenLinks };
}

async function membersOf(client: QuorateClient) {
  const { members } = await client.cluster.memberList();
  // A gRPC proxy lists the proxies, which have no ids.
  if (members.every(({ ID }) => ID !== 0n)) return members;
  const load = await client.load.member().catch(ignoring(GrpcCode.Unimplemented));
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
