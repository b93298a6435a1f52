/** The service quorate.v1.Timelines: tells a client whether what it has seen is still part of the store's history. */
import { isNamed, type Location, locate, positionOf } from "../../core/timelines/timelines.js";
import { TimelinesDefinition, TimelineVerdict } from "../../gen/timeline.js";
import { RpcStatus, StatusCode } from "../../http2/rpc.js";
import type { Member } from "../../member/contract.js";
import { generatedHeader } from "./header.js";
import { type ServiceMethod, unary } from "./service.js";

const verdicts: Readonly<Record<Location["verdict"], TimelineVerdict>> = {
  included: TimelineVerdict.INCLUDED,
  ahead: TimelineVerdict.AHEAD,
  diverged: TimelineVerdict.DIVERGED,
};

export function timelineMethods(member: Member): readonly ServiceMethod[] {
  return [
    unary(TimelinesDefinition, "timelineCheck", {
      json: ["timeline/check"],
      needs: { voter: true, caller: "name" },
      effect: "read",
      recheck: "never",
      logged: "refusals",
      check: ({ revision }) => {
        if (revision < 0n) throw new RpcStatus(StatusCode.InvalidArgument, "the revision is negative");
      },
      handle: async ({ timeline, revision }, caller) => {
        await member.requests.linearize(caller);
        await member.timelines.name();
        const { history } = member.timelines;
        const found = timeline === "" ? undefined : locate({ timeline, revision: Number(revision) }, history);
        return {
          header: generatedHeader(member),
          timeline: isNamed(history.timelines) ? positionOf(history).timeline : "",
          verdict: found === undefined ? TimelineVerdict.UNCHECKED : verdicts[found.verdict],
          commonRevision: BigInt(found?.commonRevision ?? 0),
        };
      },
    }),
  ];
}
