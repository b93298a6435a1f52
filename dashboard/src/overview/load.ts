/** What each member did in the last hour. */
import type { MemberView } from "../../../src/diagnosis/cluster-view.js";
import { fetchFromMember } from "../api/other-members.js";
import type { History, Sample } from "./load-sample.js";

const hourMs = 3_600_000;

/** By member; the oldest sample first. Later calls ask for new samples only. */
const known = new Map<string, readonly Sample[]>();

export async function loadHistory(members: readonly MemberView[], signal: AbortSignal): Promise<History> {
  await Promise.all(
    members
      .filter(({ status }) => status !== undefined)
      .map(async ({ id, urls }) => {
        const before = known.get(id) ?? [];
        const afterMs = before.at(-1)?.atMs ?? 0;
        try {
          const url = `${urls[0]}/dashboard/load?after=${afterMs}`;
          const answer = await fetchFromMember(url, {}, signal);
          if (!answer.ok) return;
          const news = ((await answer.json()) as readonly Sample[]).filter(({ atMs }) => atMs > afterMs);
          const newestMs = news.at(-1)?.atMs ?? afterMs;
          known.set(
            id,
            [...before, ...news].filter(({ atMs }) => atMs > newestMs - hourMs),
          );
        } catch {
          // What is known of this member stays; its line ends.
        }
      }),
  );
  return new Map(members.map(({ id }) => [id, known.get(id) ?? []]));
}
