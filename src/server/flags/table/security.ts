import { type FlagGroup, type FlagSpec, flag } from "../flag-spec.js";

export const securityFlags: FlagGroup = {
  title: "Security",
  flags: [
    flag("cert-file", "string", "", "Server certificate for client connections."),
    flag("key-file", "string", "", "Private key of --cert-file."),
    flag("client-cert-auth", "bool", "false", "Require a certificate from every client (mutual TLS)."),
    flag(
      "json-cert-auth",
      "bool",
      "false",
      "With --client-cert-auth, every certificate logs JSON calls in, also that of a proxy. Otherwise only those of setup app --json do. Not in etcd.",
    ),
    flag(
      "client-cert-file",
      "string",
      "",
      "Certificate for this member's calls to itself. Default: --cert-file.",
    ),
    flag("client-key-file", "string", "", "Private key of --client-cert-file."),
    flag("client-crl-file", "string", "", "Revocation list (CRL) for client certificates."),
    flag("client-cert-allowed-hostname", "strings", "", "Allowed host names in client certificates."),
    flag("trusted-ca-file", "string", "", "CA bundle that verifies client certificates."),
    flag("auto-tls", "bool", "false", "Use TLS for clients, with a certificate created at start."),
    flag("peer-cert-file", "string", "", "Server certificate for peer connections."),
    flag("peer-key-file", "string", "", "Private key of --peer-cert-file."),
    flag("peer-client-cert-auth", "bool", "false", "Require a certificate from every other member."),
    flag(
      "peer-client-cert-file",
      "string",
      "",
      "Certificate for calls to other members. Default: --peer-cert-file.",
    ),
    flag("peer-client-key-file", "string", "", "Private key of --peer-client-cert-file."),
    flag("peer-trusted-ca-file", "string", "", "CA bundle that verifies peer certificates."),
    flag("peer-cert-allowed-cn", "strings", "", "Allowed common names in peer certificates."),
    flag("peer-cert-allowed-hostname", "strings", "", "Allowed host names in peer certificates."),
    flag("peer-auto-tls", "bool", "false", "Use TLS between members, with certificates created at start."),
    flag("self-signed-cert-validity", "uint", "1", "Validity in years of certificates created at start."),
    flag("peer-crl-file", "string", "", "Revocation list (CRL) for peer certificates."),
    flag("cipher-suites", "strings", "", "TLS 1.2 cipher suites by IANA name. Default: those of Node.js."),
    flag(
      "cors",
      "origins",
      "",
      "Origins of other websites whose pages may send requests (CORS), or * for all.",
    ),
    flag("host-whitelist", "strings", "*", "Allowed host names in requests without TLS."),
    flag("tls-min-version", "string", "TLS1.2", "Lowest TLS version: TLS1.2 or TLS1.3."),
    flag("tls-max-version", "string", "", "Highest TLS version: TLS1.2 or TLS1.3."),
  ],
};

export const authFlags: FlagGroup = {
  title: "Auth",
  flags: [
    flag("auth-token", "string", "simple", "Type of auth tokens and its options: simple, or jwt,…"),
    flag("bcrypt-cost", "uint", "10", "Bcrypt cost of password hashes, 4 to 31."),
    flag("auth-token-ttl", "uint", "300", "Seconds after which an unused simple token expires."),
  ],
};

/** etcd has no flags for these keys of the section `client-transport-security`. */
export const fileSettings: readonly FlagSpec[] = [
  flag("client-cert-allowed-cn", "strings", "", "Allowed common names in client certificates."),
  flag("client-skip-client-san-verification", "bool", "false", "The addresses of clients are never checked."),
];
