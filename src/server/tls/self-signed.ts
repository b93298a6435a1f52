/** Creates a self-signed certificate for `--auto-tls`. Subject, key type, usages and extensions are the same as in etcd's. */
import { generateKeyPairSync } from "node:crypto";
import { type Name, writeCertificate } from "../../tls/write-certificate.js";

interface SelfSignedPair {
  /** The certificate and the key are both in PEM. */
  readonly certificate: string;
  readonly privateKey: string;
}

interface SelfSignedOptions {
  /** Host names and IP addresses that the certificate is valid for. "" is ignored. */
  readonly hosts: readonly string[];
  readonly notBefore: Date;
  /** No later than the year 9999. */
  readonly notAfter: Date;
}

export function makeSelfSigned({ hosts, notBefore, notAfter }: SelfSignedOptions): SelfSignedPair {
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-521" });
  const name: Name = { attribute: "organization", value: "etcd" };
  const certificate = writeCertificate(
    {
      subject: name,
      publicKey,
      notBefore,
      notAfter,
      // A client that trusts the certificate can then verify the server.
      isCa: true,
      usages: ["digitalSignature", "keyEncipherment", "cRLSign"],
      purposes: ["serverAuth"],
      hosts: hosts.filter((host) => host !== ""),
    },
    { name, privateKey, hash: "sha512" },
  );
  return {
    certificate: certificate.toString(),
    privateKey: privateKey.export({ type: "sec1", format: "pem" }).toString(),
  };
}
