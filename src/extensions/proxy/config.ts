/** The checked configuration of `etcd grpc-proxy`. */

import type { X509Certificate } from "node:crypto";
import { FlagValues } from "../../base/go/flags.js";
import { limits } from "../../base/limits.js";
import { commonNameOf } from "../../http2/tls/certificate-name.js";
import { ConfigError } from "../../server/flags/config-error.js";
import { noTls } from "../../server/flags/no-tls.js";
import { isExposed } from "../../server/flags/open-ports.js";
import { tlsPolicy } from "../../server/flags/tls-policy.js";
import { parseEndpointUrl, parseServerUrl, usesTls } from "../../server/flags/urls.js";
import { loadPem, readCertificates } from "../../tls/pem.js";
import { endpointsOf } from "./endpoints.js";

export type ProxyConfig = Readonly<ReturnType<typeof buildProxyConfig>>;
export type ClusterConfig = ProxyConfig["cluster"];

/** Errors: ConfigError. */
export function buildProxyConfig(flags: FlagValues) {
  const listenTls = {
    ...noTls,
    certFile: flags.string("cert-file"),
    keyFile: flags.string("key-file"),
    trustedCaFile: flags.string("trusted-ca-file"),
    crlFile: flags.string("client-crl-file"),
  };
  const givesTls = [listenTls.certFile, listenTls.keyFile, listenTls.trustedCaFile].some(
    (path) => path !== "",
  );
  const autoTls = flags.bool("auto-tls") && !givesTls;
  const scheme = givesTls || autoTls ? "https" : "http";
  const metricsText = flags.string("metrics-addr");
  const listenUrl = parseEndpointUrl(flags.string("listen-addr"), scheme);
  const metricsUrl = metricsText === "" ? undefined : parseServerUrl(metricsText);
  const hasTlsUrl = usesTls(listenUrl) || (metricsUrl !== undefined && usesTls(metricsUrl));
  if ((scheme === "https" || listenTls.crlFile !== "") && !hasTlsUrl && isExposed(listenUrl)) {
    throw new ConfigError(
      `the TLS flags for clients have no effect, so anybody could use ${listenUrl.text}; give --listen-addr no scheme and a certificate, or remove them`,
    );
  }
  return {
    listenUrl,
    metricsUrl,
    listenTls: { ...listenTls, autoTls },
    policy: tlsPolicy({
      minVersion: flags.string("tls-min-version"),
      maxVersion: flags.string("tls-max-version"),
      cipherSuites: flags.strings("listen-cipher-suites"),
      selfSignedValidityYears: Number(flags.int("self-signed-cert-validity")),
    }),
    /** The directory for the certificate of --auto-tls. */
    dataDir: flags.string("data-dir"),
    connections: {
      concurrentStreamsMax: positive(flags, "max-concurrent-streams"),
      keepaliveMinTimeMs: flags.durationMs("grpc-keepalive-min-time"),
      limitsPingsOverTls: true,
      keepaliveIntervalMs: orNever(flags.durationMs("grpc-keepalive-interval")),
      keepaliveTimeoutMs: orNever(flags.durationMs("grpc-keepalive-timeout")),
    },
    /** Largest message from a client. */
    requestBytesMax: positive(flags, "max-send-bytes") + limits.requestOverheadBytesMax,
    cluster: buildCluster(flags),
    namespace: flags.string("namespace"),
    /** "": clients get the member list of the cluster. */
    advertisedAddress: flags.string("advertise-client-url"),
    register: buildRegister(flags),
    debug: flags.bool("debug"),
  };
}

/** Reads an integer flag. Zero or less means the default, as in etcd. */
function positive(flags: FlagValues, name: string): number {
  const given = flags.int(name);
  return Number(given > 0n ? given : new FlagValues(flags.specs).int(name));
}

function orNever(ms: number): number {
  return ms <= 0 ? Number.POSITIVE_INFINITY : ms;
}

function buildCluster(flags: FlagValues) {
  const endpoints = endpointsOf(flags);
  if (endpoints.endpoints.length === 0) throw new ConfigError("--endpoints must have an address");
  const [certFile, keyFile, trustedCaFile] = [
    flags.string("cert"),
    flags.string("key"),
    flags.string("cacert"),
  ];
  checkCertificate(certFile);
  // With `autoTls`, the certificates of the members are not verified.
  const autoTls = flags.bool("insecure-skip-tls-verify");
  return {
    ...endpoints,
    /** True: also endpoints without a scheme use TLS. */
    usesTls: autoTls || [certFile, keyFile, trustedCaFile].some((path) => path !== ""),
    tls: { ...noTls, certFile, keyFile, trustedCaFile, autoTls },
    receiveBytesMax: positive(flags, "max-recv-bytes"),
    keepaliveIntervalMs: orNever(flags.durationMs("dial-keepalive-time")),
    keepaliveTimeoutMs: orNever(flags.durationMs("dial-keepalive-timeout")),
    pingsOnlyInCalls: !flags.bool("permit-without-stream"),
    /** 0: never. */
    syncIntervalMs: flags.durationMs("endpoints-auto-sync-interval"),
  };
}

function checkCertificate(certFile: string): void {
  if (certFile === "") return;
  let certificate: X509Certificate;
  try {
    certificate = readCertificates(loadPem(certFile))[0]!;
  } catch (error) {
    throw new ConfigError(`cannot use --cert: ${(error as Error).message}`);
  }
  checkNameless(certificate, certFile);
}

/**
 * Refuses a certificate with a common name: with authentication on, a member would take every client of the proxy for that user. The text is
 * etcd's.
 */
export function checkNameless(certificate: X509Certificate, certFile: string): void {
  const name = commonNameOf(certificate);
  if (name) throw new ConfigError(`cert has non empty Common Name (${name}): ${certFile}`);
}

/** Reads the flags of the proxy's registration; undefined if it does not register. */
function buildRegister(flags: FlagValues) {
  const prefix = flags.string("resolver-prefix");
  const ttlSeconds = Number(flags.int("resolver-ttl"));
  if (prefix === "" && ttlSeconds < 1) return undefined;
  if (ttlSeconds < 1) throw new ConfigError(`invalid resolver-ttl ${ttlSeconds}`);
  if (prefix === "") throw new ConfigError(`invalid resolver-prefix ${JSON.stringify(prefix)}`);
  if (flags.string("advertise-client-url") === "") throw new ConfigError('invalid advertise-client-url ""');
  return { prefix, ttlSeconds };
}
