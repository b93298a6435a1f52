import { readFileSync } from "node:fs";
import { request } from "node:http";
import { request as requestOverTls } from "node:https";
import type { OpenRequest } from "../../../src/net/etcd-peer/exchange.js";
import type { MemberTlsFiles } from "../certificates/certificates.js";

/** Requests to peer ports on loopback, without TLS. */
export const openRequest: OpenRequest = (url, { method, path, headers }, { silentMsMax }) =>
  request(`${url}${path}`, { method, headers, timeout: silentMsMax, agent: false });

/** Requests to peer ports as a member with these files sends them. */
export function openRequestWith(tls: MemberTlsFiles): OpenRequest {
  const files = {
    ca: readFileSync(tls.ca),
    cert: readFileSync(tls.server.cert),
    key: readFileSync(tls.server.key),
  };
  return (url, { method, path, headers }, { silentMsMax }) =>
    requestOverTls(`${url}${path}`, { ...files, method, headers, timeout: silentMsMax, agent: false });
}
