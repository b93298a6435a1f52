/** Complete stores beside the one in use, on the simulated disk. It takes the same steps as storage/snapshot/next-stores.ts. */
import type { RevisionStore, StoreSnapshot } from "../../../src/core/ports/revision-store.js";
import type { NextStores, ReceivedSnapshot } from "../../../src/core/ports/snapshot-store.js";
import type { Coverage } from "../checks/coverage.js";
import { installable } from "./image-receiver.js";
import type { Process } from "./process.js";
import { SimulatedStore } from "./simulated-store.js";

export class SimulatedNextStores implements NextStores {
  /** Belong to this process. After a crash the disk has others. */
  private readonly stores: Map<string, SimulatedStore>;

  constructor(
    private readonly process: Process,
    private readonly deps: { readonly coverage: Coverage },
  ) {
    this.stores = process.machine.disk.nextStores;
  }

  async make(id: string, fill: (store: RevisionStore) => Promise<void>): Promise<void> {
    const made = new SimulatedStore(this.process.machine.disk.conditions);
    await (await this.filled(made, fill)).keep(id);
  }

  async open(id: string): Promise<StoreSnapshot | undefined> {
    const found = this.stores.get(id);
    return found && (await this.process.openStore(found)).openSnapshot();
  }

  async copy(
    id: string,
    finish: (store: RevisionStore) => Promise<void>,
  ): Promise<ReceivedSnapshot | undefined> {
    const found = this.stores.get(id);
    return found && this.filled(found.copy(this.process.machine.disk.dice), finish);
  }

  async removeUpTo(id: string): Promise<void> {
    for (const other of [...this.stores.keys()]) {
      if (!this.stores.has(id)) return;
      this.stores.delete(other);
    }
  }

  private async filled(
    made: SimulatedStore,
    fill: (store: RevisionStore) => Promise<void>,
  ): Promise<ReceivedSnapshot> {
    const store = await this.process.openStore(made);
    await fill(store);
    return installable(this.process, made, store.durableApplied, this.deps);
  }
}
