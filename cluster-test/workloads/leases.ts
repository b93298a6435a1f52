/**
 * Clients attach keys to a lease, renew it for a while, and then revoke it or leave it alone. The keys must stay for the time to live
 * (TTL) after each renewal that was confirmed, and vanish together: with the revocation, or soon after that time.
 *
 * Faults may delay the end of a lease: without a leader no time counts, and a new leader may start with the whole TTL. So the end
 * is late only if one leader has answered all the time, and the keys are still there.
 */
import { setTimeout as delay } from "node:timers/promises";
import { GrpcCode, isClientError, put, type QuorateClient } from "../../src/client/index.js";
import { type Breach, Clients, outcomeOf, type Timed, type Workload } from "./workload.js";

const ttlSecondsMin = 2;
const renewalsMax = 6;
const lookMs = 250;
const revokedShare = 0.2;
/** The clocks of the members may run so much faster or slower than ours. */
const driftMax = 0.035;
const toleranceMs = 10;
/** The end takes a quorum and a log entry, and a full disk may hold it up until the faults end. */
const lateMsMax = 20_000;
/** A leader that was silent for longer may have been paused, and has counted no time. */
const silenceMsMax = 3_000;

/** A read of the keys. */
export interface Look {
  readonly askedMs: number;
  readonly answeredMs: number;
  /** Of the leader that confirmed the answer. */
  readonly term: number;
  readonly keys: number;
}

/** A lease from its grant to its end. */
export interface LeaseLife extends Timed {
  readonly ttlMs: number;
  readonly keys: number;
  /** When the last confirmed grant or renewal was sent. */
  readonly confirmedMs: number;
  /** When the last renewal, confirmed or not, had ended. */
  readonly renewedMs: number;
  /** Since the last renewal. */
  readonly looks: readonly Look[];
  /** "asked": without a good answer, so it may have ended then. */
  readonly revoked: "no" | "asked" | "yes";
  /** It was renewed after its keys had vanished. */
  readonly revived: boolean;
}

export class Leases implements Workload {
  readonly operations: LeaseLife[] = [];
  private readonly clients: Clients<QuorateClient>;

  constructor(
    private readonly prefix: string,
    open: (at: number) => QuorateClient,
  ) {
    this.clients = new Clients({ count: 3, restMs: 50, open }, (client, name, signal) =>
      this.step(client, name, signal),
    );
  }

  stop(): Promise<void> {
    return this.clients.stop();
  }

  async check(): Promise<readonly Breach[]> {
    return checkLeases(this.operations);
  }

  private async step(client: QuorateClient, name: string, stopped: AbortSignal): Promise<void> {
    const startedMs = performance.now();
    const granted = await outcomeOf(client.leases.grant(ttlSecondsMin + Math.floor(Math.random() * 3)));
    if (granted.kind !== "done") return;
    const { ID: id, TTL } = granted.answer;
    const ttlMs = Number(TTL) * 1_000;
    const folder = `${this.prefix}${id}/`;
    const keys = 1 + Math.floor(Math.random() * 3);
    const writes = Array.from({ length: keys }, (_, at) => put(`${folder}${at}`, "", { lease: id }));
    const written = await outcomeOf(
      client.kv
        .txn()
        .then(...writes)
        .commit(),
    );
    // Without its keys, the lease ends unseen.
    if (written.kind !== "done") return;
    const renewals = await renew(client, { id, ttlMs, grantedMs: startedMs });
    const revocation = Math.random() < revokedShare ? await outcomeOf(client.leases.revoke(id)) : undefined;
    const revoked = revocation === undefined ? "no" : revocation.kind === "done" ? "yes" : "asked";
    const looks = await lookUntilGone(client, folder, stopped);
    const isGone = looks.at(-1)?.keys === 0;
    const revived = isGone && (await outcomeOf(client.leases.keepAliveOnce(id))).kind === "done";
    this.operations.push({
      client: name,
      startedMs,
      endedMs: performance.now(),
      ttlMs,
      keys,
      ...renewals,
      looks,
      revoked,
      revived,
    });
  }
}

async function renew(
  client: QuorateClient,
  { id, ttlMs, grantedMs }: { readonly id: bigint; readonly ttlMs: number; readonly grantedMs: number },
): Promise<Pick<LeaseLife, "confirmedMs" | "renewedMs">> {
  let confirmedMs = grantedMs;
  for (let left = Math.floor(Math.random() * renewalsMax); left > 0; left--) {
    await delay((ttlMs / 3) * Math.random());
    const sentMs = performance.now();
    try {
      await client.leases.keepAliveOnce(id);
      confirmedMs = sentMs;
    } catch (error) {
      // It has ended, and the next look shows whether that was too early.
      if (isClientError(error, GrpcCode.NotFound)) break;
      await outcomeOf(Promise.reject(error));
    }
  }
  return { confirmedMs, renewedMs: performance.now() };
}

async function lookUntilGone(
  client: QuorateClient,
  folder: string,
  stopped: AbortSignal,
): Promise<readonly Look[]> {
  const looks: Look[] = [];
  while (looks.at(-1)?.keys !== 0 && !stopped.aborted) {
    const askedMs = performance.now();
    const look = await outcomeOf(client.kv.get(folder, { prefix: true, countOnly: true }));
    if (look.kind === "done") {
      const { header, count } = look.answer;
      const term = Number(header!.raftTerm);
      looks.push({ askedMs, answeredMs: performance.now(), term, keys: Number(count) });
    }
    await delay(lookMs);
  }
  return looks;
}

export function checkLeases(lives: readonly LeaseLife[]): readonly Breach[] {
  return lives.flatMap((life) => {
    const { ttlMs, keys, confirmedMs, looks, revoked, revived } = life;
    const found: string[] = [];
    const gone = looks.find((look) => look.keys < keys);
    if (gone !== undefined && gone.keys > 0) found.push(`only ${gone.keys} of ${keys} keys were left`);
    const earlyMs = gone === undefined ? 0 : confirmedMs + ttlMs / (1 + driftMax) - gone.answeredMs;
    if (earlyMs > toleranceMs && revoked === "no")
      found.push(`the keys vanished ${Math.round(earlyMs)} ms early`);
    if (revoked === "yes" && (looks[0]?.keys ?? 0) > 0)
      found.push("the keys stayed after the lease was revoked");
    const lateMs = heldMs(life) - ttlMs * (1 + driftMax);
    if (lateMs > lateMsMax) found.push(`the keys were still there ${Math.round(lateMs)} ms after their time`);
    if (revived) found.push("the lease was renewed after its end");
    return found.map((what) => ({ what, operations: [life] }));
  });
}

/** The longest time after the last renewal for which one leader answered and the keys were there. */
function heldMs({ looks, renewedMs }: LeaseLife): number {
  let longest = 0;
  let first: Look | undefined;
  let last: Look | undefined;
  for (const look of looks) {
    if (look.keys === 0) break;
    if (look.term !== last?.term || look.answeredMs - last.answeredMs > silenceMsMax) first = look;
    last = look;
    longest = Math.max(longest, look.askedMs - Math.max(first!.answeredMs, renewedMs));
  }
  return longest;
}
