/** When revisions were written: `quorate history` and `compaction --keep` ask each member (cli/history/revision-times.ts). */

import { oneAtATime } from "../../base/async/one-at-a-time.js";
import type { Clock } from "../../core/ports/clock.js";
import { RecordsDefinition, type RevisionMark } from "../../gen/quorate.js";
import { generatedHeader } from "../../net/api/header.js";
import { type ServiceMethod, unary } from "../../net/api/service.js";
import type { Extension, ExtensionInstance, MemberExtensionContext } from "../../server/extension.js";
import { dataDirOf } from "../../server/flags/data-dir-flag.js";
import { timeLimits } from "./limits.js";
import { TimeRecorder } from "./recorder.js";
import { readTimes, writeTimes } from "./times-file.js";

export const times: Extension = {
  configure: (values) => () => {
    const dataDir = dataDirOf(values);
    let marks = (): RevisionMark[] => [];
    let lookSoon = (): void => {};
    const instance: ExtensionInstance & { isIdle: boolean } = {
      // It is set while a look is due, so that only one turn a second calls `turned` under load.
      isIdle: false,
      turned: ({ isApplying }) => {
        if (isApplying) lookSoon();
      },
      methods: (context) => [revisionTimes(context, () => marks())],
      join: ({ member, clock, logger }) => {
        const recorder = new TimeRecorder(readTimes(dataDir, logger), member, clock);
        marks = () => wireMarks(recorder, clock);
        const save = oneAtATime(async () => {
          const changed = recorder.toSave();
          if (changed !== undefined) await writeTimes(dataDir, changed, logger);
        });
        // Only a change starts this timer, so that it never wakes an idle member.
        let cancelSave: (() => void) | undefined;
        const look = (): void => {
          recorder.look();
          if (!recorder.hasUnsaved) return;
          cancelSave ??= clock.after(timeLimits.saveMs, () => {
            cancelSave = undefined;
            void save();
          });
        };
        let cancelLook = (): void => {};
        lookSoon = () => {
          instance.isIdle = true;
          recorder.endSilence();
          cancelLook = clock.after(timeLimits.lookMs, () => {
            instance.isIdle = false;
            look();
          });
        };
        return {
          ready: async () => look(),
          close: () => {
            instance.isIdle = true;
            cancelLook();
            cancelSave?.();
            // `ready` may still come, and must start no timer.
            cancelSave = () => {};
            recorder.stop();
            return save();
          },
        };
      },
    };
    return instance;
  },
};

function revisionTimes({ member }: MemberExtensionContext, marks: () => RevisionMark[]): ServiceMethod {
  return unary(RecordsDefinition, "revisionTimes", {
    json: ["revision-times"],
    needs: { voter: false, caller: "name", permissions: "stored" },
    effect: "read",
    recheck: "never",
    logged: "refusals",
    handle: async () => ({ marks: marks(), header: generatedHeader(member) }),
  });
}

function wireMarks(recorder: TimeRecorder, clock: Pick<Clock, "monotonicMs">): RevisionMark[] {
  const marks = recorder.current();
  const nowMs = clock.monotonicMs();
  return marks.map((mark) => ({
    revision: BigInt(mark.revision),
    ageMsMin: BigInt(Math.max(0, Math.floor(nowMs - mark.latestMs))),
    ageMsMax:
      mark.earliestMs === undefined ? undefined : BigInt(Math.max(0, Math.ceil(nowMs - mark.earliestMs))),
    unmeasuredMs: BigInt(Math.ceil(recorder.unmeasuredMs(mark))),
  }));
}
