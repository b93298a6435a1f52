/**
 * Decides whether the name in a client's certificate logs a JSON call in.
 *
 * An HTTP reverse proxy shows its own certificate for all its clients, and nothing in a request need reveal it: nginx adds no header by
 * default. etcd ignores the name in JSON calls, so proxies were set up with that in mind. The name therefore counts only if the operator
 * has asked for it.
 */

import type { X509Certificate } from "node:crypto";
import { LoggedReasons } from "../../../base/logged-reasons.js";
import type { Logger } from "../../../base/logger.js";
import type { IgnoredName } from "../../../http2/rpc.js";
import type { HttpRequest } from "../../../http2/server/server-contract.js";

/** The certificates that log in. "setup": those of `quorate setup`, whose settings of release 0.6.0 lack the flag. */
export type CertificateLogin = "all" | "setup" | "none";

const setupIssuer = /^CN=quorate ca [^\n]+$/;
const proxyHeader = /^(?:forwarded|via|x-real-ip|x-forwarded-.*)$/;

/** Why the name in `certificate` does not count for a request with these headers. Undefined if it does. */
export function nameObjection(
  login: CertificateLogin,
  certificate: X509Certificate,
  headers: HttpRequest["headers"],
): string | undefined {
  const header = Object.keys(headers).find((name) => proxyHeader.test(name));
  if (header !== undefined)
    return `the header ${header} shows a proxy, whose certificate logs nobody in, with or without --json-cert-auth. Send a token`;
  if (login === "all" || (login === "setup" && setupIssuer.test(certificate.issuer))) return undefined;
  return "a client certificate logs a JSON call in only if the member has --json-cert-auth. Send a token, or set that flag if no HTTP proxy has a certificate with a user's name";
}

/** Some clients show only etcd's part of the refusal, so the log has it too, once for each name. */
export function refusalLog(log: Logger): (ignored: IgnoredName) => void {
  const logged = new LoggedReasons();
  return ({ name, reason }) => {
    if (logged.isNew(name))
      log.warn("api/http", "refused a JSON call that has only a certificate", {
        "common-name": name,
        reason,
      });
  };
}
