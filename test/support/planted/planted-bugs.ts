/**
 * Planted bugs. They prove that the simulator would find such bugs in the real code. Each one patches the objects of one
 * process. Nothing in src refers to them.
 */

import type { ApplierDeps } from "../../../src/core/apply/applier.js";
import type { MemberCore } from "../../../src/core/member/core.js";
import type { Effects } from "../../../src/core/member/events.js";
import { encodeNumber, revisionKey } from "../../../src/core/member/replicated-state.js";
import type { KeyIndex } from "../../../src/core/mvcc/key-index/key-index.js";
import type { RangeRevisions } from "../../../src/core/mvcc/range/range-cursor.js";
import type { RangeRequest } from "../../../src/core/mvcc/requests.js";
import type { MvccStore } from "../../../src/core/mvcc/store.js";
import type { WatchSource } from "../../../src/core/mvcc/watch/history-slice.js";
import type { Watch } from "../../../src/core/mvcc/watch/watch.js";
import type { RevisionStore } from "../../../src/core/ports/revision-store.js";
import type { BlockAppend } from "../../../src/storage/leveldb/blocks/block-disk.js";
import type { DurableContent } from "../../../src/storage/leveldb/durable-content.js";
import type { PendingUnits } from "../../../src/storage/leveldb/pending/pending-units.js";
import type { ValueMemory } from "../../../src/storage/leveldb/pending/revision-columns.js";
import { availabilitySabotages, plantedAvailabilityBugs } from "./availability-bugs.js";
import { commitSabotages, plantedCommitBugs } from "./commit-bugs.js";
import { leaseSabotages, plantedLeaseBugs } from "./lease-bugs.js";
import { membershipSabotages, plantedMembershipBugs } from "./membership-bugs.js";
import { replaceMembers } from "./replace-method.js";
import type { Sabotage } from "./sabotage.js";
import { plantedWatermarkBugs, watermarkSabotages } from "./watermark-bugs.js";

export const plantedBugs = [
  "skip-fsync",
  "reuse-read-context",
  "acknowledge-append-early",
  "ask-for-votes-early",
  "forget-vote",
  "commit-older-term",
  "revision-goes-down",
  "apply-twice",
  "snapshot-ahead-of-data",
  "block-named-before-it-is-durable",
  "block-file-removed-early",
  "tombstone-dropped-before-put",
  "apply-before-committed-elsewhere",
  "half-applied-entry-seen",
  "proposed-again-too-early",
  "serve-unconfirmed-read",
  "decide-alone-among-others",
  "progress-overtakes-events",
  "event-lost-at-seam",
  "watch-not-told-of-snapshot",
  "watch-not-held-until-review",
  "previous-pair-of-wrong-revision",
  "compacted-watch-goes-on",
  "promoted-too-early",
  "removed-member-votes",
  "two-changes-at-once",
  "value-changed-on-one-disk",
  "memory-used-again-too-early",
  "permission-not-checked-when-applied",
  "gate-open-at-start",
  ...plantedLeaseBugs,
  ...plantedMembershipBugs,
  ...plantedCommitBugs,
  ...plantedAvailabilityBugs,
  ...plantedWatermarkBugs,
] as const;

export type PlantedBug = (typeof plantedBugs)[number];

const noBug: Sabotage = {
  openedStore: (store) => store,
  recovered: (recovered) => recovered,
  core: () => {},
  log: (log) => log,
  hub: () => {},
  decisions: () => {},
  parts: () => {},
  routing: () => {},
};

export function sabotageOf(bug: PlantedBug | undefined): Sabotage {
  switch (bug) {
    case undefined:
      return noBug;
    default:
      return { ...noBug, ...sabotages[bug] };
  }
}

/** Gives planted bugs access to private members. */
function inside<Shape>(object: unknown): Shape {
  return object as Shape;
}

