/** Encodes status, deadline and error texts as header fields (gRPC over HTTP/2). */

import { encodeHeaders, type HeaderPair } from "../hpack/hpack-encoder.js";
import { http2Limits } from "../limits.js";
import { RpcStatus, StatusCode } from "../rpc.js";

/** The trailers of a call whose head was already sent. */
export function statusTrailers(status: RpcStatus): Buffer {
  return encodeHeaders(statusPairs(status));
}

/** An overloaded server ends thousands of calls in a row with one status. */
let last: { readonly status: RpcStatus; readonly httpStatus: number; readonly block: Buffer } | undefined;

/** Head and trailers in one block ("Trailers-Only"), for a call that ends without a response. */
export function trailersOnly(status: RpcStatus, httpStatus = 200): Buffer {
  if (last?.status === status && last.httpStatus === httpStatus) return last.block;
  const block = encodeHeaders([
    [":status", String(httpStatus)],
    ["content-type", "application/grpc"],
    ...statusPairs(status),
  ]);
  last = { status, httpStatus, block };
  return block;
}

function statusPairs(status: RpcStatus): HeaderPair[] {
  const pairs: HeaderPair[] = [["grpc-status", String(status.code)]];
  if (status.message !== "") pairs.push(["grpc-message", percentEncode(shortened(status.message))]);
  if (status.details !== undefined)
    pairs.push(["grpc-status-details-bin", Buffer.from(status.details).toString("base64")]);
  return pairs;
}

/** Cuts a long text between two characters. */
function shortened(text: string): string {
  if (Buffer.byteLength(text) <= http2Limits.statusTextBytesMax) return text;
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(http2Limits.statusTextBytesMax));
  return `${text.slice(0, read)}…`;
}

/** "Percent-Encoded": `%` and all UTF-8 bytes outside space to tilde become %XX. */
export function percentEncode(text: string): string {
  if (/^[ -$&-~]*$/.test(text)) return text;
  let encoded = "";
  for (const byte of Buffer.from(text, "utf8")) {
    const plain = byte >= 0x20 && byte <= 0x7e && byte !== 0x25;
    encoded += plain ? String.fromCharCode(byte) : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
  }
  return encoded;
}

/** Reverses `percentEncode`. Invalid escapes stay as they are, as the specification requires. */
export function percentDecode(text: string): string {
  if (!text.includes("%")) return text;
  const bytes: number[] = [];
  for (let at = 0; at < text.length; at++) {
    const hex = text.slice(at + 1, at + 3);
    if (text[at] === "%" && /^[0-9a-fA-F]{2}$/.test(hex)) {
      bytes.push(Number.parseInt(hex, 16));
      at += 2;
    } else bytes.push(text.charCodeAt(at) & 0xff);
  }
  return Buffer.from(bytes).toString("utf8");
}

const unitMs: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1_000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

/**
 * The milliseconds of a `grpc-timeout` value, which has up to eight digits and a unit. Undefined if it is malformed.
 */
export function parseTimeoutMs(text: string): number | undefined {
  if (!/^\d{1,8}[HMSmun]$/.test(text)) return undefined;
  return Number(text.slice(0, -1)) * unitMs[text[text.length - 1]!]!;
}

/** Go's servers need longer than this to read the head of a request, so a call with less time is over before it begins. */
const timeoutMsMin = 2e-3;

export function isOverdue(timeoutMs: number | undefined): boolean {
  return timeoutMs !== undefined && timeoutMs < timeoutMsMin;
}

/** The end of a call whose client waits no longer. One for all, because a new error would record its stack. */
export const deadlineExceeded = new RpcStatus(StatusCode.DeadlineExceeded, "context deadline exceeded");

/**
 * The `grpc-timeout` value for a number of milliseconds: in milliseconds, or in seconds if that takes more than eight
 * digits.
 */
export function formatTimeout(timeoutMs: number): string {
  const ms = Math.max(0, Math.ceil(timeoutMs));
  if (ms < 1e8) return `${ms}m`;
  return `${Math.min(Math.ceil(ms / 1000), 99_999_999)}S`;
}
