/**
 * A full resync: copies the primary's whole store into a new one (member/store/switch-store.ts), while the standby serves the old one. The
 * primary's log is buffered meanwhile, so the resync also succeeds against a primary that truncates its log and compacts all the time.
 */
import { assert } from "../../base/assert.js";
import type { Revision } from "../../base/brand.js";
import { limits } from "../../base/limits.js";
import { newMessage } from "../../base/protobuf/new-message.js";
import { QuorateClientError } from "../../client/errors.js";
import { encodeNumber, revisionKey, scheduledCompactionKey } from "../../core/member/replicated-state.js";
import type { RevisionStore, StoreView } from "../../core/ports/revision-store.js";
import {
  StandbyFollowResponse,
  type StandbyTakeHead,
  type StandbyTakeResponse,
  type StoreRevision,
} from "../../gen/quorate.js";
import type { KeptLog, StandbyPorts } from "./ports.js";
import type { FollowedBatch, Source } from "./source.js";

export interface Progress {
  takenBytes: number;
  wholeBytes: number;
}

interface FullResyncDeps extends Pick<StandbyPorts, "openLog"> {
  readonly source: Pick<Source, "follow" | "take">;
  /** Opens the standby's current store. */
  readonly openOld: () => Promise<StoreView>;
  readonly endpoints: readonly string[];
  readonly progress: Progress;
  /** The link failed. Resolves when it may work again. */
  readonly pauseAfter: (error: unknown) => Promise<void>;
  /** Something has arrived. */
  readonly noteArrival: () => void;
}

/** The log position before the first entry of a new store. */
const begin = { index: 0, term: 0 };

export class FullResync {
  /** The head of the newest response to `take`. */
  private head: StandbyTakeHead | undefined;
  private log: KeptLog | undefined;
  private stopLog: () => Promise<void> = async () => {};
  /** The records of an earlier answer, which the next one replaces. */
  private recordKeys = new Set<string>();
  /** The changes of the newest main revision so far, of which more may come. */
  private pending: StoreRevision[] = [];
  private revision: Revision = 0;

  constructor(private readonly deps: FullResyncDeps) {}

  /**
   * Fills an empty store. `answers` begins with the answer after `head`. The revisions that the old store has already come from there. If
   * the link fails, it continues where it was, as long as the primary still has all revisions after that. Errors: those of the source.
   */
  async fill(
    store: RevisionStore,
    head: StandbyTakeHead,
    answers: AsyncIterable<StandbyTakeResponse>,
    signal: AbortSignal,
  ): Promise<void> {
    await this.begin(head, signal);
    if (head.fromRevision > 0n) await this.copyOld(store, Number(head.fromRevision));
    let rest = answers;
    while (!(await this.takeAll(store, rest))) {
      if (signal.aborted || this.revision === 0) throw new Error("the link failed during the full resync");
      rest = this.takeRest(signal);
    }
    const { revision, compactRevision } = this.newest;
    store.setState(revisionKey, encodeNumber(Number(revision)));
    if (compactRevision >= 0n) store.setState(scheduledCompactionKey, encodeNumber(Number(compactRevision)));
    store.seal(begin);
    await store.flush();
  }

  /** The head of the completed store. */
  get newest(): StandbyTakeHead {
    assert(this.head !== undefined, "an answer begins with its head");
    return this.head;
  }

  /** Yields the log entries that arrived meanwhile, from the position of the store on. */
  async *later(): AsyncGenerator<FollowedBatch> {
    for await (const part of this.log?.parts() ?? []) {
      const { entries, revision } = StandbyFollowResponse.decode(part);
      yield { entries, revision: Number(revision), awaitedRevision: 0 };
    }
  }

  endProgress(): void {
    this.deps.progress.takenBytes = 0;
    this.deps.progress.wholeBytes = 0;
  }

  async close(): Promise<void> {
    await this.stopLog();
    await this.log?.[Symbol.asyncDispose]();
    this.endProgress();
  }

  private async copyOld(store: RevisionStore, last: Revision): Promise<void> {
    const old = await this.deps.openOld();
    try {
      for await (const slice of old.revisions()) {
        if (slice.mainAt(0) > last) break;
        const records = slice.records().filter(({ main }) => main <= last);
        for (const { main, sub, tombstone, keyValue } of records)
          store.append(main, sub, tombstone, keyValue);
        await this.flushIfFull(store);
      }
      this.revision = last;
    } finally {
      await old.close();
    }
  }