const sabotages: Readonly<Record<PlantedBug, Partial<Sabotage>>> = {
  /** Writes count as durable without a sync (--unsafe-no-fsync). */
  "skip-fsync": {
    log: (log) => {
      const append = log.append.bind(log);
      log.append = (appends) => append(appends, { mustSync: false });
      return log;
    },
  },

  /** All linearizable reads of one process use the same context (etcd-io/etcd #20418). */
  "reuse-read-context": {
    core: (core) => {
      const { reads } = inside<{ reads: { freshContext(): Uint8Array } }>(core);
      const first = reads.freshContext();
      reads.freshContext = () => first;
    },
  },

  /** A follower acknowledges entries before they are durable. */
  "acknowledge-append-early": {
    core: (core) =>
      afterTurn(core, (effects) => {
        effects.appends.forEach((append, at) => {
          const early = append.responses.filter(({ type, to, from }) => type === "MsgAppResp" && to !== from);
          effects.messages.push(...early);
          const responses = append.responses.filter((response) => !early.includes(response));
          effects.appends[at] = { ...append, responses };
        });
      }),
  },

  /** A candidate asks for votes before its own term and vote are durable. */
  "ask-for-votes-early": {
    core: (core) =>
      afterTurn(core, (effects) => {
        effects.appends.forEach((append, at) => {
          effects.messages.push(...append.responses.filter(({ type }) => type === "MsgVote"));
          effects.appends[at] = {
            ...append,
            responses: append.responses.filter(({ type }) => type !== "MsgVote"),
          };
        });
      }),
  },

  /** A member forgets its vote when it restarts. */
  "forget-vote": {
    recovered: (recovered) => ({ ...recovered, hardState: { ...recovered.hardState, vote: 0n } }),
  },

  /** A leader commits entries of earlier terms as soon as a quorum has them (Raft thesis, figure 3.7). */
  "commit-older-term": {
    core: (core) => {
      const { log } = core.raft.state;
      const tryCommit = log.tryCommit.bind(log);
      log.tryCommit = (id, mayCommit) =>
        tryCommit({ index: id.index, term: log.term(id.index) ?? id.term }, mayCommit);
    },
  },

  /**
   * A compaction drops the tombstone at its own revision, and a start uses the newest stored revision as the revision of
   * the store. If this was the dropped tombstone, the revision goes down (etcd-io/etcd #17780).
   */
  "revision-goes-down": {
    core: (core) => {
      const { mvcc } = core.state;
      const isAlive = mvcc.isAlive.bind(mvcc);
      mvcc.isAlive = (record, upTo) => isAlive(record, upTo) && !(record.tombstone && record.main <= upTo);
    },
    openedStore: (store) => {
      const getState = store.getState.bind(store);
      const newest = inside<{ newest?: { main: number } }>(store).newest?.main ?? 1;
      let isStart = true;
      store.getState = (key) => {
        if (key !== revisionKey || !isStart) return getState(key);
        isStart = false;
        return encodeNumber(newest);
      };
      return store;
    },
  },

  /** The applied index is stored later than its data. After a crash the data may be there without the index. */
  "apply-twice": {
    openedStore: (store) => {
      const { index, term } = store.durableApplied;
      if (index < 5) return store;
      Object.defineProperty(store, "durableApplied", { get: firstLower(store, { index: index - 1, term }) });
      return store;
    },
  },

  /** The index of a snapshot is newer than the data in it. */
  "snapshot-ahead-of-data": {
    openedStore: (store) => {
      const openSnapshot = store.openSnapshot.bind(store);
      store.openSnapshot = async () => {
        const snapshot = await openSnapshot();
        const lying = inside<{ mark: { applied: { index: number; term: number } } }>(snapshot);
        const { index, term } = lying.mark.applied;
        lying.mark = { ...lying.mark, applied: { index: index + 1, term } };
        return snapshot;
      };
      return store;
    },
  },

  /** The store names a large block before the block is on stable storage. */
  "block-named-before-it-is-durable": {
    openedStore: (store) => {
      const { blockDisk } = contentOf(store).ordered;
      replaceMembers(blockDisk, {
        append: async (writes: readonly BlockAppend[]) => blockDisk.write(writes),
      });
      return store;
    },
  },

  /** A file of large blocks is removed with the first of its blocks, although it holds others. */
  "block-file-removed-early": {
    openedStore: (store) => {
      const { files, ordered } = contentOf(store);
      const release = files.release.bind(files);
      files.release = async (blocks) => {
        await release(blocks);
        for (const [{ file }] of blocks) await ordered.blockDisk.remove(file);
      };
      return store;
    },
  },

  /** A dead tombstone leaves the disk while an older dead put of its key stays. After a start or a snapshot, the key is back. */
  "tombstone-dropped-before-put": {
    openedStore: (store) => {
      const { index } = inside<{ content: DurableContent }>(store).content.blocks;
      const mark = index.mark.bind(index);
      index.mark = (block, dead) => mark(block, dead && { ...dead, pinsFrom: Number.POSITIVE_INFINITY });
      return store;
    },
  },

  /** A follower applies entries before they are committed. */
  "apply-before-committed-elsewhere": {
    core: (core) => {
      const { log } = core.raft.state;
      const commitTo = log.commitTo.bind(log);
      log.commitTo = (index) =>
        commitTo(Math.max(index, core.raft.state.role === "leader" ? index : log.lastIndex()));
    },
  },

  /** Reads see what an entry has changed so far, while it is applied in steps. */
  "half-applied-entry-seen": {
    core: (core) => {
      const { mvcc } = core.state;
      const reads = inside<{ revisionsOf(request: RangeRequest): RangeRevisions }>(mvcc);
      const { leased } = inside<{ leased: { isHidden: boolean } }>(mvcc);
      const revisionsOf = reads.revisionsOf.bind(mvcc);
      reads.revisionsOf = (request) => {
        const { atMain, current } = revisionsOf(request);
        return { atMain: leased.isHidden && atMain === current ? current + 1 : atMain, current };
      };
    },
  },

  /** A member proposes a write again when it sees a new leader, although that may have the write in its log. */
  "proposed-again-too-early": {
    core: (core) =>
      afterTurn(core, (effects) => {
        if (effects.leaderChanged) effects.termBegun = core.raft.state.term;
      }),
  },

  /** A leader answers reads without checking that it is still the leader. */
  "serve-unconfirmed-read": {
    core: (core) => {
      const { raft } = core;
      const readIndex = raft.readIndex.bind(raft);
      raft.readIndex = (context) => {
        const { state } = raft;
        const isSettled = state.role === "leader" && core.appliedTermAt(core.applied) === state.term;
        if (!isSettled) readIndex(context);
        else state.outbox.readStates.push({ index: state.log.committed, context });
      };
    },
  },

  /** Every leader acts as if it were the only voter. */
  "decide-alone-among-others": {
    core: ({ raft }) =>
      replaceMembers(raft.state.tracker, {
        get isSingleton() {
          return raft.state.role === "leader";
        },
      }),
  },

  /** A progress notification is sent while some watches of the stream are still catching up. */
  "progress-overtakes-events": {
    hub: (hub) => {
      const open = hub.open.bind(hub);
      hub.open = (outlet) => {
        const stream = open(outlet);
        const tryProgress = stream.tryProgress.bind(stream);
        stream.tryProgress = () => {
          const { lagging } = stream;
          stream.lagging = 0;
          const isAnswered = tryProgress();
          stream.lagging = lagging;
          return isAnswered;
        };
        return replaceMembers(stream, { isUpToDate: ({ state }: Watch) => state !== "ended" });
      };
    },
  },

  /** A watch becomes live one revision too early, so it misses the changes committed during its last slice. */
  "event-lost-at-seam": {
    hub: (hub) => {
      const { behind } = inside<{ behind: CatchUpInside }>(hub);
      const step = behind.step.bind(behind);
      behind.step = (source) => {
        step(source);
        for (const watch of behind.watches) {
          if (watch.next === source.store.revision) behind.host.promote(watch);
        }
      };
    },
  },

  /** When a snapshot replaces the store, live watches stay live and miss the changes in the snapshot. */
  "watch-not-told-of-snapshot": {
    hub: (hub) => {
      replaceMembers(hub, { adopt: (store: MvccStore) => void replaceMembers(hub, { store }) });
    },
  },

  /** A watch gets events until the review of the open calls has reached it. */
  "watch-not-held-until-review": {
    hub: (hub) => {
      const open = hub.open.bind(hub);
      hub.open = (outlet) => open(replaceMembers(outlet, { isHeld: false }));
    },
  },

  /** prev_kv is one version too old. */
  "previous-pair-of-wrong-revision": {
    hub: (hub) => {
      const { deps } = inside<{ deps: { source: () => WatchSource } }>(hub);
      const { source } = deps;
      const stores = new Map<MvccStore, MvccStore>();
      deps.source = () => {
        const { store, ...rest } = source();
        const { index } = store;
        const get: KeyIndex["get"] = (key, main) => {
          const right = index.get(key, main);
          return (right && index.get(key, right.main - 1)) ?? right;
        };
        const wrongIndex = Object.assign(Object.create(index), { get });
        const wrong = stores.get(store) ?? Object.create(store, { index: { value: wrongIndex } });
        stores.set(store, wrong);
        return { ...rest, store: wrong };
      };
    },
  },

  /** A watch that needs compacted revisions gets only the remaining ones, without an error (etcd-io/etcd #19179). */
  "compacted-watch-goes-on": {
    hub: (hub) => {
      const { behind } = inside<{ behind: CatchUpInside }>(hub);
      replaceMembers(behind, {
        endCompacted(store: MvccStore) {
          for (const watch of behind.watches) watch.next = store.watchableFrom(watch.next);
        },
      });
    },
  },

  /** The leader gives a learner its vote as soon as an operator asks for it. */
  "promoted-too-early": {
    decisions: (decisions) => {
      replaceMembers(decisions, { checkSynced() {} });
    },
  },

  /** A change that names a removed member makes it a voter again (etcd-io/etcd #12227). */
  "removed-member-votes": {
    core: (core) => {
      core.state.membership.isRemoved = () => false;
    },
  },

  /** A leader does not wait for the end of a change of the members before it makes the next. */
  "two-changes-at-once": {
    core: (core) =>
      replaceMembers(core.raft.state.leadership, {
        get pendingConfIndex() {
          return 0;
        },
        set pendingConfIndex(_) {},
      }),
    decisions: (decisions) =>
      replaceMembers(inside<{ decisions: object }>(decisions).decisions, {
        run: (act: () => unknown) => act(),
      }),
  },

  /** The store of one member has other values on disk than in its cache, with valid checksums. */
  "value-changed-on-one-disk": {
    core: (core) => {
      if (core.raft.state.id !== 1n) return;
      const store = inside<RevisionStore>(core.state.records);
      const heads = store.heads.bind(store);
      store.heads = async function* () {
        for await (const slice of heads()) {
          const changed = slice.records().map((record) => ({
            ...record,
            isHead: false,
            keyValue: record.keyValue.map((byte) => byte ^ 1),
          }));
          yield Object.create(slice, { records: { value: () => changed } });
        }
      };
    },
  },

  /** The memory of a put that was answered takes other bytes before the store has written it. */
  "memory-used-again-too-early": {
    openedStore: (store) => {
      const { pending } = inside<{ pending: PendingUnits }>(store);
      const columns = inside<{
        rows: { end(position: number): number };
        buffers: { first: number; memory: ValueMemory }[];
      }>(pending.revisions);
      const nextBatch = pending.nextBatch.bind(pending);
      pending.nextBatch = () => {
        const batch = nextBatch();
        const last = batch.recordCount - 1;
        const buffer = columns.buffers.findLast(({ first }) => first <= last);
        if (buffer !== undefined) buffer.memory.bytes[columns.rows.end(last) - 1]! ^= 1;
        return batch;
      };
      return store;
    },
  },

  /** The permissions of a write are checked where it arrives, but not when its entry is applied. */
  "permission-not-checked-when-applied": {
    core: (core) => {
      const applier = inside<{ deps: ApplierDeps }>(core.state.applier);
      const { access } = applier.deps;
      const unchecked = { checkPut() {}, checkDeleteRange() {}, checkTxn() {} };
      applier.deps = { ...applier.deps, access: Object.assign(Object.create(access), unchecked) };
    },
  },

  /** A member that has just started checks its callers by whatever state it has. */
  "gate-open-at-start": {
    parts: ({ gate }) => {
      gate.admits = () => true;
    },
  },

  ...leaseSabotages,
  ...membershipSabotages,
  ...commitSabotages,
  ...availabilitySabotages,
  ...watermarkSabotages,
};

/** The members of the catch-up part of the hub that planted bugs use. */
interface CatchUpInside {
  readonly watches: ReadonlySet<Watch>;
  readonly host: { promote(watch: Watch): void };
  step(source: { readonly store: { readonly revision: number } }): void;
}

interface ContentInside {
  readonly ordered: {
    readonly blockDisk: {
      write(writes: readonly BlockAppend[]): void;
      remove(file: number): Promise<void>;
    };
  };
  readonly files: {
    release(blocks: readonly (readonly [{ readonly file: number }, number])[]): Promise<void>;
  };
}

function contentOf(store: RevisionStore): ContentInside {
  return inside<{ content: ContentInside }>(store).content;
}

function afterTurn(core: MemberCore, change: (effects: Effects) => void): void {
  const turn = core.turn.bind(core);
  core.turn = () => {
    const effects = turn();
    change(effects);
    return effects;
  };
}

/** A getter that returns `lower` until the applied index of the store has increased. */
function firstLower(store: RevisionStore, lower: { index: number; term: number }): () => typeof lower {
  const { content } = inside<{ content: { mark: { applied: typeof lower } } }>(store);
  const started = content.mark.applied.index;
  return () => (content.mark.applied.index > started ? content.mark.applied : lower);
}
