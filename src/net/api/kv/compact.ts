/** KV.Compact. A revision in a gap never reaches the log, where it would remove all history before the gap. */
import { RequestField } from "../../../core/apply/raft-request.js";
import { decodeCompactionRequest, encodeHeaderOnly } from "../../../core/mvcc/codec.js";
import { Gaps } from "../../../core/mvcc/gaps.js";
import type { CompactionRequest } from "../../../core/mvcc/requests.js";
import { gapsIn } from "../../../core/timelines/timelines.js";
import { CompactionRequest as LoggedCompaction } from "../../../gen/etcdserver.js";
import type { Member } from "../../../member/contract.js";
import type { UnaryService } from "../service.js";

export function compactMethod(member: Member): UnaryService<CompactionRequest, readonly Uint8Array[]> {
  return {
    kind: "unary",
    path: "/etcdserverpb.KV/Compact",
    json: ["kv/compaction"],
    essential: true,
    needs: { voter: true, caller: "admin" },
    effect: "write",
    recheck: "never",
    logged: "each",
    about: ({ revision }) => ({ revision: String(revision) }),
    decode: decodeCompactionRequest,
    encode: (parts) => parts,
    handle: async (message, caller) => {
      // This member may not know yet that the revision is in a gap.
      if (message.revision > member.timelines.history.revision) await member.requests.linearize(caller);
      const revision = new Gaps(gapsIn(member.timelines.history.timelines)).compactionFor(message.revision);
      const body = LoggedCompaction.encode({
        revision: BigInt(revision),
        physical: message.physical,
      }).finish();
      const result = await member.requests.propose(RequestField.Compaction, body, caller);
      if (message.physical) await member.upkeep.compactionFinished();
      return encodeHeaderOnly(member.header(result.revision));
    },
  };
}
