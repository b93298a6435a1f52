/**
 * Does what raft asks for: sends its messages and writes its log.
 *
 * Durability, in order: an append is written and synced, then its responses go out. The store follows behind and is never ahead of the
 * member's own log.
 */
import type { Index } from "../base/brand.js";
import type { PendingAppend } from "../core/member/events.js";
import type { DurableLog, LogMark } from "../core/ports/durable-log.js";
import type { PeerTransport } from "../core/ports/peer-transport.js";
import type { Message } from "../core/raft/message.js";
import type { Ground } from "./ground.js";
import type { Settings } from "./settings.js";

export interface OutputPorts {
  readonly log: Omit<DurableLog, "close">;
  readonly peers: Pick<PeerTransport, "send">;
  /** Replaces the store by the image of the snapshot at `index`. */
  readonly images: { install(index: Index): Promise<void> };
}

export type RaftOutputDeps = OutputPorts & Ground<"core" | "driver" | "flush">;

/** Appends that are written together. */
interface Batch {
  readonly appends: readonly PendingAppend[];
  isDurable: boolean;
}

export class RaftOutput {
  /** Appends to the log that wait. All of them are written together, while more gather. */
  private readonly waiting: PendingAppend[] = [];
  /** Batches that are not durable yet, oldest first: one, or two while the disk syncs the first. */
  private readonly writing: Batch[] = [];

  constructor(
    private readonly options: Settings<"memberId" | "fsync">,
    private readonly deps: RaftOutputDeps,
  ) {
    const { driver, peers } = deps;
    driver.on("send", ({ messages }) => {
      if (messages.length > 0) peers.send(messages);
    });
    driver.on("save", ({ appends }) => {
      this.waiting.push(...appends);
      this.pump({ idle: false });
    });
    driver.on("behind", ({ notices }) => {
      if (notices.size > 0) peers.send([...notices.values()]);
    });
    driver.onTick(() => this.pump({ idle: true }));
  }

  get isWriting(): boolean {
    return this.writing.length > 0;
  }

  /** Resolves when the log has the mark durably. */
  writeMark(mark: LogMark): Promise<void> {
    return new Promise((durable) => {
      const append = { entries: [], mark };
      this.waiting.push({ append, mustSync: true, snapshot: undefined, responses: [], durable });
      this.pump({ idle: false });
    });
  }

  /** Resolves when the writes have ended that began before the driver was stopped. */
  async finished(): Promise<void> {
    while (this.isWriting) await new Promise<void>((resolve) => setImmediate(resolve));
  }

  /** Starts the next write, if there should be one now. `isNext`: it directly follows another one. */
  private pump(options: { readonly idle: boolean; readonly isNext?: boolean }): void {
    if (this.deps.driver.isStopped) return;
    this.answerDurable();
    const batch = this.nextBatch(options.idle);
    if (batch === undefined) return;
    this.writing.push(batch);
    const failed = (error: unknown): void => {
      this.writing.length = 0;
      this.deps.driver.break(error);
    };
    const written = (): void => {
      batch.isDurable = true;
      try {
        if (this.writing[0] === batch) this.endWrite(batch);
      } catch (error) {
        failed(error);
      }
    };
    try {
      const writing = this.write(batch.appends);
      // Defer: observers must see this turn before its consequences. Where each write leads to the next one, as when many
      // leases end, other events come in between.
      if (writing === undefined) (options.isNext === true ? setImmediate : queueMicrotask)(written);
      else writing.then(written, failed);
    } catch (error) {
      failed(error);
    }
  }

  /**
   * Takes the appends to write now: all that wait, but a snapshot alone, because its image must be installed first. A commit index alone
   * waits for the next append, or until the member is `idle`, because nothing is lost without it.
   */
  private nextBatch(idle: boolean): Batch | undefined {
    const { waiting } = this;
    if (waiting.length === 0 || (this.writing.length > 0 && !this.mayOverlap())) return undefined;
    if (!idle && !waiting.some(({ mustSync }) => mustSync)) return undefined;
    const snapshotAt = waiting.findIndex(({ snapshot }) => snapshot !== undefined);
    const appends = waiting.splice(0, snapshotAt < 0 ? waiting.length : Math.max(snapshotAt, 1));
    return { appends, isDurable: false };
  }

  /** True if the next batch may be written while the disk syncs the one before. A much smaller one would only delay those after it. */
  private mayOverlap(): boolean {
    const { waiting, writing } = this;
    if (writing.length > 1 || !this.deps.log.isSyncing || waiting[0]!.snapshot !== undefined) return false;
    return 2 * entriesIn(waiting) >= entriesIn(writing[0]!.appends);
  }

  /**
   * Sends the responses before the first append that needs a sync, if nothing before them is on its way to the disk. So a follower
   * acknowledges a commit at once.
   */
  private answerDurable(): void {
    if (this.writing.length > 0) return;
    const answered: Message[] = [];
    for (const [at, append] of this.waiting.entries()) {
      if (append.mustSync) break;
      if (append.responses.length === 0) continue;
      answered.push(...append.responses);
      this.waiting[at] = { ...append, responses: [] };
    }
    if (answered.length === 0) return;
    this.deliver(answered);
    if (this.deps.core.hasWork) this.deps.driver.schedule();
  }

  /** Makes a batch durable. Without a promise it is durable on return. */
  private write(batch: readonly PendingAppend[]): Promise<void> | undefined {
    const snapshot = batch[0]!.snapshot;
    return snapshot === undefined ? this.save(batch) : this.saveSnapshot(batch, snapshot.metadata.index);
  }

  private save(batch: readonly PendingAppend[]): Promise<void> | undefined {
    const mustSync = this.options.fsync && batch.some((pending) => pending.mustSync);
    // A sync may block the event loop. Send the entries first, so that the followers write them at the same time.
    if (mustSync) this.deps.flush();
    return this.deps.log.append(
      batch.map((pending) => pending.append),
      { mustSync },
    );
  }

  private async saveSnapshot(batch: readonly PendingAppend[], index: Index): Promise<void> {
    await this.deps.images.install(index);
    await this.save(batch);
    this.answer(batch);
    await this.deps.log.release();
  }

  /**
   * The oldest batch is durable. If there is work for a turn, it runs at once, so that entries which the write made committed are
   * answered without another round of the event loop.
   */
  private endWrite({ appends }: Batch): void {
    try {
      // For a snapshot, `saveSnapshot` has sent the responses.
      if (appends[0]!.snapshot === undefined) this.answer(appends);
      this.deps.driver.turnNow();
    } finally {
      this.writing.shift();
    }
    this.pump({ idle: false, isNext: true });
    // Its end may have been reported before that of this one.
    const next = this.writing[0];
    if (next?.isDurable) this.endWrite(next);
  }

  /** Sends the responses of a batch that is durable now. */
  private answer(batch: readonly PendingAppend[]): void {
    const responses: Message[] = [];
    for (const pending of batch) {
      responses.push(...pending.responses);
      pending.durable?.();
    }
    this.deliver(responses);
  }

  /** Responses to this member go into the core, for the next turn; the others are sent. */
  private deliver(responses: readonly Message[]): void {
    const { memberId } = this.options;
    const own = responses.filter(({ to }) => to === memberId);
    if (own.length > 0) this.deps.driver.take({ type: "persisted", responses: own });
    if (own.length < responses.length) this.deps.peers.send(responses.filter(({ to }) => to !== memberId));
  }
}

function entriesIn(appends: readonly PendingAppend[]): number {
  return appends.reduce((sum, { append }) => sum + append.entries.length, 0);
}
