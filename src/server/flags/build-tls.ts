/** Converts the values of the TLS flags to settings. */
import { isHostOrAddress } from "../../http2/tls/certificate-name.js";
import type { TlsPolicy } from "./config-parts.js";
import type { MemberSettings } from "./member-settings.js";
import { isBroken, tlsPolicy } from "./tls-policy.js";

export function buildTlsPolicy(values: MemberSettings, context: { readonly configFile: string }): TlsPolicy {
  const validityYears = values.number("self-signed-cert-validity");
  const cipherSuites = values.list("cipher-suites");
  const broken = cipherSuites.filter(isBroken);
  if (broken.length > 0) values.advise("ignoring broken TLS cipher suites", { "cipher-suites": broken });
  return tlsPolicy({
    minVersion: values.text("tls-min-version"),
    maxVersion: values.text("tls-max-version"),
    cipherSuites,
    // In a file, 0 means the default. As a flag, 0 is an error (auto-tls.ts).
    selfSignedValidityYears: context.configFile ? validityYears || 1 : validityYears,
  });
}

/** The flags for the two sides differ in these names alone. The path of a file is "" if it was not given. */
export function buildTls(values: MemberSettings, side: "client" | "peer") {
  const prefix = side === "peer" ? "peer-" : "";
  const [certFile, keyFile] = [values.text(`${prefix}cert-file`), values.text(`${prefix}key-file`)];
  const wantsAutoTls = values.bool(`${prefix}auto-tls`);
  const autoTls = wantsAutoTls && certFile === "" && keyFile === "";
  if (wantsAutoTls && !autoTls) values.advise(`ignoring ${side} auto TLS since certs given`);
  const hostFlag = `${side}-cert-allowed-hostname`;
  for (const name of values.list(hostFlag).filter((host) => !isHostOrAddress(host))) {
    const advice = "list whole host names or IP addresses; a domain does not stand for its hosts";
    values.advise("allowed host name admits nobody", { flag: `--${hostFlag}`, name, advice });
  }
  return {
    certFile,
    keyFile,
    /** The certificate for outgoing connections. "": use certFile and keyFile. */
    clientCertFile: values.text(`${prefix}client-cert-file`),
    clientKeyFile: values.text(`${prefix}client-key-file`),
    trustedCaFile: values.text(`${prefix}trusted-ca-file`),
    crlFile: values.text(`${side}-crl-file`),
    clientCertAuth: values.bool(`${prefix}client-cert-auth`),
    /** Empty: any name. */
    allowedCommonNames: values.list(`${side}-cert-allowed-cn`),
    allowedHostnames: values.list(hostFlag),
    /**
     * The member creates its own certificate at start (auto-tls.ts), because none was given. It then does not verify the certificates of
     * the members that it calls.
     */
    autoTls,
    skipClientSanVerification: values.bool(`${side}-skip-client-san-verification`),
  };
}
