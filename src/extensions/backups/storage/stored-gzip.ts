/**
 * A gzip file (RFC 1952) whose blocks are stored without compression (RFC 1951, section 3.2.4). zlib's level 0 gives the same, but sends each
 * chunk through the thread pool. Encrypting and writing an object then takes about a quarter more CPU time on Node.js 24, and half more on 20.
 */
import { pipeline } from "node:stream";
import zlib from "node:zlib";

const blockBytesMax = 0xffff;
/** Deflate, without a name or a time, from an unknown system. */
const fileHeader = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff];

export async function* storedGzip(content: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  // Node.js 21 to 22.1 lack it.
  if (zlib.crc32 === undefined) return yield* pipeline(content, zlib.createGzip({ level: 0 }), () => {});
  yield Uint8Array.from(fileHeader);
  let [checksum, sizeBytes] = [0, 0];
  for await (const chunk of content) {
    for (let at = 0; at < chunk.length; at += blockBytesMax) {
      const block = chunk.subarray(at, at + blockBytesMax);
      checksum = zlib.crc32(block, checksum);
      yield Buffer.concat([blockHeader(block.length, { isLast: false }), block]);
    }
    sizeBytes += chunk.length;
  }
  const trailer = Buffer.alloc(8);
  trailer.writeUInt32LE(checksum, 0);
  trailer.writeUInt32LE(sizeBytes % 2 ** 32, 4);
  yield Buffer.concat([blockHeader(0, { isLast: true }), trailer]);
}

function blockHeader(length: number, { isLast }: { readonly isLast: boolean }): Uint8Array {
  return Uint8Array.of(isLast ? 1 : 0, length, length >> 8, ~length, ~length >> 8);
}
