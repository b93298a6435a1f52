/**
 * Min-heap by rank. Each item stores its index, so that removing one costs O(log n) too, and a removed item does not
 * stay in memory until it is first.
 *
 * Example: ranks 5, 9, 7 → [5, 9, 7]; `add` 6 → [5, 6, 7, 9]; `remove` of 5 → [6, 9, 7].
 */
import { assert } from "../assert.js";

export interface HeapItem {
  /** It may change only while the item is in no queue. */
  rank: number;
  /** Index in the heap; −1 outside. Only the queue writes it. */
  queuePosition: number;
}

export class MinHeap<Item extends HeapItem> {
  private readonly heap: Item[] = [];

  /** The item with the lowest rank. */
  get first(): Item | undefined {
    return this.heap[0];
  }

  add(item: Item): void {
    assert(item.queuePosition < 0, "an item is in one queue at most");
    this.heap.push(item);
    this.rise(item, this.heap.length - 1);
  }

  /** Does nothing for an item that is in no queue. */
  remove(item: Item): void {
    const at = item.queuePosition;
    if (at < 0) return;
    assert(this.heap[at] === item, "each item stores its index");
    item.queuePosition = -1;
    const last = this.heap.pop()!;
    if (last === item) return;
    this.rise(last, at);
    this.sink(last, last.queuePosition);
  }

  clear(): void {
    for (const item of this.heap) item.queuePosition = -1;
    this.heap.length = 0;
  }

  private rise(item: Item, from: number): void {
    const { heap } = this;
    let at = from;
    while (at > 0) {
      const parentAt = (at - 1) >> 1;
      const parent = heap[parentAt]!;
      if (parent.rank <= item.rank) break;
      this.place(parent, at);
      at = parentAt;
    }
    this.place(item, at);
  }

  private sink(item: Item, from: number): void {
    const { heap } = this;
    let at = from;
    while (true) {
      let childAt = 2 * at + 1;
      if (childAt >= heap.length) break;
      const right = heap[childAt + 1];
      if (right !== undefined && right.rank < heap[childAt]!.rank) childAt++;
      const child = heap[childAt]!;
      if (item.rank <= child.rank) break;
      this.place(child, at);
      at = childAt;
    }
    this.place(item, at);
  }

  private place(item: Item, at: number): void {
    this.heap[at] = item;
    item.queuePosition = at;
  }
}
