/**
 * Sorts as Go's `sort.Sort` does since 1.19. That is not stable: it leaves equal items in an order that only its own steps explain. etcd
 * sorts the permissions of a role so, and looks at their order when the next one is added. So members agree on the rights of a role
 * only if they take the same steps.
 *
 * The method is pdqsort (Peters, "Pattern-defeating Quicksort", arXiv:2106.05123) with Go's figures.
 */

/** Parts up to this length are sorted by insertion, which keeps equal items in order. */
const insertionMax = 12;
/** From this length on, an almost sorted part is repaired by moving single items, and a pivot is the median of nine. */
const longPart = 50;
/** Items that such a repair moves before it gives up. */
const repairsMax = 5;
/** Comparisons that change the order, when the nine candidates for a pivot are in descending order. */
const swapsOfDescending = 12;

export function sortAsGo<Item>(items: Item[], isLess: (a: Item, b: Item) => boolean): void {
  new Sorter(items, isLess).sort(0, items.length, 32 - Math.clz32(items.length));
}

class Sorter<Item> {
  constructor(
    private readonly items: Item[],
    private readonly isLess: (a: Item, b: Item) => boolean,
  ) {}

  /** Sorts the items from `from` to before `to`. After `badSplitsMax` bad splits it continues with a heap. */
  sort(from: number, to: number, badSplitsMax: number): void {
    let [start, end, badSplitsLeft] = [from, to, badSplitsMax];
    let wasBalanced = true;
    let wasSplit = true;
    while (end - start > insertionMax) {
      if (badSplitsLeft === 0) {
        this.heapSort(start, end);
        return;
      }
      if (!wasBalanced) {
        this.scatter(start, end);
        badSplitsLeft--;
      }
      let { pivot, swaps } = this.choosePivot(start, end);
      if (swaps === swapsOfDescending) {
        this.reverse(start, end);
        pivot = end - 1 - (pivot - start);
        swaps = 0;
      }
      if (wasBalanced && wasSplit && swaps === 0 && this.repair(start, end)) return;
      if (start > 0 && !this.less(start - 1, pivot)) {
        start = this.splitEqual(start, end, pivot);
        continue;
      }
      const { middle, wasSplit: isSplit } = this.split(start, end, pivot);
      wasSplit = isSplit;
      const [left, right] = [middle - start, end - middle];
      wasBalanced = Math.min(left, right) >= Math.floor((end - start) / 8);
      if (left < right) {
        this.sort(start, middle, badSplitsLeft);
        start = middle + 1;
      } else {
        this.sort(middle + 1, end, badSplitsLeft);
        end = middle;
      }
    }
    for (let at = start + 1; at < end; at++) this.sink(at, start);
  }

  private less(a: number, b: number): boolean {
    return this.isLess(this.items[a]!, this.items[b]!);
  }

  private swap(a: number, b: number): void {
    const { items } = this;
    [items[a], items[b]] = [items[b]!, items[a]!];
  }

  /** Moves an item towards the start, past all that are greater, down to `lowest`. */
  private sink(from: number, lowest: number): void {
    for (let at = from; at > lowest && this.less(at, at - 1); at--) this.swap(at, at - 1);
  }

  private reverse(start: number, end: number): void {
    for (let [a, b] = [start, end - 1]; a < b; a++, b--) this.swap(a, b);
  }

  /** The median of three or nine. `swaps`: comparisons whose items were in descending order. */
  private choosePivot(start: number, end: number): { pivot: number; swaps: number } {
    let swaps = 0;
    const order = (a: number, b: number): [number, number] => {
      if (!this.less(b, a)) return [a, b];
      swaps++;
      return [b, a];
    };
    const median = (first: number, second: number, third: number): number => {
      const [low, high] = order(first, second);
      const [middle] = order(high, third);
      return order(low, middle)[1];
    };
    const quarter = Math.floor((end - start) / 4);
    let candidates = [1, 2, 3].map((count) => start + count * quarter);
    if (end - start >= longPart) candidates = candidates.map((at) => median(at - 1, at, at + 1));
    const pivot = median(candidates[0]!, candidates[1]!, candidates[2]!);
    return { pivot, swaps };
  }

  /** Returns true if the part is sorted now. */
  private repair(start: number, end: number): boolean {
    let at = start + 1;
    for (let repairs = 0; repairs < repairsMax; repairs++) {
      while (at < end && !this.less(at, at - 1)) at++;
      if (at === end) return true;
      if (end - start < longPart) return false;
      this.swap(at, at - 1);
      if (at - start >= 2) this.sink(at - 1, 0);
      for (let next = at + 1; next < end && this.less(next, next - 1); next++) this.swap(next, next - 1);
    }
    return false;
  }

  /** Puts what is less than the pivot before it, and the rest after. `wasSplit`: nothing had to move. */
  private split(start: number, end: number, pivot: number): { middle: number; wasSplit: boolean } {
    this.swap(start, pivot);
    const isLow = (at: number): boolean => this.less(at, start);
    const { low, high, moved } = this.exchange(start + 1, end - 1, isLow);
    this.swap(high, start);
    return { middle: low - 1, wasSplit: !moved };
  }

  /** Puts what equals the pivot, the least item of the part, at the start. Returns where the rest begins. */
  private splitEqual(start: number, end: number, pivot: number): number {
    this.swap(start, pivot);
    return this.exchange(start + 1, end - 1, (at) => !this.less(start, at)).low;
  }

  /** Walks inward from both ends, and exchanges items that are on the wrong side. */
  private exchange(
    first: number,
    last: number,
    isLow: (at: number) => boolean,
  ): { low: number; high: number; moved: boolean } {
    let [low, high, moved] = [first, last, false];
    while (true) {
      while (low <= high && isLow(low)) low++;
      while (low <= high && !isLow(high)) high--;
      if (low > high) return { low, high, moved };
      this.swap(low++, high--);
      moved = true;
    }
  }

  /** Breaks a pattern that has led to a bad split: exchanges the three middle items with others. */
  private scatter(start: number, end: number): void {
    const length = end - start;
    const mask = (1n << BigInt(32 - Math.clz32(length))) - 1n;
    let random = BigInt(length);
    const middle = start + Math.floor(length / 4) * 2;
    for (const at of [middle - 1, middle, middle + 1]) {
      random ^= BigInt.asUintN(64, random << 13n);
      random ^= random >> 7n;
      random ^= BigInt.asUintN(64, random << 17n);
      const other = Number(random & mask);
      this.swap(at, start + (other >= length ? other - length : other));
    }
  }

  private heapSort(start: number, end: number): void {
    const length = end - start;
    for (let root = Math.floor((length - 1) / 2); root >= 0; root--) this.siftDown(start, root, length);
    for (let last = length - 1; last >= 0; last--) {
      this.swap(start, start + last);
      this.siftDown(start, 0, last);
    }
  }

  private siftDown(start: number, from: number, length: number): void {
    let root = from;
    while (2 * root + 1 < length) {
      let child = 2 * root + 1;
      if (child + 1 < length && this.less(start + child, start + child + 1)) child++;
      if (!this.less(start + root, start + child)) return;
      this.swap(start + root, start + child);
      root = child;
    }
  }
}
