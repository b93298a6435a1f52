/**
 * Decides whether other data may replace a standby's store. They may if they have all its writes, if a later promotion has superseded the rest, or
 * if `standby follow` has given those up. Otherwise the standby may have the last copy of them, and waits.
 */
import type { Revision } from "../../base/brand.js";
import { shell } from "../../base/text/printed-text.js";
import {
  areRelated,
  hasAllWrites,
  isFreshlyRepaired,
  openEndedHistory,
  supersedes,
} from "../../core/timelines/precedence.js";
import { commonPosition, type History, type Timeline, writesAfter } from "../../core/timelines/timelines.js";
import type { Member } from "../../member/contract.js";
import { mayLackChanges, type StoreState } from "./compare-records.js";
import { isOtherTimeline } from "./other-site.js";
import { clientUrlsOf } from "./steps.js";
import { readRecords } from "./store-sender.js";

/** The message names the writes, and the commands to choose from. */
export class WritesAtStake extends Error {
  override readonly name = "WritesAtStake";
}

/** Why `theirs` must not replace the store; undefined if it may. `urls`: where that cluster answers; none for a directory. */
export function objectionTo(theirs: History, urls: readonly string[], member: Member): Error | undefined {
  const own = member.timelines.history;
  if (own.timelines.length === 0)
    return own.revision > 1 ? unrelated("this cluster has data of its own") : undefined;
  // A primary that was bootstrapped again, for example after it lost its disks. One that was restored still knows its timelines.
  if (!areRelated(theirs.timelines, own.timelines))
    return unrelated(
      "the cluster there has other data than the one that this standby has followed, and the standby keeps its own",
    );
  if (hasAllWrites(theirs, own) || prevails(theirs, member)) return undefined;

  const common = Math.min(commonPosition(own, theirs.timelines)!.revision, theirs.revision);
  const { first, count } = writesAfter(common, own);
  const lack = `lacks ${count} of this standby's writes, from revision ${first} on`;
  return atStake({ lack, lose: "to lose them, except for a copy in a file" }, urls, member);
}

/** Works like `objectionTo` for the writes that take no revision, where `isUnchosenTimeline` holds. Errors: DamageError. */
export async function objectionToRecords(
  theirs: StoreState,
  urls: readonly string[],
  member: Member,
): Promise<Error | undefined> {
  const own = member.timelines.history;
  const view = await member.upkeep.openStore();
  const { records } = await readRecords(view).finally(() => view.close());
  if (!mayLackChanges(theirs, { ...own, records })) return undefined;
  const lack = "has other users, roles or limits, and those of this standby may be newer";
  return atStake({ lack, lose: "to lose them" }, urls, member);
}

/** True if `theirs` is on another timeline than the store, as after a restore, and no operator has chosen it. */
export function isUnchosenTimeline(theirs: History, member: Member): boolean {
  return isOtherTimeline(theirs.timelines, member.access.standby.timelines) && !prevails(theirs, member);
}

/** True if an operator has chosen `theirs` over the store, by a promotion or by `standby follow`. */
function prevails({ timelines }: History, member: Member): boolean {
  const { standby } = member.access;
  return (
    supersedes(timelines, standby.timelines) || timelines.some(({ id }) => id === standby.chosenTimeline)
  );
}

function atStake(
  { lack, lose }: { readonly lack: string; readonly lose: string },
  urls: readonly string[],
  member: Member,
): WritesAtStake {
  const here = clientUrlsOf(member).join(",");
  // A primary does not know the standbys of its directory, so it cannot hear of their promotion.
  const keep = `to keep them, and lose what only the primary has${urls.length > 0 ? "" : ", stop that and run"}`;
  const giveUp =
    urls.length > 0
      ? shell`quorate standby follow ${urls.join(",")} --endpoints=${here}`
      : "run 'quorate standby promote --force' at the primary";
  return new WritesAtStake(
    [
      `waits for an operator, because the primary ${lack}`,
      keep + shell`: quorate standby promote --endpoints=${here}`,
      `${lose}: ${giveUp}`,
    ].join("; "),
  );
}

/** The revision above which the cluster with `theirs` must continue when this one follows it, because clients may have seen it. */
export function divergedRevision(theirs: readonly Timeline[], member: Member): Revision | undefined {
  const own = member.timelines.history;
  const { follows, logPosition } = member.access.standby;
  // The bump of a restore counts even without a write, unless that restore has only seeded this standby.
  const isSeed = follows && logPosition.index === 0 && isFreshlyRepaired(own);
  if (isSeed && hasAllWrites(openEndedHistory(theirs), own)) return undefined;
  const common = commonPosition(own, theirs)?.revision ?? own.revision;
  return common < own.revision ? own.revision : undefined;
}

function unrelated(text: string): Error {
  return new Error(
    `${text}; to follow it and lose these data, start the standby with empty data directories`,
  );
}
