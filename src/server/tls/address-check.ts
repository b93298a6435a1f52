/** Checks that a member's certificate is valid for the address that its connection comes from, as etcd does. */

import type { X509Certificate } from "node:crypto";
import { reverse } from "node:dns/promises";
import { anyResolvesTrue } from "../../base/async/some-holds.js";
import { alternativeNames, isValidForHost } from "../../http2/tls/certificate-name.js";
import { RefusedCertificate } from "../../tls/tls-error.js";
import { lookupAll } from "../start/discovery/host-resolver.js";
import { namesInHostsFile } from "./hosts-file.js";

/** DNS lookups. Tests replace them. */
export interface Resolver {
  /** The host names of an address. */
  reverse(address: string): Promise<readonly string[]>;
  /** The addresses of a host name. */
  lookup(name: string): Promise<readonly string[]>;
}

export const systemResolver: Resolver = {
  // Like Go, ask DNS only if the file lacks the address. `reverse` reads the file too, but omits the first name of a line.
  async reverse(address) {
    const names = await namesInHostsFile(address);
    return names.length > 0 ? names : reverse(address);
  },
  lookup: lookupAll,
};

/** Rejects if the certificate has host names or addresses and `address` does not belong to any of them. */
export async function checkAddress(
  certificate: X509Certificate,
  address: string,
  resolver: Resolver,
): Promise<void> {
  const { addresses, names } = alternativeNames(certificate);
  if (addresses.length === 0 && names.length === 0) return;
  if (addresses.length > 0) {
    if (isValidForHost(certificate, address, "etcd")) return;
    if (names.length === 0) {
      throw new RefusedCertificate(
        "WRONG_ADDRESS",
        `x509: certificate is valid for ${addresses.join(", ")}, not ${address}`,
      );
    }
  }
  // All at once, because a DNS server may never answer one of them. One that fails counts as no match.
  const lookups = [
    resolver
      .reverse(address)
      .then((found) => found.some((name) => isValidForHost(certificate, name, "reverse-lookup"))),
    ...names
      .filter((name) => !name.startsWith("*."))
      .map(async (name) => (await resolver.lookup(name)).includes(address)),
  ];
  if (await anyResolvesTrue(lookups)) return;
  const quoted = names.map((name) => JSON.stringify(name)).join(" ");
  throw new RefusedCertificate(
    "WRONG_ADDRESS",
    `tls: ${JSON.stringify(address)} does not match any of DNSNames [${quoted}]`,
  );
}
