/** Converts the TLS flags to the TLS options of Node.js. */

import { X509Certificate } from "node:crypto";
import type { SecureContext, SecureContextOptions, TLSSocket } from "node:tls";
import { type ChainFault, chainFault } from "../../base/certificates/certificate-chain.js";
import { type KeyPair, loadPem, readCertificates, readKeyPair } from "../../base/certificates/pem.js";
import { chainError, tlsErrorText } from "../../base/certificates/tls-error.js";
import { trustedCas, trustIn } from "../../base/certificates/trusted-cas.js";
import type { Logger } from "../../base/logger.js";
import type { TlsListenOptions } from "../../http2/server/server-contract.js";
import { type ClientTls, clientTls, oncePerText } from "../../http2/tls/client-tls.js";
import { clientContext } from "../../http2/tls/tls-context.js";
import { ConfigError } from "../flags/config-error.js";
import type { TlsPolicy } from "../flags/config-parts.js";
import type { TlsConfig } from "../flags/server-config.js";
import type { Resolver } from "./address-check.js";
import { type CertificateFile, type CertificateSource, sourceOf } from "./certificate-files.js";
import { CertificateRules, isAllowed, notAllowedText } from "./certificate-rules.js";
import { WatchedFiles } from "./file-watch.js";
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
 * a renewal, the old pair stays in use and the next connection tries again. Throws ConfigError if a file cannot be used.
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
  const files = watchedContext([certFile, keyFile], { ...tls, verifies: requestCert }, common);
  // Connections over a unix socket have no address.
  const checksAddress =
    address.endpoint === "peer" && !tls.skipClientSanVerification && !address.url.startsWith("unixs:");
  const rules = new CertificateRules(tls, { checksAddress }, deps);
  const first = readForStart(() => {
    rules.check();
    const [clientCert, clientKey] = clientPair(tls).map(loadPem);
    const { chain } = readKeyPair(clientCert!, clientKey!);
    if (address.endpoint === "peer" && trustedCaFile !== "") warnOfOwnCertificate(chain, tls, deps.log);
    return files.load().options;
  });
  let inUse = first;
  const refreshed = async (): Promise<SecureContextOptions | undefined> => {
    const { options } = await files.latest(warnOfOldFiles(deps.log, [certFile, keyFile]));
    if (options === inUse) return undefined;
    inUse = options;
    deps.log.info("server/tls", "read new certificates", { "cert-file": certFile });
    return options;
  };
  const admit = (socket: TLSSocket, certificate: X509Certificate): Promise<void> =>
    rules.admit(certificate, socket.remoteAddress ?? "");
  const { alsoPlain } = address;
  const source = address.endpoint === "peer" ? peerSource(tls, files) : sourceOf(files);
  return { ...first, requestCert, alsoPlain, refreshed, admit, source };
}

/** With auto TLS, members verify no certificates, so their end changes nothing. */
function peerSource({ autoTls }: TlsConfig, files: WatchedFiles<TlsContext>): CertificateSource {
  return autoTls ? async () => [] : sourceOf(files);
}

