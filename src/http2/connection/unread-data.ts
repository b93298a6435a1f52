/** Received data of a stream that waits to be decoded. It is copied into pages, so that tiny frames cost no object each. */
import { defaultFramePayloadBytesMax as pageBytes } from "../frames/protocol.js";

export class UnreadData {
  /** True if no more data follows. */
  endsStream = false;
  private readonly pages: Buffer[] = [];
  /** Where the data begins in the first page, and where it ends in the last one. */
  private start = 0;
  private end = pageBytes;

  get isEmpty(): boolean {
    return this.pages.length === 0;
  }

  add(bytes: Buffer, start: number, end: number): void {
    for (let at = start; at < end;) {
      if (this.end === pageBytes) {
        this.pages.push(Buffer.allocUnsafeSlow(pageBytes));
        this.end = 0;
      }
      const copied = bytes.copy(this.pages.at(-1)!, this.end, at, end);
      this.end += copied;
      at += copied;
    }
  }

  /** Offers the data of the first page to `read`, which returns the position up to which it has read. */
  take(read: (bytes: Buffer, start: number, end: number) => number): void {
    const end = this.pages.length === 1 ? this.end : pageBytes;
    this.start = read(this.pages[0]!, this.start, end);
    if (this.start < end) return;
    this.pages.shift();
    this.start = 0;
    if (this.isEmpty) this.end = pageBytes;
  }
}
