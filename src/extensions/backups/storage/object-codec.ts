/** How objects are stored: compressed, and encrypted if there are recipients. The event loop does neither. */

import { pipeline } from "node:stream";
import { DamageError } from "../../../base/etcd/errors.js";
import type { BufferPool } from "../../../memory/port.js";
import { BackupKeyError } from "./encryption/key-error.js";
import type { Identities, Recipients } from "./encryption/key-files.js";

type Chunks = AsyncIterable<Uint8Array>;

export interface ObjectCodec {
  /** The fingerprint of the recipients; "" if there are none. */
  readonly fingerprint: string;
  /** The file extension of the objects that it encodes. */
  readonly ending: string;
  /** May give chunks back to the pool of this codec. Without compression, the result has the same format. */
  encode(content: Chunks, options: { readonly isCompressed: boolean }): Chunks;
  /** Decodes an object in the format that the extension of `path` names. Errors: DamageError, BackupKeyError, and those of `stored`. */
  decode(stored: Chunks, path: string): Chunks;
}

/** Each output chunk is a job in the thread pool. */
const chunkSize = 256 * 1024;

export function objectCodec(
  recipients?: Recipients,
  identities?: Identities,
  pool?: BufferPool,
): ObjectCodec {
  return {
    fingerprint: recipients?.fingerprint ?? "",
    ending: recipients === undefined ? ".gz" : ".gz.age",
    async *encode(content, { isCompressed }) {
      if (recipients === undefined) return yield* gzip(content, isCompressed);
      yield* (await import("./encryption/codec.js")).encrypt(givingBack(content, pool), recipients, {
        isCompressed,
      });
    },
    async *decode(stored, path) {
      if (path.endsWith(".gz")) return yield* gunzip(stored, path);
      if (identities === undefined)
        throw new BackupKeyError(`${path} is encrypted: pass its private key with --backup-identity-file`);
      yield* (await import("./encryption/codec.js")).decrypt(stored, identities, path);
    },
  };
}

/** Returns each chunk to the pool when the reader takes the next. The reader must have finished with it by then. */
async function* givingBack(chunks: Chunks, pool: BufferPool | undefined): Chunks {
  for await (const chunk of chunks) {
    yield chunk;
    pool?.giveBack(chunk);
  }
}

async function* gzip(content: Chunks, isCompressed: boolean): Chunks {
  const { createGzip, constants } = await import("node:zlib");
  const level = isCompressed ? constants.Z_BEST_SPEED : constants.Z_NO_COMPRESSION;
  yield* pipeline(content, createGzip({ level, chunkSize }), () => {});
}

async function* gunzip(stored: Chunks, path: string): Chunks {
  const { createGunzip } = await import("node:zlib");
  try {
    yield* pipeline(stored, createGunzip({ chunkSize }), () => {});
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw code?.startsWith("Z_") ? new DamageError(`${path} is truncated or corrupt: ${message}`) : error;
  }
}
