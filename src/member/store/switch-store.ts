/**
 * Another store replaces the one in use: that of the cluster which a standby follows from now on (core/timelines/state.ts).
 *
 * 1. The leader makes the new store beside the old one, and sends it to the others (`offer`). All serve the old one meanwhile.
 * 2. When a majority has it, one entry of the log switches all members. A member that lacks the store then asks the others for it.
 *
 * Writes that only the old store has are saved in a file before. The members of the cluster stay, and what belongs to its log. A crash
 * leaves the old store or the new one, and the entry is then applied again.
 */
import type { MemberId } from "../../base/brand.js";
import { utf8Bytes } from "../../base/bytes.js";
import { StoreError } from "../../base/etcd/errors.js";
import {
  finishedCompactionKey,
  revisionKey,
  scheduledCompactionKey,
} from "../../core/member/replicated-state.js";
import type { RevisionStore, StoreSnapshot } from "../../core/ports/revision-store.js";
import type { ReceivedSnapshot } from "../../core/ports/snapshot-store.js";
import type { Replacement } from "../../core/timelines/contract.js";
import { replicatedPrefixes } from "../../core/timelines/incremental-resync.js";
import { replicationKey, type SavedWrites } from "../../core/timelines/record.js";
import { commonPosition, positionOf, writesAfter } from "../../core/timelines/timelines.js";
import { askOthers } from "../cluster/ask-others.js";
import type { PartContext } from "../context.js";
import type { Stores } from "../contract.js";
import { News } from "../news.js";
import { type Settings, scaledWaitMs, type Timers } from "../settings.js";
import { pause } from "../timers/pause.js";
import { type RepeatedTask, repeat } from "../timers/repeat.js";
import { DivergedWrites } from "./diverged-writes.js";
import type { StoreKeeper } from "./store-keeper.js";

const caller = "member/switch-store";
/** The others know the store by this name while an empty one replaces it. It is never sent. */
const emptyId = "empty";
/** A member that lacks the store asks the others this often. */
const askMs = 1_000;
const tidyIntervalMs = 10_000;
/** The timeout of the RPC. The store itself may take long. */
const answerMsMax = 2_000;

/** Records that say what the keys are, and not who the members are. */
const ofKeys: ReadonlySet<string> = new Set([
  revisionKey,
  scheduledCompactionKey,
  finishedCompactionKey,
  replicationKey,
]);

export class StoreSwitch implements Stores {
  private isBusy = false;
  private isClosed = false;
  /** The last switch of which nobody needs the next store any more. */
  private tidied = "";
  /** Runs only while there is something to tidy. */
  private tidying: RepeatedTask | undefined;

  constructor(
    private readonly options: Settings<"memberId"> & Timers,
    private readonly deps: PartContext<
      "core" | "driver" | "peers" | "nextStores" | "saveWrites" | "clock" | "logger" | "fail"
    > & { readonly keeper: StoreKeeper },
  ) {
    deps.driver.on("behind", News.State, ({ replacement }) => {
      if (replacement !== undefined) this.switchTo(replacement);
      if (deps.core.state.replication.switchedTo === this.tidied || this.isClosed) return;
      // A later member could not apply the switch, because its next store is removed.
      deps.core.logCompaction.requireSnapshot();
      this.tidying ??= repeat(tidyIntervalMs, () => this.tidy(), deps);
    });
  }

  make(id: string, fill: (store: RevisionStore) => Promise<void>): Promise<void> {
    return this.deps.nextStores.make(id, fill);
  }

  /**
   * Sends the next store `id` to the other members, and resolves when a majority has it on its disks. Errors: Unavailable if it cannot get
   * there now.
   */
  async offer(id: string): Promise<void> {
    const { memberId } = this.options;
    const { membership } = this.deps.core.state;
    const voters = membership.members().filter(({ isLearner }) => !isLearner);
    const others = membership.members().filter((member) => member.id !== memberId);
    const have = new Set<MemberId>([memberId]);
    await Promise.all(
      others.map(async (member) => {
        if (await this.send(id, member.id)) have.add(member.id);
      }),
    );
    if (2 * voters.filter((member) => have.has(member.id)).length > voters.length) return;
    const text = "etcdserver: the new store did not reach a majority of the members";
    throw new StoreError({ code: "Other", status: "Unavailable", text });
  }

  private async send(id: string, to: MemberId): Promise<boolean> {
    const snapshot = await this.deps.nextStores.open(id);
    return snapshot !== undefined && this.streamSnapshot(id, snapshot, to);
  }

  /** Resolves with false if the snapshot did not arrive. */
  private streamSnapshot(id: string, snapshot: StoreSnapshot, to: MemberId): Promise<boolean> {
    const { peers, core } = this.deps;
    const metadata = { ...snapshot.applied, confState: core.state.confState };
    const announced = { data: utf8Bytes(id), metadata };
    const { memberId: from } = this.options;
    return peers.sendSnapshot(
      { type: "MsgSnap", to, from, term: core.raft.state.term, snapshot: announced },
      snapshot,
    );
  }

