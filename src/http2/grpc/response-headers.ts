/**
 * The header blocks of a successful gRPC response, as short as HPACK allows. `:status 200` is in the static table.
 * The first response adds `content-type: application/grpc` and `grpc-status: 0` to the peer's dynamic table; from
 * then on each takes one byte. Nothing else is ever added to that table, so their indexes are known:
 *
 *   after the first head:     62 content-type
 *   after the first trailers: 62 grpc-status, 63 content-type
 *
 * Blocks must be sent in the order in which they are created, because they change the table.
 */

import { defaultHeaderTableBytes } from "../frames/protocol.js";
import { encodeHeaders, encodeIndexedLiteral } from "../hpack/hpack-encoder.js";

const contentType = ["content-type", "application/grpc"] as const;
const okStatus = ["grpc-status", "0"] as const;

const plainHead = encodeHeaders([[":status", "200"], contentType]);
const plainTrailers = encodeHeaders([okStatus]);
const status200 = encodeHeaders([[":status", "200"]]);
const firstHead = Buffer.concat([status200, encodeIndexedLiteral(...contentType)]);
const firstTrailers = encodeIndexedLiteral(...okStatus);
const headAt62 = Buffer.concat([status200, Buffer.of(0x80 | 62)]);
const headAt63 = Buffer.concat([status200, Buffer.of(0x80 | 63)]);
const trailersAt62 = Buffer.of(0x80 | 62);
/** A dynamic table size update to 0 (RFC 7541, section 6.3). */
const emptyTable = Buffer.of(0x20);

export class ResponseHeaders {
  private headIndexed = false;
  private trailersIndexed = false;
  private usesTable = true;
  /** The next block must begin with the new size of the table (section 4.2). */
  private isResized = false;

  /** The peer's SETTINGS_HEADER_TABLE_SIZE. Hardly any peer wants a smaller table than the default. Such a peer gets no entries. */
  setTableBytes(bytes: number): void {
    if (bytes >= defaultHeaderTableBytes || !this.usesTable) return;
    this.usesTable = false;
    this.headIndexed = false;
    this.trailersIndexed = false;
    this.isResized = true;
  }

  /** `:status 200, content-type application/grpc` */
  head(): Buffer {
    if (this.headIndexed) return this.trailersIndexed ? headAt63 : headAt62;
    if (!this.usesTable) return this.other(plainHead);
    this.headIndexed = true;
    return firstHead;
  }

  /** `grpc-status 0` */
  okTrailers(): Buffer {
    if (this.trailersIndexed) return trailersAt62;
    if (!this.headIndexed) return this.other(plainTrailers);
    this.trailersIndexed = true;
    return firstTrailers;
  }

  /** Any other block, made by `encodeHeaders`. */
  other(block: Buffer): Buffer {
    if (!this.isResized) return block;
    this.isResized = false;
    return Buffer.concat([emptyTable, block]);
  }
}
