/** Padding of DATA and HEADERS frames (RFC 9113, sections 6.1 and 6.2). */
import { ConnectionError, ErrorCode } from "./protocol.js";

/**
 * Returns the end of the content in `bytes[start, end)`. The content begins at `start + 1`, after the length of the
 * padding.
 */
export function unpaddedEnd(bytes: Buffer, start: number, end: number): number {
  const to = start < end ? end - bytes[start]! : start;
  if (to <= start) throw new ConnectionError(ErrorCode.ProtocolError, "more padding than payload");
  return to;
}
