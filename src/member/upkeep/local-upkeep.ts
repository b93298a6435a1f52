/** What operators ask one member about itself. */

import type { Revision } from "../../base/brand.js";
import type { KeySpan } from "../../base/collections/key-interval.js";
import type { AlarmRecord } from "../../core/apply/alarms.js";
import type { HashResult } from "../../core/mvcc/compaction-hash.js";
import type { StoreView } from "../../core/ports/revision-store.js";
import type { DataKind } from "../../memory/port.js";
import type { HashScope, PartContext } from "../context.js";
import type { Asker, DeleteSpace, MemberStatus, Upkeep } from "../contract.js";
import type { StalledWrites } from "../health/stalled-writes.js";
import type { MemberParts } from "../member.js";
import type { Settings } from "../settings.js";

interface UpkeepDeps
  extends PartContext<"core" | "clock" | "headroom" | "memoryShortage" | "hashed">,
    Pick<
      MemberParts,
      "keeper" | "cluster" | "compactor" | "space" | "intake" | "hashes" | "requests" | "backups"
    > {
  readonly stall: StalledWrites;
}

export class LocalUpkeep implements Upkeep {
  private defragmenting: Promise<void> | undefined;

  constructor(
    private readonly options: Settings<"memberId" | "quotaBytes">,
    private readonly deps: UpkeepDeps,
  ) {}

  status(): MemberStatus {
    const { core, keeper, cluster, backups, intake } = this.deps;
    const { memberId, quotaBytes } = this.options;
    const raft = core.raft.state;
    const { membership, mvcc } = core.state;
    return {
      memberId,
      leader: raft.leader,
      term: raft.term,
      committedIndex: raft.log.committed,
      appliedIndex: core.applied,
      revision: mvcc.revision,
      isLearner: cluster.isLearner,
      storeBytes: keeper.store.sizeBytes + keeper.incomingBytes,
      storeBytesInUse: keeper.store.sizeInUseBytes,
      quotaBytes,
      clusterVersion: membership.clusterVersion,
      downgradeTarget: membership.downgradeTarget,
      backup: backups.status(),
      apart: keeper.apart,
      isInstalling: keeper.busy,
      diskProblem: intake.problem,
      stall: this.deps.stall.reason,
    };
  }

  alarms(): readonly AlarmRecord[] {
    return this.deps.core.state.alarms.list();
  }

  shortage(bytes: number): string | undefined {
    const { index, revision, compactedRevision } = this.deps.core.state.mvcc;
    // Only a compaction above their revision frees deleted keys. With nothing left to delete, that revision needs one put.
    const needsRevision = compactedRevision === revision && index.hasOnlyTombstones;
    return (needsRevision ? undefined : this.memoryShortage("keys")) ?? this.deps.space.shortage(bytes);
  }

  memoryShortage(kind: DataKind): string | undefined {
    return this.deps.memoryShortage(kind);
  }

  diskShortage(bytes: number): string | undefined {
    const { space } = this.deps;
    if (space.admit(bytes)) return undefined;
    return space.shortage(bytes) ?? "the writes under way may need all free disk space";
  }

  onDiskShortage(listener: () => void): () => void {
    return this.deps.headroom.onShortage(listener);
  }

  spaceForDelete(spans: readonly KeySpan[]): DeleteSpace {
    return this.deps.keeper.spaceForDelete(spans);
  }

  compactionFinished(): Promise<void> {
    return this.deps.compactor.finished();
  }

  /** Calls at the same time share one defragmentation. */
  defragment(): Promise<void> {
    this.defragmenting ??= this.defragmentNow().finally(() => {
      this.defragmenting = undefined;
    });
    return this.defragmenting;
  }

  hashKv(revision: Revision, asker?: Asker): Promise<HashResult> {
    return this.timed("keys", () => this.deps.hashes.keysAt(revision, asker));
  }

  hash(asker?: Asker): Promise<number> {
    return this.timed("store", () => this.deps.hashes.store(asker));
  }

  private async defragmentNow(): Promise<void> {
    const { keeper, compactor } = this.deps;
    await compactor.finished();
    // As in etcd, a member that is receiving another store defragments that one.
    await keeper.installed();
    await keeper.store.defragment();
  }

  private async timed<Result>(what: HashScope, hash: () => Promise<Result>): Promise<Result> {
    const { clock, hashed, keeper, requests } = this.deps;
    await requests.applyAnnounced();
    await keeper.installed();
    const startedMs = clock.monotonicMs();
    const result = await hash();
    hashed(what, clock.monotonicMs() - startedMs);
    return result;
  }

  async openStore(): Promise<StoreView> {
    await this.deps.requests.applyAnnounced();
    return this.deps.keeper.openView();
  }
}
