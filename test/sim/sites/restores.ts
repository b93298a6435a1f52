/** Restores snapshots and backup directories with the code of `snapshot restore`, and checks that the result is a state that a cluster had. */
import { finish } from "../../../src/base/async/steps.js";
import { QuorateClientError } from "../../../src/client/errors.js";
import type { ReplicatedState } from "../../../src/core/member/replicated-state.js";
import type { SnapshotRecord } from "../../../src/core/ports/durable-log.js";
import type { RevisionStore } from "../../../src/core/ports/revision-store.js";
import { positionOf } from "../../../src/core/timelines/timelines.js";
import type { RestoreTarget } from "../../../src/extensions/backups/candidates.js";
import { findState } from "../../../src/extensions/backups/find-state.js";
import { replayLog } from "../../../src/extensions/backups/replay-log.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import type { FileBytes } from "../../../src/storage/etcd/bbolt/reader.js";
import { importSnapshot } from "../../../src/storage/etcd/import-snapshot.js";
import { restoreStore } from "../../../src/storage/etcd/restore-store.js";
import { SnapshotError } from "../../../src/storage/etcd/snapshot-error.js";
import { Dice } from "../../support/dice.js";
import { stateOf } from "../../support/fakes/archived-member.js";
import { MemoryOrderedStore } from "../../support/fakes/memory-ordered-store.js";
import { simulatedArchive, simulatedBackupDisk } from "./backup-disk.js";
import type { ProgramDeps } from "./clients.js";
import { startMs } from "./cluster.js";
import type { SiteName } from "./link.js";
import { markPrefix } from "./origins.js";
import { openStore, saveSnapshot } from "./restored-cluster.js";
import { siteNames } from "./world.js";

const snapshotEveryUs = 2_000_000;
const timeoutMs = 2_000;
/** Another member takes over the backups within 20 s. */
const archivedWithinMs = 25_000;
const earlierStates = 2;

export class Restores {
  private readonly dice: Dice;
  private stopped = false;

  constructor(private readonly deps: ProgramDeps) {
    this.dice = Dice.of(deps.options.seed, "restores");
  }

  stop(): void {
    this.stopped = true;
  }

  /** Saves snapshots of any member at any moment. */
  async run(): Promise<void> {
    while (!this.stopped && this.deps.options.faults.includes("snapshots")) {
      await this.deps.world.pause(this.dice.exponential(snapshotEveryUs));
      await this.checkSnapshot(this.dice.pick(siteNames));
    }
  }

  async checkSnapshot(site: SiteName): Promise<void> {
    const { world, findings } = this.deps;
    const url = this.dice.pick(world.clusters[site].urls);
    const client = world.client(site, [url]);
    const { standby } = client;
    try {
      const before = await standby.status({ timeoutMs });
      const file = await saveSnapshot(client);
      const after = await standby.status({ timeoutMs });
      const revision = revisionForEtcd(file);
      // A standby may change its store, and a member that restarts may apply entries again.
      const lowest = Math.min(Number(before.header!.revision), Number(after.header!.revision));
      if (before.role === "active" && after.role === "active" && revision < lowest)
        findings.add("snapshot", `${url} is at revision ${lowest}, and its snapshot at ${revision}`);
      const problem = this.wrongWrite(await this.restore(file, async () => {}));
      if (problem !== undefined) findings.add("snapshot", `a snapshot of ${url} ${problem}`);
    } catch (error) {
      if (!(error instanceof QuorateClientError)) throw error;
    }
  }

  /** Call it when the writes have ended, and `primary` has a leader. */
  async checkBackups(primary: SiteName): Promise<void> {
    const { world, chronicle } = this.deps;
    await this.checkNewest(primary);
    for (const site of siteNames) {
      await this.restoreDirectory(site, { kind: "newest" });
      for (let count = 0; count < earlierStates && chronicle.all.length > 0; count++) {
        await this.restoreDirectory(site, {
          kind: "revision",
          revision: this.dice.pick(chronicle.all).revision,
        });
        await this.restoreDirectory(site, { kind: "time", timeMs: this.dice.between(startMs, world.nowMs) });
      }
    }
  }