  /** Begins to send a next store to a member that asks for it. False if there is none. */
  async sendSoon(id: string, to: MemberId): Promise<boolean> {
    const snapshot = await this.deps.nextStores.open(id);
    if (snapshot !== undefined) void this.streamSnapshot(id, snapshot, to);
    return snapshot !== undefined;
  }

  /** Removes next stores once all members have switched. One that is away may need them when it comes back. */
  private async tidy(): Promise<void> {
    const { core, peers, nextStores } = this.deps;
    const { switchedTo, replacement } = core.state.replication;
    if (switchedTo === this.tidied || replacement !== undefined) return;
    const own = { memberId: this.options.memberId, members: core.state.membership.members(), peers };
    const answers = await askOthers("describe", undefined, scaledWaitMs(answerMsMax, this.options), own);
    if (answers.some(({ answer }) => answer === "silent" || answer.switchedTo !== switchedTo)) return;
    await nextStores.removeUpTo(switchedTo);
    this.tidied = switchedTo;
    this.tidying?.stop();
    this.tidying = undefined;
  }

  close(): void {
    this.isClosed = true;
    this.tidying?.stop();
  }

  private switchTo(replacement: Replacement): void {
    if (this.isBusy) return;
    this.isBusy = true;
    this.replace(replacement)
      .catch(this.deps.fail)
      .finally(() => {
        this.isBusy = false;
      });
  }

  private async replace(replacement: Replacement): Promise<void> {
    const { core, keeper, nextStores, logger } = this.deps;
    const { state } = core;
    await keeper.flushTo(state.sealedIndex);
    const id = replacement === "empty" ? emptyId : replacement.id;
    if (replacement === "empty") await nextStores.make(id, (store) => sealEmpty(store));
    let snapshot: ReceivedSnapshot | undefined;
    while (snapshot === undefined) {
      // A snapshot of the leader came first, and has the effect of this entry.
      if (core.state !== state || this.isClosed) return;
      snapshot = await nextStores.copy(id, async (store) => {
        if (core.state !== state) return;
        try {
          await this.adapt(store, replacement, await this.saveOwnWrites(replacement, store));
        } catch (error) {
          // A snapshot of the leader closes the old store, also while it is read. This copy is then discarded.
          if (!keeper.busy && core.state === state) throw error;
        }
      });
      if (snapshot === undefined) await this.askFor(id);
    }
    await keeper.installed();
    if (core.state !== state) return snapshot.discard();
    logger.info(caller, "switching to the resynced store", { id });
    await keeper.install(snapshot, (replaced) => core.replace(replaced));
    state.replication.replacement = undefined;
  }

  /** Gives the new store the records of this cluster, at its position in the log. */
  private async adapt(
    store: RevisionStore,
    replacement: Replacement,
    diverged: SavedWrites | undefined,
  ): Promise<void> {
    const { core, keeper } = this.deps;
    const old = keeper.store;
    for (const [key, value] of old.listState("")) if (!isOfKeys(key)) store.setState(key, value);
    store.setState(replicationKey, core.state.replication.recordAfter(replacement, diverged));
    store.seal(old.durableApplied);
    await store.flush();
  }

  /** Saves the diverged writes in a file. Undefined if `next` has all writes of the store in use. */
  private async saveOwnWrites(
    replacement: Replacement,
    next: RevisionStore,
  ): Promise<SavedWrites | undefined> {
    const { core, keeper, saveWrites, clock, logger } = this.deps;
    const { mvcc, replication } = core.state;
    const history = { timelines: replication.timelines, revision: mvcc.revision };
    const { timeline, revision: last } = positionOf(history);
    const others = replacement === "empty" ? [] : replacement.head.histories;
    const shared = commonPosition(history, others);
    const common = shared?.revision ?? 1;
    const { first, count: written } = writesAfter(common, history);
    if (written === 0) return undefined;
    const afterMs = Number(others.find(({ id }) => id === shared?.timeline)?.endedMs ?? 0n);
    const span = { common, last, afterMs, savedMs: clock.nowMs() };
    const diverged = new DivergedWrites(span, { mvcc, own: keeper.store, next });
    const file = await saveWrites(`${timeline || "own"}-${first}-${last}`, diverged.lines());
    const { count } = diverged;
    logger.warn(caller, "saved the writes that only this cluster has, because it follows another one", {
      file,
      count,
      "first-revision": first,
      "last-revision": last,
    });
    return { file, count: BigInt(count), firstRevision: BigInt(first), lastRevision: BigInt(last) };
  }

  private async askFor(id: string): Promise<void> {
    const { core, peers, clock } = this.deps;
    const { memberId } = this.options;
    for (const member of core.state.membership.members()) {
      if (member.id === memberId) continue;
      const isSent = await peers
        .ask(member.id, "nextStore", { id, member: memberId }, scaledWaitMs(answerMsMax, this.options))
        .catch(() => false);
      if (isSent) break;
    }
    await pause(clock, askMs);
  }
}

async function sealEmpty(store: RevisionStore): Promise<void> {
  store.seal({ index: 0, term: 0 });
  await store.flush();
}

function isOfKeys(key: string): boolean {
  return ofKeys.has(key) || replicatedPrefixes.some((prefix) => key.startsWith(prefix));
}
