/** Asks each member of a cluster by itself, so that one that is down neither hides the others nor goes unnoticed. */

import { hexId } from "../base/go/format.js";
import type { CallOptions, QuorateClient, ResponseHeader } from "../client/index.js";
import type { Session } from "./session.js";

type Identity = Pick<ResponseHeader, "clusterId" | "memberId">;

export interface ListedMember {
  /** Its ID, if it has no name yet. */
  readonly name: string;
  /** Undefined for whichever member a proxy or a balancer chooses. */
  readonly identity: Identity | undefined;
  /** Empty if it has not started. */
  readonly endpoints: readonly string[];
  /** It has given the list. The endpoints are then those of the command line, because its advertised URLs may lead nowhere from here. */
  readonly isCalled: boolean;
}

/** Needs no majority. A proxy hides the members, so the list then has only the one behind it. */
export async function membersOf(session: Session): Promise<readonly ListedMember[]> {
  const { header, members } = await session.client().cluster.memberList({ serializable: true });
  const { endpoints } = session;
  if (!header?.memberId)
    return [{ name: "the member behind the proxy", identity: undefined, endpoints, isCalled: true }];
  return members.map(({ ID, name, clientURLs }) => ({
    name: name || hexId(ID),
    identity: { clusterId: header.clusterId, memberId: ID },
    endpoints: ID === header.memberId ? endpoints : clientURLs,
    isCalled: ID === header.memberId,
  }));
}

type Ask<Answer> = (client: QuorateClient, options: CallOptions) => Promise<Answer>;

/** `usualMs` replaces the default of --command-timeout for a member that has not answered yet. */
export async function askMember<Answer extends { readonly header?: Identity | undefined }>(
  session: Session,
  { identity, endpoints, isCalled }: ListedMember,
  ask: Ask<Answer>,
  usualMs?: number,
): Promise<Answer> {
  if (endpoints.length === 0) throw new Error("it has not started");
  const timeoutMs = session.answerMs(isCalled ? undefined : usualMs);
  const answer = await ask(session.client(endpoints), { timeoutMs });
  const { clusterId, memberId } = answer.header ?? {};
  // At this host, an advertised URL can lead to another member, even of another cluster.
  if (identity !== undefined && (memberId !== identity.memberId || clusterId !== identity.clusterId))
    throw new Error(`another member answers at ${endpoints.join(", ")}`);
  return answer;
}

/** Each member is in one of the two lists. */
export async function askMembers<Answer extends { readonly header?: Identity | undefined }>(
  session: Session,
  members: readonly ListedMember[],
  ask: Ask<Answer>,
  usualMs?: number,
) {
  const answers: { readonly member: ListedMember; readonly answer: Answer }[] = [];
  const failures: { readonly member: ListedMember; readonly error: unknown }[] = [];
  const results = await Promise.allSettled(members.map((member) => askMember(session, member, ask, usualMs)));
  for (const [at, result] of results.entries()) {
    const member = members[at]!;
    if (result.status === "fulfilled") answers.push({ member, answer: result.value });
    else failures.push({ member, error: result.reason });
  }
  return { answers, failures };
}

/** A member that is down must not hold up the history for long. */
export const historyAnswerMs = 2_000;
