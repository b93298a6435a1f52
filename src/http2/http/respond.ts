/** HTTP responses, byte for byte as Go's HTTP server writes them, because probes and scripts compare them. */
import { utf8Bytes } from "../../base/bytes.js";
import type { HttpRequest, HttpResponse } from "../server/server-contract.js";

const plainText = "text/plain; charset=utf-8";

/** Sends a complete response; to HEAD, without its body. */
export function respond(
  response: HttpResponse,
  status: number,
  contentType: string,
  body: string | Uint8Array,
): void {
  const bytes = typeof body === "string" ? utf8Bytes(body) : body;
  response.statusCode = status;
  response.setHeader("Content-Type", contentType);
  response.setHeader("Content-Length", bytes.length);
  response.end(bytes);
}

export function respondNothing(response: HttpResponse): void {
  response.statusCode = 204;
  response.end();
}

/** Sends plain text, with the header that stops browsers from guessing another type. */
export function respondText(response: HttpResponse, status: number, body: string): void {
  response.setHeader("X-Content-Type-Options", "nosniff");
  respond(response, status, plainText, body);
}

/** Sends an error text with a line end. */
export function respondError(response: HttpResponse, status: number, text: string): void {
  respondText(response, status, `${text}\n`);
}

export function respondNotFound(response: HttpResponse): void {
  respondError(response, 404, "404 page not found");
}

/**
 * Returns true for GET and the methods in `also`. Answers every other method with status 405 and returns false. etcd refuses HEAD at
 * its own endpoints.
 */
export function onlyGet(request: HttpRequest, response: HttpResponse, also?: "HEAD"): boolean {
  if (request.method === "GET" || request.method === also) return true;
  response.setHeader("Allow", also === undefined ? "GET" : `GET, ${also}`);
  respondError(response, 405, "Method Not Allowed");
  return false;
}

/** Returns path and query of a request. The path is "" if the target does not begin with "/", for example `*`. */
export function targetOf(request: HttpRequest): {
  readonly path: string;
  readonly query: URLSearchParams;
} {
  const target = request.url ?? "";
  if (!target.startsWith("/")) return { path: "", query: new URLSearchParams() };
  const at = target.indexOf("?");
  if (at < 0) return { path: target, query: new URLSearchParams() };
  return { path: target.slice(0, at), query: new URLSearchParams(target.slice(at + 1)) };
}

/** Returns the token in a WebSocket's list of protocols, "Bearer, <token>". */
export function protocolToken(headers: HttpRequest["headers"]): string | undefined {
  return /Bearer, *(.*)/.exec(headers["sec-websocket-protocol"] ?? "")?.[1];
}
