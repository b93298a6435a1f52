/**
 * Finds a member that accepts calls and answers none: it is frozen, or cut off from the others. Such a member closes no connection, and
 * pings may be sent only every ten seconds.
 *
 *        0 ms   a call is sent, and from then on no call is answered
 *      300 ms   the member gets a probe, which is a small linearizable read; new writes wait for the result
 *      550 ms   the next endpoint gets a probe too, 250 ms later the one after it, and so on
 *
 * The first member that answers serves the client. If that is another one, reads and streams are repeated there. A write that was
 * sent keeps waiting for its own answer, because it may still be executed. If all members are slow, the first probe has a head start,
 * and nothing moves.
 *
 * A call costs no timer and no reading of the clock: one timer counts ticks while there are calls.
 */
import { pause, setInterval, type Timer } from "../../base/timers.js";
import { clientLimits } from "../limits.js";
import type { EndpointChannel } from "./endpoint-channel.js";

interface SilenceMonitorDeps {
  /** All endpoints, beginning with the current one. */
  readonly channels: () => readonly EndpointChannel[];
  /** True if new calls go there, or a stream is open there. */
  readonly isInUse: (channel: EndpointChannel) => boolean;
  /** Resolves with true if the member answers a linearizable read. */
  readonly probe: (channel: EndpointChannel, signal: AbortSignal) => Promise<boolean>;
  readonly replace: (silent: EndpointChannel, serving: EndpointChannel) => void;
}

interface ProbeRound {
  readonly done: Promise<void>;
  /** `serving`: the member that has answered first, if any. */
  readonly end: (serving: EndpointChannel | undefined) => void;
}

/** The calls at one endpoint. */
class Activity {
  pending = 0;
  hasAnswered = false;
  /** Ticks in a row with pending calls and no answer. Negative while the next probe is put off. */
  silentTicks = 0;
  /** One function for each pending read, which also sends it to the current endpoint. */
  readonly repeats = new Set<() => void>();
  probing: ProbeRound | undefined;
  /** The last time (`performance.now()`) when this member was the first to answer a probe. */
  provenMs = Number.NEGATIVE_INFINITY;
}

export class SilenceMonitor {
  private readonly activities = new Map<EndpointChannel, Activity>();
  private timer: Timer | undefined;
  private isStopped = false;

  constructor(private readonly deps: SilenceMonitorDeps) {}

  /** Settles as `call`, or as `repeat` if the member is silent and that is faster. `repeat` is undefined for a write. */
  track<Response>(
    channel: EndpointChannel,
    call: Promise<Response>,
    repeat: (() => Promise<Response>) | undefined,
  ): Promise<Response> {
    const activity = this.activityOf(channel);
    activity.pending++;
    this.timer ??= setInterval(() => this.tick(), clientLimits.clientSilenceTickMs).unref();
    return new Promise((resolve, reject) => {
      const again = repeat && ((): void => void repeat().then(resolve, reject));
      if (again !== undefined) activity.repeats.add(again);
      const end = (): void => {
        activity.pending--;
        if (again !== undefined) activity.repeats.delete(again);
      };
      const answered = (response: Response): void => {
        end();
        this.noteAnswering(channel);
        resolve(response);
      };
      call.then(answered, (error: unknown) => {
        end();
        reject(error);
      });
    });
  }

  /** An answer of this member has arrived, or a part of a long one. */
  noteAnswering(channel: EndpointChannel): void {
    const activity = this.activityOf(channel);
    activity.hasAnswered = true;
    activity.probing?.end(channel);
  }

  /** Resolves when the running probe of this member ends; undefined if none is running. */
  probed(channel: EndpointChannel): Promise<void> | undefined {
    return this.activityOf(channel).probing?.done;
  }

  /** True if the member has answered a probe first since then. A call from before says nothing about it any more. */
  isProvenSince(channel: EndpointChannel, sinceMs: number): boolean {
    return this.activityOf(channel).provenMs > sinceMs;
  }

  /** The member has left something unanswered. Probes it, if anything still depends on it. */
  suspect(channel: EndpointChannel): void {
    const activity = this.activityOf(channel);
    if (this.isStopped || activity.probing !== undefined || this.deps.channels().length === 1) return;
    if (activity.repeats.size === 0 && !this.deps.isInUse(channel)) return;
    const over = new AbortController();
    const { clientConnectStaggerMs, clientProbingMsMax } = clientLimits;
    const done = pause(clientProbingMsMax, over.signal, false).then(() => end(undefined));
    const end = (serving: EndpointChannel | undefined): void => {
      if (over.signal.aborted) return;
      over.abort();
      this.probedWith(channel, serving);
    };
    activity.probing = { done, end };
    const others = this.deps.channels().filter((other) => other !== channel);
    [channel, ...others].forEach(async (candidate, position) => {
      if (position > 0) await pause(position * clientConnectStaggerMs, over.signal, false);
      while (!over.signal.aborted) {
        if (await this.deps.probe(candidate, over.signal)) return end(candidate);
        await pause(clientConnectStaggerMs, over.signal, false);
      }
    });
  }

  stop(): void {
    this.isStopped = true;
    for (const { probing } of this.activities.values()) probing?.end(undefined);
  }

  private probedWith(suspect: EndpointChannel, serving: EndpointChannel | undefined): void {
    const activity = this.activityOf(suspect);
    activity.probing = undefined;
    activity.silentTicks = -clientLimits.clientProbePauseTicks;
    if (serving === undefined) return;
    this.activityOf(serving).provenMs = performance.now();
    if (serving === suspect) return;
    this.deps.replace(suspect, serving);
    for (const repeat of activity.repeats) repeat();
    activity.repeats.clear();
  }

  private tick(): void {
    let isIdle = true;
    for (const [channel, activity] of this.activities) {
      if (activity.pending > 0) isIdle = false;
      activity.silentTicks = activity.pending === 0 || activity.hasAnswered ? 0 : activity.silentTicks + 1;
      activity.hasAnswered = false;
      if (activity.silentTicks >= clientLimits.clientSilenceTicks) this.suspect(channel);
    }
    if (!isIdle) return;
    clearInterval(this.timer);
    this.timer = undefined;
  }

  private activityOf(channel: EndpointChannel): Activity {
    if (!this.activities.has(channel)) this.activities.set(channel, new Activity());
    return this.activities.get(channel)!;
  }
}
