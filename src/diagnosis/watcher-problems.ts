/** Clients whose watches stay behind. The members decide which those are (net/api/watch/watcher.ts). */
import { shell } from "../base/text/printed-text.js";
import { countText, durationText } from "../base/text/quantities.js";
import { rangeText } from "../base/text/range-text.js";
import type { SlowWatch, StuckWatcher } from "../gen/quorate.js";
import { type MemberView, type Problem, shownName } from "./cluster-view.js";

export function watcherProblems(members: readonly MemberView[]): readonly Problem[] {
  return members.flatMap((member) => {
    const { count = 0, watchers = [] } = member.stuckWatchers ?? {};
    const name = shownName(member);
    const wordings = watchers.flatMap((watcher) =>
      watcher.watch ? wordingOf(watcher, watcher.watch, name) : [],
    );
    const unnamed = count - wordings.length;
    if (unnamed > 0)
      wordings.push({
        text: `${name} has ${unnamed} ${wordings.length > 0 ? "more " : ""}stuck watcher${unnamed === 1 ? "" : "s"}`,
        advice: "Root sees who they are: quorate clients --behind",
      });
    return wordings.map((wording) => ({ code: "watcher_stuck", members: [name], ...wording }));
  });
}

function wordingOf({ client, address, user }: StuckWatcher, watch: SlowWatch, member: string) {
  const who = user === "" ? address : `the user ${user} at ${address}`;
  const advice = "That program has stopped reading, or reads too slowly. Repair or restart it";
  return {
    text: `A watch of ${who} on ${member} is ${lagText(watch)}: ${rangeText(watch)}`,
    advice:
      client === "" ? advice : `${advice}, or end its connection: ${shell`quorate clients close ${client}`}`,
  };
}

/** "48 revisions behind, stuck for 12 s" */
export function lagText({ revisions, isStuck, stalledMs }: Omit<SlowWatch, "key" | "rangeEnd">): string {
  const lag = `${countText(revisions)} revision${revisions === 1 ? "" : "s"} behind`;
  return isStuck ? `${lag}, stuck for ${durationText(stalledMs)}` : lag;
}