/** True if a TLS listener with these settings admits only callers with a certificate. */
export function requiresCertificates({ clientCertAuth, trustedCaFile }: TlsConfig): boolean {
  return clientCertAuth || trustedCaFile !== "";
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
function warnOfOwnCertificate(chain: readonly X509Certificate[], tls: TlsConfig, log: Logger): void {
  const fault = chainFault(chain, trustIn(loadPem(tls.trustedCaFile)).authorities, "client");
  if (fault === undefined || !certainFaults.includes(fault)) return;
  log.warn("server/tls", "other members may refuse the certificate of this member", {
    "cert-file": clientPair(tls)[0],
    "trusted-ca-file": tls.trustedCaFile,
    error: chainError(fault).message,
  });
}

function warnOfOldFiles(log: Logger, [certFile, keyFile]: readonly string[]): (error: unknown) => void {
  return (error) =>
    log.warn("server/tls", "failed to read new certificates", {
      "cert-file": certFile,
      "key-file": keyFile,
      error: (error as Error).message,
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

/** Formats a list like Go's %q. */
function goList(texts: readonly string[]): string {
  return `[${texts.map((text) => JSON.stringify(text)).join(" ")}]`;
}

interface TlsContext {
  readonly options: SecureContextOptions;
  readonly context: SecureContext;
  readonly trusted: readonly X509Certificate[] | undefined;
  readonly files: readonly CertificateFile[];
}

/**
 * The context for connections, made of the files of certificate and key in `pair`, if there are any. `verifies`: the other side
 * needs a certificate of a CA in `trustedCaFile`, or without that file, of one that the system trusts.
 *
 * A member dials an absent one every second. With the CAs of the system, a context takes 30 ms to create.
 */
function watchedContext(
  pair: readonly string[],
  {
    trustedCaFile,
    autoTls,
    verifies,
  }: Pick<TlsConfig, "trustedCaFile" | "autoTls"> & { readonly verifies: boolean },
  common: SecureContextOptions,
  checkOwn?: (certificate: X509Certificate) => void,
): WatchedFiles<TlsContext> {
  const paths = trustedCaFile === "" ? pair : [...pair, trustedCaFile];
  return new WatchedFiles(paths, (files) => {
    const keyPair = pair.length === 0 ? undefined : readKeyPair(files[0]!, files[1]!);
    if (keyPair !== undefined) checkOwn?.(keyPair.chain[0]!);
    const own = keyPair === undefined ? {} : pairOptions(keyPair);
    const trust = trustedCaFile === "" ? undefined : trustIn(files.at(-1)!);
    const trusted = verifies ? (trust?.authorities ?? trustedCas()) : undefined;
    const options = { ...common, ...own, ...(trusted && { ca: trusted.map(String) }) };
    const loaded: CertificateFile[] = [];
    if (keyPair)
      loaded.push({ path: pair[0]!, kind: autoTls ? "automatic" : "chain", certificates: keyPair.chain });
    if (trust)
      loaded.push({ path: trustedCaFile, kind: "bundle", certificates: readCertificates(files.at(-1)!) });
    const value = { options, context: contextOf(options, trusted, paths), trusted, files: loaded };
    return { value, endMs: trust?.endMs ?? Number.POSITIVE_INFINITY };
  });
}

function pairOptions({ chain, key }: KeyPair): Pick<SecureContextOptions, "cert" | "key"> {
  return { cert: chain.join(""), key: key.export({ type: "pkcs8", format: "pem" }) };
}

/** Errors: Error with the names of the files. */
function contextOf(
  options: SecureContextOptions,
  trusted: readonly X509Certificate[] | undefined,
  paths: readonly string[],
): SecureContext {
  try {
    return clientContext(options, trusted);
  } catch (error) {
    throw new Error(`${paths.join(", ")}: ${tlsErrorText(error as Error)}`);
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
  try {
    return read();
  } catch (error) {
    throw new ConfigError(`cannot use the TLS files: ${(error as Error).message}`);
  }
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
  const files = watchedContext(pair, { ...tls, verifies: !autoTls }, policyOptions(policy), checkOwn);
  const hasFiles = pair.length > 0 || trustedCaFile !== "";
  if (hasFiles) readForStart(() => files.load());
  const warn = oncePerText((text) => log.warn("server/tls", text));
  const latest = () => files.latest(warnOfOldFiles(log, pair));
  const latestRevocations = revocationsForDialing(tls, log);
  const certificate = async () =>
    pair.length > 0 ? new X509Certificate(String((await latest()).options.cert)) : undefined;
  const tlsTo = async (
    host: string,
    verified?: (certificate: X509Certificate) => void,
  ): Promise<ClientTls> => {
    const revocations = autoTls ? undefined : await latestRevocations();
    // The allowed names apply in both directions, like in etcd. So does the revocation list: a member sends its data to those it dials.
    const admit = (certificate: X509Certificate, chain: () => readonly X509Certificate[]): void => {
      if (!isAllowed(certificate, tls)) throw new Error(notAllowedText);
      revocations?.check(chain());
      verified?.(certificate);
    };
    return clientTls({ ...(await latest()), warn, admit }, host);
  };
  return Object.assign(tlsTo, { certificate, source: hasFiles ? peerSource(tls, files) : async () => [] });
}

function policyOptions(policy: TlsPolicy) {
  return {
    minVersion: policy.minVersion,
    ...(policy.maxVersion === undefined ? {} : { maxVersion: policy.maxVersion }),
    ...(policy.ciphers.length === 0 ? {} : { ciphers: policy.ciphers.join(":") }),
  };
}
