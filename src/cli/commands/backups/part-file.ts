/**
 * The file of `snapshot save` while it arrives. The last 32 bytes from the server are the SHA-256 of the bytes before them. They are
 * checked here and stay in the file, because `snapshot restore` needs them.
 */
import { createHash, type Hash } from "node:crypto";
import { createReadStream } from "node:fs";
import { type FileHandle, open, rm } from "node:fs/promises";
import { hostname } from "node:os";
import { resolve } from "node:path";
import { concatBytes, emptyBytes } from "../../../base/bytes.js";
import { fileErrorText } from "../../../base/file-error.js";
import { renameDurably } from "../../../storage/directory.js";
import { hasSha256, sha256Bytes } from "../../../storage/etcd/etcd-file.js";
import { CliFailure, ExitCode } from "../../failure.js";

const privateFileMode = 0o600;
const readBytes = 1024 * 1024;

export class PartFile {
  /** The file's name, which is the same for the next command that saves to this path. */
  readonly name: string;
  /** True if the member can send the rest after a break. */
  canGoOn = false;
  private hash: Hash = createHash("sha256");
  /** The last 32 bytes so far. At the end they are the server's hash. Undefined until a file from an earlier command was read. */
  private tail: Uint8Array | undefined;

  private constructor(
    private readonly target: string,
    readonly path: string,
    private readonly file: FileHandle,
    private sizeBytes: number,
  ) {
    this.name = createHash("sha256")
      .update(`${hostname()} ${resolve(target)}`)
      .digest("hex");
  }

  /** Errors: those of the system. */
  static async open(target: string): Promise<PartFile> {
    const path = `${target}.part`;
    const file = await open(path, "a+", privateFileMode);
    return new PartFile(target, path, file, (await file.stat()).size);
  }

  get receivedBytes(): number {
    return this.sizeBytes;
  }

  /** `start`: where the next bytes belong; undefined if the member sends the whole file each time. Errors: CliFailure; of the system. */
  async begin(start: number | undefined): Promise<void> {
    this.canGoOn = start !== undefined;
    if (start === this.sizeBytes && start > 0) return await this.readOld();
    // The member has begun another file.
    await this.file.truncate(0);
    this.sizeBytes = 0;
    this.hash = createHash("sha256");
    this.tail = emptyBytes;
  }

  async add(bytes: Uint8Array): Promise<void> {
    await this.file.writeFile(bytes);
    this.sizeBytes += bytes.length;
    this.addToHash(bytes);
  }

  /** Makes the file durable, checks it, and gives it its name. Errors: CliFailure; of the system. */
  async finish(): Promise<void> {
    await this.file.sync();
    const text = `sha256 checksum not found [bytes: ${this.sizeBytes}]`;
    if (!hasSha256(this.sizeBytes)) throw new CliFailure(ExitCode.Interrupted, text);
    if (!this.hash.digest().equals(this.tail ?? emptyBytes))
      throw new CliFailure(ExitCode.Interrupted, "snapshot does not match its sha256 checksum");
    await renameDurably(this.path, this.target).catch((error: unknown) => {
      const text = `could not rename ${this.path} to ${this.target} (${fileErrorText(error)})`;
      throw new CliFailure(ExitCode.Interrupted, text);
    });
  }

  async close({ isKept }: { readonly isKept: boolean }): Promise<void> {
    await this.file.close();
    if (!isKept) await rm(this.path, { force: true });
  }

  private async readOld(): Promise<void> {
    if (this.tail !== undefined) return;
    this.tail = emptyBytes;
    const old = createReadStream(this.path, { highWaterMark: readBytes });
    for await (const bytes of old) this.addToHash(bytes as Uint8Array);
  }

  private addToHash(bytes: Uint8Array): void {
    const tail = this.tail ?? emptyBytes;
    // Only a short chunk, such as the hash itself, is worth a copy.
    const isShort = bytes.length < sha256Bytes;
    if (!isShort) this.hash.update(tail);
    const pending = isShort ? concatBytes([tail, bytes]) : bytes;
    const hashed = Math.max(0, pending.length - sha256Bytes);
    this.hash.update(pending.subarray(0, hashed));
    this.tail = pending.subarray(hashed);
  }
}