  /** The primary's backups have everything, or a member says why not. */
  private async checkNewest(primary: SiteName): Promise<void> {
    const { world, findings } = this.deps;
    const untilMs = world.nowMs + archivedWithinMs;
    for (; ; await world.pause(5_000_000)) {
      const members = world.clusters[primary].running.map(({ running }) => running!);
      if (members.some(({ backups }) => backups.status()?.problem !== undefined)) return;
      const restored = await this.restoreDirectory(primary, { kind: "newest" });
      const found = typeof restored === "string" ? restored : summaryOf(restored);
      const wanted = summaryOf(members[0]!.core.state);
      if (found === wanted) return;
      if (world.nowMs < untilMs) continue;
      findings.add("backup", `${primary} has ${wanted}, and its backups restore: ${found}`);
      return;
    }
  }

  /** Returns the reason if the restore is refused. */
  private async restoreDirectory(site: SiteName, until: RestoreTarget): Promise<ReplicatedState | string> {
    const { world, findings } = this.deps;
    const cluster = world.clusters[site];
    // A copy, because the cluster removes old backups meanwhile.
    const disk = simulatedBackupDisk(new Map(cluster.backupFiles), async () => {});
    try {
      // A cluster that has replaced another has its own seed.
      const archive = simulatedArchive(disk, cluster.options.seed);
      const found = await findState(archive, until, world.nowMs);
      const state = await this.restore(disk.openSnapshot(found.snapshot), (store, snapshotRecord) =>
        replayLog(store, found.batches(archive), { until, snapshotRecord, checksHashes: true }, nodeClock),
      );
      const { revision } = state.mvcc;
      const isOther = until.kind === "revision" && revision !== until.revision;
      const problem = isOther ? `is at revision ${revision}` : this.wrongWrite(state);
      if (problem !== undefined)
        findings.add("backup", `the restore of ${site} to ${JSON.stringify(until)} ${problem}`);
      return state;
    } catch (error) {
      if (!(error instanceof SnapshotError)) throw error;
      world.trace.event(`the restore of ${site} to ${JSON.stringify(until)} is refused: ${error.message}`);
      return error.message;
    }
  }

  private async restore(
    file: FileBytes,
    addLater: (store: RevisionStore, snapshotRecord: SnapshotRecord) => Promise<unknown>,
  ): Promise<ReplicatedState> {
    const { world } = this.deps;
    const ordered = new MemoryOrderedStore();
    const store = await openStore(world, ordered);
    const member = { id: 1n, name: "restored", peerUrls: [], clientUrls: [], isLearner: false };
    await addLater(store, await restoreStore(file, store, [member]));
    return stateOf(await openStore(world, ordered.afterPowerCut()));
  }

  /** Names an acknowledged write that the state has although its timeline does not, or the other way round. */
  private wrongWrite({ mvcc, standby }: ReplicatedState): string | undefined {
    const { chronicle, world } = this.deps;
    // Its full resync is incomplete.
    if (standby.isPartial) return undefined;
    const timelines = standby.timelines.length > 0 ? standby.timelines : world.origins.first;
    const expected = new Set(chronicle.expected(timelines, mvcc.revision));
    const { timeline } = positionOf({ timelines, revision: mvcc.revision });
    for (const write of chronicle.all) {
      const found = mvcc.index.get(`${markPrefix}${write.tag}`, mvcc.revision)?.main;
      if (found === (expected.has(write) ? write.revision : undefined)) continue;
      const has = found === undefined ? "lacks it" : `has it at ${found}`;
      return `is at revision ${mvcc.revision} of timeline ${timeline}; ${write.tag} has revision ${write.revision}, and it ${has}`;
    }
    return undefined;
  }
}

/** etcd knows no timelines: it takes the revision from the records. */
function revisionForEtcd(file: FileBytes): number {
  const nowhere = { append: () => {}, setState: () => {} };
  return finish(importSnapshot(file, nowhere, { keepsEmptyRecords: true, importOther: () => {} })).revision;
}

function summaryOf({ mvcc, auth }: ReplicatedState): string {
  return `${mvcc.keyCount} keys at revision ${mvcc.revision}, and users at revision ${auth.revision}`;
}
