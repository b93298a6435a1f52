/**
 * Lists that may not fit into memory. Beyond some megabytes they go to a temporary file. That file has no name, so it disappears with the
 * process, however that ends. It is encrypted with a key that only this process knows, because values are often secrets.
 */
import { createCipheriv, randomBytes } from "node:crypto";
import { type FileHandle, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { deserialize, serialize } from "node:v8";
import { fileErrorText } from "../../base/file-error.js";
import { writeParts } from "../../storage/write-parts.js";
import { type CliFailure, cliError } from "../failure.js";
import type { CliHost } from "../host.js";

/** A usual import needs no file, and so works on a read-only file system. */
const memoryBytesMax = 8 * 1024 * 1024;
/** A merge holds one block of each list. */
const blockBytes = 128 * 1024;

type Block = Uint8Array | { readonly offsetBytes: number; readonly sizeBytes: number };

/** Holds the blocks of several lists. Only one call at a time may add a block. */
export class Spool {
  private readonly key = randomBytes(32);
  private file: FileHandle | undefined;
  private memoryBytes = 0;
  private fileBytes = 0;

  private readonly directory: string;

  constructor(environment: CliHost["environment"]) {
    this.directory = environment.TMPDIR || tmpdir();
  }

  /** Errors: CliFailure. */
  async add(bytes: Uint8Array): Promise<Block> {
    if (this.memoryBytes + bytes.length <= memoryBytesMax) {
      this.memoryBytes += bytes.length;
      return bytes;
    }
    const offsetBytes = this.fileBytes;
    this.fileBytes += bytes.length;
    try {
      if (this.file === undefined) {
        const path = join(this.directory, `quorate-import-${randomBytes(8).toString("hex")}`);
        this.file = await open(path, "wx+", 0o600);
        await rm(path);
      }
      await writeParts(this.file.fd, [this.crypt(bytes, offsetBytes)], offsetBytes);
    } catch (error) {
      throw this.failure(fileErrorText(error));
    }
    return { offsetBytes, sizeBytes: bytes.length };
  }

  /** Errors: CliFailure. */
  async read(block: Block): Promise<Uint8Array> {
    if (block instanceof Uint8Array) return block;
    const { offsetBytes, sizeBytes } = block;
    const bytes = Buffer.allocUnsafe(sizeBytes);
    const { bytesRead } = await this.file!.read(bytes, 0, sizeBytes, offsetBytes).catch((error: unknown) => {
      throw this.failure(fileErrorText(error));
    });
    if (bytesRead < sizeBytes) throw this.failure("it has lost its end");
    return this.crypt(bytes, offsetBytes);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.file?.close();
  }

  /** Counter mode is its own inverse. The offset is the upper half of the counter, so no two blocks share a value of it. */
  private crypt(bytes: Uint8Array, offsetBytes: number): Uint8Array {
    const counter = Buffer.alloc(16);
    counter.writeBigUInt64BE(BigInt(offsetBytes));
    return createCipheriv("aes-256-ctr", this.key, counter).update(bytes);
  }

  private failure(reason: string): CliFailure {
    const text = `temporary file in ${this.directory}: ${reason}. Set TMPDIR to a directory with space for the keys and values`;
    return cliError(text);
  }
}

export interface SpooledPair {
  readonly key: string;
  readonly value?: Uint8Array | undefined;
}

/** The memory of an item, with an estimate for its objects. */
export function heldBytes({ key, value }: SpooledPair): number {
  return key.length + (value?.length ?? 0) + 200;
}

export class SpooledList<Item extends SpooledPair> {
  private readonly blocks: Block[] = [];
  private tail: Item[] = [];
  private tailBytes = 0;

  constructor(private readonly spool: Spool) {}

  async add(item: Item): Promise<void> {
    this.tail.push(item);
    this.tailBytes += heldBytes(item);
    if (this.tailBytes < blockBytes) return;
    const bytes = serialize(this.tail);
    this.tail = [];
    this.tailBytes = 0;
    this.blocks.push(await this.spool.add(bytes));
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Item, void, undefined> {
    for (const block of this.blocks)
      for (const item of deserialize(await this.spool.read(block)) as readonly Item[]) yield item;
    for (const item of this.tail) yield item;
  }
}
