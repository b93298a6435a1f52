/**
 * The memory of the key index, outside V8's heap. An extent has a multiple of 256 bytes. Extents of one size lie in slabs without a gap:
 * when one is freed, the last one moves into its position. So the arena never fragments, and shrinks with its content.
 *
 * Example with two extents in a slab: (a b) (c). After `free(a)` it has (c b), and the second slab is free for any size.
 */
import { assert } from "../../../base/assert.js";
import { allocateBytes } from "../../../base/bytes.js";

const stepBytes = 256;
/** A slab is so large that the C library returns it to the system when it is freed (bin/etcd). */
const slabBytes = 256 * 1024;
/** A larger extent has its own buffer: the rest of its slab would waste more than a 16th. */
export const slabExtentBytesMax = slabBytes / 16;
/** In a smaller arena, each extent has its own buffer, because each size would leave most of a slab empty. */
const slabArenaBytesMin = 2 * slabBytes;
/** An extent that grows passes through many sizes. V8 would free the slabs that it leaves only at a full collection. */
const spareSlabsMax = 8;

interface Slab {
  readonly bytes: Uint8Array;
  readonly view: DataView;
}

const noSlab = newSlab(0);

/** Its memory has undefined content at first. It may move whenever any extent of the arena is resized or freed. */
export class Extent {
  bytes = noSlab.bytes;
  view = noSlab.view;
  /** Offset in `bytes` and in `view`. */
  start = 0;
  capacity = 0;
  /** Its position among the extents of its size; −1 if it lies in no slab. */
  position = -1;
}

export class Arena {
  /** The size of all slabs and buffers that hold an extent. */
  sizeBytes = 0;
  /** The extents in slabs, by their capacity in steps. */
  private readonly bySize: Extent[][] = [];
  private readonly spare: Slab[] = [];

  /** Gives `extent` at least `sizeBytes`, and keeps its content up to there. */
  resize(extent: Extent, sizeBytes: number): void {
    const { bytes, view, start, capacity, position } = extent;
    const wanted = capacityFor(sizeBytes);
    if (sizeBytes <= capacity && capacity <= wanted) return;
    this.place(extent, wanted);
    const keptBytes = Math.min(capacity, sizeBytes);
    if (keptBytes > 0) extent.bytes.set(bytes.subarray(start, start + keptBytes), extent.start);
    this.vacate({ bytes, view, start, capacity, position });
  }

  free(extent: Extent): void {
    this.resize(extent, 0);
  }

  private place(extent: Extent, capacity: number): void {
    extent.capacity = capacity;
    if (capacity === 0 || capacity > slabExtentBytesMax || this.sizeBytes < slabArenaBytesMin) {
      locate(extent, capacity === 0 ? noSlab : newSlab(capacity), 0, -1);
      this.sizeBytes += capacity;
      return;
    }
    this.bySize[capacity / stepBytes] ??= [];
    const extents = this.bySize[capacity / stepBytes]!;
    const last = extents.at(-1);
    if (last !== undefined && last.start + 2 * capacity <= slabBytes)
      locate(extent, last, last.start + capacity, extents.length);
    else {
      locate(extent, this.spare.pop() ?? newSlab(slabBytes), 0, extents.length);
      this.sizeBytes += slabBytes;
    }
    extents.push(extent);
  }

  private vacate(hole: Extent): void {
    const { capacity, position } = hole;
    if (position < 0) {
      this.sizeBytes -= capacity;
      return;
    }
    const extents = this.bySize[capacity / stepBytes]!;
    assert(position < extents.length, "an extent is freed once");
    const last = extents.pop()!;
    const isLast = position === extents.length;
    const { bytes, view, start } = isLast ? hole : last;
    if (!isLast) {
      hole.bytes.set(bytes.subarray(start, start + capacity), hole.start);
      locate(last, hole, hole.start, position);
      extents[position] = last;
    }
    if (start > 0) return;
    this.sizeBytes -= slabBytes;
    if (this.spare.length < spareSlabsMax) this.spare.push({ bytes, view });
  }
}

/** A large extent gets at least one step to grow, since the buffer that it leaves is not reused. */
function capacityFor(sizeBytes: number): number {
  const spareSteps = sizeBytes > slabExtentBytesMax ? Math.floor(sizeBytes / slabExtentBytesMax) : 0;
  return (Math.ceil(sizeBytes / stepBytes) + spareSteps) * stepBytes;
}

function newSlab(sizeBytes: number): Slab {
  const { buffer } = allocateBytes(sizeBytes);
  return { bytes: new Uint8Array(buffer), view: new DataView(buffer) };
}

function locate(extent: Extent, { bytes, view }: Slab, start: number, position: number): void {
  extent.bytes = bytes;
  extent.view = view;
  extent.start = start;
  extent.position = position;
}
