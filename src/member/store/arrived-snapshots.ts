/** Snapshots that a leader has sent. Each waits here until raft has decided whether it needs it. */
import type { Index } from "../../base/brand.js";
import { utf8Text } from "../../base/bytes.js";
import type { Effects } from "../../core/member/events.js";
import type { ReceivedSnapshot } from "../../core/ports/snapshot-store.js";
import type { SnapshotMessage } from "../../core/raft/message.js";
import type { PartContext } from "../context.js";
import { News } from "../news.js";
import type { StoreKeeper } from "./store-keeper.js";

interface ArrivedSnapshot {
  readonly snapshot: ReceivedSnapshot;
  readonly settled: () => void;
  /** Raft has asked to install it. */
  isWanted: boolean;
}

export class ArrivedSnapshots {
  private readonly snapshots = new Map<Index, ArrivedSnapshot>();

  constructor(private readonly deps: PartContext<"core" | "driver"> & { readonly keeper: StoreKeeper }) {
    deps.driver.on("behind", News.Turn, (effects) => {
      if (this.snapshots.size > 0) this.discardUnwanted(effects);
    });
  }

  /**
   * A snapshot message and its data, which arrived whole. Resolves when this member works on the snapshot, or does not need it. A snapshot with
   * an id is for later (switch-store.ts).
   */
  take(message: SnapshotMessage, snapshot: ReceivedSnapshot): Promise<void> {
    const { data, metadata } = message.snapshot;
    if (data.length > 0) return snapshot.keep(utf8Text(data));
    const { index } = metadata;
    return new Promise((settled) => {
      // A leader sends a snapshot again when it did not hear that the first one arrived.
      const isWanted = this.snapshots.get(index)?.isWanted ?? false;
      void this.discard(index);
      this.snapshots.set(index, { snapshot, settled, isWanted });
      this.deps.driver.push({ type: "message", message });
    });
  }

  async install(index: Index): Promise<void> {
    const arrived = this.snapshots.get(index);
    if (arrived === undefined) throw new Error(`the received snapshot at index ${index} is gone`);
    this.snapshots.delete(index);
    const { snapshot, settled } = arrived;
    const { core, driver, keeper } = this.deps;
    await keeper.install(snapshot, (state) =>
      core.adopt(state, { ...snapshot.applied, confState: state.confState }),
    );
    // The next turn reports the new state.
    driver.schedule();
    settled();
  }

  async discardAll(): Promise<void> {
    for (const index of this.snapshots.keys()) await this.discard(index);
  }

  /** Drops snapshots whose snapshot message raft ignored because it was old. */
  private discardUnwanted({ appends, more }: Effects): void {
    for (const [index, arrived] of this.snapshots) {
      arrived.isWanted ||= appends.some(({ snapshot }) => snapshot?.metadata.index === index);
      // If the turn ran out of time, raft may not have seen the message yet.
      if (!arrived.isWanted && !more) void this.discard(index);
    }
  }

  private async discard(index: Index): Promise<void> {
    const arrived = this.snapshots.get(index);
    this.snapshots.delete(index);
    await arrived?.snapshot.discard().finally(arrived.settled);
  }
}
