/** The load history of each member over the last hour. */
import type { MemberView } from "../../../src/diagnosis/cluster-view.js";
import { requestText } from "../api/requests.js";
import type { History, Sample } from "./load-sample.js";

const hourMs = 3_600_000;

const storageKey = "quorate.history";

/**
 * The samples of each member, the oldest first. Later calls ask for new samples only. Only a member itself has its samples, so the browser keeps
 * them for a page that opens while that member does not answer. They need no login.
 */
const known = new Map<string, readonly Sample[]>();

function stored(): History {
  try {
    return new Map(JSON.parse(localStorage.getItem(storageKey) ?? "[]"));
  } catch {
    return new Map();
  }
}

function store(history: History): void {
  try {
    localStorage.setItem(storageKey, JSON.stringify([...history]));
  } catch {
    // The browser allows no storage. The open page still has the samples.
  }
}

export async function loadHistory(members: readonly MemberView[], signal: AbortSignal): Promise<History> {
  await Promise.all(
    members
      .filter(({ status }) => status !== undefined)
      .map(async ({ id, urls }) => {
        const before = known.get(id) ?? [];
        const afterMs = before.at(-1)?.atMs ?? 0;
        try {
          const text = await requestText(`/dashboard/load?after=${afterMs}`, { endpoint: urls[0], signal });
          const news = (JSON.parse(text) as readonly Sample[]).filter(({ atMs }) => atMs > afterMs);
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
  const newestMs = Math.max(0, ...[...known.values()].map((samples) => samples.at(-1)?.atMs ?? 0));
  const earlier = members.every(({ id }) => known.has(id)) ? undefined : stored();
  const samplesOf = (id: string): readonly Sample[] =>
    known.get(id) ?? earlier?.get(id)?.filter(({ atMs }) => atMs > newestMs - hourMs) ?? [];
  const history = new Map(members.map(({ id }) => [id, samplesOf(id)]));
  store(history);
  return history;
}
