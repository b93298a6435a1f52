/**
 * Chooses the member that gets the page's calls: the one that served the page, or another one while that is silent. A frozen member
 * keeps its connections open, so only a probe with a short deadline finds it.
 */
import { pause } from "../../../src/base/timers.js";
import { Observed } from "./observed.js";
import { answerMsMax, fetchFromMember, meetMembers } from "./other-members.js";
import { refreshSettings, type Settings, settings } from "./settings.js";

interface Connection {
  /** The URL of the member that gets the calls; empty for the serving member. */
  readonly endpoint: string;
  /** The id of the serving member while it does not answer. */
  readonly silentId?: string;
  /** True if no member answers. */
  readonly isCutOff?: true;
  /** True while the member that gets the calls learns of no changes. It still answers some reads, and its watches stay open. */
  readonly isLeaderless?: boolean;
}

const probeIntervalMs = 1_000;

export const connection = new Observed<Connection>({ endpoint: "" });

let abandoned = new AbortController();
let heardAtMs = 0;

/** Aborts when the page gives up the present endpoint, because it is silent and another member answers. */
export function endpointSignal(): AbortSignal {
  return abandoned.signal;
}

/** Any answer shows that the serving member runs: the probe may only be queued behind other calls. */
export function noteAnswer(endpoint: string): void {
  if (endpoint === "") heardAtMs = performance.now();
}

/** Resolves when the serving member has answered once, and then probes it for as long as the page is open. */
export async function connect(): Promise<void> {
  while (!(await refreshSettings())) await pause(probeIntervalMs);
  void (async () => {
    for (;;) {
      // The worker's file can be loaded only while the serving member answers.
      if (connection.value.silentId === undefined) meetMembers(settings().otherUrls);
      await pause(probeIntervalMs);
      await untilVisible();
      await probe();
    }
  })();
}

/** A hidden tab asks nothing. */
export async function untilVisible(): Promise<void> {
  if (document.hidden)
    await new Promise((resolve) => document.addEventListener("visibilitychange", resolve, { once: true }));
}

async function probe(): Promise<void> {
  const startedMs = performance.now();
  if ((await refreshSettings()) || heardAtMs > startedMs) {
    connection.set({ endpoint: "", isLeaderless: settings().isLeaderless });
    return;
  }
  const { memberId: silentId, otherUrls } = settings();
  const { endpoint: present } = connection.value;
  const other =
    (await firstToAnswer(otherUrls.filter((url) => url === present))) ??
    (await firstToAnswer(otherUrls.filter((url) => url !== present)));
  if (other === undefined) {
    connection.set({ endpoint: present, silentId, isCutOff: true });
    return;
  }
  connection.set({ ...other, silentId });
  if (other.endpoint === present) return;
  const old = abandoned;
  abandoned = new AbortController();
  old.abort();
}

function firstToAnswer(endpoints: readonly string[]): Promise<Connection | undefined> {
  const asked = endpoints.map(async (endpoint) => {
    const signal = AbortSignal.timeout(answerMsMax);
    const response = await fetchFromMember(endpoint, "/dashboard/settings", {}, signal);
    const { clusterId, isLeaderless } = (await response.json()) as Settings;
    // Another cluster may have got the address of a member that is down.
    if (clusterId !== settings().clusterId) throw new Error("a member of another cluster");
    return { endpoint, isLeaderless };
  });
  return Promise.any(asked).catch(() => undefined);
}
