/**
 * The static and the dynamic table of HPACK (RFC 7541, section 2.3). Header blocks refer to their entries by index.
 */
import { defaultHeaderTableBytes } from "../frames/protocol.js";

/** A name and a value, each a latin1 string (one character per byte). Equal fields may be the same object. */
export interface HeaderField {
  readonly name: string;
  readonly value: string;
  /**
   * True if the field has characters that RFC 9113, section 8.2.1 forbids. Checked once for all uses of a table
   * entry.
   */
  readonly malformed: boolean;
}

/** Section 4.1: the size of an entry is its name, its value and this. */
const entryOverheadBytes = 32;

export function fieldBytes(field: HeaderField): number {
  return field.name.length + field.value.length + entryOverheadBytes;
}

/** Appendix A, from index 1. `name=value`, or a name alone. */
// biome-ignore format: a table
const staticNames = [
  ":authority", ":method=GET", ":method=POST", ":path=/", ":path=/index.html", ":scheme=http",
  ":scheme=https", ":status=200", ":status=204", ":status=206", ":status=304", ":status=400", ":status=404",
  ":status=500", "accept-charset", "accept-encoding=gzip, deflate", "accept-language", "accept-ranges",
  "accept", "access-control-allow-origin", "age", "allow", "authorization", "cache-control",
  "content-disposition", "content-encoding", "content-language", "content-length", "content-location",
  "content-range", "content-type", "cookie", "date", "etag", "expect", "expires", "from", "host",
  "if-match", "if-modified-since", "if-none-match", "if-range", "if-unmodified-since", "last-modified",
  "link", "location", "max-forwards", "proxy-authenticate", "proxy-authorization", "range", "referer",
  "refresh", "retry-after", "server", "set-cookie", "strict-transport-security", "transfer-encoding",
  "user-agent", "vary", "via", "www-authenticate",
] as const;

/** Index 0 is unused. */
export const staticTable: readonly (HeaderField | undefined)[] = [
  undefined,
  ...staticNames.map((entry): HeaderField => {
    const equals = entry.indexOf("=");
    if (equals < 0) return { name: entry, value: "", malformed: false };
    return { name: entry.slice(0, equals), value: entry.slice(equals + 1), malformed: false };
  }),
];

export const staticNameIndex: ReadonlyMap<string, number> = new Map(
  staticTable
    .map((field, index): [string, number] => [field?.name ?? "", index])
    .slice(1)
    .reverse(),
);

/**
 * The dynamic table. Its newest entry has index 62, the first after the static table (section 2.3.3).
 *
 * Example: after inserting a, then b: at(62) is b, at(63) is a.
 */
export class DynamicTable {
  /** The newest first. With a limit of 4,096 bytes there are at most 128. */
  private readonly entries: HeaderField[] = [];
  private sizeBytes = 0;
  private boundBytes = defaultHeaderTableBytes;
  /** Increases with every change. While it stays the same, equal bytes decode to equal fields. */
  generation = 0;

  get bytes(): number {
    return this.sizeBytes;
  }

  /** The field at `index` of the static or the dynamic table; undefined if there is none. */
  at(index: number): HeaderField | undefined {
    return index < staticTable.length ? staticTable[index] : this.entries[index - staticTable.length];
  }

  /** Section 4.4: a field that is larger than the table empties the table and is not added. */
  insert(field: HeaderField): void {
    this.generation++;
    const bytes = fieldBytes(field);
    this.evictTo(this.boundBytes - bytes);
    if (bytes > this.boundBytes) return;
    this.entries.unshift(field);
    this.sizeBytes += bytes;
  }

  /** Applies a dynamic table size update (section 6.3). The caller has checked it against the capacity. */
  setBound(bytes: number): void {
    this.generation++;
    this.boundBytes = bytes;
    this.evictTo(bytes);
  }

  private evictTo(bytes: number): void {
    while (this.entries.length > 0 && this.sizeBytes > bytes)
      this.sizeBytes -= fieldBytes(this.entries.pop()!);
  }
}
