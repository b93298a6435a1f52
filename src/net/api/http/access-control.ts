/**
 * Access checks for HTTP requests: host names against DNS rebinding (CVE-2018-5702), and CORS for browsers. CORS keeps a foreign
 * site from reading answers, but not from sending a put. So a member with a dashboard refuses such requests.
 */

import type { TLSSocket } from "node:tls";
import type { Logger } from "../../../base/logger.js";
import { shell } from "../../../base/text/printed-text.js";
import { respondError } from "../../../http2/http/respond.js";
import type { HttpHandler, HttpRequest, HttpResponse } from "../../../http2/server/server-contract.js";

export interface AccessOptions {
  /** "*" allows every origin. */
  readonly corsOrigins: readonly string[];
  /** "*" or an empty list allows every name. Checked only without TLS, because a certificate names the host anyway. */
  readonly hostWhitelist: readonly string[];
  /**
   * Returns the origins of the members' own pages. Only these and the named `corsOrigins` may call then; "*", the default, names
   * none. Undefined without a dashboard.
   */
  readonly ownOrigins: (() => readonly string[]) | undefined;
}

/** Returns a handler that passes allowed requests to `next`. */
export function withAccessControl(next: HttpHandler, options: AccessOptions, log: Logger): HttpHandler {
  const origins = new Set(options.corsOrigins.flatMap(spellingsOf));
  const namedOrigins = [...origins].filter((origin) => origin !== "*");
  const hosts = new Set(options.hostWhitelist);
  const anyHost = hosts.size === 0 || hosts.has("*");
  return (request, response) => {
    const host = hostNameOf(request);
    if (!anyHost && !isEncrypted(request) && !hosts.has(host)) {
      log.warn("api/http", "rejecting HTTP request to prevent DNS rebinding attacks", { host });
      respondError(response, 421, rebindingText(host));
      return;
    }
    const { origin } = request.headers;
    const own = options.ownOrigins?.();
    const allowed = own === undefined ? origins : new Set([...own.flatMap(spellingsOf), ...namedOrigins]);
    if ((own !== undefined || asksForWebSocket(request)) && isForeign(request, allowed)) {
      log.warn("api/http", "refused a request that another website has sent", { origin });
      const reason = own === undefined ? "" : "this member serves a dashboard, so ";
      respondError(response, 403, `${reason}other websites need --cors`);
      return;
    }
    setCorsHeaders(response, allowed, origin);
    if (request.method === "OPTIONS") {
      response.statusCode = 200;
      response.end();
      return;
    }
    next(request, response);
  };
}

/** A browser leaves the default port out of its origin. */
function spellingsOf(origin: string): readonly string[] {
  return [origin, origin.replace(/^(http:.*):80$|^(https:.*):443$/, "$1$2")];
}

function setCorsHeaders(
  response: HttpResponse,
  allowed: ReadonlySet<string>,
  origin: string | undefined,
): void {
  const shown = allowed.has("*") ? "*" : origin;
  if (shown === undefined || !allowed.has(shown)) return;
  response.setHeader("Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE");
  response.setHeader("Access-Control-Allow-Origin", shown);
  response.setHeader("Access-Control-Allow-Headers", "accept, content-type, authorization");
}

/** CORS does not keep a foreign site from reading answers through a WebSocket. */
function asksForWebSocket({ headers }: HttpRequest): boolean {
  return headers["sec-websocket-key"] !== undefined;
}

function isForeign(request: HttpRequest, allowed: ReadonlySet<string>): boolean {
  const { origin } = request.headers;
  if (origin === undefined || allowed.has("*") || allowed.has(origin)) return false;
  return !isSameOrigin(request, origin);
}

function isSameOrigin(request: HttpRequest, origin: string): boolean {
  const host = request.headers.host ?? request.headers[":authority"];
  return origin === `${isEncrypted(request) ? "https" : "http"}://${host}`;
}

/** Returns the host without port and brackets. HTTP/2 has it in a pseudo-header. */
function hostNameOf(request: HttpRequest): string {
  const host = request.headers.host ?? (request.headers[":authority"] as string | undefined) ?? "";
  return /^\[([^\]]*)\](?::\d*)?$/.exec(host)?.[1] ?? host.replace(/:\d*$/, "");
}

function isEncrypted(request: HttpRequest): boolean {
  return (request.socket as Partial<TLSSocket>).encrypted === true;
}

function rebindingText(host: string): string {
  return (
    `the Host header ${JSON.stringify(host)} is not one that this member answers to (CVE-2018-5702). ` +
    shell`Use TLS, or allow the name with --host-whitelist ${host}`
  );
}
