/** Images of the store that a leader has sent. Each waits here until raft has decided whether it needs its snapshot. */
import type { Index } from "../base/brand.js";
import { utf8Text } from "../base/bytes.js";
import type { Effects } from "../core/member/events.js";
import type { ReceivedImage } from "../core/ports/snapshot-store.js";
import type { SnapshotMessage } from "../core/raft/message.js";
import type { Ground } from "./ground.js";
import type { StoreKeeper } from "./store-keeper.js";

interface ArrivedImage {
  readonly image: ReceivedImage;
  readonly settled: () => void;
  /** Raft has asked to install it. */
  isWanted: boolean;
}

export class ArrivedImages {
  private readonly images = new Map<Index, ArrivedImage>();

  constructor(private readonly deps: Ground<"core" | "driver"> & { readonly keeper: StoreKeeper }) {
    deps.driver.on("behind", (effects) => {
      if (this.images.size > 0) this.discardUnwanted(effects);
    });
  }

  /**
   * A snapshot message and its image, which arrived whole. Resolves when this member works on the image, or does not need it. An image with
   * an id is for later (switch-store.ts).
   */
  take(message: SnapshotMessage, image: ReceivedImage): Promise<void> {
    const { data, metadata } = message.snapshot;
    if (data.length > 0) return image.keep(utf8Text(data));
    const { index } = metadata;
    return new Promise((settled) => {
      // A leader sends an image again when it did not hear that the first one arrived.
      const isWanted = this.images.get(index)?.isWanted ?? false;
      void this.discard(index);
      this.images.set(index, { image, settled, isWanted });
      this.deps.driver.push({ type: "message", message });
    });
  }

  async install(index: Index): Promise<void> {
    const arrived = this.images.get(index);
    if (arrived === undefined) throw new Error(`the received snapshot at index ${index} is gone`);
    this.images.delete(index);
    const { image, settled } = arrived;
    const { core, driver, keeper } = this.deps;
    await keeper.install(image, (state) =>
      core.adopt(state, { ...image.applied, confState: state.confState }),
    );
    // The next turn reports the new state.
    driver.schedule();
    settled();
  }

  async discardAll(): Promise<void> {
    for (const index of this.images.keys()) await this.discard(index);
  }

  /** Drops images whose snapshot message raft ignored because it was old. */
  private discardUnwanted({ appends, more }: Effects): void {
    for (const [index, arrived] of this.images) {
      arrived.isWanted ||= appends.some(({ snapshot }) => snapshot?.metadata.index === index);
      // If the turn ran out of time, raft may not have seen the message yet.
      if (!arrived.isWanted && !more) void this.discard(index);
    }
  }

  private async discard(index: Index): Promise<void> {
    const arrived = this.images.get(index);
    this.images.delete(index);
    await arrived?.image.discard().finally(arrived.settled);
  }
}
