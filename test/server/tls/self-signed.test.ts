/** The certificate of `--auto-tls`, read by other libraries. If these fail, clients, above all those in Go, reject it. */
import { execFileSync } from "node:child_process";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { makeSelfSigned } from "../../../src/server/tls/self-signed.js";
import { makeTempDir } from "../../support/temp-dir.js";

const notBefore = new Date("2026-01-02T03:04:05.678Z");

function read(hosts: readonly string[], notAfter = "2049-12-31T23:59:59Z"): X509Certificate {
  return new X509Certificate(makeSelfSigned({ hosts, notBefore, notAfter: new Date(notAfter) }).certificate);
}

test("the certificate is signed with its own private key", () => {
  const { certificate, privateKey } = makeSelfSigned({
    hosts: ["localhost"],
    notBefore,
    notAfter: notBefore,
  });
  const parsed = new X509Certificate(certificate);
  expect(parsed.verify(parsed.publicKey)).toBe(true);
  expect(parsed.checkPrivateKey(createPrivateKey(privateKey))).toBe(true);
  expect(parsed.publicKey.asymmetricKeyDetails).toEqual({ namedCurve: "secp521r1" });
  expect(privateKey).toMatch(/^-----BEGIN EC PRIVATE KEY-----\n/);
});

test("the certificate is valid for host names, IPv4 addresses and every form of IPv6 address", () => {
  const certificate = read([
    "localhost",
    "127.0.0.1",
    "::",
    "::1",
    "fd00:0:1::2",
    "1:2:3:4:5:6:7:8",
    "fe80::9%eth0",
  ]);
  expect(certificate.subjectAltName?.split(", ")).toEqual([
    "DNS:localhost",
    "IP Address:127.0.0.1",
    "IP Address:0:0:0:0:0:0:0:0",
    "IP Address:0:0:0:0:0:0:0:1",
    "IP Address:FD00:0:1:0:0:0:0:2",
    "IP Address:1:2:3:4:5:6:7:8",
    "IP Address:FE80:0:0:0:0:0:0:9",
  ]);
  expect(read([""]).subjectAltName).toBeUndefined();
});

test("the validity is exact to the second, also after 2049, when the date format changes", () => {
  const certificate = read([]);
  expect(certificate.validFrom).toBe("Jan  2 03:04:05 2026 GMT");
  expect(certificate.validTo).toBe("Dec 31 23:59:59 2049 GMT");
  expect(read([], "2050-01-01T00:00:00Z").validTo).toBe("Jan  1 00:00:00 2050 GMT");
  expect(read([], "9999-12-31T23:59:59Z").validTo).toBe("Dec 31 23:59:59 9999 GMT");
});

test("the certificate has etcd's subject and usages, and OpenSSL accepts it in strict mode", async () => {
  await using directory = await makeTempDir("self-signed");
  const path = join(directory.path, "cert.pem");
  const notAfter = new Date(Date.now() + 3_600_000);
  const hosts = Array.from({ length: 40 }, (_, n) => `10.0.0.${n}`);
  writeFileSync(path, makeSelfSigned({ hosts, notBefore, notAfter }).certificate);
  const strict = ["verify", "-x509_strict", "-purpose", "sslserver", "-CAfile", path, path];
  expect(execFileSync("openssl", strict, { encoding: "utf8" })).toContain("OK");
  const text = execFileSync("openssl", ["x509", "-in", path, "-noout", "-text"], { encoding: "utf8" });
  expect(text).toMatch(/Issuer: O ?= ?etcd\n/);
  expect(text).toMatch(/Subject: O ?= ?etcd\n/);
  expect(text).toMatch(/Key Usage: critical\s+Digital Signature, Key Encipherment, CRL Sign\n/);
  expect(text).toMatch(/Extended Key Usage: \s+TLS Web Server Authentication\n/);
  expect(text).toMatch(/Basic Constraints: critical\s+CA:TRUE\n/);
  expect(text).toContain("ecdsa-with-SHA512");
});
