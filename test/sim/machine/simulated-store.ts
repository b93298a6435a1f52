/**
 * Replaces LevelDB with an ordered store on the simulated disk. A batch takes virtual time, and is durable when it ends. If a crash
 * interrupts a batch, either all of it is there afterwards or nothing.
 */
import { bytesToLatin1, copyBytes, latin1ToBytes } from "../../../src/base/bytes.js";
import { decodeStoredKey, recordKinds } from "../../../src/storage/leveldb/keys.js";
import type {
  KeyRange,
  OrderedStore,
  OrderedView,
  StoreEntry,
  StoreOperation,
} from "../../../src/storage/leveldb/level/ordered-store.js";
import type { Dice } from "../../support/dice.js";
import { sortedKeys } from "../../support/fakes/memory-ordered-store.js";
import { DiskFailure } from "../checks/violation.js";
import { type DiskConditions, SimulatedBlocks, type Sleep } from "./simulated-blocks.js";
import { Directory } from "./simulated-files.js";

/** The keys are latin1 text. A Content is never changed after its creation. */
type Content = ReadonlyMap<string, Uint8Array>;
type Batch = readonly (readonly [key: string, value: Uint8Array | undefined])[];

class ContentView implements OrderedView {
  constructor(readonly content: Content) {}
  async close(): Promise<void> {}
}

export class SimulatedStore {
  /** Batches that are being written. They may or may not survive a crash. */
  private underWay: Batch[] = [];

  constructor(
    readonly conditions: DiskConditions,
    private content: Content = new Map(),
    /** The files of large blocks, named by their numbers. */
    private readonly blocks = new Directory(),
  ) {}

  /** The store as the next process finds it. */
  afterCrash(power: boolean, dice: Dice): SimulatedStore {
    const halfWay = this.underWay.length > 0 && dice.chance(0.5) ? this.underWay : [];
    // LevelDB appends to its log, so if a batch is lost, all later ones are lost too.
    const kept = power ? halfWay.slice(0, dice.below(halfWay.length + 1)) : halfWay;
    const content = kept.reduce(applied, this.content);
    return new SimulatedStore(this.conditions, content, this.blocks.afterCrash(power, dice));
  }

  /** While nothing is being written. */
  copy(dice: Dice): SimulatedStore {
    return this.afterCrash(false, dice);
  }

  /** Damages the value of a random record whose key starts with `kind`. Returns false if there is none. */
  damage(kind: number, dice: Dice, edit: (value: Uint8Array) => void): boolean {
    const keys = [...this.content.keys()].filter((key) => key.charCodeAt(0) === kind).sort();
    if (keys.length === 0) return false;
    const key = dice.pick(keys);
    const stored = kind === recordKinds.block ? decodeStoredKey(latin1ToBytes(key)) : undefined;
    if (stored?.location !== undefined) {
      const { file, offset } = stored.location;
      this.blocks.names
        .get(String(file))!
        .damage((bytes) => edit(bytes.subarray(offset, offset + stored.sizeBytes)));
      return true;
    }
    const value = copyBytes(this.content.get(key)!);
    if (value.length === 0) return false;
    edit(value);
    this.content = new Map(this.content).set(key, value);
    return true;
  }

  /** Opens the store for one process. */
  openFor(sleep: Sleep): OrderedStore {
    return new OpenStore(this, new SimulatedBlocks(this.blocks, this.conditions, sleep), sleep);
  }

  read(key: Uint8Array): Uint8Array | undefined {
    const value = this.content.get(bytesToLatin1(key));
    return value === undefined ? undefined : copyBytes(value);
  }

  now(): Content {
    return this.content;
  }

  async write(operations: readonly StoreOperation[], sleep: Sleep): Promise<void> {
    const { conditions } = this;
    if (conditions.full) throw new DiskFailure("ENOSPC: no space left on device");
    const batch = operations.map(
      ({ key, value }) => [bytesToLatin1(key), value === undefined ? undefined : copyBytes(value)] as const,
    );
    this.underWay.push(batch);
    await sleep(conditions.syncUs + conditions.delayUs("store"));
    if (conditions.failSync) {
      conditions.failSync = false;
      throw new DiskFailure("EIO: sync of the store failed");
    }
    this.underWay = this.underWay.filter((other) => other !== batch);
    this.content = applied(this.content, batch);
  }
}

class OpenStore implements OrderedStore {
  readonly location = "simulated";

  constructor(
    private readonly store: SimulatedStore,
    readonly blockDisk: SimulatedBlocks,
    private readonly sleep: Sleep,
  ) {}

  getSync(key: Uint8Array): Uint8Array | undefined {
    return this.store.read(key);
  }

  async get(key: Uint8Array): Promise<Uint8Array | undefined> {
    await this.sleep(50);
    return this.store.read(key);
  }

  batch(operations: readonly StoreOperation[]): Promise<void> {
    return this.store.write(operations, this.sleep);
  }

  view(): OrderedView {
    return new ContentView(this.store.now());
  }

  async *entries(range: KeyRange, view: OrderedView | undefined): AsyncGenerator<readonly StoreEntry[]> {
    const content = (view as ContentView | undefined)?.content ?? this.store.now();
    const keys = sortedKeys(content, range);
    // The slices are small, so that other events run between them.
    for (let at = 0; at < keys.length; at += entriesPerSlice) {
      yield keys
        .slice(at, at + entriesPerSlice)
        .map((key) => [latin1ToBytes(key), copyBytes(content.get(key)!)]);
      if (at + entriesPerSlice < keys.length) await this.sleep(50);
    }
  }

  async *keys(range: KeyRange): AsyncGenerator<readonly Uint8Array[]> {
    const keys = sortedKeys(this.store.now(), range);
    if (keys.length > 0) yield keys.map((key) => latin1ToBytes(key));
  }

  async reclaim(): Promise<void> {}

  async diskBytes(): Promise<number> {
    let bytes = 0;
    for (const [key, value] of this.store.now()) bytes += key.length + value.length;
    return bytes;
  }

  async close(): Promise<void> {}
}

const entriesPerSlice = 8;

function applied(content: Content, batch: Batch): Content {
  const changed = new Map(content);
  for (const [key, value] of batch) {
    if (value === undefined) changed.delete(key);
    else changed.set(key, value);
  }
  return changed;
}
