/** Asks each member of a cluster by itself, so that one that is down neither hides the others nor goes unnoticed. */

import { hexId } from "../base/go/format.js";
import type { CallOptions, Member, QuorateClient } from "../client/index.js";
import type { Session } from "./session.js";

/** Needs no majority. */
export async function membersOf(session: Session): Promise<readonly Member[]> {
  return (await session.client().cluster.memberList({ serializable: true })).members;
}

export function memberName({ name, ID }: Member): string {
  return name || hexId(ID);
}

/** Each member is in one of the two lists. */
export async function askMembers<
  Answer extends { readonly header?: { readonly memberId: bigint } | undefined },
>(
  session: Session,
  members: readonly Member[],
  ask: (client: QuorateClient, options: CallOptions) => Promise<Answer>,
) {
  const askOne = async ({ ID, clientURLs }: Member): Promise<Answer> => {
    if (clientURLs.length === 0) throw new Error("it has not started");
    const answer = await ask(session.client(clientURLs), { timeoutMs: session.answerMs() });
    if (answer.header?.memberId !== ID) throw new Error(`another member answers at ${clientURLs.join(", ")}`);
    return answer;
  };
  const answers: { readonly member: Member; readonly answer: Answer }[] = [];
  const failures: { readonly member: Member; readonly error: unknown }[] = [];
  for (const [at, result] of (await Promise.allSettled(members.map(askOne))).entries()) {
    const member = members[at]!;
    if (result.status === "fulfilled") answers.push({ member, answer: result.value });
    else failures.push({ member, error: result.reason });
  }
  return { answers, failures };
}
