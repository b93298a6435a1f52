/** The head of a request, checked by the rules of RFC 9113, sections 8.2 and 8.3. */
import { parseTimeoutMs } from "../grpc/grpc-status.js";
import type { HeaderField } from "../hpack/hpack-table.js";
import { http2Limits } from "../limits.js";

export interface RequestHead {
  readonly method: string;
  /** Path and query. */
  readonly path: string;
  /** Empty if the client sent none. */
  readonly authority: string;
  /** Empty if there is none. */
  readonly contentType: string;
  /** Announced length of the body, bytes; undefined without the header. */
  readonly contentLength: number | undefined;
  /** The header `grpc-timeout` in ms; undefined if it is missing or malformed. */
  readonly timeoutMs: number | undefined;
  /** All fields except the pseudo-header fields, in order. */
  readonly fields: readonly HeaderField[];
  /** Memory of all fields, for the account of the connection. */
  readonly sizeBytes: number;
}

/** Section 8.2.2: fields that have a meaning only for HTTP/1.1 connections. */
export const connectionFields: ReadonlySet<string> = new Set([
  "connection",
  "proxy-connection",
  "keep-alive",
  "transfer-encoding",
  "upgrade",
]);

/**
 * Returns the head, or a text that says what is wrong with it. The stream is then reset with PROTOCOL_ERROR (section
 * 8.1.1).
 */
export function parseRequestHead(fields: readonly HeaderField[]): RequestHead | string {
  const pseudo: Record<string, string | undefined> = {
    ":method": undefined,
    ":scheme": undefined,
    ":path": undefined,
    ":authority": undefined,
  };
  const regular: HeaderField[] = [];
  let contentType = "";
  let contentLength: number | undefined;
  let timeout: string | undefined;
  let sizeBytes = 0;
  for (const field of fields) {
    const { name, value } = field;
    sizeBytes += name.length + value.length + 2 * http2Limits.headerFieldBytes;
    if (field.malformed) return `malformed field ${JSON.stringify(name)}`;
    if (name.charCodeAt(0) === 0x3a) {
      if (regular.length > 0) return "a pseudo-header field after regular ones";
      if (!(name in pseudo)) return "an unknown pseudo-header field";
      if (pseudo[name] !== undefined) return `${name} twice`;
      pseudo[name] = value;
      continue;
    }
    regular.push(field);
    if (connectionFields.has(name)) return `connection-specific field ${name}`;
    if (name === "te" && value !== "trailers") return "te other than trailers";
    if (name === "content-type" && contentType === "") contentType = value;
    if (name === "grpc-timeout") timeout ??= value;
    if (name === "content-length") {
      const length = /^\d{1,15}$/.test(value) ? Number(value) : undefined;
      if (length === undefined || (contentLength !== undefined && contentLength !== length))
        return "bad content-length";
      contentLength = length;
    }
  }
  const { ":method": method, ":scheme": scheme, ":path": path, ":authority": authority = "" } = pseudo;
  if (!method || !scheme || !path) return "no :method, :scheme or :path";
  const timeoutMs = timeout === undefined ? undefined : parseTimeoutMs(timeout);
  return {
    method,
    path,
    authority,
    contentType,
    contentLength,
    timeoutMs,
    fields: regular,
    sizeBytes,
  };
}

/** Returns what is wrong with trailers (section 8.1), or undefined. */
export function trailersFault(fields: readonly HeaderField[]): string | undefined {
  for (const field of fields) {
    if (field.malformed) return `malformed trailer ${JSON.stringify(field.name)}`;
    if (field.name.charCodeAt(0) === 0x3a) return "a pseudo-header field in trailers";
    if (connectionFields.has(field.name)) return `connection-specific trailer ${field.name}`;
  }
  return undefined;
}
