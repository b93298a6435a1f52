/** A watch of Go's client, which resumes by itself after a fault. At random times it is closed and created again. */
import { setTimeout as delay } from "node:timers/promises";
import { type Access, credentialsOf } from "../../test/support/clients/access.js";
import type { Dice } from "../../test/support/dice.js";
import { patienceMs, within } from "../../test/support/within.js";
import type { WatchPlan, WatchRecord, WatchRecorder } from "../checkers/watch-recorder.js";
import type { GoClients } from "./go-client.js";

const reopenMs = 100;
const authorityCheckMs = 500;

export class GoWatch {
  private readonly closing = new AbortController();
  private readonly loop: Promise<void>;
  private record: WatchRecord;
  private next: number;
  private finish: { readonly revision: number; readonly resolve: () => void } | undefined;

  constructor(
    private readonly go: GoClients,
    private readonly access: Access,
    private readonly plan: WatchPlan,
    private readonly deps: { readonly name: string; readonly dice: Dice; readonly recorder: WatchRecorder },
  ) {
    this.next = plan.startRevision;
    this.record = deps.recorder.begin(deps.name, plan, this.next);
    this.loop = this.run();
    // `complete` reports the failure.
    this.loop.catch(() => undefined);
  }

  /** Resolves when a header confirms that the watch has received everything up to `revision`. */
  async complete(revision: number): Promise<void> {
    const done = new Promise<void>((resolve) => {
      this.finish = { revision, resolve };
    });
    this.settle();
    const what = `${this.deps.name} complete up to ${revision}`;
    await within(patienceMs(0), what, Promise.race([done, this.loop]));
    this.record.completeTo = revision;
  }

  async close(): Promise<void> {
    this.closing.abort();
    await this.loop.catch(() => undefined);
  }

  private async run(): Promise<void> {
    const { signal } = this.closing;
    while (!signal.aborted) {
      await this.follow(signal);
      this.record = this.deps.recorder.begin(this.deps.name, this.plan, this.next);
      await delay(reopenMs);
    }
  }

  private async follow(signal: AbortSignal): Promise<void> {
    const { access, next, plan, deps } = this;
    const request = { key: plan.key, rangeEnd: plan.rangeEnd, startRevision: next };
    const leaving = new AbortController();
    // Go's client keeps the certificates with which it was made. After a new authority, it would call the members in vain for ever.
    const { caPem } = credentialsOf(access);
    const timer = setInterval(() => {
      if (credentialsOf(access).caPem !== caPem) leaving.abort();
    }, authorityCheckMs);
    try {
      for await (const answer of this.go.watch(access, request, AbortSignal.any([signal, leaving.signal]))) {
        deps.recorder.note(this.record, answer);
        if (answer.canceled) this.next = Math.max(this.next, answer.compactRevision);
        else if (!answer.created) this.next = Math.max(this.next, answer.revision + 1);
        this.settle();
        if (this.finish === undefined && deps.dice.chance(0.002)) return;
      }
    } catch (error) {
      if (!signal.aborted && !leaving.signal.aborted) throw error;
    } finally {
      clearInterval(timer);
      leaving.abort();
    }
  }

  private settle(): void {
    if (this.finish !== undefined && this.next > this.finish.revision) this.finish.resolve();
  }
}
