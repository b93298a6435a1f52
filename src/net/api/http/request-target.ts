/**
 * Brings the target of a request into one form: a path and a query. Proxies send whole URLs (RFC 9112, section 3.2.2), and
 * clients may escape any character of a path.
 */
import { posix } from "node:path";
import { respond, respondError } from "../../../http2/http/respond.js";
import type { HttpHandler } from "../../../http2/server/server-contract.js";

const schemeAndAuthority = /^[a-z][-+.a-z\d]*:(?:\/\/([^/?]*))?/i;
/** A path begins with "/", or is "*". Each "%" begins an escaped character. */
const validPath = /^[/*](?:[^%]|%[\da-f]{2})*$/i;

/** Passes a request for `http://host/path` on as one for `/path` from this host. */
export function withPathTarget(next: HttpHandler): HttpHandler {
  return (request, response) => {
    const { url = "", headers } = request;
    const [scheme = "", authority = ""] = schemeAndAuthority.exec(url) ?? [];
    const target = url.slice(scheme.length);
    // The URL overrides the header, so a check of the host name must see the URL's.
    const host = authority.slice(authority.lastIndexOf("@") + 1);
    if (host !== "") headers.host = host;
    request.url = scheme !== "" && /^(\?|$)/.test(target) ? `/${target}` : target;
    next(request, response);
  };
}

/**
 * Redirects from a path with `//`, `.` or `..` to the plain one, as Go's HTTP server does: clients that join addresses ask
 * for `//version`. In other paths the escaped characters are decoded, except `/`, `?` and `%`, which would change their
 * meaning.
 */
export function withPlainPath(next: HttpHandler): HttpHandler {
  return (request, response) => {
    const [, path = "", query = ""] = /^([^?]*)(.*)$/s.exec(request.url ?? "")!;
    if (!validPath.test(path)) {
      respondError(response, 400, "400 Bad Request");
      return;
    }
    const plain = posix.normalize(path);
    if (plain !== path) {
      // Browsers read "/\host" as "//host", which is another server.
      response.setHeader("Location", plain.replaceAll("\\", "%5C") + query);
      respond(response, 307, "text/plain; charset=utf-8", "");
      return;
    }
    request.url = path.replace(/%[\da-f]{2}/gi, decoded) + query;
    next(request, response);
  };
}

function decoded(escaped: string): string {
  const character = String.fromCharCode(Number.parseInt(escaped.slice(1), 16));
  return "/?%".includes(character) ? escaped.toUpperCase() : character;
}
