/** Converts the TLS flags to the TLS options of Node.js. */

import type { X509Certificate } from "node:crypto";
import type { SecureContextOptions, TLSSocket } from "node:tls";
import { goList } from "../../base/go/format.js";
import type { Logger } from "../../base/logger.js";
import type { TlsListenOptions } from "../../http2/server/server-contract.js";
import { type ClientTls, clientTls, oncePerText, type ServerTrust } from "../../http2/tls/client-tls.js";
import { type ChainFault, chainFault, sentChain } from "../../tls/certificate-chain.js";
import { chainError } from "../../tls/tls-error.js";
import { ConfigError, orConfigError } from "../flags/config-error.js";
import type { TlsPolicy } from "../flags/config-parts.js";
import type { TlsConfig } from "../flags/server-config.js";
import type { Resolver } from "./address-check.js";
import { type CertificateSource, failureEffects, failureOf, watchPair } from "./certificate-files.js";
import { CertificateRules, checkAllowed } from "./certificate-rules.js";
import { ContextFiles } from "./context-files.js";
import { watchTogether } from "./file-watch.js";
import { revocationsForDialing } from "./revocations.js";

export interface ListenAddress {
  readonly url: string;
  readonly endpoint: "client" | "peer";
  /** The flags list the same address without TLS too. */
  readonly alsoPlain: boolean;
}

/**
 * TLS options for a listener. Before each connection it checks if the certificate files have changed, and reads them again
 * if so. Certificates can therefore be renewed without a restart. If certificate and key do not match, for example during
 * a renewal, the old pair stays in use, with the CAs of today. Throws ConfigError if a file cannot be used.
 */
export function listenTls(
  tls: TlsConfig,
  policy: TlsPolicy,
  address: ListenAddress,
  deps: { readonly log: Logger; readonly resolver: Resolver },
): TlsListenOptions & { readonly source: CertificateSource } {
  checkFlags(tls, address);
  const { certFile, keyFile, trustedCaFile } = tls;
  const common = policyOptions(policy);
  const requestCert = requiresCertificates(tls);
  // Connections over a unix socket have no address.
  const checksAddress =
    address.endpoint === "peer" && !tls.skipClientSanVerification && !address.url.startsWith("unixs:");
  const rules = new CertificateRules(tls, { checksAddress }, deps);
  const { files, ofClient } = readForStart(() => {
    rules.check();
    const ofClient = watchPair(clientPair(tls));
    const { certificates } = ofClient.load();
    const files = new ContextFiles(
      { ...tls, pair: [certFile, keyFile], verifies: requestCert, common },
      deps.log,
    );
    if (address.endpoint === "peer" && trustedCaFile !== "")
      warnOfOwnCertificate(certificates, files.current().trusted!, tls, deps.log);
    return { files, ofClient };
  });
  const first = readForStart(() => files.current().options);
  let inUse = first;
  const refreshed = async (): Promise<SecureContextOptions | undefined> => {
    const { options } = await files.latest();
    if (options === inUse) return undefined;
    inUse = options;
    deps.log.info("server/tls", "read new certificates", { "cert-file": certFile });
    return options;
  };
  const admit = (socket: TLSSocket, certificate: X509Certificate): Promise<void> =>
    rules.admit(certificate, socket);
  const { alsoPlain } = address;
  const lookAtClient = watchTogether([ofClient]);
  const sources: readonly CertificateSource[] = [
    address.endpoint === "peer" ? peerSource(tls, files) : files.source,
    () => rules.states(requestCert ? failureEffects.refusing : failureEffects.kept),
    // A start reads a separate client pair, even if nothing uses it.
    async () =>
      tls.clientCertFile === "" ? [] : lookAtClient().then(() => [failureOf(ofClient, failureEffects.kept)]),
  ];
  const source = async () => (await Promise.all(sources.map((one) => one()))).flat();
  return { ...first, requestCert, alsoPlain, refreshed, admit, source };
}

/** With auto TLS, members verify no certificates, so their end changes nothing. */
function peerSource({ autoTls }: TlsConfig, files: ContextFiles): CertificateSource {
  return autoTls ? async () => [] : files.source;
}

/** True if a TLS listener with these settings admits only callers with a certificate. */
export function requiresCertificates({ clientCertAuth, trustedCaFile }: TlsConfig): boolean {
  return clientCertAuth || trustedCaFile !== "";
}

/** The settings of a listener that shows the same certificate, and asks for none. */
export function withoutClientCertificates(tls: TlsConfig): TlsConfig {
  return { ...tls, clientCertAuth: false, trustedCaFile: "", crlFile: "" };
}

/** OpenSSL may accept a chain that the second verifier refuses for another reason. */
const certainFaults: readonly ChainFault[] = [
  "UNABLE_TO_GET_ISSUER_CERT",
  "CERT_HAS_EXPIRED",
  "INVALID_PURPOSE",
  "INVALID_CA",
  "PATH_LENGTH_EXCEEDED",
  "INSECURE_SIGNATURE",
];

