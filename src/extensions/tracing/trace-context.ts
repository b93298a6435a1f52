/** The parent that a client sends with its call: the header `traceparent` of W3C's Trace Context. */
import { randomBytes } from "node:crypto";

export interface SpanContext {
  /** 16 bytes. */
  readonly traceId: Uint8Array;
  /** 8 bytes. */
  readonly spanId: Uint8Array;
}

interface Parent extends SpanContext {
  /** True if the client records its own part. */
  readonly isSampled: boolean;
}

/** "00-<32 digits>-<16 digits>-<flags>". An invalid one counts as none. */
export function readParent(header: string | undefined): Parent | undefined {
  if (header === undefined) return undefined;
  const [, trace, span, flags] =
    /^[0-9a-f]{2}-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})/.exec(header) ?? [];
  if (trace === undefined || /^0+$/.test(trace) || /^0+$/.test(span!)) return undefined;
  return {
    traceId: Buffer.from(trace, "hex"),
    spanId: Buffer.from(span!, "hex"),
    isSampled: (Number.parseInt(flags!, 16) & 1) === 1,
  };
}

export const newSpanId = (): Uint8Array => randomBytes(8);
export const newTraceId = (): Uint8Array => randomBytes(16);
