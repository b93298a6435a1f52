/** Connects `ReplacementCheck` to a running member, and to the writes of its clients. */
import { Later } from "../../base/async/later.js";
import type { EpochMs } from "../../base/brand.js";
import type { RequestField } from "../../core/apply/raft-request.js";
import type { Caller } from "../../core/auth/caller.js";
import { replacedConflict, stopError } from "../../core/identity/conflicts.js";
import { branchPointOf } from "../../core/timelines/timelines.js";
import { askOthers } from "../../member/cluster/ask-others.js";
import type { Requests } from "../../member/contract.js";
import type { SavedMember } from "../../member/ports.js";
import { scaledWaitMs, type Timers } from "../../member/settings.js";
import { archiveLimits } from "./limits.js";
import { ReplacementCheck, type ReplacementDeps } from "./replacement.js";

/** `ignoredUntilMs`: --backup-ignore-restores-until, or 0. */
export function openReplacement(
  ignoredUntilMs: EpochMs,
  { memberId, core, cluster, peers, identity, knownPeers }: SavedMember,
  context: Pick<ReplacementDeps, "archive" | "clock" | "logger" | "confirmedMs"> & {
    readonly timers: Timers;
  },
): ReplacementCheck {
  const { archive, clock, logger, confirmedMs, timers } = context;
  return new ReplacementCheck(ignoredUntilMs, {
    ...{ archive, clock, logger, confirmedMs },
    identity: () => {
      const { isReadOnly, timelines } = core.state.standby;
      if (isReadOnly) return undefined;
      return { timelines, dataIds: [knownPeers.dataId], branchPoint: branchPointOf(timelines) };
    },
    askPeers: async () => {
      const others = { memberId, members: cluster.members(), peers };
      const heard = await askOthers(
        "describe",
        undefined,
        scaledWaitMs(archiveLimits.answerMsMax, timers),
        others,
      );
      return heard.flatMap(({ answer }) => (answer === "silent" ? [] : (answer.backups ?? {})));
    },
    setReplaced: (restoredMs) =>
      identity.setReplaced(
        restoredMs === undefined
          ? undefined
          : replacedConflict(memberId, archive.location, new Date(restoredMs).toISOString()),
      ),
  });
}

/** The member's own entries pass, such as those that make it a standby. */
export function awaitingCheck(requests: Requests, check: ReplacementCheck): Requests {
  return {
    propose: <Field extends RequestField>(field: Field, body: Uint8Array, caller: Caller) => {
      if (check.isClear || caller.way === "inside") return requests.propose(field, body, caller);
      const result: ReturnType<typeof requests.propose<Field>> = new Later();
      // The caller may reuse its bytes.
      const copy = Uint8Array.from(body);
      const propose = (isAdmitted: boolean): void => {
        if (!isAdmitted)
          throw stopError("its backups show a restored cluster, which may have replaced its own");
        requests.propose(field, copy, caller).settle(result);
      };
      check
        .admitsWrites()
        .then(propose)
        .catch((error: unknown) => result.reject(error));
      return result;
    },
    linearize: (caller) => requests.linearize(caller),
  };
}
