/** Sends the same RPC to all other members at once. */
import type { MemberId } from "../../base/brand.js";
import type { AnswerOf, PeerAsker, PeerRpc, RequestOf } from "../../core/ports/peer-rpcs.js";

export type PeerReply<Name extends PeerRpc> =
  | { readonly id: MemberId; readonly answer: AnswerOf<Name> }
  /** The member is down, cannot be reached, or does not know the RPC. */
  | { readonly id: MemberId; readonly answer: "silent"; readonly error: unknown };

interface AskOthersDeps {
  readonly memberId: MemberId;
  readonly members: readonly { readonly id: MemberId }[];
  readonly peers: PeerAsker;
}

/** One result for each member but `memberId`, in the order of `members`. Never rejects. */
export function askOthers<Name extends PeerRpc>(
  rpc: Name,
  request: RequestOf<Name>,
  timeoutMs: number,
  { memberId, members, peers }: AskOthersDeps,
): Promise<readonly PeerReply<Name>[]> {
  const others = members.filter(({ id }) => id !== memberId);
  return Promise.all(
    others.map(async ({ id }): Promise<PeerReply<Name>> => {
      try {
        return { id, answer: await peers.ask(id, rpc, request, timeoutMs) };
      } catch (error) {
        return { id, answer: "silent", error };
      }
    }),
  );
}
