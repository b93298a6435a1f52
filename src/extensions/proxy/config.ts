/** The checked configuration of `etcd grpc-proxy`. */

import type { X509Certificate } from "node:crypto";
import type { FlagValues } from "../../base/flags/flag-values.js";
import { limits } from "../../base/limits.js";
import { commonNameOf } from "../../http2/tls/certificate-name.js";
import { ConfigError, orConfigError } from "../../server/flags/config-error.js";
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
    certFile: flags.text("cert-file"),
    keyFile: flags.text("key-file"),
    trustedCaFile: flags.text("trusted-ca-file"),
    crlFile: flags.text("client-crl-file"),
  };
  const givesTls = [listenTls.certFile, listenTls.keyFile, listenTls.trustedCaFile].some(
    (path) => path !== "",
  );
  const autoTls = flags.bool("auto-tls") && !givesTls;
  const scheme = givesTls || autoTls ? "https" : "http";
  const metricsText = flags.text("metrics-addr");
  const listenUrl = parseEndpointUrl(flags.text("listen-addr"), scheme);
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
      minVersion: flags.text("tls-min-version"),
      maxVersion: flags.text("tls-max-version"),
      cipherSuites: flags.list("listen-cipher-suites"),
      selfSignedValidityYears: flags.number("self-signed-cert-validity"),
    }),
    /** The directory for the certificate of --auto-tls. */
    dataDir: flags.text("data-dir"),
    connections: {
      concurrentStreamsMax: flags.positive("max-concurrent-streams"),
      keepaliveMinTimeMs: flags.durationMs("grpc-keepalive-min-time"),
      limitsPingsOverTls: true,
      keepaliveIntervalMs: orNever(flags.durationMs("grpc-keepalive-interval")),
      keepaliveTimeoutMs: orNever(flags.durationMs("grpc-keepalive-timeout")),
    },
    /** Largest message from a client. */
    requestBytesMax: flags.positive("max-send-bytes") + limits.requestOverheadBytesMax,
    cluster: buildCluster(flags),
    namespace: flags.text("namespace"),
    /** "": clients get the member list of the cluster. */
    advertisedAddress: flags.text("advertise-client-url"),
    register: buildRegister(flags),
    debug: flags.bool("debug"),
  };
}

function orNever(ms: number): number {
  return ms <= 0 ? Number.POSITIVE_INFINITY : ms;
}

function buildCluster(flags: FlagValues) {
  const endpoints = endpointsOf(flags);
  if (endpoints.endpoints.length === 0) throw new ConfigError("--endpoints must have an address");
  const [certFile, keyFile, trustedCaFile] = [flags.text("cert"), flags.text("key"), flags.text("cacert")];
  checkCertificate(certFile);
  // With `autoTls`, the certificates of the members are not verified.
  const autoTls = flags.bool("insecure-skip-tls-verify");
  return {
    ...endpoints,
    /** True: also endpoints without a scheme use TLS. */
    usesTls: autoTls || [certFile, keyFile, trustedCaFile].some((path) => path !== ""),
    tls: { ...noTls, certFile, keyFile, trustedCaFile, autoTls },
    receiveBytesMax: flags.positive("max-recv-bytes"),
    keepaliveIntervalMs: orNever(flags.durationMs("dial-keepalive-time")),
    keepaliveTimeoutMs: orNever(flags.durationMs("dial-keepalive-timeout")),
    pingsOnlyInCalls: !flags.bool("permit-without-stream"),
    /** 0: never. */
    syncIntervalMs: flags.durationMs("endpoints-auto-sync-interval"),
  };
}

function checkCertificate(certFile: string): void {
  if (certFile === "") return;
  const certificate = orConfigError("cannot use --cert", () => readCertificates(loadPem(certFile))[0]!);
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
  const prefix = flags.text("resolver-prefix");
  const ttlSeconds = flags.number("resolver-ttl");
  if (prefix === "" && ttlSeconds < 1) return undefined;
  if (ttlSeconds < 1) throw new ConfigError(`invalid resolver-ttl ${ttlSeconds}`);
  if (prefix === "") throw new ConfigError(`invalid resolver-prefix ${JSON.stringify(prefix)}`);
  if (flags.text("advertise-client-url") === "") throw new ConfigError('invalid advertise-client-url ""');
  return { prefix, ttlSeconds };
}
