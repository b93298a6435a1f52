/**
 * One watch of our own client, which resumes by itself after a fault. At random times the watch is closed and created
 * again after the last header that it received.
 */
import { setTimeout as delay } from "node:timers/promises";
import {
  AuthError,
  GrpcCode,
  isClientError,
  type QuorateClient,
  TlsError,
  WatchCanceledError,
  type Watcher,
} from "../../src/client/index.js";
import type { Dice } from "../../test/support/dice.js";
import { patienceMs, within } from "../../test/support/within.js";
import { recordedEvent } from "../checkers/recorded.js";
import type { WatchPlan, WatchRecord, WatchRecorder } from "../checkers/watch-recorder.js";

const progressMs = 300;
const retryMs = 500;

export interface ClientWatchDeps {
  readonly name: string;
  readonly dice: Dice;
  readonly recorder: WatchRecorder;
  /** Resolves after some more writes. Slow readers wait for it. */
  readonly someWrites: () => Promise<void>;
}

export class ClientWatch {
  private readonly loop: Promise<void>;
  private next: number;
  private record: WatchRecord | undefined;
  private watcher: Watcher | undefined;
  private finish: { readonly revision: number; readonly resolve: () => void } | undefined;
  private closed = false;

  constructor(
    private readonly client: QuorateClient,
    private readonly plan: WatchPlan,
    private readonly deps: ClientWatchDeps,
  ) {
    this.next = plan.startRevision;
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
    const again = setInterval(() => this.client.watches.requestProgress(), progressMs);
    this.client.watches.requestProgress();
    const failed = this.loop.then(() => {
      throw new Error(`${this.deps.name} has ended`);
    });
    try {
      await within(
        patienceMs(0),
        `${this.deps.name} complete up to ${revision}`,
        Promise.race([done, failed]),
      );
    } catch (error) {
      throw new Error(`${(error as Error).message}; it is at ${this.next}`, { cause: error });
    } finally {
      clearInterval(again);
    }
    this.record!.completeTo = revision;
  }

  /** Closes the client too. */
  async close(): Promise<void> {
    this.closed = true;
    this.watcher?.close();
    await this.client.close();
    await this.loop.catch(() => undefined);
  }

  private async run(): Promise<void> {
    while (!this.closed) {
      try {
        await this.follow();
      } catch (error) {
        if (this.closed) return;
        // No member has accepted the watch in time, or the password is being changed. Or the certificate of the only member that this
        // new client knows was renewed too late.
        const isLate = [GrpcCode.Unavailable, GrpcCode.DeadlineExceeded].some((code) =>
          isClientError(error, code),
        );
        if (isLate || error instanceof AuthError || error instanceof TlsError) {
          await delay(retryMs);
          continue;
        }
        if (!(error instanceof WatchCanceledError) || error.compactRevision === undefined) throw error;
        // The position that the client keeps may be behind the last header, so it is not used here.
        this.next = Number(error.compactRevision);
      }
    }
  }

  /** Creates the watch and reads it until it is closed here or canceled by the server. */
  private async follow(): Promise<void> {
    const { plan, deps } = this;
    const without = plan.noPut ? "put" : plan.noDelete ? "delete" : undefined;
    await using watcher = this.client.watch(plan.key, {
      ...(plan.rangeEnd === "" ? {} : { rangeEnd: plan.rangeEnd }),
      startRevision: this.next,
      prevKv: plan.prevKv,
      without,
      progressNotify: true,
    });
    this.watcher = watcher;
    const first = Number(await watcher.ready({ timeoutMs: Infinity }));
    const record = deps.recorder.begin(deps.name, plan, first);
    this.record = record;
    this.next = first;
    const isSlow = deps.dice.chance(0.3);
    for await (const { header, events } of watcher) {
      const revision = Number(header.revision);
      deps.recorder.note(record, {
        revision,
        created: false,
        canceled: false,
        compactRevision: 0,
        fragment: false,
        events: events.map(({ type, kv, prevKv }) => recordedEvent(type, kv, prevKv)),
      });
      this.next = Math.max(this.next, revision + 1);
      this.settle();
      if (this.finish !== undefined) continue;
      if (deps.dice.chance(0.002)) return;
      if (isSlow && deps.dice.chance(0.05)) await deps.someWrites();
    }
  }

  private settle(): void {
    const { finish } = this;
    if (finish !== undefined && this.record !== undefined && this.next > finish.revision) finish.resolve();
  }
}
