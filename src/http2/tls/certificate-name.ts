/** The names in a certificate, and whether a host is among them. */
import type { X509Certificate } from "node:crypto";
import { checkServerIdentity } from "node:tls";
import { ipVersion } from "../../base/ip-version.js";

/**
 * The common name in the subject of a certificate; undefined if it has none. Like Go, we take the last one if there are several.
 * `getPeerCertificate` of Node.js would decode the public key too, which takes a tenth of the CPU time of a TLS handshake.
 */
export function commonNameOf(certificate: X509Certificate): string | undefined {
  // Node.js gives undefined for an empty subject, against its types.
  const subject = (certificate.subject as string | undefined) ?? "";
  // Each line is one part of the subject, or several with " + " between them. Values are escaped as in RFC 2253.
  const parts = [...subject.matchAll(/(?<=^|\n| \+ )CN=((?:\\.|[^\\\n])*?)(?=\n| \+ |$)/g)];
  return parts
    .at(-1)?.[1]
    ?.replace(escapes, (_escape, code?: string, character?: string) =>
      code === undefined ? character! : String.fromCharCode(Number.parseInt(code, 16)),
    );
}

/** Control characters have a code of two digits. Before all others there is only a backslash. */
const escapes = /\\(?:([0-9A-F]{2})|(.))/g;

/** The addresses and host names that a certificate is valid for. Node.js puts entries in quotes if they have characters that no host name has. Such entries never match. */
export function alternativeNames(certificate: X509Certificate): {
  readonly addresses: readonly string[];
  readonly names: readonly string[];
} {
  const addresses: string[] = [];
  const names: string[] = [];
  const entries = /(?:^|, )(DNS|IP Address|[A-Za-z ]+):("(?:[^"\\]|\\.)*"|[^,]*)/g;
  for (const [, kind, value] of (certificate.subjectAltName ?? "").matchAll(entries)) {
    if (kind === "DNS") names.push(value!);
    else if (kind === "IP Address") addresses.push(value!);
  }
  return { addresses, names };
}

/**
 * - "etcd": Go's `VerifyHostname`. Only alternative names count, and a wildcard stands for exactly the first label.
 * - "node": the rule of Node.js, which also accepts the common name, and partial wildcards such as `etcd-*.example.org`.
 * - "reverse-lookup": etcd's rule for the name of a peer's address. A wildcard stands for any number of labels.
 */
type HostRule = "etcd" | "node" | "reverse-lookup";

/** Every check of a host name or an IP address against a certificate is made here. */
export function isValidForHost(certificate: X509Certificate, host: string, rule: HostRule): boolean {
  const address = addressOf(host);
  if (ipVersion(address) !== 0) return certificate.checkIP(address) !== undefined;
  if (rule === "node") return checkServerIdentity(host, certificate.toLegacyObject()) === undefined;
  const name = lowerCase(host).replace(/\.$/, "");
  return alternativeNames(certificate).names.some((given) => {
    const pattern = lowerCase(given);
    if (!hostName.test(name) || !hostName.test(pattern.replace(/^\*\./, "")))
      return host !== "" && pattern === lowerCase(host);
    if (!pattern.startsWith("*.")) return pattern === name;
    const suffix = pattern.slice(1);
    return rule === "etcd" ? name.replace(/^[^.]+/, "") === suffix : name.endsWith(suffix);
  });
}

/** False if `isValidForHost` accepts no ordinary certificate for `host`, such as ".example.org" or "db:2379". */
export function isHostOrAddress(host: string): boolean {
  return ipVersion(addressOf(host)) !== 0 || hostName.test(host.replace(/^\*\.|\.$/, ""));
}

function addressOf(host: string): string {
  return host.replace(/^\[(.*)\]$/, "$1").replace(/%.*/, "");
}

/** Go compares anything else only for equality. */
const hostName = /^\w[\w-]*(\.\w[\w-]*)*$/;

/** Changes only ASCII letters: the lower case of the Kelvin sign is "k". */
function lowerCase(text: string): string {
  return text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
}
