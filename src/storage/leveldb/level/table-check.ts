/**
 * Verifies the checksums of LevelDB's table files. LevelDB 1.20, as the package builds it, does not verify them itself.
 *
 *   table = blocks, footer     block = content, type (1 byte), masked CRC32C of both (4 bytes)
 *   footer (48 bytes) = locations of the metaindex and of the index, padding, magic number
 *
 * The index names the location of each data block, the metaindex that of the filter. Both list them as entries of
 * (shared key bytes, own key bytes, value bytes, own part of the key, value), followed by the restart points.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { equalBytes, viewOf } from "../../../base/bytes.js";
import { crc32c } from "../../../base/crc32c.js";

const footerBytes = 48;
const magic = Uint8Array.of(0x57, 0xfb, 0x80, 0x8b, 0x24, 0x75, 0x47, 0xdb);
const trailerBytes = 5;
const maskDelta = 0xa282ead8;

interface BlockHandle {
  readonly start: number;
  readonly end: number;
}

/**
 * Reads all tables that a database uses. Returns the first damage that is proven, or undefined. `list` is LevelDB's
 * property "leveldb.sstables". Throws the error of the system if a file can not be read.
 */
export function findDamagedTable(directory: string, list: string): string | undefined {
  for (const [, number, sizeBytes] of list.matchAll(/^ (\d+):(\d+)\[/gm)) {
    const name = `${number!.padStart(6, "0")}.ldb`;
    const damage = tableDamage(readFileSync(join(directory, name)), Number(sizeBytes));
    if (damage !== undefined) return `${name} ${damage}`;
  }
  return undefined;
}

/** The reason why a table is damaged; undefined if it is sound. `sizeBytes` comes from LevelDB's manifest. */
function tableDamage(bytes: Uint8Array, sizeBytes: number): string | undefined {
  if (bytes.length < sizeBytes) return `has ${bytes.length} bytes instead of ${sizeBytes}`;
  if (!equalBytes(bytes.subarray(-magic.length), magic)) return "does not end like a table";
  const footer = new VarintReader(bytes, bytes.length - footerBytes);
  const listings = [footer.handle(), footer.handle()];
  // A listing is read only if its own checksum is right.
  const handles = listings.flatMap((listing) =>
    isSound(bytes, listing) ? [...listedHandles(bytes, listing)] : [listing],
  );
  const damaged = handles.find((handle) => !isSound(bytes, handle));
  return damaged && `fails the checksum of its block at byte ${damaged.start}`;
}

function* listedHandles(bytes: Uint8Array, { start, end }: BlockHandle): Generator<BlockHandle> {
  const restartPoints = viewOf(bytes).getUint32(end - 4, true);
  const entries = new VarintReader(bytes, start);
  while (entries.at < end - 4 - 4 * restartPoints) {
    entries.next();
    const keyBytes = entries.next();
    entries.next();
    entries.at += keyBytes;
    yield entries.handle();
  }
}

function isSound(bytes: Uint8Array, { start, end }: BlockHandle): boolean {
  if (end + trailerBytes > bytes.length) return false;
  const rotated = (viewOf(bytes).getUint32(end + 1, true) - maskDelta) >>> 0;
  return crc32c(bytes, 0, start, end + 1) === ((rotated >>> 17) | (rotated << 15)) >>> 0;
}

/** Reads numbers of seven bits a byte, lowest first; the last byte is below 128. */
class VarintReader {
  constructor(
    private readonly bytes: Uint8Array,
    public at: number,
  ) {}

  next(): number {
    let value = 0;
    for (let unit = 1; ; unit *= 128) {
      const byte = this.bytes[this.at++] ?? 0;
      value += (byte & 0x7f) * unit;
      if (byte < 0x80) return value;
    }
  }

  handle(): BlockHandle {
    const start = this.next();
    return { start, end: start + this.next() };
  }
}