/** The other members trust the same CAs. They would only say that the connection was lost. */
function warnOfOwnCertificate(
  chain: readonly X509Certificate[],
  trusted: readonly X509Certificate[],
  tls: TlsConfig,
  log: Logger,
): void {
  const fault = chainFault(chain, trusted, "client");
  if (fault === undefined || !certainFaults.includes(fault)) return;
  log.warn("server/tls", "other members may refuse the certificate of this member", {
    "cert-file": clientPair(tls)[0],
    "trusted-ca-file": tls.trustedCaFile,
    error: chainError(fault).message,
  });
}

function checkFlags(tls: TlsConfig, address: ListenAddress): void {
  if (tls.certFile === "" || tls.keyFile === "") {
    throw new ConfigError(
      address.endpoint === "client"
        ? `TLS key/cert (--cert-file, --key-file) must be provided for client url ${address.url} with HTTPS scheme`
        : `cannot listen on TLS for ${address.url}: KeyFile and CertFile are not presented`,
    );
  }
  const { allowedCommonNames: names, allowedHostnames: hosts } = tls;
  if (names.length > 0 && hosts.length > 0) {
    throw new ConfigError(
      `AllowedCNs and AllowedHostnames are mutually exclusive (cns=${goList(names)}, hostnames=${goList(hosts)})`,
    );
  }
}

/** The files of the certificate and key that this member shows to servers; empty if there are none. Errors: ConfigError. */
function clientPair(tls: TlsConfig): readonly string[] {
  const { certFile, keyFile, clientCertFile, clientKeyFile } = tls;
  const own = pairOf("Client", clientCertFile, clientKeyFile);
  return own.length > 0 ? own : pairOf("", certFile, keyFile);
}

function pairOf(kind: string, cert: string, key: string): readonly string[] {
  if (cert === "" && key === "") return [];
  if (cert !== "" && key !== "") return [cert, key];
  // The text is etcd's.
  throw new ConfigError(
    `${kind}KeyFile and ${kind}CertFile must both be present[key: ${key}, cert: ${cert}]`,
  );
}

function readForStart<Value>(read: () => Value): Value {
  return orConfigError("cannot use the TLS files", read);
}

export interface DialTls {
  /** `verified` gets the certificate of the server when it is accepted. With auto TLS, it is never called. */
  (host: string, verified?: (certificate: X509Certificate) => void): Promise<ClientTls>;
  /** The certificate that this member shows to servers. */
  readonly certificate: () => Promise<X509Certificate | undefined>;
  readonly source: CertificateSource;
}

/**
 * Returns a function that gives the TLS options for a connection to the member at `host`. It reads the files again when
 * they have changed. If that fails, for example during a renewal, those read before stay in use. Errors: ConfigError if
 * a file cannot be used now. `checkOwn` throws for an own certificate that must not be used.
 */
export function dialTls(
  tls: TlsConfig,
  policy: TlsPolicy,
  log: Logger,
  checkOwn?: (certificate: X509Certificate) => void,
): DialTls {
  const { trustedCaFile, autoTls } = tls;
  const pair = clientPair(tls);
  const common = policyOptions(policy);
  const files = readForStart(
    () => new ContextFiles({ ...tls, pair, verifies: !autoTls, common, checkOwn }, log),
  );
  // This may read the CAs of the system, which a member without TLS does not need.
  if (pair.length > 0 || trustedCaFile !== "") readForStart(() => files.current());
  const warn = oncePerText((text) => log.warn("server/tls", text));
  const latestRevocations = revocationsForDialing(tls, log);
  const certificate = async () =>
    pair.length > 0 ? (await files.latest()).pair?.certificates[0] : undefined;
  const tlsTo = async (
    host: string,
    verified?: (certificate: X509Certificate) => void,
  ): Promise<ClientTls> => {
    const revocations = autoTls ? undefined : await latestRevocations();
    // The allowed names apply in both directions, like in etcd. So does the revocation list: a member sends its data to those it dials.
    const admit: ServerTrust["admit"] = (certificate, socket) => {
      checkAllowed(certificate, tls);
      revocations?.admit(sentChain(certificate), socket);
      verified?.(certificate);
    };
    return clientTls({ ...(await files.latest()), warn, admit }, host);
  };
  return Object.assign(tlsTo, { certificate, source: peerSource(tls, files) });
}

function policyOptions(policy: TlsPolicy) {
  return {
    minVersion: policy.minVersion,
    ...(policy.maxVersion === undefined ? {} : { maxVersion: policy.maxVersion }),
    ...(policy.ciphers.length === 0 ? {} : { ciphers: policy.ciphers.join(":") }),
  };
}
