/**
 * Access checks for HTTP requests: host names against DNS rebinding (CVE-2018-5702), and the origin of a page in a browser.
 *
 * CORS keeps a foreign site from reading answers, but not from sending a put. And a browser shows its client certificate for every page
 * that calls. So the default `--cors=*` admits no site where a browser is expected or has rights: at a member with a dashboard, and on a
 * connection with a certificate.
 *
 *   The request comes from                  It is       The certificate's name
 *   a program, or a page of a member        served      counts, if certificate-login.ts agrees
 *   a site that --cors names                served      does not count
 *   another site                            refused
 */

import type { TLSSocket } from "node:tls";
import { clientHas } from "../../../base/etcd/known-clients.js";
import type { Logger } from "../../../base/logger.js";
import { shell } from "../../../base/text/printed-text.js";
import { protocolToken, respondError, targetOf } from "../../../http2/http/respond.js";
import type { HttpHandler, HttpRequest, HttpResponse } from "../../../http2/server/server-contract.js";
import { connectionIdentity, isOwnHost, requesterName } from "../../../http2/tls/connection-identity.js";
import { type CertificateLogin, nameObjection } from "./certificate-login.js";

export interface AccessOptions {
  /** "*" allows every origin. */
  readonly corsOrigins: readonly string[];
  /** "*" or an empty list allows every name. Checked only without TLS, because a certificate names the host anyway. */
  readonly hostWhitelist: readonly string[];
  readonly certificateLogin: CertificateLogin;
  /** True if this member serves a dashboard. */
  readonly hasPages: boolean;
  /** The client URLs of all members. The dashboard of each calls the others. */
  readonly memberOrigins: () => readonly string[];
  /** True if authentication is on, and this is the token of a user. */
  readonly isValidToken: (token: string) => boolean;
}

/** Returns a handler that passes allowed requests to `next`, with their `certificateName`. */
export function withAccessControl(next: HttpHandler, options: AccessOptions, log: Logger): HttpHandler {
  const { hasPages } = options;
  const origins = new Set(options.corsOrigins.flatMap(spellingsOf));
  const namedOrigins = [...origins].filter((origin) => origin !== "*");
  const hosts = new Set(options.hostWhitelist);
  const anyHost = hosts.size === 0 || hosts.has("*");
  // Some programs make up an origin. A token is nothing that a browser adds by itself.
  const isExempt = (request: HttpRequest): boolean => {
    if (hasPages || !origins.has("*")) return false;
    const token = request.headers.authorization ?? protocolToken(request.headers);
    return isSocketOfLibrary(request) || (token !== undefined && options.isValidToken(token));
  };
  return (request, response) => {
    const host = hostNameOf(request);
    if (!anyHost && !isEncrypted(request) && !hosts.has(host)) {
      log.warn("api/http", "rejecting HTTP request to prevent DNS rebinding attacks", { host });
      respondError(response, 421, rebindingText(host));
      return;
    }
    const { origin } = request.headers;
    const identity = connectionIdentity(request.socket);
    const hasCertificate = identity.certificate !== undefined;
    const isGuarded = hasPages || hasCertificate;
    const members = isGuarded && origin !== undefined ? options.memberOrigins().flatMap(spellingsOf) : [];
    const allowed = isGuarded ? new Set([...members, ...namedOrigins]) : origins;
    const isRefused =
      origin === undefined
        ? hasCertificate && isLoadedByOtherSite(request)
        : (isGuarded || asksForWebSocket(request)) && isForeign(request, origin, allowed);
    if (isRefused && !isExempt(request)) {
      log.warn("api/http", "refused a request that another website has sent", { origin });
      respondError(response, 403, `${refusalReason(hasPages, hasCertificate)}other websites need --cors`);
      return;
    }
    setCorsHeaders(response, allowed, origin, hasCertificate);
    if (request.method === "OPTIONS") {
      response.statusCode = 200;
      response.end();
      return;
    }
    const name = requesterName(identity, origin, (page) => isOwnPage(request, page, members));
    if (name && !isRefused) {
      const reason = nameObjection(options.certificateLogin, name, identity.certificate!, request.headers);
      if (reason === undefined) request.certificateName = name;
      else request.ignoredName = { name, reason };
    }
    next(request, response);
  };
}

function refusalReason(hasPages: boolean, hasCertificate: boolean): string {
  if (hasPages) return "this member serves a dashboard, so ";
  return hasCertificate ? "a browser sends its client certificate for every page, so " : "";
}

/** A browser leaves the default port out of its origin. */
function spellingsOf(origin: string): readonly string[] {
  return [origin, origin.replace(/^(http:.*):80$|^(https:.*):443$/, "$1$2")];
}

function setCorsHeaders(
  response: HttpResponse,
  allowed: ReadonlySet<string>,
  origin: string | undefined,
  hasCertificate: boolean,
): void {
  const shown = allowed.has("*") ? "*" : origin;
  if (shown === undefined || !allowed.has(shown)) return;
  response.setHeader("Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE");
  response.setHeader("Access-Control-Allow-Origin", shown);
  response.setHeader("Access-Control-Allow-Headers", "accept, content-type, authorization");
  // To a browser, a certificate is a credential like a cookie.
  if (hasCertificate) response.setHeader("Access-Control-Allow-Credentials", "true");
}

/** CORS does not keep a foreign site from reading answers through a WebSocket. */
function asksForWebSocket({ headers }: HttpRequest): boolean {
  return headers["sec-websocket-key"] !== undefined;
}

function isSocketOfLibrary(request: HttpRequest): boolean {
  const metadata = (name: string) => request.headers[name]?.toString();
  return asksForWebSocket(request) && !clientHas({ way: "json", metadata }, "runsPages");
}

function isForeign(request: HttpRequest, origin: string, allowed: ReadonlySet<string>): boolean {
  // A proxy may have replaced the host, so the browser knows better.
  if (request.headers["sec-fetch-site"] === "same-origin") return false;
  return !allowed.has("*") && !allowed.has(origin) && !isSameOrigin(request, origin);
}

/**
 * For a request without an origin, such as that for an image or a frame. "same-site" includes other ports of this host. A link is
 * harmless, because its page cannot read the answer, unless it starts a profile.
 */
function isLoadedByOtherSite(request: HttpRequest): boolean {
  const { "sec-fetch-site": site, "sec-fetch-dest": destination } = request.headers;
  if (site === undefined || site === "none" || site === "same-origin") return false;
  const isLink = request.method === "GET" && destination === "document" && !asksForWebSocket(request);
  return !isLink || /^\/debug\/|%/.test(targetOf(request).path);
}

/** Anybody on the network can forge a page without TLS. */
function isOwnPage(request: HttpRequest, origin: string, members: readonly string[]): boolean {
  if (members.includes(origin)) return origin.startsWith("https:");
  return isSameOrigin(request, origin) && isOwnHost(request.socket as TLSSocket, hostNameOf(request));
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