  private async begin(head: StandbyTakeHead, signal: AbortSignal): Promise<void> {
    this.head = head;
    this.deps.progress.wholeBytes = Number(head.wholeBytes);
    await this.stopLog();
    await this.log?.[Symbol.asyncDispose]();
    this.log = await this.deps.openLog();
    const ended = new AbortController();
    const keeping = this.keepLog(this.log, head, AbortSignal.any([signal, ended.signal]));
    this.stopLog = () => {
      ended.abort();
      return keeping;
    };
  }

  /** Saves the primary's log during the resync. Never rejects: without this log, the standby looks for its position in the primary's. */
  private async keepLog(log: KeptLog, head: StandbyTakeHead, signal: AbortSignal): Promise<void> {
    const { source, endpoints } = this.deps;
    const history = head.histories.at(-1)!.id;
    const logPosition = { index: Number(head.index), term: Number(head.term), timeMs: Number(head.timeMs) };
    try {
      for await (const { entries, revision } of source.follow(
        { ...logPosition, history, endpoints },
        signal,
      )) {
        const fields = { entries: [...entries], revision: BigInt(revision) };
        const part = StandbyFollowResponse.encode(newMessage(StandbyFollowResponse, fields)).finish();
        await log.append([part]);
      }
    } catch {}
  }

  private async *takeRest(signal: AbortSignal): AsyncGenerator<StandbyTakeResponse> {
    const own = { history: this.newest.histories.at(-1)!.id, revision: this.revision };
    const { source, endpoints } = this.deps;
    for await (const answer of source.take({ ...own, endpoints }, signal)) {
      if (answer.head !== undefined) {
        if (Number(answer.head.fromRevision) !== this.revision) throw new StoreChanged();
        await this.begin(answer.head, signal);
      } else yield answer;
    }
  }

  /** Returns false if the link failed, after a pause. */
  private async takeAll(store: RevisionStore, answers: AsyncIterable<StandbyTakeResponse>): Promise<boolean> {
    try {
      if (await this.takeSome(store, answers)) return true;
      await this.deps.pauseAfter(new Error("the primary has ended its answer too early"));
    } catch (error) {
      if (!(error instanceof QuorateClientError)) throw error;
      await this.deps.pauseAfter(error);
    }
    return false;
  }

  /** Returns false if the answers ended too early. */
  private async takeSome(
    store: RevisionStore,
    answers: AsyncIterable<StandbyTakeResponse>,
  ): Promise<boolean> {
    this.pending = [];
    for (const key of this.recordKeys) store.setState(key, undefined);
    this.recordKeys = new Set();
    for await (const { records, revisions, isLast } of answers) {
      this.deps.noteArrival();
      for (const { key, value } of records) {
        store.setState(key, value);
        this.recordKeys.add(key);
        this.deps.progress.takenBytes += value.length;
      }
      await this.add(store, revisions);
      if (!isLast) continue;
      this.append(store, this.pending);
      return true;
    }
    return false;
  }

  /** Whole revisions go into the store, so that another attempt can continue after them. */
  private async add(store: RevisionStore, revisions: readonly StoreRevision[]): Promise<void> {
    if (revisions.length === 0) return;
    const all = [...this.pending, ...revisions];
    const newest = all.at(-1)!.main;
    const end = all.findIndex(({ main }) => main === newest);
    this.pending = all.slice(end);
    this.append(store, all.slice(0, end));
    await this.flushIfFull(store);
  }

  private async flushIfFull(store: RevisionStore): Promise<void> {
    if (store.pendingBytes < limits.flushBytes) return;
    store.seal(begin);
    await store.flush();
  }

  private append(store: RevisionStore, revisions: readonly StoreRevision[]): void {
    for (const { main, sub, tombstone, keyValue } of revisions) {
      store.append(Number(main), sub, tombstone, keyValue);
      this.deps.progress.takenBytes += keyValue.length;
      this.revision = Number(main);
    }
  }
}

/** The primary has compacted what this store still needs. */
class StoreChanged extends Error {
  override readonly name = "StoreChanged";
  constructor() {
    super("the primary has compacted a part of its store that was still on its way");
  }
}
