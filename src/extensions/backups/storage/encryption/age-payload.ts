/**
 * The payload of an age file (https://c2sp.org/age, "Payload") with the cipher of Node.js, which takes a fraction of the CPU time of the
 * library's JavaScript. A random nonce is followed by chunks of 64 KiB, each with its tag. The nonce of a chunk has its number and says whether
 * it is the last, so a payload that is cut, extended or reordered fails to open.
 */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from "node:crypto";

type Chunks = AsyncIterable<Uint8Array>;

export const plainChunkBytes = 64 * 1024;
export const payloadNonceBytes = 16;
export const tagBytes = 16;
const algorithm = "chacha20-poly1305";
const keyBytes = 32;

export async function* sealPayload(plain: Chunks, fileKey: Uint8Array): Chunks {
  const nonce = randomBytes(payloadNonceBytes);
  const key = payloadKey(fileKey, nonce);
  yield nonce;
  for await (const chunk of numbered(plain, plainChunkBytes)) {
    const cipher = createCipheriv(algorithm, key, chunk.nonce, { authTagLength: tagBytes });
    yield Buffer.concat([cipher.update(chunk.bytes), cipher.final(), cipher.getAuthTag()]);
  }
}

/** `sealed`: what follows the nonce. Yields only authenticated bytes. */
export async function* openPayload(sealed: Chunks, fileKey: Uint8Array, nonce: Uint8Array): Chunks {
  const key = payloadKey(fileKey, nonce);
  let isFirst = true;
  for await (const chunk of numbered(sealed, plainChunkBytes + tagBytes)) {
    const length = chunk.bytes.length - tagBytes;
    // Only an empty payload has an empty chunk.
    if (length < (isFirst ? 0 : 1)) throw new Error("its last chunk is too short");
    isFirst = false;
    const decipher = createDecipheriv(algorithm, key, chunk.nonce, { authTagLength: tagBytes });
    decipher.setAuthTag(chunk.bytes.subarray(length));
    const plain = decipher.update(chunk.bytes.subarray(0, length));
    try {
      decipher.final();
    } catch {
      throw new Error("invalid tag");
    }
    yield plain;
  }
}

function payloadKey(fileKey: Uint8Array, nonce: Uint8Array): Uint8Array {
  return new Uint8Array(hkdfSync("sha256", fileKey, nonce, "payload", keyBytes));
}

/** Cuts a stream into at least one chunk. Only the last can be shorter than `sizeBytes`. Each is valid until the next is taken. */
async function* numbered(
  input: Chunks,
  sizeBytes: number,
): AsyncGenerator<{ readonly bytes: Uint8Array; readonly nonce: Uint8Array }> {
  const bytes = Buffer.allocUnsafe(sizeBytes);
  let filled = 0;
  let number = 0;
  for await (const part of input) {
    for (let at = 0; at < part.length;) {
      // A full chunk waits for the next byte, because it may be the last.
      if (filled === sizeBytes) {
        yield { bytes, nonce: chunkNonce(number++, { isLast: false }) };
        filled = 0;
      }
      const piece = part.subarray(at, at + sizeBytes - filled);
      bytes.set(piece, filled);
      filled += piece.length;
      at += piece.length;
    }
  }
  yield { bytes: bytes.subarray(0, filled), nonce: chunkNonce(number, { isLast: true }) };
}

/** A big-endian counter of 11 bytes, and a flag. */
function chunkNonce(number: number, { isLast }: { readonly isLast: boolean }): Uint8Array {
  const nonce = Buffer.alloc(12);
  nonce.writeBigUInt64BE(BigInt(number), 3);
  nonce[11] = isLast ? 1 : 0;
  return nonce;
}
