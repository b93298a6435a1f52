/**
 * The checksum in the last line of an export. It covers the prefix and the pairs in their order, not the text of the file. So it survives
 * other line ends, encodings and separators. Whoever edits an export removes it.
 */
import { utf8Bytes } from "../bytes.js";
import { crc32c } from "../crc32c.js";
import type { ExchangedPair } from "./format.js";

export class Checksum {
  private crc: number;

  /** `prefix`: undefined for chosen keys, whose checksum must differ from that of the whole store. */
  constructor(prefix: Uint8Array | undefined) {
    this.crc = prefix === undefined ? 1 : crc32c(prefix);
  }

  add({ key, value, lease }: ExchangedPair): void {
    const head = utf8Bytes(`\n${key.length} ${value.length} ${BigInt.asUintN(64, lease)}\n`);
    this.crc = crc32c(value, crc32c(key, crc32c(head, this.crc)));
  }

  get text(): string {
    return `crc32c:${this.crc.toString(16).padStart(8, "0")}`;
  }
}
