/** Polls the member list for commands that wait for a membership change, which no watch reports. */

import { isTemporary } from "../../../client/errors.js";
import type { Member, QuorateClient } from "../../../client/index.js";
import type { Session } from "../../session.js";

export const lookIntervalMs = 500;

/** Undefined if the cluster has no leader at the moment. */
export async function listedMembers(
  client: QuorateClient,
  session: Session,
): Promise<readonly Member[] | undefined> {
  try {
    return (await client.cluster.memberList(session.startClock()())).members;
  } catch (error) {
    if (isTemporary(error)) return undefined;
    throw error;
  }
}
