/** Checks the flags for the versions and cipher suites of TLS. */
import { ConfigError } from "./config-error.js";
import type { TlsPolicy } from "./config-parts.js";

/** The flags as they were given. */
interface TlsPolicyTexts {
  /** "TLS1.2" or "TLS1.3"; "": the default. */
  readonly minVersion: string;
  readonly maxVersion: string;
  /** IANA names. */
  readonly cipherSuites: readonly string[];
  readonly selfSignedValidityYears: number;
}

/** Errors: ConfigError. */
export function tlsPolicy(texts: TlsPolicyTexts): TlsPolicy {
  const minVersion = tlsVersion(texts.minVersion) ?? "TLSv1.2";
  const maxVersion = tlsVersion(texts.maxVersion);
  if (maxVersion !== undefined && minVersion > maxVersion) {
    throw new ConfigError(
      `min version (${texts.minVersion}) is greater than max version (${texts.maxVersion})`,
    );
  }
  if (minVersion === "TLSv1.3" && texts.cipherSuites.length > 0) {
    throw new ConfigError("cipher suites cannot be configured when only TLS1.3 is enabled");
  }
  const { selfSignedValidityYears } = texts;
  return { minVersion, maxVersion, ciphers: openSslCipherNames(texts.cipherSuites), selfSignedValidityYears };
}

function tlsVersion(text: string): "TLSv1.2" | "TLSv1.3" | undefined {
  if (text === "") return undefined;
  if (text === "TLS1.2") return "TLSv1.2";
  if (text === "TLS1.3") return "TLSv1.3";
  throw new ConfigError(`unexpected TLS version ${JSON.stringify(text)} (must be one of: TLS1.2, TLS1.3)`);
}

/** Cipher suites: the IANA names that etcd accepts, with the OpenSSL names that Node.js requires. */
const openSslNames: Readonly<Record<string, string>> = {
  TLS_AES_128_GCM_SHA256: "TLS_AES_128_GCM_SHA256",
  TLS_AES_256_GCM_SHA384: "TLS_AES_256_GCM_SHA384",
  TLS_CHACHA20_POLY1305_SHA256: "TLS_CHACHA20_POLY1305_SHA256",
  TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA: "ECDHE-ECDSA-AES128-SHA",
  TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA: "ECDHE-ECDSA-AES256-SHA",
  TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA: "ECDHE-RSA-AES128-SHA",
  TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA: "ECDHE-RSA-AES256-SHA",
  TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256: "ECDHE-ECDSA-AES128-GCM-SHA256",
  TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384: "ECDHE-ECDSA-AES256-GCM-SHA384",
  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256: "ECDHE-RSA-AES128-GCM-SHA256",
  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384: "ECDHE-RSA-AES256-GCM-SHA384",
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256: "ECDHE-RSA-CHACHA20-POLY1305",
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305: "ECDHE-RSA-CHACHA20-POLY1305",
  TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256: "ECDHE-ECDSA-CHACHA20-POLY1305",
  TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305: "ECDHE-ECDSA-CHACHA20-POLY1305",
  TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256: "ECDHE-ECDSA-AES128-SHA256",
  TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256: "ECDHE-RSA-AES128-SHA256",
  TLS_RSA_WITH_AES_128_CBC_SHA: "AES128-SHA",
  TLS_RSA_WITH_AES_256_CBC_SHA: "AES256-SHA",
  TLS_RSA_WITH_AES_128_CBC_SHA256: "AES128-SHA256",
  TLS_RSA_WITH_AES_128_GCM_SHA256: "AES128-GCM-SHA256",
  TLS_RSA_WITH_AES_256_GCM_SHA384: "AES256-GCM-SHA384",
};

/** OpenSSL no longer has RC4 and 3DES. Lists that were written for etcd can still name them. */
export function isBroken(suite: string): boolean {
  return /^TLS_(RSA|ECDHE_RSA|ECDHE_ECDSA)_WITH_(RC4_128|3DES_EDE_CBC)_SHA$/.test(suite);
}

/** Returns the OpenSSL names in the same order, without broken suites. Errors: ConfigError if one is unknown, or none is left. */
function openSslCipherNames(ianaNames: readonly string[]): readonly string[] {
  const names = ianaNames.filter((name) => !isBroken(name));
  if (names.length === 0 && ianaNames.length > 0) {
    throw new ConfigError(`only broken TLS cipher suites are given: ${ianaNames.join(", ")}`);
  }
  return names.map((name) => {
    const known = Object.hasOwn(openSslNames, name) ? openSslNames[name] : undefined;
    if (known === undefined) throw new ConfigError(`unexpected TLS cipher suite ${JSON.stringify(name)}`);
    return known;
  });
}
